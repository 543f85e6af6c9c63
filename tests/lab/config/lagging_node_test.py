# SPDX-License-Identifier: GPL-2.0-or-later
"""What a command does and prints if a node cannot take its change, or if another command is in the way."""

import re
import signal
import subprocess

import pytest

import kernel
import registry
from machine import send_signal
from members import CLUSTER_KEY, ctl, read
from recovery import LoginCluster, accepted_users, add_user, login_status, wait_issue, wait_sees, warnings_of
from shared_config import COMMAND_S, REGHA_CONF, edit, files_of, run
from small_disks import filled
from waiting import wait_for

pytestmark = pytest.mark.cluster(make=LoginCluster, fresh=True)


def test_cut_off_node_is_named_and_reports_no_success(cluster):
    n1, n2, n3 = cluster.nodes
    cluster.partition("n3")
    wait_sees(n1, n1, n2)
    wait_sees(n3, n3)
    warning = warnings_of(run(n1, "user", "remove", "former"))
    assert "n3" in warning and "n2" not in warning
    add_user(n1, "visitor")
    assert accepted_users(n3) == {"alice", "former"}
    assert "majority" in run(n3, "user", "remove", "visitor", status=6)
    cluster.heal()
    cluster.wait_users(cluster.nodes, "alice", "visitor")
    return warning


@pytest.mark.long
def test_node_without_reghad_is_named(cluster):
    """The registry outlives reghad, and keeps its users."""
    n1, n2, n3 = cluster.nodes
    _, pid = n3.kill("reghad", signal.SIGSTOP)
    wait_sees(n1, n1, n2)
    warning = warnings_of(run(n1, "user", "remove", "former"))
    assert "n3" in warning and "n2" not in warning
    assert "former" in accepted_users(n3)
    send_signal([pid], signal.SIGCONT)
    cluster.check_recovered(cluster.nodes, "alice")
    return warning


class SmallSystemDisks(LoginCluster):
    """n3 has small file systems for /etc and /var/lib."""

    def give_etc(self, name):
        if name == "n3":
            etc = self.ram / "etc-n3"
            etc.mkdir()
            kernel.mount("tmpfs", str(etc), "tmpfs", options="mode=755,size=128m")
            subprocess.run(["cp", "-a", f"{self.etc}/.", etc], check=True)
            subprocess.run(["mount", "-o", "remount,size=32m", self.ram / "disk-n3"], check=True)
        return super().give_etc(name)


def fill_disks(node, directories):
    return filled(*({"etc": node.etc, "var": node.disk}[name] for name in directories.split("+")))


def repeat_until_space_is_noticed(command):
    """A node learns of free space when it retries its failed write. Until then it refuses changes."""

    def succeeds():
        done = command()
        assert done.returncode == 0 or re.search("No space left|disk is full", done.stderr), done.stderr
        return done.returncode == 0

    wait_for("the node to notice its free space", succeeds, 60, every=0.5)


@pytest.mark.long
@pytest.mark.parametrize("directories", ["etc+var", "etc", "var"])
@pytest.mark.cluster(make=SmallSystemDisks, fresh=True)
def test_full_disk_does_not_keep_a_user(cluster, directories):
    n1, _, n3 = cluster.nodes
    with fill_disks(n3, directories):
        warning = warnings_of(run(n1, "user", "remove", "former"))
        if directories == "var":  # The files are in /etc, so n3 has the change.
            assert not warning and accepted_users(n3) == {"alice"}
        else:
            assert "n3" in warning and "disk is full" in warning
            assert "disk is full" in wait_issue(n3, "config-outdated")
        wait_for(
            "the VIP to refuse the user",
            lambda: all(login_status(cluster.client, "former") == 401 for _ in range(30)),
            60,
        )
        assert login_status(cluster.client, "alice") == 200
    cluster.wait_users(cluster.nodes, "alice")
    repeat_until_space_is_noticed(lambda: add_user(n3, "visitor", check=False))
    cluster.check_recovered(cluster.nodes, "alice", "visitor")
    return warning


@pytest.mark.long
@pytest.mark.parametrize("directories", ["etc+var", "etc"])
@pytest.mark.cluster(make=SmallSystemDisks, fresh=True)
def test_full_disk_stops_a_key_rotation(cluster, directories):
    n1, _, n3 = cluster.nodes
    key = read(n1, CLUSTER_KEY)
    with fill_disks(n3, directories):
        done = ctl(n1, "key", "rotate", check=False)
        assert done.returncode != 0 and "n3" in done.stderr and "disk is full" in done.stderr
        assert {read(node, CLUSTER_KEY) for node in cluster.nodes} == {key}
    cluster.wait_in_sync()
    repeat_until_space_is_noticed(lambda: ctl(n1, "key", "rotate", check=False))
    assert read(n3, CLUSTER_KEY) != key
    cluster.check_recovered(cluster.nodes, "alice", "former")
    return done.stderr.strip()


