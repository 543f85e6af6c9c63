# SPDX-License-Identifier: GPL-2.0-or-later
"""A server that may have missed deletions, because its disk was full or restored, costs no push."""

import concurrent.futures
import contextlib
import os
import random
import re
import shutil
import ssl
import tempfile
import threading
import time

import pytest

from boot import faults
from boot.operate import follow, inline
from boot.recommended import DIRECTORY
from boot.run import say
from boot.storage_steps import (
    COLLECT,
    DELETE_REPOSITORY,
    eventually,
    health,
    push_images,
    push_until,
    refuses,
    succeeds,
    wait_for_issue,
)
from garage_damage import damage_objects
from oci import make_image
from processes import run
from waiting import wait_for

pytestmark = pytest.mark.long
RECOVERY = "Recover from a full disk"


@pytest.fixture(scope="module")
def configured(recommended):
    recommended.configure_gc('settle = "10s";')
    push_images(recommended, "kept", 1)
    return recommended


@pytest.fixture
def cluster(configured):
    configured.members[0].shell("reghactl wait 4m redundant")
    return configured


def insist(node, command):
    """gc refuses while an interrupted run is being finished, or a server catches up."""

    def attempt():
        status, output = node.try_shell(command)
        if status != 0:
            say(f"    {output.strip()[-200:]}")
        return status == 0

    wait_for(command, attempt, 400, 5)


def make_garbage(cluster, repository, count):
    """Returns images whose layers the next collection deletes."""
    images = push_images(cluster, repository, count)
    insist(cluster.members[0], f"reghactl gc --grace 1s --keep-deleted 1h --confirm --delete-repository {repository}")
    return images


def push_through(cluster, node, repository, images):
    """A node's registry always reads from the node's own server."""
    tls = ssl.create_default_context(cadata=node.read("/etc/regha/ca.crt"))
    tls.check_hostname = False  # The certificate names only the VIP.
    client = cluster.client.using(host=f"{node.address}:5000", tls=tls, timeout_s=15)
    for tag, image in images.items():
        wait_for("a push", lambda tag=tag, image=image: succeeds(client.push, repository, tag, image), 300, 0.5)
    return [(repository, tag) for tag in images]


def assert_none_lost(cluster, acknowledged):
    cluster.members[0].shell("reghactl wait 14m redundant")
    lost = [image for image in acknowledged if not any(succeeds(cluster.client.pull, *image) for _ in range(3))]
    assert not lost, f"{len(lost)} of {len(acknowledged)} acknowledged pushes cannot be pulled: {lost}"


@pytest.fixture
def small_cluster(open_cluster):
    with open_cluster(disk_mib=1024) as cluster:
        cluster.create().configure_gc('settle = "10s";')
        yield cluster


def test_ballast_is_the_way_out_of_three_full_disks(small_cluster):
    """The other files stay, so only gc can free space. Like Garage's own files, they leave root's reserve alone."""
    cluster, first = small_cluster, small_cluster.members[0]
    ballasts = [node.disk.path / "meta/regha-ballast" for node in cluster.members]
    push_images(cluster, "kept", 1)
    wait_for("the ballast files", lambda: all(path.exists() for path in ballasts), 180)
    for number in range(9):  # more than the free space at which pushes resume
        eventually(cluster.client.using(timeout_s=120).push, "large", f"v{number}", make_image(f"{number}", 40_000_000))
    with contextlib.ExitStack() as files:
        for node in cluster.members:
            file = files.enter_context(tempfile.TemporaryFile(dir=node.disk.path))
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(node.disk.path).free - 1_000_000)
        for node in cluster.members:
            wait_for_issue(node, "delete regha-ballast")
        refuses(first, COLLECT, "completely full")
        eventually(cluster.client.pull, "kept", "v0")
        cluster.on_all(lambda node: node.shell(inline(RECOVERY, "rm ")))
        wait_for_issue(first, "will check all blocks once its disk has more free space")
        insist(first, f"{DELETE_REPOSITORY} large")
        assert not cluster.client.tags("large") and not any(path.exists() for path in ballasts)
        deleted_at = time.monotonic()
        wait_for("pushes to resume", lambda: succeeds(cluster.push, "after", "v0"), 1200, 5)
        resumed_s = time.monotonic() - deleted_at
    assert_none_lost(cluster, [("kept", "v0"), ("after", "v0")])
    wait_for("new ballast files", lambda: all(path.exists() for path in ballasts), 180)
    return f"pushes resumed {resumed_s:.0f} s after gc"


def test_gc_beside_a_full_disk_loses_no_later_push(cluster):
    first, _, full = cluster.members
    images = make_garbage(cluster, "directed/old", 8)
    # A snapshot has no free pages, so the database must soon grow.
    full.shell(f"""garage meta snapshot; systemctl stop garage; cd {DIRECTORY}/meta
        cp "$(ls -d snapshots/* | tail -n 1)/db.lmdb" db.lmdb/data.mdb; systemctl start garage""")
    first.shell("reghactl wait 15m redundant")
    with faults.full_disk(full):
        wait_for_issue(first, "storage-full")
        wait_for("refused pushes", lambda: full.show_json("registries")[0]["readonly"], 60, 0.5)
        status, output = first.try_shell(COLLECT)
        eventually(cluster.client.pull, "kept", "v0")
    assert_none_lost(cluster, push_through(cluster, full, "directed/new", images))
    assert status != 0 and "storage disk of n3 is completely full" in output, output


def test_disk_without_inodes_blocks_gc_and_pushes(cluster):
    first, full, _ = cluster.members
    with faults.no_inodes(full):
        wait_for_issue(first, "n2.*storage-disk-exhausted")
        refuses(first, COLLECT, "storage disk of n2 is completely full")
        wait_for("refused pushes", lambda: not succeeds(cluster.push, "inodes", "v0"), 60, 0.5)
    eventually(cluster.push, "inodes", "v1")
    assert "storage-server-stale" not in health(full)


