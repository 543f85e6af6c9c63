# SPDX-License-Identifier: GPL-2.0-or-later
"""A build, the installation of its native packages and setup make three fresh machines a cluster, over real ssh.

The second machine accepts only a key in the user's agent, and has sudo. The third accepts only a password, and has
no sudo. With REGHA_GARAGE, that program replaces the Garage that the build has packaged.
"""

import os
import re
import shutil
import unittest.mock

import pytest

import guide
from boot import first_pull
from boot.built_root import CLONE, built_root, find_package
from boot.first_pull import ADDRESSES, PASSWORD, USER, add_user
from boot.nspawn_machine import Lan, Machine, fresh_root, in_root
from boot.recommended import garage_package
from boot.run import say
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps]

ROOT_PASSWORD = "kept-even-better"
UNUSED_ADDRESS = "10.0.0.99"
HOST_KEY = "/etc/ssh/ssh_host_ed25519_key"
ANSWERS = {
    "Addresses of all nodes": " ".join(ADDRESSES),
    "Directory for the images": "",
    "with your ssh? [Y/n]": "",
    f"skip {UNUSED_ADDRESS}):": "",
    f"skip {ADDRESSES[1]}):": "",
    "Password:": ROOT_PASSWORD,
}


class Cluster(first_pull.Cluster):
    def open(self):
        built, fresh = built_root(self.release), fresh_root(say, self.release)
        for root in (built, fresh):
            for name in ("regha-native", "garage"):
                first_pull.fetch_dependencies(root, find_package(built, name))
        self.lan = Lan(self.undo, first_pull.CLIENT)
        for root, address in zip((built, fresh, fresh), ADDRESSES, strict=True):
            self.nodes.append(Machine(say, root, self.lan, address))
            self.undo.callback(self.nodes[-1].close)
        self.undo.callback(self.pool.shutdown)
        self.all(self.boot)
        self.terminal = first_pull.Terminal(self.nodes[0], self.hands)
        self.undo.callback(self.terminal.close)
        self.client = first_pull.Client(self.lan.name, self.folder / "client")

    def boot(self, node):
        node.open()
        (node.root / "etc/resolv.conf").unlink(missing_ok=True)
        node.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {node.name}\n")
        if node is not self.nodes[0]:
            add_user(node.root)
        elif "REGHA_GARAGE" in os.environ:
            find_package(node.root, "garage").unlink()
            shutil.copy(garage_package(), node.root / CLONE)
        node.boot()

    def give_ssh_access(self):
        first, second, third = self.nodes
        self.terminal.run("ssh-keygen -q -t ed25519 -N '' -f key && eval $(ssh-agent) && ssh-add key && rm key")
        second.write(f"/home/{USER}/.ssh/authorized_keys", (first.root / "home" / USER / "key.pub").read_text())
        second.write("/etc/ssh/sshd_config.d/keys.conf", "PasswordAuthentication no\n")
        second.run("systemctl", "restart", "ssh")
        in_root(third.root, "sh", "-ec", f"echo root:{ROOT_PASSWORD} | chpasswd; rm /usr/bin/sudo")

    def join_again(self, *hosts):
        """Returns the output, which ends with the exit status."""
        return self.terminal.run(f"/usr/lib/regha/join-nodes {' '.join(hosts)} <<<{self.token}; echo status $?")


class TestBookworm:
    release = "bookworm"

    @pytest.fixture(scope="class")
    def cluster(self):
        answers = unittest.mock.patch.dict(first_pull.ANSWERS, ANSWERS)
        with answers, first_pull.unopened(self.release, None, Cluster) as cluster:
            cluster.open()
            cluster.give_ssh_access()
            cluster.terminal.run(f"cd /{CLONE}")
            yield cluster

    def test_installation_starts_no_service(self, cluster):
        first = cluster.nodes[0]
        find_package(first.root, "regha-native").replace(find_package(first.root, "regha"))  # as a plain build names it
        cluster.terminal.run("sudo " + guide.blocks("Native packages")[0].strip())
        state = first.show("docker-registry", "ActiveState", "UnitFileState")
        assert state == {"ActiveState": "inactive", "UnitFileState": "disabled"}
        assert first.show("reghad", "ActiveState") == "inactive"
        return " ".join(first.run("dpkg-query", "--show", "regha", "garage").split())

    def test_setup_joins_the_other_machines(self, cluster):
        output = cluster.setup_output = cluster.terminal.run(first_pull.readme("The first pull")[2])
        say(output)
        cluster.token = re.search(r"--join - <<<(\S+)", output)[1]
        assert re.findall(r"(\S+): joined", output) == ADDRESSES[1:]
        assert output.count("continue connecting") == 2, "ssh did not have each host key confirmed"
        assert output.count("'s password:") == 1

    def test_client_needs_only_the_printed_commands(self, cluster):
        cluster.client.paste(cluster.setup_output, cluster.hands)
        for line in first_pull.readme("The first pull")[3:]:
            cluster.client.run(line)
        assert cluster.client.anonymous_push("https") == "401"

    def test_all_nodes_serve(self, cluster):
        first_pull.all_take_part(cluster)

    def test_unreachable_host_does_not_stop_the_others(self, cluster):
        output = cluster.join_again(UNUSED_ADDRESS, f"{USER}@{ADDRESSES[1]}")
        assert "already joined" in output and f"{ADDRESSES[1]}: joined" in output, output
        assert f"join-nodes {UNUSED_ADDRESS}\n" in output and "status 1" in output, output

    def test_another_user_can_be_named_after_a_refused_login(self, cluster):
        with unittest.mock.patch.dict(first_pull.ANSWERS, {f"skip {ADDRESSES[1]}):": USER}):
            output = cluster.join_again(f"root@{ADDRESSES[1]}")
        assert "Permission denied" in output and "status 0" in output, output

    def test_ctrl_c_at_a_remote_prompt_skips_the_other_hosts(self, cluster):
        with unittest.mock.patch.dict(first_pull.ANSWERS, {"Password:": "\x03"}):
            output = cluster.join_again(ADDRESSES[2], ADDRESSES[1])
        assert (output.count(": connecting"), output.count("NOT joined")) == (1, 2) and "status 1" in output, output

    def test_changed_host_key_is_refused(self, cluster):
        cluster.nodes[1].run("sh", "-ec", "rm /etc/ssh/ssh_host_*; ssh-keygen -t ed25519 -N '' -f $0", HOST_KEY)
        cluster.nodes[1].run("systemctl", "restart", "ssh")
        output = cluster.join_again(ADDRESSES[1])
        assert "Host key verification failed" in output and "copying" not in output and "status 1" in output, output

    def test_no_secret_or_connection_remains(self, cluster):
        for node in cluster.nodes:
            journal = node.run("journalctl", "--output=json", "--all")
            assert cluster.token not in journal and PASSWORD not in journal
            assert not node.run("find", "/tmp", "-maxdepth", "1", "-name", "regha-*")
        wait_for("the end of ssh", lambda: cluster.nodes[0].status("pgrep", "--exact", "ssh") == 1)


class TestTrixie(TestBookworm):
    release = "trixie"
