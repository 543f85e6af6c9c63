# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster keeps one history through forced removals, rejoining nodes and reverted disks."""

import pytest

from members import CLUSTER_KEY, ctl, kill_at, listed, read
from recovery import (
    LoginCluster,
    accepted_users,
    add_user,
    four_nodes,
    snapshot_disk,
    two_nodes,
    wait_issue,
    wait_sees,
)
from shared_config import COMMAND_S, REGHA_CONF, edit, run, status_of
from waiting import wait_for

HTPASSWD = "/etc/docker/registry/htpasswd"

pytestmark = pytest.mark.cluster(make=LoginCluster, fresh=True)


def power_off(*nodes):
    for node in nodes:
        node.power_off()


def revive(cluster, *nodes):
    for node in nodes:
        cluster.revive(node)


@pytest.mark.parametrize(
    "order",
    [pytest.param("n1 n2", id="current_first", marks=pytest.mark.long), pytest.param("n2 n1", id="stale_first")],
)
@pytest.mark.cluster(make=four_nodes, fresh=True)
def test_forced_removal_keeps_the_newest_state(cluster, order):
    n1, n2, n3, n4 = cluster.nodes
    n2.power_off()
    wait_sees(n1, n1, n3, n4)
    run(n1, "user", "remove", "former")
    power_off(n3, n4)
    cluster.revive(n2)
    for node in (n1, n2):
        wait_sees(node, n1, n2)
    for name in order.split():
        run(cluster.node(name), "node", "remove", "n3", "n4", "--force")
        assert "former" not in accepted_users(n1)
    cluster.check_recovered([n1, n2], "alice")


@pytest.mark.long
@pytest.mark.parametrize("reghad", ["stopped", "running"])
def test_node_rejoins_after_forcing_the_others_out(cluster, reghad):
    n1, n2, n3 = cluster.nodes
    cluster.partition("n3")
    wait_sees(n1, n1, n2)
    wait_sees(n3, n3)
    run(n3, "node", "remove", "n1", "n2", "--force")
    add_user(n3, "visitor")
    run(n1, "user", "remove", "former")
    cluster.heal()
    if reghad == "stopped":
        n3.stop(60)
    cluster.rejoin(n1, n3, "replace", "n3")
    cluster.check_recovered(cluster.nodes, "alice")


@pytest.mark.long
def test_repaired_machine_is_added_with_its_disk(cluster):
    """The disk has more changes than the survivor has made since."""
    n1, n2, n3 = cluster.nodes
    n1.power_off()
    wait_sees(n2, n2, n3)
    for user in ("first", "second", "visitor"):
        add_user(n2, user)
    cluster.wait_in_sync([n2, n3])
    power_off(n2, n3)
    cluster.revive(n1)
    wait_sees(n1, n1)
    run(n1, "node", "remove", "n2", "n3", "--force")
    run(n1, "user", "remove", "former")
    cluster.revive(n3, regha=False)
    cluster.rejoin(n1, n3, "add", "n3", n3.address)
    cluster.check_recovered([n1, n3], "alice")


@pytest.mark.long
@pytest.mark.parametrize("reghad", ["stopped", "running"])
@pytest.mark.cluster(make=four_nodes, fresh=True)
def test_node_rejoins_after_an_unfinished_forced_removal(cluster, reghad):
    """The lost nodes return before the second survivor has run the command."""
    n1, n2, n3, n4 = cluster.nodes
    power_off(n3, n4)
    wait_sees(n1, n1, n2)
    run(n1, "node", "remove", "n3", "n4", "--force")
    revive(cluster, n3, n4)
    wait_sees(n2, n2, n3, n4)
    run(n2, "user", "remove", "former")
    if reghad == "stopped":
        n1.stop(60)
    cluster.rejoin(n2, n1, "replace", "n1")
    cluster.check_recovered(cluster.nodes, "alice")


@pytest.mark.long
def test_becoming_a_witness_needs_the_node(cluster):
    n1, n2, n3 = cluster.nodes
    n3.power_off()
    wait_sees(n1, n1, n2)
    edit(n1, REGHA_CONF, 'name = "n3";', 'name = "n3"; witness = true;')
    assert "n3 is not reachable" in run(n1, "apply", status=6)
    assert "witness" not in read(n2, REGHA_CONF)
    cluster.revive(n3)
    wait_sees(n1, *cluster.nodes)
    run(n1, "apply")
    cluster.wait_in_sync()
    wait_for("the witness to stop its registry", lambda: not n3.registry_pid(), 60, every=0.3)


