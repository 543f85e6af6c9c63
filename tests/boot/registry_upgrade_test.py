# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster with 2.8 moves to the self-contained package and Distribution 3, and back, under load."""

import pytest

import registry
from boot import distribution
from boot.operate import follow, install_in_turn, under_load, wait_for_registry_version
from boot.recommended import ADDRESSES, find_join_line
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps]
NOTE = "[registry-unmaintained]"


@pytest.fixture(scope="module")
def cluster(open_cluster, former):
    with pytest.MonkeyPatch.context() as patch, open_cluster(regha=former) as cluster:
        patch.setattr(distribution, "SELECTED", registry.Registry(2))
        cluster.create()
        cluster.on_all(lambda node: node.shell("apt-mark auto docker-registry"))
        yield cluster


@pytest.fixture(scope="module")
def digests():
    return {}


@pytest.fixture(autouse=True)
def images_keep_their_digests(cluster, digests):
    """Each step begins with one more image, so both versions write some."""
    client, new_tag = cluster.client.using(reuses_connection=False), f"v{len(digests)}"
    cluster.push("team/app", new_tag)
    digests[new_tag] = client.pull("team/app", new_tag)
    yield
    assert {tag: client.pull("team/app", tag) for tag in digests} == digests


def registry_pids(cluster):
    return [node.shell("pidof docker-registry") for node in cluster.members]


def test_nodes_without_the_program_reject_the_upgrade(cluster, self_contained):
    node = cluster.members[2]
    with under_load(cluster):
        install_in_turn(cluster, [node], self_contained.deb)
        before = registry_pids(cluster)
        status, output = node.try_shell("reghactl registry upgrade")
    assert status == 1 and "rolled back" in output and "self-contained package" in output, output
    assert registry_pids(cluster) == before


def test_package_keeps_the_version(cluster, self_contained):
    with under_load(cluster):
        install_in_turn(cluster, cluster.members[:2], self_contained.deb)
        for node in cluster.members:
            node.shell("apt-get -o APT::AutoRemove::SuggestsImportant=false autoremove --purge")
            assert node.path(registry.PROGRAMS[2]).exists()
            assert NOTE in node.shell("reghactl show health")
    wait_for_registry_version(cluster, 2)


def test_program_that_does_not_start_is_rolled_back(cluster):
    first, *others = cluster.members
    for node in others:
        node.shell(f"mv {registry.PROGRAMS[3]} registry; cp /bin/false {registry.PROGRAMS[3]}")
    status, output = first.try_shell("reghactl registry upgrade")
    assert status == 1 and "rolled back" in output, output
    wait_for_registry_version(cluster, 2)
    cluster.wait_healthy()
    for node in others:
        node.shell(f"mv registry {registry.PROGRAMS[3]}")


def test_upgrade(cluster):
    with under_load(cluster) as traffic:
        follow("Move to Distribution 3", cluster.members[0])
        wait_for_registry_version(cluster, 3)
    assert "download_mib = 8;" in cluster.members[0].read("/etc/regha/regha.conf")
    wait_for("the end of the note", lambda: NOTE not in cluster.members[0].shell("reghactl show health"))
    return f"{traffic.count} images pushed and pulled without a failure"


def test_join_and_downgrade_need_the_program_on_each_node(cluster, package):
    cluster.regha = package
    cluster.boot("n4")
    first, new = cluster.members[0], cluster.nodes["n4"]
    status, output = new.try_shell(find_join_line(first.shell(f"reghactl node add n4 {ADDRESSES['n4']}")))
    assert status != 0 and "regha-distribution" in output, output
    assert not new.path("/etc/regha/regha.conf").exists()
    status, output = first.try_shell("reghactl registry downgrade")
    assert status == 6 and "n4 is not reachable" in output, output
    first.shell("reghactl node remove n4")
    cluster.wait_healthy()


def test_downgrade(cluster):
    with under_load(cluster) as traffic:
        follow("Return to Distribution 2.8", cluster.members[1])
        wait_for_registry_version(cluster, 2)
    assert "download_mib = 14;" in cluster.members[0].read("/etc/regha/regha.conf")
    return f"{traffic.count} images pushed and pulled without a failure"


def test_previous_release_takes_the_cluster_back(cluster, former):
    with under_load(cluster) as traffic:
        install_in_turn(cluster, cluster.members, former)
        follow("Renew the certificate", cluster.members[0])
    cluster.members[1].shell("reghactl verify --deep")
    return f"{traffic.count} images pushed and pulled without a failure"
