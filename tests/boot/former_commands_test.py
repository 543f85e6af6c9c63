# SPDX-License-Identifier: GPL-2.0-or-later
"""Commands that were written for 0.4.0 end with a working client, also with the self-contained package.

Each test first runs with the package of 0.4.0 itself, to show what that release did. `-k current` omits those runs.
"""

import pathlib
import re
import shutil
import tempfile
from collections.abc import Callable, Iterator

import pytest

from boot.nspawn_machine import root_with
from boot.package import released_package
from boot.recommended import NAME, VIP, Node, RecommendedCluster, find_password
from boot.run import say
from oci import make_image
from processes import run
from registry_client import RegistryClient
from waiting import wait_for

pytestmark = pytest.mark.long
SETUP = f"reghactl setup --yes --recommended --vip {VIP} --directory /mnt/images"
OLD_CONFIG = """version: 0.1
storage: {filesystem: {rootdirectory: /var/lib/docker-registry}}
http: {addr: '127.0.0.1:5000'}
"""
TUNED_SITE = """grpc_read_timeout 300s;
limit_req_log_level warn;
server {
    listen 8080;
    location /v2/ {
        proxy_pass http://127.0.0.1:5000;
        proxy_set_header Host $http_host;
    }
}
"""


class FreshNode(Node):
    """Has neither regha nor a registry. Its mirror offers docker-registry."""

    def prepare(self, *_: object) -> None:
        self.open()
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.write("/etc/apt/sources.list", "deb [trusted=yes] file:/mnt/mirror ./\n")
        self._connect()
        self.boot()
        self.shell("dpkg --purge docker-registry; systemctl unmask docker-registry; apt-get update")

    def install_with_apt(self, package: pathlib.Path) -> str:
        shutil.copy(package, self.path("/root/regha_1.deb"))
        return self.shell("DEBIAN_FRONTEND=noninteractive apt-get --yes install ./regha_*.deb")


@pytest.fixture(scope="module")
def old_release() -> pathlib.Path:
    return released_package("98571cfe")


@pytest.fixture(params=["0.4.0", "current"])
def release(request: pytest.FixtureRequest) -> pathlib.Path:
    get = request.getfixturevalue
    return get("self_contained").deb if request.param == "current" else get("old_release")


@pytest.fixture
def cluster(open_cluster: Callable) -> Iterator[RecommendedCluster]:
    """Two machines that share /mnt. /mnt/backup is another file system, as a backup requires."""
    with tempfile.TemporaryDirectory() as shared, tempfile.TemporaryDirectory(dir="/dev/shm") as backup:
        script = "chmod 755 .; mkdir mirror backup; cd mirror; apt-get download docker-registry"
        run("sh", "-ec", f"{script}; dpkg-scanpackages . >Packages", cwd=shared, seconds=300)
        mounts = [f"--bind={shared}:/mnt", f"--bind={backup}:/mnt/backup"]
        with open_cluster(root=root_with(say, "nginx", "ufw"), nspawn_options=mounts) as cluster:
            cluster.boot("n1", "n2", node_class=FreshNode)
            cluster.members = list(cluster.nodes.values())
            yield cluster


def set_up_and_push(cluster: RecommendedCluster, package: pathlib.Path, options: str = "") -> None:
    node = cluster.members[0]
    node.install_with_apt(package)
    cluster.log_in(find_password(node.shell(f"{SETUP} --nodes n1={node.address} {options}")))
    cluster.push("app", "1")


def test_rebuild_keeps_version_2(cluster: RecommendedCluster, old_release: pathlib.Path, release: pathlib.Path) -> None:
    lost, fresh = cluster.members
    set_up_and_push(cluster, old_release)
    key = re.search(r"Recovery key: (\S+)", lost.shell("reghactl backup init /mnt/backup; reghactl backup"))[1]
    lost.unplug()
    lost.power_off(orderly=False)
    fresh.install_with_apt(release)
    fresh.shell(f"rm -r /mnt/images/*; reghactl setup --yes --restore /mnt/backup --nodes n1={fresh.address} <<<{key}")
    fresh.shell("reghactl restore; reghactl verify --deep")
    assert "/usr/lib/regha/registry" not in fresh.read("/etc/regha/regha.conf")
    cluster.pull("app", "1")


def test_admitted_network_can_log_in(cluster: RecommendedCluster, release: pathlib.Path) -> None:
    cluster.members[0].shell("ufw logging off; ufw allow from 10.0.0.128/25 to any port 5000; ufw --force enable")
    set_up_and_push(cluster, release, "--open-firewall")
    cluster.pull("app", "1")


def test_tuned_nginx_is_replaced(cluster: RecommendedCluster, release: pathlib.Path) -> None:
    node = cluster.members[0]
    node.install_with_apt(release)
    node.shell("apt-get --yes install docker-registry")
    node.write("/etc/docker/registry/config.yml", OLD_CONFIG)
    node.write("/etc/nginx/conf.d/registry.conf", TUNED_SITE)
    node.shell("systemctl restart docker-registry nginx")
    wait_for("the old registry", lambda: node.shell("ss -Hltn sport 5000"), 30, 0.2)
    RegistryClient(cluster.lan.name, f"{node.address}:8080").push("app", "1", make_image("app"))
    options = f"--public-name {NAME} --vip {VIP} --nodes {node.address} --directory /mnt/images"
    node.shell(f"reghactl adopt --yes --cutover --open {options}")
    cluster.client = RegistryClient(cluster.lan.name, f"{VIP}:8080")
    cluster.pull("app", "1")