@pytest.mark.long
@pytest.mark.cluster(make=four_nodes, fresh=True)
def test_partition_during_the_removal_of_three_nodes(cluster):
    """n1 must not become a majority of the new list while the others are one of the old list."""
    n1, *others = cluster.nodes
    words = ("node", "remove", "n2", "n3", "n4")
    before = read(n1, REGHA_CONF)
    command = n1.spawn("reghactl", *words)
    wait_for("the first step", lambda: read(n1, REGHA_CONF) != before, COMMAND_S, every=0.002)
    cluster.partition("n1")
    wait_sees(n1, n1)
    assert not status_of(n1)["majority"]
    cluster.heal()
    command.wait(2 * COMMAND_S)
    wait_for("the repeated removal", lambda: ctl(n1, *words, check=False).returncode == 0, COMMAND_S, every=1)
    cluster.check_recovered([n1], "alice", "former")
    for node in others:
        assert add_user(node, "visitor", check=False).returncode != 0


@pytest.mark.long
@pytest.mark.cluster(make=two_nodes, fresh=True)
def test_killed_removal_in_a_pair_is_completed(cluster):
    """n2 has left, so a rollback would leave n1 without a majority."""
    n1, n2 = cluster.nodes
    key = read(n1, CLUSTER_KEY)
    kill_at(n1, ("node", "remove", "n2"), lambda _: '"n2"' not in read(n2, REGHA_CONF))
    wait_for("n1 to be alone", lambda: listed(n1) == ["n1"], 60, every=0.3)
    cluster.wait_users([n1], "alice", "former")
    run(n1, "node", "remove", "n2")
    assert read(n1, CLUSTER_KEY) != key
    cluster.check_recovered([n1], "alice", "former")


def revert_majority_after_a_change(cluster):
    """Only n1 has the user "first" afterwards. All nodes are off."""
    n1, n2, n3 = cluster.nodes
    power_off(n2, n3)
    for node in (n2, n3):
        node.switch_off()
    reverts = [snapshot_disk(node) for node in (n2, n3)]
    revive(cluster, n2, n3)
    cluster.wait_in_sync()
    add_user(n1, "first")
    cluster.wait_in_sync()
    power_off(*cluster.nodes)
    for node, revert in zip((n2, n3), reverts, strict=True):
        node.switch_off()
        revert()


@pytest.mark.long
def test_reverted_majority_gets_the_change_back(cluster):
    n1, n2, n3 = cluster.nodes
    revert_majority_after_a_change(cluster)
    revive(cluster, n2, n3)
    cluster.wait_in_sync([n2, n3])
    cluster.revive(n1)
    cluster.check_recovered(cluster.nodes, "alice", "former", "first")


def fork_history(cluster, *users):
    """n1 has the user "first", and the other nodes have `users` instead."""
    n1, n2, n3 = cluster.nodes
    revert_majority_after_a_change(cluster)
    revive(cluster, n2, n3)
    cluster.wait_in_sync([n2, n3])
    for user in users:
        add_user(n2, user)
    cluster.wait_in_sync([n2, n3])
    cluster.revive(n1)


def check_both_branches_exist(cluster, reporter):
    n1, n2, _ = cluster.nodes
    assert add_user(reporter, "newcomer", check=False).returncode != 0
    assert "first:" in read(n1, HTPASSWD) and "second:" in read(n2, HTPASSWD)


@pytest.mark.long
def test_join_resolves_a_fork_with_the_clusters_files(cluster):
    n1, n2, _ = cluster.nodes
    fork_history(cluster, "second", "visitor")
    wait_issue(n1, "config-conflict")
    check_both_branches_exist(cluster, n1)
    cluster.rejoin(n2, n1, "replace", "n1")
    cluster.check_recovered(cluster.nodes, "alice", "former", "second", "visitor")


@pytest.mark.long
def test_forced_apply_resolves_a_fork_with_the_nodes_files(cluster):
    """Both branches have the same length, so either side may report the conflict."""
    fork_history(cluster, "second")
    reporter = wait_for(
        "a node to report the conflict",
        lambda: next((node for node in cluster.nodes if "config-conflict" in node.health_codes(own=True)), None),
        60,
        every=0.5,
    )
    check_both_branches_exist(cluster, reporter)
    run(reporter, "apply", "--force")
    cluster.check_recovered(cluster.nodes, "alice", "former", "first" if reporter.name == "n1" else "second")
    return f"{reporter.name} reported the conflict"


@pytest.mark.long
def test_both_sides_of_a_partition_are_forced(cluster):
    """Neither side lists the other, so only the claim to the VIP shows the conflict."""
    n1, n2, n3 = cluster.nodes
    cluster.partition("n3")
    wait_sees(n1, n1, n2)
    wait_sees(n3, n3)
    run(n3, "node", "remove", "n1", "n2", "--force")
    run(n1, "node", "remove", "n3", "--force")
    run(n1, "user", "remove", "former")
    cluster.heal()

    def reports_conflict(node):
        done = node.ctl("nagios", check=False)
        return done.returncode == 2 and "address conflict" in done.stdout

    wait_for("a lasting conflict", lambda: any(map(reports_conflict, cluster.nodes)), 60, every=0.5)
    cluster.rejoin(n1, n3, "add", "n3", n3.address)
    cluster.check_recovered(cluster.nodes, "alice")
