# SPDX-License-Identifier: GPL-2.0-or-later
"""Connections to a shared port survive an upgrade from the latest release, or from REGHA_FORMER."""
import os
import threading

import pytest

import scenario
import upgrade
from lab import LATEST_RELEASE
from sharing import Sharing, Talk, connect, wait_states


class Former(upgrade.FormerCluster, Sharing):
    def __init__(self):
        Sharing.__init__(self)
        self.build = upgrade.build(os.environ.get("REGHA_FORMER", LATEST_RELEASE))


pytestmark = [pytest.mark.long, pytest.mark.cluster(make=Former)]


def replace(node):
    """In the order and with the pauses of the package's after-install."""
    node.run("mount", "--bind", upgrade.COMING, "/usr/local/sbin")
    for daemon in ("regha-net", "regha-vrrp", "regha-launcher", "reghad"):
        node.wait_pid(daemon, other_than=node.kill(daemon)[1])
        threading.Event().wait(1)


def test_upgraded(cluster):
    connections = connect(cluster.client)
    with Talk(connections) as talk:
        for node in cluster.nodes:
            replace(node)
            wait_states(cluster.nodes)
            talk.goes_on(f"the upgrade of {node.name}")
            for active in (cluster.nodes[0], cluster.nodes[-1]):
                cluster.move_to(active)
                connections += connect(cluster.client, each=1)
                for resting in cluster.nodes[1:3]:
                    resting.run("rm", "/tmp/serves")
                    wait_states(cluster.nodes, **{resting.name: "rests"})
                    talk.goes_on(f"a rest of {resting.name} with {active.name} Active")
                    resting.run("sh", "-c", "echo 0 >/tmp/serves")
                wait_states(cluster.nodes)
    for node in cluster.nodes:
        scenario.require("0x72000401" not in node.run("ip", "rule").stdout, f"{node.name} has the former policy rule")
    return f"{len(connections)} connections, none cut; after each node, both versions were Active and nodes rested"
