# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster with a shared configuration is upgraded node by node under load, and accepts changes throughout.

REGHA_FORMER names the commit or the build directory of the former programs. The default is the latest release.
"""

import os

import pytest

import registry
from lab import LATEST_RELEASE
from load import Load
from members import CLUSTER_KEY, erase, read
from recovery import LoginCluster, wait_sees
from shared_config import REGHA_CONF, SharedCluster, edit, run
from upgrade import COMING, FormerCluster, build, replace
from waiting import wait_for

pytestmark = pytest.mark.long


class FormerSharedCluster(FormerCluster, LoginCluster):
    start_and_wait = SharedCluster.start_and_wait  # The load has no login.


def former_cluster(*names):
    programs = build(os.environ.get("REGHA_FORMER", LATEST_RELEASE), "regha-admin", "regha-setup")
    return FormerSharedCluster(nodes=names, build=programs)


def wait_healthy(cluster, nodes):
    for node in nodes:
        wait_sees(node, *nodes)
    cluster.wait_in_sync(nodes)
    for node in nodes:
        wait_for(f"a healthy {node.name}", lambda: node.ctl("nagios", check=False).returncode == 0, 90, every=0.5)


def change_files(cluster, nodes, origin):
    """Changes regha.conf, and a header that every registry must then send."""
    name = f"X-Lab-{read(origin, registry.PATH).count('X-Lab')}"
    edit(origin, registry.PATH, "", f"    {name}: [{origin.name}]\n")
    edit(origin, REGHA_CONF, "", f"# {name}\n")
    run(origin, "apply")
    cluster.wait_in_sync(nodes)
    for node in nodes:
        assert name in read(node, REGHA_CONF)
        assert node.http("GET", 5000, "/v2/", seconds=30).headers.get(name) == origin.name


def rotate_keys(cluster, nodes, origin):
    key = read(origin, CLUSTER_KEY)
    run(origin, "key", "rotate")
    cluster.wait_in_sync(nodes)
    assert read(origin, CLUSTER_KEY) != key


def upgrade_under_load(cluster, nodes):
    first, second, last = nodes
    edit(first, registry.PATH, "", "  headers:\n")
    change_files(cluster, nodes, first)
    pulled, pushed = cluster.make_images({"pulled": [200_000], "pushed": [200_000]})
    cluster.push(pulled)
    load = Load(cluster, pulled, [pushed], pullers=1, readers=1)
    try:
        load.wait_flowing()
        # After each upgrade, a node of each release makes a change, and one of them rotates the keys.
        for upgraded, rotating in ((first, first), (second, last), (last, second)):
            replace(cluster, upgraded, COMING)
            wait_healthy(cluster, nodes)
            for origin in (first, last):
                change_files(cluster, nodes, origin)
            rotate_keys(cluster, nodes, rotating)
        load.wait_flowing()
    finally:
        load.stop()
    wait_healthy(cluster, nodes)
    assert not load.failed and set(load.results()) <= {"ok", "idle"}, (load.failed, load.results())
    return f"6 changes and 3 key rotations; {load.pulls} pulls and {load.pushes} pushes without a failure"


@pytest.mark.cluster(make=lambda: former_cluster("n1", "n2", "n3", "n4"), fresh=True)
def test_upgrade_after_a_forced_recovery(cluster):
    n1, n2, n3, n4 = cluster.nodes
    for node in (n3, n4):
        erase(node)
    for node in (n1, n2):
        wait_sees(node, n1, n2)
    for node in (n1, n2):
        run(node, "node", "remove", "n3", "n4", "--force")
    wait_healthy(cluster, [n1, n2])
    cluster.rejoin(n1, n3, "add", "n3", n3.address)
    wait_healthy(cluster, [n1, n2, n3])
    return upgrade_under_load(cluster, [n1, n2, n3])
