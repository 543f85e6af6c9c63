# SPDX-License-Identifier: GPL-2.0-or-later
"""The disks of real stores fill up. No acknowledged push is lost, pulls go on, and pushes resume."""
import concurrent.futures
import itertools
import time

import pytest

import garage
import guide
from small_disks import (
    DISK_MIB,
    MIB,
    Client,
    SmallDirectory,
    SmallGarage,
    SmallMinio,
    SmallPrebuiltGarage,
    SmallStandbyGarage,
    filled,
    free_mib,
)
from waiting import wait_for

pytestmark = [pytest.mark.cluster(make=SmallGarage), pytest.mark.skipif("not garage.find()", reason=garage.MISSING)]
RESERVE_MIB = DISK_MIB // 4
# Garage and MinIO keep the space of deleted objects for this long at most.
RECLAIM_S = 900


def on_each(*makes):
    return pytest.mark.parametrize("store", [
        pytest.param(make, id=make.__name__, marks=pytest.mark.cluster(make=make, fresh=True)) for make in makes])


def wait_code(nodes, code):
    for node in nodes:
        wait_for(f"{code} on {node.name}", lambda node=node: code in node.health_codes(), 30, every=0.1)


def push_first_image(cluster):
    cluster.wait_writable()
    client = Client(cluster)
    tags = itertools.count()
    wait_for("the first push", lambda: client.push("prod", f"v{next(tags)}", MIB), 30)
    return client


def require_service(cluster, client, seconds=60):
    cluster.wait_writable(seconds)
    wait_for("a push", lambda: client.push("prod", "later", MIB), 30, every=0.5)
    assert not client.lost("prod")
    for node in cluster.nodes:
        wait_for(f"{node.name} to report no full disk", lambda node=node: "storage-full" not in node.health_codes(),
                 30, every=0.2)


def test_layer_larger_than_one_nodes_free_space(cluster):
    """Another program has taken most of one node's disk, and the layer arrives through another node."""
    client = push_first_image(cluster)
    with filled(cluster.disks[-1], leave_mib=RESERVE_MIB + 16):
        assert not client.push_blob("ci/huge", (RESERVE_MIB + 32) * MIB)
        left = free_mib(cluster.disks[-1])
        assert left > 1
        cluster.wait_refusing()
        wait_code(cluster.nodes, "storage-full")
        assert "10 minutes" in cluster.nodes[-1].ctl("show", "health", check=False).stdout
        assert cluster.nodes[-1].metric("regha_store_free_bytes", path="/srv/data") < RESERVE_MIB * MIB
        wait_for("the free space in `show cluster`", lambda: [
            row["free_bytes"] < RESERVE_MIB * MIB for row in cluster.nodes[0].ctl_json("show", "cluster")
        ] == [False, False, True], 30)
        assert not client.lost()
    require_service(cluster, client)
    return f"the upload was cut with {left:.0f} of the {RESERVE_MIB} MiB reserve left"


@pytest.mark.parametrize("words", [
    "--delete-tag prod", "--delete-tag prod:", "--delete-tag :v0", "--delete-tag prod:" + "v" * 251,
    "--delete-tag prod:v0 --delete-repository prod", "--delete-repository prod:v0",
    "--grace 0s", "--grace soon", "--grace", "--keep-deleted 3", "--keep-deleted -1h", "--keep-deleted",
], ids=lambda words: words[:46])
def test_malformed_deletion_is_a_usage_error(cluster, words):
    assert cluster.nodes[0].ctl("gc", *words.split(), check=False).returncode == 2


def test_read_only_disk_blocks_gc(cluster):
    """tests/boot/storage_disk_test.py covers the Garage that regha creates."""
    first, failed = cluster.nodes[0], cluster.nodes[-1]

    def remount(option):
        """Fails while a file is open for writing."""
        return failed.run("mount", "-o", f"remount,bind,{option}", "/srv/data", check=False).returncode == 0

    def gc_names_the_disk():
        """On a busy machine, gc may first name a probe that has timed out."""
        done = first.ctl("gc", check=False, seconds=120)
        assert done.returncode != 0, done.stdout
        return f"storage disk of {failed.name} has failed" in done.stdout + done.stderr

    wait_for("a read-only disk", lambda: remount("ro"), 30, every=0.1)
    try:
        wait_code(cluster.nodes, "storage-disk-failed")
        wait_for("gc to name the failed disk", gc_names_the_disk, 60, every=0.5)
    finally:
        assert remount("rw")
    wait_for("the disk to recover", lambda: "storage-disk-failed" not in first.health_codes(), 60, every=0.5)


