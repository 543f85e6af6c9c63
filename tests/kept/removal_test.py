# SPDX-License-Identifier: GPL-2.0-or-later
"""An earlier release's removals can be finished and undone: gc-journal, gc-deleted, gc-trash, gc-tags, gc-removal."""

import json

import pytest

import garage
import oci
from gc_clients import Client
from kept import garage_stage, node_checks, removal_stage, script, speaker
from kept.garage_stage import blob_key, images, recorded, recorded_frame, sample, send_order, start_with_marker
from kept.releases import STAGE_MARKS, releases_with
from kept.removal_stage import DURATION, JOURNAL, MARKER, STORAGE_HASH, TRASH
from kept.s3_stage import gc, wait_ready
from kept.stage import check
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.plain]


@pytest.fixture(scope="module", params=releases_with("removal"))
def nodes(request, build):
    if not garage.find():
        pytest.skip(garage.MISSING)
    with removal_stage.Stage(request.param, build=build) as nodes:
        yield nodes


@pytest.fixture(scope="module")
def former(nodes):
    former = garage_stage.Former(nodes)
    former.frames.recorded = recorded_frame(nodes, former, "frame")
    nodes.put(bucket(nodes, "pushed"))
    nodes.start([former.node])
    # Without an agreed bundle, regha-launcher refuses a job that arrives while it reads the local files.
    former.joins(recorded(nodes, "state"))
    wait_for("an agreed bundle", lambda: former.node.ctl_json("show", "bundle")[0]["generation"], 60)
    wait_ready(nodes, former.node)
    return former


def bucket(nodes, name):
    return {key: bytes.fromhex(content) for key, content in json.loads(sample(nodes, f"bucket-{name}.json")).items()}


def resume(nodes, node, objects):
    """Restarts the node with these objects and gc-removal, and waits until it has finished the removal."""
    node.stop(60)
    nodes.delete(*nodes.keys())
    nodes.put(objects)
    start_with_marker(nodes, node, recorded(nodes, "gc-removal"), MARKER)
    wait_for("gc-removal to be removed", lambda: not (node.root / MARKER).exists(), 120)
    check("the removal is finished", not nodes.keys(JOURNAL) and not nodes.keys(TRASH), nodes.keys())
    wait_ready(nodes, node)


def test_votes(nodes, former):
    """The node grants the earlier release's collector the lease, and records its removal."""
    marker = former.node.root / MARKER
    send_order(nodes, former, "hold")
    # The node abstains until the marker is on disk.
    wait_for("the vote", lambda: former.ask(speaker.GC, recorded(nodes, "order-begin"))[0] == 0, 60, every=0.2)
    check("gc-removal exists", marker.exists())
    send_order(nodes, former, "end")
    wait_for("gc-removal to be removed", lambda: not marker.exists(), 60)
    send_order(nodes, former, "release")


def test_journal(nodes, former):
    """The node deletes what the earlier release went on to delete."""
    resume(nodes, former.node, bucket(nodes, "unlinking"))
    different = [key for key in bucket(nodes, "unlinked").keys() ^ nodes.keys() if "/regha" not in key]
    check("the remaining objects", not different, different)


def test_undo(nodes, former):
    """Only gc-deleted has the expired manifest, and only gc-tags has the tag of the image that a client has deleted."""
    check("the expired manifest is gone", not nodes.keys(blob_key(images(nodes)["expired"].digest)))
    for name in ("expired", "deleted"):
        image = images(nodes)[name]
        former.node.ctl("-t", "120s", "undelete", f"{image.repository}:{image.tag}", seconds=180)
    for image in images(nodes).values():
        Client(nodes).pull(image)


def test_trash(nodes, former):
    """A push has raced with the deletion of its layer, which is now only in gc-trash. The other layer stays deleted."""
    pushed, unused = images(nodes)["expired"], images(nodes)["deleted"]
    objects = bucket(nodes, "freeing")
    check("the layer is gone", blob_key(oci.digest(pushed.blobs[1])) not in objects)
    for key, content in bucket(nodes, "pushed").items():
        if f"/repositories/{pushed.repository}/" in key or key == blob_key(pushed.digest):
            objects[key] = content
    resume(nodes, former.node, objects)
    Client(nodes).pull(pushed)
    check("the unused layer stays deleted", not nodes.keys(blob_key(oci.digest(unused.blobs[1]))))


def test_requests(nodes, former):
    """The earlier release compares the digests and the hash of the retention rules with its own."""
    former.orders.clear()
    Client(nodes).ask("DELETE", f"/v2/ci/app/manifests/{images(nodes)['expired'].digest}", (202,))

    def has_removed():
        status, _ = gc(former.node, "--confirm", "--keep-deleted", "0")
        return status == 0 and "begin" in removal_stage.name_requests(former.orders)

    wait_for("a removal", has_removed, 120, every=0.5)
    sent = removal_stage.name_requests(former.orders)
    for name in ("hold", "begin", "end"):
        kept, found = recorded(nodes, f"order-{name}"), bytearray(sent.get(name, b""))
        if not any(kept[STORAGE_HASH]):
            found[STORAGE_HASH] = bytes(8)
        is_same = found[:2] == kept[:2] and found[DURATION.stop :].startswith(kept[DURATION.stop :])
        check(f"the request {name}", is_same, f"{found.hex()}, was {kept.hex()}")


def test_commands(nodes, former):
    script.verify(former.node, nodes.kept / nodes.directory)
    node_checks.check_settled(node_checks.metrics, nodes)
