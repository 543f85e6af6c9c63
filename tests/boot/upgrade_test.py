# SPDX-License-Identifier: GPL-2.0-or-later
"""The latest release creates the production cluster, which is upgraded and downgraded node by node under load.

With REGHA_FORMER, it is the recommended cluster.
If REGHA_FORMER names a build directory, the nodes install both releases from source, and no package is built.
"""

import os
import re
import shutil

import pytest

from boot.operate import CLUSTER_KEY, blocks, follow, prepare_for_package, printed_password, running_version, under_load
from boot.procedure_cluster import ProcedureCluster
from boot.recommended import RecommendedCluster
from paths import BUILD

pytestmark = [pytest.mark.long, pytest.mark.steps]


@pytest.fixture(scope="module")
def current(request, former):
    return BUILD if former.is_dir() else request.getfixturevalue("package")


@pytest.fixture(scope="module")
def cluster(open_cluster, former):
    kind = RecommendedCluster if "REGHA_FORMER" in os.environ else ProcedureCluster
    with open_cluster(kind, regha=former) as cluster:
        cluster.create().push("team/app", "before")
        cluster.on_all(lambda node: node.shell("rm -f regha_*.deb"))
        yield cluster


@pytest.fixture(autouse=True)
def ends_with_docker(cluster):
    yield
    if isinstance(cluster, ProcedureCluster):
        cluster.check_docker()


def install(node, regha, heading, file_name):
    """The registry and Garage must keep running."""
    version, servers = running_version(node), node.shell("pidof docker-registry garage")
    prepare_for_package(node)
    if regha.is_dir():
        node.install(regha)
        node.shell(blocks("Upgrade regha", "")[0].removeprefix("cmake --install build\n"))
    else:
        shutil.copy(regha, node.path(f"/root/{file_name}"))
        follow(heading, node)
        node.path(f"/root/{file_name}").unlink()
    assert running_version(node) != version
    assert set(node.shell("pidof docker-registry garage").split()) <= set(servers.split())


def upgrade(cluster, node, regha):
    install(node, regha, "Upgrade regha", "regha_NEW.deb")
    cluster.wait_healthy()


def with_active_last(cluster):
    return sorted(cluster.members, key=lambda node: node.has_vip())


def change_the_cluster(cluster, node):
    """Makes a change without a restart, one that restarts all registries, and one of the keys."""
    password = printed_password(node.shell("reghactl user add ci --role pull --force"))
    cluster.client.using(login=("ci", password)).pull("team/app", "before")
    follow("Renew the certificate", node)
    key = node.read(CLUSTER_KEY)
    follow("Rotate the cluster key", node)
    assert node.read(CLUSTER_KEY) != key
    cluster.wait_healthy()


def test_two_releases_form_one_cluster(cluster, current):
    """A node of each release changes the configuration, collects garbage and takes the VIP."""
    new, _, old = with_active_last(cluster)
    with under_load(cluster) as traffic:
        upgrade(cluster, new, current)
        for node in (new, old):
            change_the_cluster(cluster, node)
            follow("Collect garbage", node)
            node.shell(f"reghactl switchover to {node.node_name}")
            assert cluster.active() is node
    return f"{traffic.count} images pushed and pulled without a failure"


def test_downgrade(cluster, former):
    (node,) = (node for node in cluster.members if running_version(node) != running_version(cluster.active()))
    with under_load(cluster):
        install(node, former, "Downgrade regha", "regha_OLD.deb")
    assert len(set(map(running_version, cluster.members))) == 1


def test_upgrade_node_by_node(cluster, current):
    with under_load(cluster) as traffic:
        for node in with_active_last(cluster):
            upgrade(cluster, node, current)
        change_the_cluster(cluster, cluster.members[0])
    assert len(set(map(running_version, cluster.members))) == 1
    cluster.members[1].shell("reghactl verify --deep")
    return f"{traffic.count} images pushed and pulled without a failure"


def test_health_names_the_new_recommended_settings(cluster):
    expected = {"gc-unscheduled", "backup-missing", "name-missing", "garage-settings-outdated"}
    if "rpc_timeout_msec" in cluster.members[0].read("/etc/garage.toml"):
        pytest.skip("the former release wrote the recommended settings")
    for node in cluster.members:
        assert expected <= set(re.findall(r"note: .*\[(.*?)\]", node.shell("reghactl show health")))
