# SPDX-License-Identifier: GPL-2.0-or-later
"""What 510, 2,550 and 5,100 virtual addresses cost one node: reghad -t, the start, a reload, and rest.

  address_scale.py [--seconds N]

20 addresses to a virtual router. Prints seconds, and percent of a core at rest; never judges. REGHA_BUILD names
another build to measure.
"""
from __future__ import annotations

import argparse
import time

from cluster import Cluster
from lab import ADDRESSES
from node import DAEMONS, Node, Sampler
from waiting import wait_for

CONFIG = "/etc/regha/regha.conf"
OF_ONE = 20  # addresses of a virtual router
COUNTS = (510, 2550, 5100)
PATIENCE_S = 120


def configuration(count: int) -> str:
    routers = []
    for first in range(0, count, OF_ONE):
        vrid = first // OF_ONE + 1
        held = ", ".join(f'"10.{vrid}.0.{at - first + 1}"' for at in range(first, min(first + OF_ONE, count)))
        routers.append(f'{{ vrid = {vrid}; interface = "eth0"; addresses = ( {held} ); }}')
    return (f'nodes = ( {{ name = "n1"; address = "{ADDRESSES["n1"]}"; }} );\n'
            f"virtual_routers = ( {', '.join(routers)} );\n")


class One(Cluster):
    """A node that only holds addresses."""

    def __init__(self, count: int) -> None:
        super().__init__(storage=False, nodes=("n1",))
        self._count = count

    def configure(self) -> None:
        self.write(CONFIG, configuration(self._count))


def held(node: Node) -> int:
    return node.run("ip", "-4", "-o", "address", "show", "dev", "eth0").stdout.count("inet 10.")


def spent(begun: float) -> float:
    return time.monotonic() - begun


def rest(node: Node, seconds: int) -> str:
    samplers = [Sampler([node.pid_of(name)]) for name in DAEMONS]
    begun, before = time.monotonic(), [sampler.cpu_s() for sampler in samplers]
    wait_for("the time to pass", lambda: spent(begun) >= seconds, seconds + 5, every=0.5)
    shares = [100 * (sampler.cpu_s() - used) / spent(begun) for sampler, used in zip(samplers, before)]
    return f"{sum(shares):.1f} % of a core ({', '.join(f'{name} {share:.1f}' for name, share in zip(DAEMONS, shares))})"


def measure(count: int, seconds: int) -> str:
    with One(count) as cluster:
        node = cluster.nodes[0]
        begun = time.monotonic()
        node.run("/usr/local/sbin/reghad", "-t")
        tested, begun = spent(begun), time.monotonic()
        cluster.start()
        wait_for("all addresses", lambda: held(node) == count, PATIENCE_S, every=0.05)
        started, begun = spent(begun), time.monotonic()
        node.ctl("reload", seconds=PATIENCE_S)
        reloaded = spent(begun)
        rest(node, 6)  # the announcements of a new Active end
        return (f"{count:5} addresses: -t {tested:.2f} s, held after {started:.1f} s, reload {reloaded:.2f} s, "
                f"at rest {rest(node, seconds)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--seconds", type=int, default=30, help="of rest; 5,100 addresses are renewed each 15 s")
    options = parser.parse_args()
    for count in COUNTS:
        print(measure(count, options.seconds), flush=True)


main()
