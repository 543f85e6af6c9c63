# SPDX-License-Identifier: GPL-2.0-or-later
"""One node of this commit runs beside three of the latest release, on the cluster that regha-migrate(7) leaves."""

import pytest

from boot import faults
from boot.keepalived_cluster import Design, KeepalivedCluster
from boot.operate import running_version
from waiting import wait_for

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def cluster(open_cluster, former):
    with open_cluster(KeepalivedCluster, design=Design("active-active"), package=former) as cluster:
        cluster.create().migrate()
        cluster.wait_redundant()
        assert len(set(map(running_version, cluster.members))) == 2
        yield cluster


def test_vip_leaves_a_cut_off_server_for_an_older_node(cluster):
    new = cluster.primary
    if cluster.active() is not new:
        new.shell("reghactl switchover to n1")
    with faults.cut_off_minio(new):
        wait_for("an older node to take the VIP", lambda: any(node.has_vip() for node in cluster.backups), 120, 0.2)
        cluster.docker.check()
        assert not new.has_vip()
    cluster.wait_for_all_drives()
    cluster.wait_redundant()
