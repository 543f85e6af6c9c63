# SPDX-License-Identifier: GPL-2.0-or-later
"""Edits of the shared configuration that are pending or mistaken, and the record of who changed what."""

import re
import signal
import textwrap

import pytest

import changing_tree
from default_cluster import DefaultCluster
from lab import CLIENT, VIP
from registry import PATH as CONFIG
from shared_config import ADMIN, COMMAND_S, REGHA_CONF, SharedCluster, edit, path_of, run, status_of
from waiting import wait_for

HTPASSWD = "/etc/docker/registry/htpasswd"
LOCK = "/run/regha-admin.lock"

pytestmark = [pytest.mark.cluster(make=DefaultCluster), pytest.mark.steps]


def has_pending_edits(node):
    """A node also lists the issues of its peers."""
    issues = node.ctl_json("show", "health")
    return any(issue["code"] == "config-not-applied" and not issue["from_peer"] for issue in issues)


def effective_config(node):
    return node.ctl("show", "config").stdout


def anonymous_status(cluster):
    return cluster.api.send("GET", "/v2/").status


def wait_installed(cluster):
    def is_installed(node):
        return all(status_of(node).get("nodes", {}).get(other.name) for other in cluster.nodes)

    wait_for("the generation on all nodes", lambda: all(map(is_installed, cluster.nodes)), 90, every=0.3)


def test_mistakes_are_refused(cluster):
    n2 = cluster.nodes[1]
    wait_installed(cluster)
    assert "unpublished" not in run(n2, "apply")
    section = re.search(r"^auth:\n(?: .*\n)+", path_of(n2, CONFIG).read_text(), re.MULTILINE)[0]
    cluster.nft(
        cluster.nodes[0], "table inet lab { chain in { type filter hook input priority 0; tcp dport 5443 drop; }; }"
    )
    for path, old, new, cause in (
        (CONFIG, section, "other:\n" + textwrap.indent(section, "  "), "have no effect"),
        (CONFIG, section, section.replace("auth:", "auht:"), "have no effect"),
        (CONFIG, ":5000", "127.0.0.1:5000", "clients cannot reach"),
        (CONFIG, ":5000", ":5443", "a firewall blocks"),
        (REGHA_CONF, VIP, CLIENT, "already in use"),
        (REGHA_CONF, VIP, "203.0.113.100", "not in any subnet"),
    ):
        before = path_of(n2, path).read_text()
        edit(n2, path, old, new)
        assert cause in run(n2, "apply", status=1 if old == section else 6)
        path_of(n2, path).write_text(before)
    assert anonymous_status(cluster) == 401


def test_pending_edits_survive_other_changes_and_a_reboot(cluster):
    n1, n2, n3 = cluster.nodes
    edit(n2, REGHA_CONF, "", 'policy = { forget = "7m"; };\n')
    edit(n2, CONFIG, "", "# not applied\n")
    edit(n3, REGHA_CONF, "", "policy = { forg")
    edited = {(node, path): path_of(node, path).read_text() for node in (n2, n3) for path in (REGHA_CONF, CONFIG)}
    n3.power_off()
    wait_for("n3 to be missed", lambda: "n3" not in status_of(n1)["nodes"], 30, every=0.3)
    for verb in ("add", "remove"):
        n1.run("reghactl", "user", verb, "bob", environment={"SUDO_USER": "carol"}, seconds=COMMAND_S)
        if verb == "add":
            cluster.removed_hash = re.search(r"^bob:.*?(\$2.*)", path_of(n1, HTPASSWD).read_text(), re.MULTILINE)[1]
    cluster.revive(n3)
    wait_installed(cluster)
    cluster.wait_all_serve()
    for (node, path), text in edited.items():
        assert path_of(node, path).read_text() == text
        wait_for(f"the report of {node.name}", lambda node=node: has_pending_edits(node), 30, every=0.3)
    assert '"7m"' not in effective_config(n2)
    wait_for("n1 to report no edit", lambda: not has_pending_edits(n1), 30, every=0.3)
    n2.ctl("reload")
    assert '"7m"' in effective_config(n2)
    for node in (n2, n3):
        run(node, "apply", "--discard")
    assert '"7m"' not in effective_config(n2)
    assert "regha.conf.unpublished holds an edit" in run(n3, "apply")
    wait_for("the end of the reports", lambda: not any(map(has_pending_edits, cluster.nodes)), 30, every=0.3)


