# SPDX-License-Identifier: GPL-2.0-or-later
"""The example playbook builds the recommended cluster."""

import json
import os
import re
import shlex
import shutil
import subprocess

import pytest

from machine import PACKAGES, cached, codename, in_root, make_root, run
from recommended import FIRST_NODES, garage_package
from run import ROOT, say

PASSWORD = "a long password"


def root_with_python():
    """Ansible needs Python on the hosts."""

    def fill(directory):
        run("cp", "-a", make_root(say), directory, seconds=600)
        shutil.copy("/etc/resolv.conf", directory / "etc")
        in_root(directory, "apt-get", "update", "-q")
        in_root(directory, "apt-get", "install", "-q", "-y", "--no-install-recommends", "python3-apt")
        (directory / "etc/resolv.conf").unlink()

    return cached(f"ansible-{codename()}", [PACKAGES], say, fill)


def run_playbook(cluster, directory):
    """Returns the number of changed tasks for each host. The variables are those of the example inventory."""
    inventory = re.sub(r" +regha_package:.*\n", "", (ROOT / "etc/ansible/inventory.yml").read_text())
    (directory / "inventory.yml").write_text(inventory.replace("garage.deb", str(garage_package())))
    hosts = {}
    for name, node in cluster.nodes.items():
        (directory / name).write_text(
            f'#!/bin/sh\nfor last; do :; done\nexec {shlex.join(node.enter("HOME=/root", "sh", "-c"))} "$last"\n'
        )
        (directory / name).chmod(0o755)
        hosts[name] = {"ansible_ssh_executable": str(directory / name), "ansible_become": False}
    variables = {"vault_regha_password": PASSWORD, "ansible_python_interpreter": "/usr/bin/python3"}
    (directory / "lab.json").write_text(json.dumps({"regha": {"hosts": hosts, "vars": variables}}))
    environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "LC_ALL": "C.UTF-8"}
    environment |= {"ANSIBLE_PIPELINING": "1", "ANSIBLE_SSH_TRANSFER_METHOD": "piped"}
    words = ["ip", "netns", "exec", cluster.lan.name, "ansible-playbook", "-i", "inventory.yml", "-i", "lab.json"]
    words.append(ROOT / "etc/ansible/regha.yml")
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
        cluster.log_in(PASSWORD)
        cluster.wait_healthy()
        cluster.push("team/app", "v1")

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
        cluster.log_in(PASSWORD)
        cluster.wait_healthy()
        cluster.push("team/app", "v1")