@pytest.mark.long
def test_override_ends_before_pushes_can_be_lost(cluster):
    client, node = push_first_image(cluster), cluster.nodes[0]
    with filled(cluster.disks[1], leave_mib=RESERVE_MIB - 4):
        cluster.wait_refusing()
        node.ctl("registry", "registry", "readwrite")
        wait_for("the override to apply", lambda: client.starts_upload(node.address) == 202, 30, every=0.2)
        with open(cluster.disks[1] / "filler", "ab") as file:
            file.write(bytes(RESERVE_MIB // 2 * MIB))
        cluster.wait_refusing()
    require_service(cluster, client)


@pytest.mark.long
def test_metadata_disk_and_inodes(cluster):
    client = push_first_image(cluster)
    with filled(cluster.metadata_disks[1], leave_mib=RESERVE_MIB - 4):
        cluster.wait_refusing()
        assert "/srv/meta" in cluster.nodes[1].ctl("show", "health", check=False).stdout
    require_service(cluster, client)
    files = [cluster.disks[2] / f"filler{number}" for number in range(16000)]
    for file in files:
        file.touch()
    cluster.wait_refusing()
    assert "inodes" in cluster.nodes[2].ctl("show", "health", check=False).stdout
    for file in files:
        file.unlink()
    require_service(cluster, client)


@pytest.mark.long
@on_each(SmallGarage, SmallStandbyGarage)
def test_restarts_while_full(cluster, store):
    """The full node's reghad restarts, and then all nodes reboot. No registry accepts an upload meanwhile."""
    client = push_first_image(cluster)

    def never_accepts(done):
        def check():
            assert 202 not in [client.starts_upload(node.address) for node in cluster.nodes if node.is_running]
            return done()
        wait_for("the restart", check, 90, every=0)

    with filled(*cluster.disks, leave_mib=RESERVE_MIB - 4):
        cluster.wait_refusing()
        for node in cluster.nodes:
            _, pid = node.kill("reghad")
            never_accepts(lambda node=node, pid=pid: node.pid_of("reghad") not in (None, pid))
        until = time.monotonic() + 8  # longer than readonly_hold and the first probes
        never_accepts(lambda: time.monotonic() > until)
        for node in cluster.nodes:
            node.power_off()
        for node in cluster.nodes:
            cluster.forget_link(node)
            node.power_on()
            cluster.minio.start(node)
        if isinstance(cluster, SmallGarage):
            cluster.minio.connect_all()
        cluster.start()
        never_accepts(cluster.serves)
        cluster.wait_whole()
        cluster.wait_refusing()
        assert not client.lost()
    require_service(cluster, client)


@pytest.mark.long
@pytest.mark.parametrize("loses_writes", [
    pytest.param(True, id="loses", marks=pytest.mark.cluster(make=SmallPrebuiltGarage, start=False, fresh=True)),
    pytest.param(False, id="refuses", marks=[
        pytest.mark.cluster(make=SmallGarage, start=False, fresh=True),
        pytest.mark.skipif("not garage.find() or garage.acknowledges_failed_writes()", reason="needs Garage 2.5")])])
def test_write_probe_notices_unwatched_disks(cluster, loses_writes):
    for node in cluster.nodes:
        path = node.etc / "regha/regha.conf"
        path.write_text(path.read_text().replace("store = {", 'store = { disks = ( "/srv/absent" );'))
    cluster.start_and_wait()
    client = push_first_image(cluster)
    wait_code(cluster.nodes, "storage-space-unknown")
    with filled(*cluster.disks):
        begun = time.monotonic()
        cluster.wait_refusing()
        refused_s = time.monotonic() - begun
        wait_code(cluster.nodes, "storage-loses-writes" if loses_writes else "storage-unwritable")
        assert {"storage-loses-writes" in node.health_codes() for node in cluster.nodes} == {loses_writes}
        assert not client.lost()
    require_service(cluster, client)
    return f"all nodes refused pushes {refused_s:.1f} s after the disks were full"


def push_until_refused(cluster, client):
    """One client pushes until health warns, and then four at once."""
    numbers = itertools.count()

    def push():
        number = next(numbers)
        assert number < 2 * DISK_MIB, "pushes are never refused"
        return client.push(("ci/app", "ci/old")[number % 2], f"pr-{number}", 4 * MIB)

    def push_all(_):
        while client.starts_upload() != 405:
            push()

    while "storage-space-low" not in cluster.nodes[0].health_codes():
        assert client.starts_upload() != 405, "pushes are refused without a warning"
        push()
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(push_all, range(4)))


def run_procedure(node):
    for block in guide.blocks("Recover from a full disk", page=guide.PAGE.with_name("regha-recover.7.md")):
        for line in block.splitlines():
            done = node.run("sh", "-c", line, check=False, seconds=300)
            # The exit status of `show health` is the node's health.
            assert done.returncode == 0 or "storage-full" in done.stdout, f"{line}: {done.stdout}{done.stderr}"


@pytest.mark.long
@on_each(SmallDirectory, SmallMinio, SmallGarage)
def test_pushed_full_and_recovered_by_the_guide(cluster, store):
    client = push_first_image(cluster)
    push_until_refused(cluster, client)
    cluster.wait_refusing()
    wait_code(cluster.nodes, "storage-full")
    left = min(map(free_mib, cluster.disks))
    assert not client.lost()
    images = sum("/manifests/" in path for path in client.acknowledged)
    run_procedure(cluster.nodes[1])
    begun = time.monotonic()
    require_service(cluster, client, RECLAIM_S)
    return (f"{images} images acknowledged, 0 lost, {left:.0f} of {DISK_MIB} MiB left; "
            f"pushes resumed {time.monotonic() - begun:.0f} s after gc")


@pytest.mark.long
@pytest.mark.parametrize("store", [
    pytest.param(make, id=make.__name__, marks=pytest.mark.cluster(make=make, start=False, fresh=True))
    for make in (SmallDirectory, SmallMinio)])
def test_full_with_an_undo_period(cluster, store):
    """A deletion frees nothing until the option from the hint ends the undo period."""
    for node in cluster.nodes:
        path = node.etc / "regha/regha.conf"
        path.write_text(path.read_text().replace('keep_deleted = "0s";', "", 1))
    cluster.start_and_wait()
    client, node = push_first_image(cluster), cluster.nodes[1]
    push_until_refused(cluster, client)
    cluster.wait_refusing()
    wait_code(cluster.nodes, "storage-full")
    assert "reghactl gc --keep-deleted 0" in node.ctl("show", "health", check=False).stdout
    node.ctl("gc", "--grace", "1s", "--confirm", "--delete-tag", "ci/app:pr-?", seconds=300)
    assert "kept for gc.keep_deleted" in node.ctl("usage").stdout
    run_procedure(node)
    assert "kept for gc.keep_deleted" not in node.ctl("usage").stdout
    require_service(cluster, client, RECLAIM_S)


@pytest.mark.long
@on_each(SmallDirectory, SmallMinio, SmallGarage)
def test_layer_larger_than_the_disks_is_cut_and_collected(cluster, store):
    client = push_first_image(cluster)
    assert not client.push_blob("ci/huge", 3 * DISK_MIB * MIB)
    cluster.wait_refusing()
    left = min(map(free_mib, cluster.disks))
    assert not client.lost()
    time.sleep(3)  # the upload must be older than --grace, by a clock that counts whole seconds
    cluster.nodes[0].ctl("gc", "--grace", "1s", seconds=300)
    require_service(cluster, client, RECLAIM_S)
    return f"cut with {left:.0f} of {DISK_MIB} MiB left"