def check_rolled_back(cluster, path, old, new):
    n1 = cluster.nodes[0]
    before = files_of(n1)
    edit(n1, path, old, new)
    output = run(n1, "apply", status=1)
    assert "rolled back" in output and "n3" in output.splitlines()[-1]
    if new in read(n1, path):  # n3 has rejected the change before n1 had installed it.
        run(n1, "apply", "--discard")
    cluster.wait_in_sync()
    assert files_of(n1) == before
    cluster.check_recovered(cluster.nodes, "alice", "former")
    return output.splitlines()[-1]


@pytest.mark.long
def test_change_that_one_node_rejects_is_rolled_back(cluster):
    for node in cluster.nodes:
        node.write("/etc/regha-extra.conf", "mistake = 1;\n" if node.name == "n3" else "")
    return check_rolled_back(cluster, REGHA_CONF, "", '@include "/etc/regha-extra.conf"\n')


@pytest.mark.long
def test_change_that_breaks_one_registry_is_rolled_back(cluster):
    for node in cluster.nodes[:2]:
        node.run("ip", "address", "add", "198.51.100.1/32", "dev", "lo")
    return check_rolled_back(cluster, registry.PATH, "http:\n", "http:\n  debug:\n    addr: 198.51.100.1:5001\n")


@pytest.mark.long
def test_user_that_one_node_lacks_is_rolled_back(cluster):
    for node in cluster.nodes[:2]:
        node.run("sh", "-c", "echo 'images:x:4321:4321::/:/usr/sbin/nologin' >>/etc/passwd")
    return check_rolled_back(cluster, REGHA_CONF, "config = ", 'user = "images"; config = ')


@pytest.mark.long
@pytest.mark.parametrize("substitute", ["true", "mkdir", "install -m 700 /usr/bin/true"])
def test_program_that_one_node_lacks_is_rolled_back(cluster, substitute):
    cluster.nodes[2].run(*substitute.split(), "/etc/registry-program")
    for node in cluster.nodes[:2]:
        node.run("ln", "-s", cluster.registry.path, "/etc/registry-program")
    command = 'command = ("/etc/registry-program", "serve", "{bundle}/registry.yml"); '
    return check_rolled_back(cluster, REGHA_CONF, cluster.registry.required_keys, f"require_login = false; {command}")


@pytest.mark.long
def test_registry_that_was_already_broken_blocks_no_change(cluster):
    n1, _, n3 = cluster.nodes
    n3.run("mount", "--bind", "/usr/bin/false", cluster.registry.path)
    n3.kill(cluster.registry.process)
    wait_for("the registry to fail", lambda: n3.ctl_json("show", "registries")[0]["state"] == "failed", 60, every=0.3)
    add_user(n1, "first")
    edit(n1, registry.PATH, "http:\n", "http:\n  relativeurls: true\n")
    run(n1, "apply")
    assert "relativeurls" in read(n3, registry.PATH)


def start_logged(node, name, *words):
    return node.spawn("reghactl", *words, log=node.log(name))


@pytest.mark.long
def test_commands_name_the_suspended_command_that_they_wait_for(cluster):
    n1, n2, n3 = cluster.nodes
    edit(n1, registry.PATH, "http:\n", "http:\n  relativeurls: true\n")
    suspended = start_logged(n1, "suspended", "apply")
    wait_for("the trial", lambda: "relativeurls" in read(n2, registry.PATH), 60, every=0.005)
    suspended.send(signal.SIGSTOP)
    assert suspended.poll() is None
    for node in cluster.nodes:
        assert "alice" in node.ctl("user", "list").stdout
    local = start_logged(n1, "local", "apply")
    remote = start_logged(n3, "remote", "user", "remove", "former")
    wait_for("the notice on n1", lambda: re.search(r"[Ww]aiting", n1.log_text("local")), 30)
    wait_for("the notice on n3", lambda: re.search(r"[Ww]aiting.* n1\b", n3.log_text("remote")), 30)
    notices = n1.log_text("local") + n3.log_text("remote")
    suspended.send(signal.SIGCONT)
    assert [command.wait(COMMAND_S) for command in (suspended, local, remote)] == [0, 0, 0]
    cluster.check_recovered(cluster.nodes, "alice")
    return " ".join(notices.split())


def revision_of(output):
    assert "generation" not in output.lower()
    (revision,) = set(re.findall(r"revision (\d+)", output))
    return int(revision)


@pytest.mark.long
def test_each_change_has_one_number(cluster):
    """A change that is rolled back uses none."""
    n1, n2, n3 = cluster.nodes
    first = revision_of(add_user(n1, "first").stdout)
    assert revision_of(run(n2, "user", "remove", "first")) == first + 1
    edit(n3, registry.PATH, "/media/registry", "/proc/self/environ/registry")
    run(n3, "apply", status=1)
    cluster.wait_in_sync()
    edit(n2, REGHA_CONF, "", "# a comment\n")
    assert revision_of(run(n2, "apply")) == first + 2
