# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster that runs former programs is upgraded node by node, and back: nodes of two versions are one cluster.

REGHA_FORMER names the commit, tag or build directory of the former programs. The default is the latest release.
"""
import contextlib
import os
import socket

import pytest

from bundles import SECONDS, bundle
from lab import CLIENT, LATEST_RELEASE, VIP
from node import DAEMONS
from scenario import require
from sharing import wait_states
from upgrade import COMING, FORMER, FormerCluster, build, is_one_cluster, replace
from waiting import wait_for

RELEASE = os.environ.get("REGHA_FORMER", LATEST_RELEASE)
pytestmark = [pytest.mark.long, pytest.mark.cluster(make=lambda: FormerCluster(build=build(RELEASE)))]


def move(cluster, target):
    """Asked of the target, so that the request travels between the versions, too."""
    if cluster.wait_primary(30) is target:
        return
    done = target.ctl("-t", "60s", "switchover", "registry", "to", target.name, check=False, seconds=70)
    require(done.returncode == 0 and cluster.wait_primary(30) is target,
            f"to {target.name}: {done.stdout}{done.stderr}")


def publish(cluster, node):
    """A bundle that one version writes and the other reads."""
    for other in cluster.nodes:
        path = other.etc / "docker/registry/config.yml"
        path.write_text(f"{path.read_text()}# published by {node.name}\n")
    before = bundle(node)["generation"]
    wait_for("a new generation everywhere",
             lambda: all(bundle(other)["generation"] > before for other in cluster.nodes), SECONDS)
    is_one_cluster(cluster)


def in_turn(cluster, programs):
    is_one_cluster(cluster)
    for at, node in enumerate(cluster.nodes):
        replace(cluster, node, programs)
        is_one_cluster(cluster)
        if at == 1:  # two of each version
            move(cluster, cluster.nodes[0])
            publish(cluster, cluster.nodes[0])
            move(cluster, cluster.nodes[3])
            publish(cluster, cluster.nodes[3])
    paths = {os.readlink(f"/proc/{node.pid_of(daemon)}/exe") for node in cluster.nodes for daemon in DAEMONS}
    require(not any("deleted" in path for path in paths), f"what runs is the old one: {paths}")


def test_upgraded(cluster):
    in_turn(cluster, COMING)
    return "four nodes, one after the other; with two of each version a move and a bundle in both directions"


def test_taken_back(cluster):
    in_turn(cluster, FORMER)
    return "the same with the former programs again"


@pytest.mark.cluster(make=lambda: FormerCluster(build=build("536d5bb")))
def test_shared_out(cluster):
    """With the former programs of a time before shared ports: the file says active-active, and is not edited again."""
    cluster.configure(registry_extra='mode = "active-active"; ')
    for node in cluster.nodes:
        node.ctl("reload")
    new, old = cluster.nodes[:2], cluster.nodes[2:]
    for node in new:
        replace(cluster, node, COMING)
    wait_states(new, n3="absent", n4="absent")
    seen = []
    for holder, wanted in ((old[0], old[:1]), (new[0], new)):
        move(cluster, holder)
        with cluster.client.inside_network(), contextlib.ExitStack() as held:
            for _ in range(60):
                held.enter_context(socket.create_connection((VIP, 5000), SECONDS))
            have = [node for node in cluster.nodes
                    if node.run("ss", "-Htn", "state", "established", "dst", CLIENT).stdout]
        seen.append(f"held by {holder.name}: {[node.name for node in have]} serve")
        require(have == wanted, seen[-1])
    for node in old:
        replace(cluster, node, COMING)
    wait_states(cluster.nodes)
    return f"n1 and n2 upgraded, {'; '.join(seen)}; then all four"
