# SPDX-License-Identifier: GPL-2.0-or-later
"""The example playbook builds and upgrades the recommended cluster."""

import json
import os
import re
import shlex
import shutil
import subprocess

import pytest

import registry
from boot.nspawn_machine import root_with
from boot.operate import REGHA_CONF, running_version, under_load
from boot.package import make_self_contained
from boot.recommended import FIRST_NODES, Node, garage_package
from boot.run import say
from paths import ROOT
from processes import run

PASSWORD = "a long password"


def root_with_python():
    """Ansible needs Python on the hosts."""
    return root_with(say, "python3-apt")


class BareNode(Node):
    """Has no regha, Garage or registry."""

    def install_regha(self, regha):
        self.shell("dpkg --purge garage regha-distribution docker-registry; userdel docker-registry || true")


def boot_bare_nodes(cluster):
    cluster.node_class = BareNode
    cluster.boot(*FIRST_NODES)
    cluster.members = list(cluster.nodes.values())


def assert_serves(cluster):
    cluster.log_in(PASSWORD)
    cluster.wait_healthy()
    cluster.push("team/app", "v1")


def run_playbook(cluster, directory, *options, package=None, password=PASSWORD, has_garage=False):
    """Returns the number of changed tasks for each host. The variables are those of the example inventory."""
    inventory = (ROOT / "etc/ansible/inventory.yml").read_text()
    inventory = re.sub(r"regha_package:.*", f"regha_package: {package}" if package else "", inventory)
    if not has_garage:
        inventory = re.sub(r"# (regha_garage_package:).*", rf"\1 {garage_package()}", inventory)
    (directory / "inventory.yml").write_text(inventory)
    hosts = {}
    for name, node in cluster.nodes.items():
        (directory / name).write_text(
            f'#!/bin/sh\nfor last; do :; done\nexec {shlex.join(node.enter("HOME=/root", "sh", "-c"))} "$last"\n'
        )
        (directory / name).chmod(0o755)
        hosts[name] = {"ansible_ssh_executable": str(directory / name), "ansible_become": False}
    variables = {"vault_regha_password": password, "ansible_python_interpreter": "/usr/bin/python3"}
    (directory / "lab.json").write_text(json.dumps({"regha": {"hosts": hosts, "vars": variables}}))
    environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "LC_ALL": "C.UTF-8"}
    environment |= {"ANSIBLE_PIPELINING": "1", "ANSIBLE_SSH_TRANSFER_METHOD": "piped"}
    words = ["ip", "netns", "exec", cluster.lan.name, "ansible-playbook", "-i", "inventory.yml", "-i", "lab.json"]
    words += [*options, ROOT / "etc/ansible/regha.yml"]
    done = subprocess.run(
        words, cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return [int(count) for count in re.findall(r"^n\d +: ok=\d+ +changed=(\d+)", done.stdout, re.M)]


@pytest.mark.long
def test_second_run_changes_nothing(open_cluster, tmp_path):
    with open_cluster(root=root_with_python()) as cluster:
        cluster.boot(*FIRST_NODES)
        cluster.members = list(cluster.nodes.values())
        cluster.on_all(lambda node: node.shell("dpkg --purge garage"))
        assert all(run_playbook(cluster, tmp_path))
        assert_serves(cluster)

        servers = cluster.on_all(lambda node: node.pid("garage"))
        assert run_playbook(cluster, tmp_path) == [0, 0, 0]
        assert cluster.on_all(lambda node: node.pid("garage")) == servers
        cluster.pull("team/app", "v1")


@pytest.mark.long
def test_corrected_inventory_joins_a_member_again(open_cluster, tmp_path):
    with open_cluster(root=root_with_python()) as cluster:
        cluster.boot(*FIRST_NODES)
        n1, _, n3 = cluster.members = list(cluster.nodes.values())
        cluster.paste_join_line(n1.shell(cluster.setup_command().replace(n3.address, "10.0.0.31")), "n2")
        run_playbook(cluster, tmp_path)
        assert_serves(cluster)


@pytest.mark.long
def test_newer_package_upgrades_node_by_node(open_cluster, former, package, tmp_path):
    with open_cluster(regha=former, root=root_with_python()) as cluster:
        n1, n2, n3 = cluster.create().members
        if cluster.active() is not n1:
            n1.shell("reghactl switchover to n1")
        inventory = {"package": package, "password": cluster.client.login[1]}
        versions, settings = cluster.on_all(running_version), n1.read(REGHA_CONF)
        assert all(run_playbook(cluster, tmp_path, "--check", **inventory))
        assert cluster.on_all(running_version) == versions

        servers = cluster.on_all(lambda node: node.pid("garage"))
        with under_load(cluster) as traffic:
            assert all(run_playbook(cluster, tmp_path, **inventory))
        assert all(node.pid("garage") != pid for node, pid in zip(cluster.members, servers, strict=True))
        assert set(cluster.on_all(running_version)) == {run("dpkg-deb", "--field", package, "Version").strip()}
        for earlier, later in ((n2, n3), (n3, n1)):
            assert earlier.path("/var/lib/dpkg/status").stat().st_ctime < later.path("/usr/sbin/reghad").stat().st_ctime
        assert n1.read(REGHA_CONF) == settings, "the upgrade has turned on new settings"
        assert run_playbook(cluster, tmp_path, **inventory) == [0, 0, 0]
    return f"{traffic.count} images pushed and pulled without a failure"


@pytest.mark.long
def test_native_package_gets_a_registry(open_cluster, package, tmp_path):
    mirror = tmp_path / "mirror"
    mirror.mkdir()
    run("sh", "-ec", "apt-get download docker-registry; dpkg-scanpackages . >Packages", cwd=mirror, seconds=300)
    with open_cluster(root=root_with_python()) as cluster:
        boot_bare_nodes(cluster)
        for node in cluster.members:
            shutil.copytree(mirror, node.path("/srv/mirror"))
            node.write("/etc/apt/sources.list", "deb [trusted=yes] file:/srv/mirror ./\n")
        run_playbook(cluster, tmp_path, package=package)
        assert_serves(cluster)

        option = f"--extra-vars=regha_distribution_package={registry.package()}"
        assert run_playbook(cluster, tmp_path, option, package=package) == [3, 2, 2]
        cluster.on_all(lambda node: node.shell("test -x /usr/lib/regha/registry; pgrep --exact docker-registry"))


def with_later_version(package, directory):
    script = "dpkg-deb -R $0 tree; sed -i '/^Version:/s/$/.1/' tree/DEBIAN/control; dpkg-deb -Znone -b tree later.deb"
    run("sh", "-ec", script, package, cwd=directory)
    return directory / "later.deb"


@pytest.mark.long
def test_self_contained_package_needs_no_mirror(open_cluster, package, work, tmp_path):
    """n3 gets the .rpm file, and cannot use dpkg."""

    def deploy(files, *options):
        choice = f"\"{{{{ '{files.rpm}' if inventory_hostname == 'n3' else '{files.deb}' }}}}\""
        return run_playbook(cluster, tmp_path, *options, package=choice, has_garage=True)

    first = make_self_contained(package, work)
    later = make_self_contained(with_later_version(package, tmp_path), work)
    with open_cluster(root=root_with(say, "rpm", "python3")) as cluster:
        boot_bare_nodes(cluster)
        n1, _, n3 = cluster.members
        cluster.on_all(lambda node: node.shell("rm /usr/bin/apt*"))
        n3.shell("rm /usr/bin/dpkg*")
        assert all(deploy(first, "--check"))
        assert all(deploy(first))
        assert_serves(cluster)

        before = cluster.on_all(lambda node: node.pid("reghad"))
        assert all(deploy(later))
        assert all(node.pid("reghad") != pid for node, pid in zip(cluster.members, before, strict=True))
        version = run("dpkg-deb", "--field", later.deb, "Version").strip()
        assert version in n1.shell("dpkg-query --show regha") and version in n3.shell("HOME=/root rpm -q regha")
        assert deploy(later) == [0, 0, 0]
        cluster.pull("team/app", "v1")