def test_server_from_a_database_snapshot_loses_no_push(cluster):
    """The newest snapshot is cut off, as by a full disk."""
    first, restored, _ = cluster.members
    images = make_garbage(cluster, "database/old", 4)
    restored.shell("garage meta snapshot")
    insist(first, COLLECT)
    restored.shell("garage meta snapshot")
    newest = max(restored.disk.path.glob("meta/snapshots/*/db.lmdb"))
    os.truncate(newest, newest.stat().st_size - 4096)
    server = restored.show("garage", "MainPID")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        recovery = pool.submit(follow, "Recover Garage's metadata", restored)
        wait_for("the new server", lambda: restored.show("garage", "MainPID") not in (server, "0"), 180, 0.2)
        acknowledged = push_through(cluster, restored, "database/new", images)
    assert f"{newest.parent.name}: incomplete" in recovery.result()
    assert_none_lost(cluster, acknowledged)
    assert_start_was_delayed(restored)


def test_server_that_cannot_store_a_row_has_not_caught_up(cluster):
    first, _, damaged = cluster.members
    if "+regha" not in first.shell("garage --version"):
        pytest.skip("an unpatched Garage does not report undelivered rows; set REGHA_GARAGE=crate")
    push_through(cluster, damaged, "row", {"moved": make_image("before")})
    damaged.shell("garage meta snapshot; systemctl stop garage")
    assert damage_objects(damaged.disk.path, "/row/_manifests/tags/moved/current/") == 1
    acknowledged = push_through(cluster, first, "row", {"moved": make_image("after")})
    damaged.shell("systemctl start garage")
    wait_for_issue(damaged, r"(?s)cannot catch up yet.*has not reached.*decode")
    refuses(first, "reghactl wait 10s redundant", "")
    follow("Recover Garage's metadata", damaged)
    assert_none_lost(cluster, acknowledged)


def assert_start_was_delayed(node):
    log = node.shell(f"journalctl _SYSTEMD_INVOCATION_ID={node.show('garage', 'InvocationID')}")
    assert "may have missed deletions" in log and "has not confirmed" not in log, log


def test_machine_from_a_disk_snapshot_loses_no_push(cluster):
    first, _, restored = cluster.members
    images, snapshot = make_garbage(cluster, "machine/old", 4), restored.folder / "snapshot.img"
    with restored.disk.frozen():
        run("cp", "--sparse=always", restored.disk.image, snapshot)
    insist(first, COLLECT)
    with faults.power_off(restored):
        snapshot.replace(restored.disk.image)
    assert_none_lost(cluster, push_through(cluster, restored, "machine/new", images))
    assert_start_was_delayed(restored)


def fill_during_gc(cluster, number, generator):
    """Returns the acknowledged pushes. They have the layers that gc is deleting, or new ones."""
    collector, victims = generator.choice(cluster.members), generator.sample(cluster.members, 1 + number % 3)
    client, has_ended = cluster.client.using(timeout_s=10), threading.Event()
    images = push_images(cluster, f"old{number}", 3)
    fresh = [make_image(f"fresh {number} {index}") for index in range(100)]
    removal = collector.path("/var/lib/regha/gc-removal")
    wait_for("the end of the previous run", lambda: not removal.exists(), 400, 1)
    with concurrent.futures.ThreadPoolExecutor(4) as pool, contextlib.ExitStack() as undo:
        undo.callback(has_ended.set)
        pushes = [pool.submit(push_until, has_ended, client, f"fresh{number}", fresh, 8)]
        collection = start_deletions(pool, collector, f"{DELETE_REPOSITORY} old{number}", removal)
        time.sleep(generator.uniform(0, 45))  # The rounds of deletions take about this long.
        pushes.append(pool.submit(push_until, has_ended, client, f"again{number}", images.values()))
        with contextlib.ExitStack() as fillers:
            for node in victims:
                time.sleep(generator.uniform(0, 2))
                fillers.enter_context(faults.full_disk(node))
            wait_for_issue(collector, "storage-disk-exhausted")
            status, output = collection.result()
        say(f"{time.strftime('%T')} round {number}, {len(victims)} full, gc {status}: {output.strip()[-160:]}")
        acknowledged = push_through(cluster, victims[0], f"new{number}", images)
    return acknowledged + [(repository, "v0") for each in pushes for repository in each.result()]


def start_deletions(pool, node, command, removal):
    def attempt():
        collection = pool.submit(node.try_shell, command)
        wait_for("the first deletion", lambda: removal.exists() or collection.done(), 400, 0.2)
        return None if collection.done() else collection

    return wait_for("a run of gc", attempt, 400, 3)


@pytest.mark.default_repeat(3)
def test_disks_that_fill_during_gc_lose_no_push(cluster, repeat):
    """One, two and three disks fill in turn. The operator removes the other files, and checks the images."""
    if "v2.2." in cluster.members[0].shell("garage admin-api-schema | grep '\"version\": \"v'"):
        pytest.skip("Garage 2.2 acknowledges blocks that it could not write; set REGHA_GARAGE=crate")
    generator, acknowledged = random.Random(repeat), []
    for number in range(repeat):
        acknowledged += fill_during_gc(cluster, number, generator)
    assert_none_lost(cluster, acknowledged)
    _, report = cluster.members[0].try_shell("reghactl verify --deep")
    say(report)
    assert not [name for name, _ in acknowledged if re.search(rf"\b{name}\b", report)], report
    return f"{repeat} rounds, {len(acknowledged)} acknowledged pushes, 0 lost"
