# SPDX-License-Identifier: GPL-2.0-or-later
"""gc on three Garage nodes, while nodes are down or fail in the middle of a run."""

import pytest

import garage
from gc_cluster import (
    SECONDS,
    CachingGarage,
    collect,
    gc,
    is_offered,
    is_swept,
    make_garbage,
    patiently,
    shown,
    wait_open,
)
from waiting import wait_for

pytestmark = [pytest.mark.cluster(make=CachingGarage), pytest.mark.skipif("not garage.find()", reason=garage.MISSING)]
RESUMED = "finished an interrupted gc"
REPLICA_DOWN = "while a node of Garage is down"


def start_deleting(cluster, node):
    """Returns when the collector has deleted the links of an image. It then waits twice for gc.settle."""
    client, gone = make_garbage(cluster)
    commands = []

    def has_deleted():
        if not commands or commands[-1].poll() is not None:
            commands.append(node.spawn("/usr/local/sbin/reghactl", "-t", "60s", "gc", log=node.log("gc")))
        # The registry answers 500 if the link goes between its two reads.
        return not patiently("an answer", lambda: is_offered(client, gone))

    wait_for("the first deletion", has_deleted, SECONDS, every=0.1)
    return client, gone, commands[-1]


def count_resumed(nodes):
    return sum(node.log_text().count(RESUMED) for node in nodes)


def check_resumed(cluster, nodes, count_before):
    wait_for("a node to finish the run", lambda: count_resumed(nodes) > count_before, SECONDS, every=0.5)
    wait_open(cluster)
    assert not any("gc-unfinished" in node.health_codes(own=True) for node in nodes)


def collect_with_all_nodes(cluster, client, gone):
    cluster.wait_whole()
    wait_open(cluster)
    collect(cluster.nodes[1])
    is_swept(cluster, client, gone)


def test_nothing_is_deleted_while_a_garage_node_is_off(cluster):
    """The node would list the deleted data after its return, and the registry would discard an upload of it."""
    *survivors, lost = cluster.nodes
    client, gone = make_garbage(cluster)
    collect(survivors[1], "--grace", "1h")
    lost.power_off()
    wait_for("the refusal", lambda: REPLICA_DOWN in gc(survivors[1], "--grace", "1h")[1], SECONDS, every=0.5)
    assert gc(survivors[1])[0] != 0 and patiently("an answer", lambda: is_offered(client, gone))
    wait_for("another node's refusal", lambda: REPLICA_DOWN in gc(survivors[0], "--grace", "1h")[1], SECONDS, every=0.5)
    wait_for("the notice", lambda: "gc-failed" in survivors[0].health_codes(own=True), SECONDS, every=0.3)
    cluster.revive(lost)
    collect_with_all_nodes(cluster, client, gone)
    wait_for("the notice to end", lambda: "gc-failed" not in survivors[0].health_codes(own=True), SECONDS, every=0.3)


@pytest.mark.long
def test_survivors_finish_the_run_of_a_lost_node(cluster):
    *survivors, lost = cluster.nodes
    before = count_resumed(survivors)
    client, gone, _ = start_deleting(cluster, lost)
    lost.power_off()
    wait_for("the health issue", lambda: "gc-unfinished" in survivors[0].health_codes(own=True), SECONDS, every=0.3)
    check_resumed(cluster, survivors, before)
    cluster.revive(lost)
    collect_with_all_nodes(cluster, client, gone)


@pytest.mark.long
def test_second_collector_is_refused_until_the_first_stops(cluster):
    first, second, _ = cluster.nodes
    wait_open(cluster)
    client, gone, command = start_deleting(cluster, first)
    before = count_resumed(cluster.nodes)
    status, text = gc(second)
    assert status != 0 and "already running on node n1" in text or command.poll() is not None, text
    gc(first, "--stop")
    command.wait(SECONDS)
    status, text = gc(second)
    assert status == 0, text
    is_swept(cluster, client, gone)
    assert count_resumed(cluster.nodes) == before


@pytest.mark.long
def test_run_restores_its_deletions_if_a_garage_node_fails(cluster):
    active = cluster.wait_primary()
    collector = next(node for node in cluster.nodes if node is not active)
    client, gone, command = start_deleting(cluster, collector)
    active.power_off()
    assert command.wait(SECONDS) != 0 and REPLICA_DOWN in collector.log_text("gc"), collector.log_text("gc")
    assert patiently("an answer", lambda: is_offered(client, gone))
    cluster.revive(active)
    collect_with_all_nodes(cluster, client, gone)


@pytest.mark.parametrize("process", ["regha-gc", pytest.param("reghad", marks=pytest.mark.long)])
def test_run_is_finished_after_a_crash(cluster, process):
    client, gone, _ = start_deleting(cluster, cluster.nodes[1])
    before = count_resumed(cluster.nodes)
    cluster.nodes[1].kill(process)
    check_resumed(cluster, cluster.nodes, before)
    collect_with_all_nodes(cluster, client, gone)


@pytest.mark.long
def test_resumed_run_frees_the_data(cluster):
    start_deleting(cluster, cluster.nodes[1])
    before = count_resumed(cluster.nodes)
    cluster.nodes[1].kill("regha-gc")
    check_resumed(cluster, cluster.nodes, before)
    collect(cluster.nodes[0], "--dry-run")
    assert shown(cluster.nodes[0])["garbage_blobs"] == 0


@pytest.mark.long
def test_majority_finishes_the_run_of_a_partitioned_node(cluster):
    *majority, isolated = cluster.nodes
    cluster.move_to(majority[0])
    client, gone, command = start_deleting(cluster, isolated)
    before = count_resumed(majority)
    cluster.partition(isolated.name)
    try:
        wait_for("a node to finish the run", lambda: count_resumed(majority) > before, SECONDS, every=0.5)
        assert command.wait(SECONDS) != 0
    finally:
        cluster.heal()
    check_resumed(cluster, cluster.nodes, before)
    collect_with_all_nodes(cluster, client, gone)


@pytest.mark.long
def test_run_is_finished_after_all_nodes_lost_power(cluster):
    """The collector's own node returns only afterwards."""
    lost, *others = cluster.nodes
    client, gone, _ = start_deleting(cluster, lost)
    for node in cluster.nodes:
        node.power_off()
    before = count_resumed(others)
    for node in others:
        cluster.forget_link(node)
        node.power_on()
        cluster.minio.start(node)
    cluster.start(others)
    check_resumed(cluster, others, before)
    status, text = gc(others[0])
    assert status != 0 and "n1: the node does not respond and may still use the in-memory cache" in text, text
    cluster.revive(lost)
    collect_with_all_nodes(cluster, client, gone)
