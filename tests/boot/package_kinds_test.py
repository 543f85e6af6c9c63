# SPDX-License-Identifier: GPL-2.0-or-later
"""A node of the recommended cluster changes between the self-contained package and the native ones."""

import shutil

import pytest

import guide
import registry
from boot.package import make_self_contained
from boot.recommended import garage_package

pytestmark = [pytest.mark.long, pytest.mark.steps]

BUNDLED_GARAGE, NATIVE_GARAGE = "/usr/lib/regha/garage", "/usr/bin/garage"
TO_SELF_CONTAINED, TO_NATIVE = guide.blocks("Change the kind of package")


@pytest.fixture(scope="module")
def cluster(open_cluster, package):
    with open_cluster(regha=package) as cluster:
        cluster.create().push("app", "1")
        yield cluster


@pytest.fixture(scope="module")
def node(cluster, package, former, work):
    node = cluster.members[-1]
    for file in (make_self_contained(package, work).deb, garage_package(), registry.package()):
        shutil.copy(file, node.path("/root"))
    shutil.copy(package, node.path("/root/regha-native_1.deb"))
    shutil.copy(former, node.path("/root/former.deb"))
    return node


def check_restart(cluster, node, garage):
    node.shell("systemctl restart garage")
    cluster.wait_healthy()
    assert node.run("readlink", f"/proc/{node.pid('garage')}/exe").strip() == garage
    node.shell("garage status; reghactl registry restart")
    cluster.wait_healthy()
    cluster.pull("app", "1")


def check_autoremove_keeps_docker_registry(node):
    node.shell("apt-mark auto docker-registry")
    options = "-o APT::AutoRemove::SuggestsImportant=false -o APT::AutoRemove::RecommendsImportant=false"
    assert "docker-registry" not in node.shell(f"apt-get --simulate {options} autoremove --purge")


def test_installed_garage_is_left_alone(node):
    check_autoremove_keeps_docker_registry(node)
    assert "changes from the native" in node.shell(TO_SELF_CONTAINED.splitlines()[0])
    assert node.path("/usr/lib/regha/runtime").exists()
    assert node.shell("dpkg --verify garage regha") == ""
    assert NATIVE_GARAGE in node.show("garage", "ExecStart")
    check_autoremove_keeps_docker_registry(node)


def test_bundled_garage_takes_over_from_a_removed_one(cluster, node):
    node.shell(TO_SELF_CONTAINED)
    check_restart(cluster, node, BUNDLED_GARAGE)


def test_upgrade_keeps_the_bundled_garage(node):
    assert "regha: " not in node.shell("dpkg --install regha_*.deb")
    assert BUNDLED_GARAGE in node.show("garage", "ExecStart")


def test_native_packages_take_over(cluster, node):
    node.shell(TO_NATIVE)
    assert not node.path("/usr/lib/regha/runtime").exists()
    check_restart(cluster, node, NATIVE_GARAGE)


def test_downgrade_names_the_missing_packages(cluster, node):
    node.shell(TO_SELF_CONTAINED)
    output = node.shell("apt install --allow-downgrades ./former.deb")
    assert "until the package garage is" in output and "until the package regha-distribution is" in output
    node.shell("apt install ./garage_*.deb ./regha-distribution_*.deb")
    check_restart(cluster, node, NATIVE_GARAGE)
