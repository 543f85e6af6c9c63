# SPDX-License-Identifier: GPL-2.0-or-later
"""An address that a person, or another program, has put there before: a node takes it over, silences it and moves it."""
import signal

import pytest

from vrrp.cases import has_moved, mac_of

pytestmark = [pytest.mark.root, pytest.mark.sanitized]
NODE_COUNT = 3


def test_put_there_before(lan):
    one, two, client = lan.nodes

    def answers():
        return client.run("ping", "-n", "-c", "1", "-W", "0.2", lan.vip, check=False).returncode == 0

    def lives_for_ever():
        return "valid_lft forever" in one.run("ip", "-4", "address", "show", "to", lan.vip).stdout

    def learnt():
        return client.run("ip", "neigh", "show", lan.vip).stdout
    one.run("ip", "address", "add", f"{lan.vip}/32", "dev", "eth0")
    client.run("ip", "neigh", "replace", lan.vip, "lladdr", "02:00:00:00:00:07", "dev", "eth0", "nud", "stale")
    assert lives_for_ever()
    one.start_regha(150, [two.address])
    lan.wait("it is taken over", lambda: one.state() == "active" and one.has_vip() and not lives_for_ever())
    lan.wait("it is announced", lambda: mac_of(one) in learnt())
    lan.wait("it answers", answers)
    one.processes["regha-vrrp"].send_signal(signal.SIGSTOP)
    lan.wait("it is silent while nobody advertises", lambda: not answers())
    assert one.has_vip()
    one.processes["regha-vrrp"].send_signal(signal.SIGCONT)
    lan.wait("it answers again", answers)
    two.start_regha(140, [one.address])
    lan.wait("there is a backup", lambda: two.state() == "backup")
    one.end("regha-vrrp", signal.SIGTERM)
    lan.wait("it has moved", lambda: has_moved(one, two))
    lan.wait("it answers there", lambda: answers() and mac_of(two) in learnt())
