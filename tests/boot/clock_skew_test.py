# SPDX-License-Identifier: GPL-2.0-or-later
"""One node of the recommended cluster has a wrong clock. Either all pulls work, or health names the clock first."""

import platform
import time

import pytest

from boot.jumping_clock import Clock
from boot.nspawn_machine import root_with
from boot.recommended import NAME, VIP, Node
from boot.run import say
from registry_client import REQUEST_ERRORS
from waiting import wait_for

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(platform.machine() != "x86_64", reason="the clock of Go programs moves only on amd64"),
]
CODE = "[peer-clock-skewed]"
LOGIN_LIMIT_S = 60
OBSERVATION_S = 15  # The probes fail meanwhile, and their issues must not displace the clock's.


class NodeWithClock(Node):
    def prepare(self, *arguments):
        super().prepare(*arguments)
        self.shell(f"echo {VIP} {NAME} >>/etc/hosts")
        self.clock = Clock()
        self.clock.add_machine(self)


@pytest.fixture(scope="module")
def cluster(open_cluster):
    with open_cluster(root=root_with(say, "nginx")) as cluster:
        cluster.node_class = NodeWithClock
        cluster.create("--node-proxy", "--public-name", NAME)
        cluster.client = cluster.client.using(host=f"{VIP}:443")
        cluster.push("app", "v1")
        yield cluster


def read_health(cluster):
    return cluster.on_all(lambda node: node.output("reghactl", "show", "health")[1])


def names_clock_first(health):
    return health.startswith("degraded") and CODE in health.splitlines()[0]


def pulls(cluster):
    try:
        cluster.pull("app", "v1")
    except REQUEST_ERRORS:
        return False
    return True


@pytest.mark.parametrize("skew_s", [30, -30, 50, -50, 65, -65, 150, -150, 1200, -1200])
@pytest.mark.parametrize("role", ["backup", "active"])
def test_skew(cluster, role, skew_s):
    node = next(node for node in cluster.members if node.has_vip() == (role == "active"))
    is_harmless, results = abs(skew_s) < LOGIN_LIMIT_S, []
    node.clock.jump(skew_s)
    try:
        wait_for("the alarm", lambda: is_harmless or all(map(names_clock_first, read_health(cluster))), 60, 0.5)
        deadline = time.monotonic() + OBSERVATION_S
        while time.monotonic() < deadline:
            results += [pulls(cluster) for _ in range(5)]
            for health in read_health(cluster):
                assert names_clock_first(health) != is_harmless, health
        assert all(results) or not is_harmless
    finally:
        node.clock.jump(-skew_s)
    cluster.wait_healthy()
    return f"{results.count(False)} of {len(results)} pulls failed"
