# SPDX-License-Identifier: GPL-2.0-or-later
"""A change while an operator's override is in effect works, or is refused with its cause. It never times out."""

import pytest

import registry
from cluster import Cluster
from shared_config import SharedCluster, edit, path_of, run
from waiting import wait_for

pytestmark = pytest.mark.cluster(make=SharedCluster)

# The command that sets each override, and the one that ends it.
OVERRIDES = {
    "stopped": ("registry stop", "registry start"),
    "read-only": ("registry readonly", "registry readwrite"),
    "drained": ("drain --force", "ready"),
    "maintenance": ("maint --force", "ready"),
    "probe-disabled": ("disable probe registry-read", "enable probe registry-read"),
    "paused": ("pause", "resume"),
}


class LocalFiles(SharedCluster):
    start_and_wait = Cluster.start_and_wait


def set_header(node, value):
    file = path_of(node, registry.PATH)
    file.write_text(file.read_text().partition("  headers:")[0] + f"  headers:\n    X-Lab: [{value}]\n")


def wait_for_header(nodes, value):
    def is_served(node):
        return f"X-Lab: {value}" in node.run("curl", "-sI", "-m", "5", "http://127.0.0.1:5000/v2/", check=False).stdout

    wait_for(f"the header {value}", lambda: all(map(is_served, nodes)), 90, every=0.3)


def command(nodes, line):
    for node in nodes:
        run(node, *line.split())


def pause(cluster, node):
    run(node, "pause")
    wait_for("the heartbeat", lambda: "paused" in run(cluster.nodes[0], "show", "nodes"), 30, every=0.1)


def test_pause_refuses_a_restart(cluster):
    first, second, _ = cluster.nodes
    pids = [node.registry_pid() for node in cluster.nodes]
    pause(cluster, second)
    set_header(first, "refused")
    assert "n2 is paused; run reghactl resume n2" in run(first, "apply", status=1)
    assert [node.registry_pid() for node in cluster.nodes] == pids
    run(second, "resume")


@pytest.mark.long
@pytest.mark.parametrize("count", [1, 3])
@pytest.mark.parametrize("name", [name for name in OVERRIDES if name != "paused"])
def test_change_works(cluster, name, count):
    begin, end = OVERRIDES[name]
    command(cluster.nodes[:count], begin)
    set_header(cluster.nodes[0], f"{name}-{count}")
    run(cluster.nodes[0], "apply")
    command(cluster.nodes[:count], end)
    wait_for_header(cluster.nodes, f"{name}-{count}")


@pytest.mark.long
def test_pause_allows_changes_without_a_restart(cluster):
    first, second, _ = cluster.nodes
    run(first, "user", "add", "alice")
    pause(cluster, second)
    run(first, "user", "add", "bob")
    edit(first, "/etc/regha/regha.conf", "", "# a comment\n")
    run(first, "apply")
    run(second, "resume")


@pytest.mark.long
@pytest.mark.cluster(make=LocalFiles)
@pytest.mark.parametrize("name", ["stopped", "paused"])
def test_local_change_is_deferred(cluster, name):
    begin, end = OVERRIDES[name]
    wait_for("the first bundle", lambda: cluster.nodes[0].ctl_json("show", "bundle")[0]["generation"], 60, every=0.3)
    command(cluster.nodes, begin)
    set_header(cluster.nodes[0], name)
    assert "is stopped or paused on every node" in run(cluster.nodes[0], "apply")
    command(cluster.nodes, end)
    wait_for_header(cluster.nodes, name)