def test_every_node_logs_who_changed_what(cluster):
    for node in cluster.nodes:
        for verb in ("add", "remove"):
            record = f'configuration changed user="carol" origin="{cluster.nodes[0].name}" command="user {verb} bob"'
            assert node.log_text().count(f'{record} files="{HTPASSWD}"') == 1
        assert cluster.removed_hash not in node.log_text()


def test_no_node_keeps_a_removed_hash(cluster):
    for node in cluster.nodes:
        assert cluster.removed_hash.encode() not in path_of(node, "/etc/regha/shared/state").read_bytes()


def test_a_suspended_command_and_private_directories(cluster):
    n1, n2, n3 = cluster.nodes
    script = """cd /etc/regha; install -d -m 700 private; install -d -m 750 -g regha group
                for file in private/token group/token; do echo secret >$file; chmod 644 $file; done"""
    n1.run("sh", "-ec", script)
    edit(n1, REGHA_CONF, "", "# a change for which the trial waits until every node has installed it\n")
    delay = n3.spawn("flock", "--no-fork", LOCK, "sleep", "infinity")
    wait_for("n3's lock", lambda: n3.run("flock", "-n", LOCK, "true", check=False).returncode != 0, 30)
    command = n1.spawn(ADMIN, "apply")
    wait_for("the trial", lambda: path_of(n2, "/etc/regha/private").exists(), 30, every=0.005)
    command.send(signal.SIGSTOP)
    delay.stop()
    try:
        for node in (n1, n2):
            assert "alice" in run(node, "user", "list")
        assert "(regha-admin) holds the lock" in run(n1, "-t", "100ms", "user", "add", "bob", status=5)
        waiting = n1.spawn(ADMIN, "apply", log=n1.log("waiting"))
        wait_for("the notice", lambda: "is suspended" in n1.log_text("waiting"), 30)
    finally:
        command.send(signal.SIGCONT)
    waiting.wait(COMMAND_S)
    wait_installed(cluster)
    for node in cluster.nodes:
        found = node.run("stat", "-c", "%G %a", "/etc/regha/private/token", "/etc/regha/group/token").stdout
        assert found == "root 600\nregha 640\n"


@pytest.mark.long
@pytest.mark.cluster(make=SharedCluster, group="unwritten")
def test_a_file_that_was_not_written_is_no_edit(cluster):
    """n3 cannot write one change, and meanwhile gets another one that does not touch the same file."""
    n1, _, n3 = cluster.nodes
    obstruction = path_of(n3, CONFIG + ".new")
    obstruction.mkdir()
    for path, mark in ((CONFIG, "# first\n"), (REGHA_CONF, "# second\n")):
        n3.stop(60)
        wait_for("n3 to be missed", lambda: "n3" not in status_of(n1)["nodes"], 30, every=0.3)
        edit(n1, path, "", mark)
        run(n1, "apply")
        n3.start()
        state = path_of(n3, "/etc/regha/shared/state")
        wait_for("n3 to save the change", lambda state=state, mark=mark: mark.encode() in state.read_bytes(), 60)
    obstruction.rmdir()
    cluster.wait_in_sync()
    assert not changing_tree.find(n3.etc, "*.unpublished*")


@pytest.mark.long
@pytest.mark.cluster(make=SharedCluster, start=False, group="unshared")
def test_a_mistake_on_all_nodes_is_not_published(cluster):
    cluster.write(HTPASSWD, "# nobody\n", 0o640, "docker-registry")
    for node in cluster.nodes:
        edit(node, CONFIG, "", f"auth:\n  htpasswd:\n    realm: lab\n    path: {HTPASSWD}\n")
    cluster.start()  # Without a shared configuration.
    n1 = cluster.nodes[0]
    wait_for("the first bundle", lambda: n1.ctl("bundle", "admin", "outcome").stdout == "serving\n", 60, every=0.3)
    for node in cluster.nodes:
        edit(node, CONFIG, "auth:", "Auth:")
    wait_for("the refusal", lambda: "are invalid" in n1.ctl("-j", "show", "bundle").stdout, 90, every=0.5)
    assert n1.http("GET", 5000, "/v2/", seconds=30).status == 401
