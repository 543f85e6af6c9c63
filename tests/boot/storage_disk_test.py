# SPDX-License-Identifier: GPL-2.0-or-later
"""Failed disks, returning nodes and damaged blocks on the recommended cluster."""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import random
import re
import threading
import time

import pytest

from boot import faults
from boot.storage_steps import (
    COLLECT,
    DELETE_REPOSITORY,
    eventually,
    health,
    layer_blocks,
    push_images,
    push_until,
    refuses,
    succeeds,
    wait_for_issue,
)
from waiting import wait_for

pytestmark = pytest.mark.long


@pytest.fixture
def cluster(recommended):
    recommended.wait_healthy()
    return recommended


def collect(node, repository, block):
    """The run that deletes the repository keeps blobs that are younger than the grace period."""

    def is_unreferenced():
        node.try_shell(f"{DELETE_REPOSITORY} {repository} || {COLLECT}")
        return re.search(r"Refcount:\s+0", node.shell(f"garage block info {block.stem}"))

    wait_for(f"the collection of {repository}", is_unreferenced, 300, 1)


@pytest.mark.parametrize("fault", [faults.power_off, faults.isolation])
def test_returning_node_has_its_copies_once_the_cluster_is_redundant(cluster, fault):
    first, _, absent = cluster.members
    repository = fault.__name__
    deleted = push_images(cluster, f"{repository}/deleted", 1)["v0"]
    before = layer_blocks(first)
    with fault(absent):
        push_images(cluster, repository)
        cluster.client.delete(f"{repository}/deleted", deleted.digest)
        missed = layer_blocks(first) - before
    started = time.monotonic()
    first.shell("reghactl wait 4m redundant")
    assert len(missed) >= 3 and missed <= layer_blocks(absent)
    seconds = time.monotonic() - started
    assert not any(cluster.client.tags(f"{repository}/deleted") for _ in range(10))
    return f"redundant {seconds:.0f} s after the return"


def test_wait_restores_a_copy_that_was_lost_without_a_visible_fault(cluster):
    first, _, third = cluster.members
    before = layer_blocks(third)
    push_images(cluster, "unnoticed", 1)
    (block,) = wait_for("the block", lambda: layer_blocks(third) - before)
    (third.disk.path / block).unlink()
    output = first.shell("reghactl wait 15m redundant")
    assert block in layer_blocks(third)
    return output.splitlines()[-1]


def test_wait_restores_a_copy_that_was_queued_for_deletion(cluster):
    """Garage 2.5 keeps the time of the deletion for the block's next check."""
    first, _, third = cluster.members
    cluster.configure_gc('settle = "10s";')
    before = layer_blocks(third)
    push_images(cluster, "requeued", 1)
    (block,) = wait_for("the block", lambda: layer_blocks(third) - before)
    collect(first, "requeued", block)
    push_images(cluster, "requeued", 1)
    (third.disk.path / block).unlink()
    output = first.shell("reghactl wait 15m redundant")
    assert block in layer_blocks(third)
    return output.splitlines()[-1]


def test_server_with_a_read_only_disk_stops(cluster):
    first, _, failed = cluster.members
    push_images(cluster, "read-only", 1)
    with faults.read_only_disk(failed):
        seconds = wait_for_issue(first, "n3.*storage disk.*Read-only file system")
        refuses(first, "reghactl wait 1s redundant", "storage disk of n3")
        refuses(first, f"{DELETE_REPOSITORY} read-only", "nothing is deleted")
        wait_for_issue(first, "Garage is stopped")
        wait_for("the end of the server", lambda: failed.show("garage", "MainPID") == "0")
        eventually(cluster.client.pull, "read-only", "v0")
        push_images(cluster, "read-only/later", 1)
    assert seconds < 30
    return f"named after {seconds:.0f} s"


def test_server_that_pulls_need_keeps_running(cluster):
    first, stopped, failed = cluster.members
    push_images(cluster, "needed", 1)
    stopped.shell("systemctl stop garage")
    server = failed.pid("garage")
    with faults.read_only_disk(failed):
        wait_for_issue(failed, "Garage cannot be stopped now")
        wait_for("a read-only registry", lambda: first.show_json("registries")[0]["readonly"], 60, 0.5)
        eventually(cluster.client.pull, "needed", "v0")
        assert failed.pid("garage") == server
        stopped.shell("systemctl start garage")
        wait_for_issue(failed, "Garage is stopped")
        push_images(cluster, "needed/later", 1)


