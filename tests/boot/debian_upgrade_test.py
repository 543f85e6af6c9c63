# SPDX-License-Identifier: GPL-2.0-or-later
"""The manual's upgrade from Debian 12 to 13, under load. REGHA_UPGRADED_NODES limits the number of upgraded nodes.

The machines share one root that has the downloaded packages. Their changes are on tmpfs, so flushes cost nothing.
"""

import os
import shutil

import pytest

from boot.nspawn_machine import PACKAGES_DIGEST, cached, codename, in_root, make_root, without_services
from boot.operate import blocks, under_load
from boot.procedure_cluster import ProcedureCluster
from boot.production_root import make_production_root
from boot.run import say
from processes import run
from waiting import wait_for

TAKE_OUT, SOURCES, UPGRADE, RETURN = blocks("Upgrade Debian 12 to 13", "sh")
NODE_COUNT = int(os.environ.get("REGHA_UPGRADED_NODES", "3"))

pytestmark = [pytest.mark.long, pytest.mark.steps, pytest.mark.usefixtures("ends_with_docker")]


def root_with_downloads():
    """The machines reach no mirror, so the manual's change of the package sources happens here."""

    def fill(root):
        run("cp", "-a", make_production_root(), root, seconds=600)
        shutil.copy("/etc/resolv.conf", root / "etc")
        (root / "etc/apt/apt.conf.d/90small").write_text('APT::Install-Recommends "false";\n')
        with without_services(root):
            in_root(root, "apt-get", "purge", "-qy", "--autoremove", "podman", "crun")
            in_root(root, "apt-get", "install", "-qy", "nginx")
        in_root(root, "systemctl", "disable", "nginx")
        shutil.copy(make_root(say) / "etc/apt/sources.list", root / "etc/apt")
        in_root(root, "sh", "-ec", SOURCES)
        for command in ("upgrade", "dist-upgrade"):
            in_root(root, "apt-get", command, "-qy", "--download-only")
        (root / "etc/resolv.conf").unlink()

    return cached(f"production-upgrade-trixie-{PACKAGES_DIGEST}", [SOURCES], say, fill)


@pytest.fixture(scope="module")
def cluster(open_cluster, package):
    if codename() != "bookworm":
        pytest.skip("needs a package that was built on Debian 12")
    with open_cluster(ProcedureCluster, regha=package, root=root_with_downloads()) as cluster:
        cluster.create().push("team/app", "before")
        yield cluster


def is_upgraded(node):
    return node.read("/etc/debian_version").startswith("13")


def upgrade(node):
    node.shell(TAKE_OUT)
    node.run("env", "DEBIAN_FRONTEND=noninteractive", "sh", "-ec", UPGRADE, seconds=3600)
    node.shut_down()
    node.power_on()
    wait_for("reghad", lambda: node.status("reghactl", "show", "version") == 0)
    assert [row["mode"] for row in node.show_json("nodes") if row["self"]] == ["maintenance"]
    node.shell(RETURN)


@pytest.mark.parametrize("number", range(1, NODE_COUNT + 1))
def test_node_is_upgraded_without_a_failed_request(cluster, number):
    node = max((node for node in cluster.members if not is_upgraded(node)), key=lambda node: node.has_vip())
    with under_load(cluster) as traffic:
        upgrade(node)
        node.shell(f"reghactl user add user{number} --role admin")
        if not node.has_vip():
            node.shell(f"reghactl wait 4m redundant; reghactl switchover to {node.node_name}")
    assert sum(map(is_upgraded, cluster.members)) == number
    assert not node.shell("dpkg --audit; systemctl --failed --no-legend list-units 'regha*' 'garage*'")
    cluster.pull("team/app", "before")
    node.shell("reghactl verify --deep")
    return f"{traffic.count} images pushed and pulled without a failure"
