# SPDX-License-Identifier: GPL-2.0-or-later
"""A large cluster starts while one node flaps."""
import time
import unittest.mock

import pytest

from lab import ADDRESSES, VIP
from node import DAEMONS, Sampler
from scenario import require
from share_routed import Repeat, Routed, burst, served
from sharing import states
from waiting import wait_for

STEADY_S = 20


class Large(Routed):
    addresses = (VIP,)
    interval = None

    def __init__(self, count, heartbeat):
        super().__init__()
        ADDRESSES.update({f"n{number}": f"192.0.2.{10 + number}" for number in range(1, count + 1)})
        self.names, self.heartbeat = tuple(ADDRESSES), heartbeat

    def configure(self):
        super().configure(policy=f'cluster = {{ heartbeat = "{self.heartbeat}"; }};' if self.heartbeat else "")

    def equip(self, node):
        """All namespaces share one ARP cache of 1024 entries, in which permanent ones do not count."""
        super().equip(node)
        self.ip(node, *(f"neighbour replace {address} lladdr 02:00:00:00:02:{int(address.rpartition('.')[2]):02x} dev eth0"
                        for address in ADDRESSES.values() if address != node.address))


def settle(cluster):
    *steady, flapping = cluster.nodes
    link = [True]

    def toggle_link():
        link[0] = not link[0]
        cluster.links.set(flapping.name, link[0])

    def all_serve(observer):
        seen = states(observer)
        return all(seen.get(node.name) == {"serves"} for node in steady)

    def holders():
        return [node.name for node in steady if node.holds_vip()]
    with Repeat(0.5, toggle_link):
        started = time.monotonic()
        cluster.start()
        wait_for("an Active node", holders, 120, every=0.2)
        active_s = time.monotonic() - started
        for node in steady:
            wait_for(f"{node.name} to see all steady nodes serve", lambda: all_serve(node), 120, every=0.5)
        settled_s = time.monotonic() - started
        meter, checks = Sampler(node.pid_of(daemon) for node in steady for daemon in DAEMONS), []
        started, used_s = time.monotonic(), meter.cpu_s()
        wait_for("the steady period", lambda: checks.append(all_serve(steady[0]) and len(holders()) == 1) or
                 time.monotonic() - started > STEADY_S, 60, every=1)
        percent = 100 * (meter.cpu_s() - used_s) / (time.monotonic() - started) / len(steady)
    cluster.links.set(flapping.name, True)
    wait_for("the last node to serve", lambda: states(steady[0])[flapping.name] == {"serves"}, 60, every=0.5)
    results = burst(cluster.remote, 400)
    text = (f"Active after {active_s:.0f} s, settled after {settled_s:.0f} s and in {sum(checks)} of {len(checks)} later "
            f"checks; {percent:.1f} % of a core per node; {served(results)} of 400 connections served by {len(results)} nodes")
    require(served(results) == 400 and sum(checks) >= 0.8 * len(checks), text)
    return text


@pytest.mark.long
@pytest.mark.parametrize("count, heartbeat", [(16, ""), (32, "1s")], ids=["16", "32"])
def test_nodes(count, heartbeat):
    with unittest.mock.patch.dict(ADDRESSES), Large(count, heartbeat) as large:
        return settle(large)