def test_slow_disk_has_not_failed(cluster):
    node = cluster.members[1]
    server, test_file, write_times = node.pid("garage"), node.disk.path / "meta/.regha-disk-test", set()

    def has_passed_tests():
        assert "storage-disk" not in health(node)
        write_times.add(test_file.stat().st_mtime)
        return len(write_times) > 3

    with faults.slow_disk(node, 5):
        wait_for("three tests of the disk", has_passed_tests, 120, 1)
    assert node.pid("garage") == server


def test_server_with_a_hung_disk_stops_and_returns(cluster):
    first, hung, _ = cluster.members
    server = hung.pid("garage")
    with faults.hung_disk(hung):
        seconds = wait_for_issue(first, "n2.*storage disk.*does not finish")
        # The peers cut the server off, so that their writes do not wait for it.
        wait_for_issue(first, "storage-server-unresponsive|breaker-open")
        assert hung.pid("garage") == server
        wait_for_issue(first, "Garage is stopped")
        push_images(cluster, "hung", 1)
    cluster.wait_healthy()
    assert hung.pid("garage") != server and seconds < 30
    return f"named after {seconds:.0f} s"


def test_corrupt_and_lost_blocks_are_reported(cluster):
    first = cluster.members[0]
    before = layer_blocks(first)
    push_images(cluster, "corrupt", 1)
    (block,) = wait_for("the block", lambda: layer_blocks(first) - before)
    copies = [node.disk.path / block for node in cluster.members]
    wait_for("three copies", lambda: all(map(pathlib.Path.exists, copies)))
    content = copies[0].read_bytes()
    for copy in copies:
        copy.write_bytes(os.urandom(len(content)))
    assert not succeeds(cluster.client.pull, "corrupt", "v0")
    wait_for_issue(first, "storage-blocks-corrupt")
    wait_for_issue(first, "cannot fetch 1 of")
    refuses(first, "reghactl wait 10s redundant", "cannot fetch")
    wait_for_issue(first, "cannot fetch.*also on")
    refuses(first, "reghactl maint", "cannot fetch")
    copies[0].write_bytes(content)
    cluster.on_all(lambda node: node.shell("systemctl restart garage"))
    cluster.wait_healthy()
    assert all(copy.read_bytes() == content for copy in copies)


def test_collected_block_is_freed_despite_a_catch_up(cluster):
    """On Garage 2.5, a catch-up clears the queue of deletions."""
    first = cluster.members[0]
    before = layer_blocks(first)
    push_images(cluster, "freed", 1)
    (block,) = wait_for("the block", lambda: layer_blocks(first) - before)
    collect(first, "freed", block)
    first.shell("reghactl wait 15m redundant")
    wait_for("free space", lambda: not any(block in layer_blocks(node) for node in cluster.members), 900, 5)


@pytest.mark.default_repeat(3)
def test_disk_failure_during_gc_loses_no_push(cluster, repeat):
    cluster.configure_gc('settle = "20s";')
    kinds = itertools.cycle([faults.read_only_disk, faults.disk_errors, faults.hung_disk])
    push_count, delays = 0, []
    for number, fault in enumerate(itertools.islice(kinds, repeat)):
        collector, failed = random.sample(cluster.members, 2)
        images, has_ended = push_images(cluster, f"old{number}", 8).values(), threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as undo:
            undo.callback(has_ended.set)
            pool.submit(collector.try_shell, f"{DELETE_REPOSITORY} old{number}")
            time.sleep(random.uniform(0, 65))  # The rounds of deletions take about this long.
            pushes = pool.submit(push_until, has_ended, cluster.client.using(timeout_s=10), f"new{number}", images)
            with fault(failed):
                delays.append(wait_for_issue(collector, f"{failed.node_name}.*storage disk"))
                push_images(cluster, f"during{number}", 1)
        collector.shell("reghactl wait 4m redundant")
        for repository in pushes.result():
            eventually(cluster.client.pull, repository, "v0")
        push_count += len(pushes.result())
    assert push_count > 0 and max(delays) < 30
    return f"{repeat} failures, each named within {max(delays):.0f} s; {push_count} acknowledged pushes, 0 lost"
