# SPDX-License-Identifier: GPL-2.0-or-later
"""The shared configuration survives partitions, power cuts and killed commands without an operator."""

import signal
import time

import pytest

import changing_tree
import registry
from scenario import require
from shared_config import (
    ADMIN,
    REGHA_CONF,
    SharedCluster,
    edit,
    everywhere,
    files_of,
    path_of,
    run,
    status_of,
    take_saved_edit,
)
from waiting import wait_for

CONFIG = registry.PATH

pytestmark = pytest.mark.cluster(make=SharedCluster)


def test_cut_off(cluster):
    n1 = cluster.nodes[0]
    before = files_of(n1)
    for node in cluster.nodes:
        cluster.nft(
            node, "table inet lab_port { chain in { type filter hook input priority 0; th dport 9700 drop; }; }"
        )
    started = time.monotonic()
    edit(n1, REGHA_CONF, "", "cluster = { port = 9700; };\n")
    require("rolled back" in run(n1, "apply", status=1), "the change was not undone")
    cluster.wait_in_sync()
    require(files_of(n1) == before, "the files were not restored")
    take_saved_edit(n1, REGHA_CONF)
    return f"undone in {time.monotonic() - started:.0f} s"


def lose_power_during_apply(cluster, is_installed):
    """The node that makes a change which cuts everybody off loses power: all nodes undo it by themselves."""
    n1, *others = cluster.nodes
    before = files_of(n1)
    for node in cluster.nodes:
        cluster.nft(
            node, "table inet lab_port { chain in { type filter hook input priority 0; th dport 9700 drop; }; }"
        )
    edit(n1, REGHA_CONF, "", "cluster = { port = 9700; };\n")
    base = status_of(n1)["generation"]
    n1.spawn(ADMIN, "apply")
    if is_installed:
        wait_for("n1 to use the new port", lambda: ":9700" in n1.run("ss", "-Hlnu").stdout, 30)
    else:  # A node installs a change of the port 1.5 s after the vote.
        wait_for("the vote", lambda: all(status_of(node)["generation"] != base for node in others), 30)
    started = time.monotonic()
    n1.power_off()
    wait_for("the new port everywhere", lambda: everywhere(cluster, REGHA_CONF, "9700"), 30)
    cluster.wait_in_sync(others)
    took = time.monotonic() - started
    cluster.revive(n1)
    if not is_installed:  # n1 never had the trial, so its edit is still pending, and has no effect.
        wait_for("n1 to catch up", lambda: status_of(others[0])["nodes"].get("n1"), 90, every=0.3)
        run(n1, "apply", "--discard")
    cluster.wait_in_sync()
    require(files_of(n1) == before, "the files were not restored")
    require("9700" in take_saved_edit(n1, REGHA_CONF), "the rejected edit is lost")
    return f"undone in {took:.0f} s"


def test_command_dies(cluster):
    return lose_power_during_apply(cluster, is_installed=True)


def test_command_dies_after_the_vote(cluster):
    return lose_power_during_apply(cluster, is_installed=False)


def test_node_down(cluster):
    n1, n2, n3 = cluster.nodes
    n1.power_off()
    wait_for("n1 to be missed", lambda: "n1" not in status_of(n2)["nodes"], 30, every=0.3)
    edit(n2, CONFIG, "", "# while n1 was down\n")
    run(n2, "apply")
    require("n1 is not reachable" in run(n2, "key", "rotate", status=6), "keys were rotated without n1")
    cluster.partition("n3")
    wait_for("n3 to be alone", lambda: not status_of(n3)["majority"], 30, every=0.3)
    require("majority" in run(n3, "apply", status=6), "the refusal does not name the majority")
    cluster.heal()
    cluster.revive(n1)
    cluster.wait_in_sync()
    require(everywhere(cluster, CONFIG, "# while n1 was down"), "n1 did not catch up")


def test_writer_crashes(cluster):
    """The writer stops between two files, at a directory that blocks the second, and is killed there."""
    n1, n2, n3 = cluster.nodes
    n3.stop(60)
    wait_for("n3 to be missed", lambda: "n3" not in status_of(n1)["nodes"], 30, every=0.3)
    edit(n1, REGHA_CONF, "", "# first\n")
    edit(n1, CONFIG, "", "# second\n")
    run(n1, "apply")
    obstruction = path_of(n3, CONFIG + ".new")
    obstruction.mkdir()
    n3.start()
    wait_for("the writer to fail", lambda: f"cannot write {CONFIG}" in n3.log_text(), 30, every=0.2)
    require("# first" in path_of(n3, REGHA_CONF).read_text(), "the writer did not get half way")
    n3.power_off()
    obstruction.rmdir()
    cluster.revive(n3)
    cluster.wait_in_sync()
    require(not changing_tree.find(n3.etc, "*.unpublished*"), "a file of the cluster was taken for a local edit")
    edit(n1, REGHA_CONF, "", "# interrupted\n")
    command = n1.spawn(ADMIN, "apply")
    wait_for("the trial", lambda: "# interrupted" in path_of(n2, REGHA_CONF).read_text(), 30, every=0.005)
    command.send(signal.SIGKILL)
    cluster.wait_in_sync()
    if "# interrupted" not in path_of(n1, REGHA_CONF).read_text():
        take_saved_edit(n1, REGHA_CONF)
