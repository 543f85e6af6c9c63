# SPDX-License-Identifier: GPL-2.0-or-later
"""Setup accepts unpacked files only if the cluster is lost. Otherwise it would found a second cluster with old keys."""

import pytest

from members import CLUSTER_KEY, MemberCluster, admin, ctl, erase, read
from recovery import wait_sees
from shared_config import path_of, run

SETUP = ("setup", "--yes", "--shared-config")

pytestmark = pytest.mark.cluster(make=lambda: MemberCluster(count=2))


def back_up(node):
    node.run("sh", "-ec", "tar -cf /srv/config.tar -C / --exclude etc/regha/shared etc/regha etc/docker/registry")


def unpack_backup(node):
    erase(node)
    node.run("sh", "-ec", "tar -xf /srv/config.tar -C /")


def check_refused(node, reason):
    output = run(node, *SETUP, status=1)
    assert f"node n1 {reason}" in output and "`reghactl node replace n2`" in output
    assert "Setup will" not in output and not path_of(node, "/etc/regha/shared").exists()


def replace_second_node(cluster):
    n1, n2 = cluster.nodes
    cluster.join(n2, admin(n1, "node", "replace", "n2")["token"])
    cluster.wait_well(cluster.nodes)


def test_restore_beside_a_living_node_is_refused(cluster):
    _, n2 = cluster.nodes
    back_up(n2)
    unpack_backup(n2)
    check_refused(n2, "already runs regha")
    cluster.start([n2])
    n2.ctl("show", "info")
    check_refused(n2, "already has a shared configuration")
    replace_second_node(cluster)


@pytest.mark.long
def test_restore_from_before_a_key_rotation_is_refused(cluster):
    n1, n2 = cluster.nodes
    back_up(n2)
    wait_sees(n1, n1, n2)
    ctl(n1, "key", "rotate")
    unpack_backup(n2)
    check_refused(n2, "already runs regha")
    cluster.start([n2])
    n2.ctl("show", "info")
    check_refused(n2, "runs regha, but with another cluster key")
    n2.stop(60)
    replace_second_node(cluster)
    assert read(n2, CLUSTER_KEY) == read(n1, CLUSTER_KEY)


@pytest.mark.long
def test_lost_cluster_is_restored(cluster):
    n1, n2 = cluster.nodes
    back_up(n2)
    erase(n1)
    unpack_backup(n2)
    token = admin(n2, *SETUP)["token"]
    cluster.start([n2])
    n2.ctl("show", "info")
    cluster.join(n1, token)
    cluster.wait_well(cluster.nodes)
