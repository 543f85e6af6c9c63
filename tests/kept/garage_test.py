# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry on Garage survives an upgrade in the middle of a collection: the gc files, orders and commands."""
import json
import re
import time

import pytest

import garage
import oci
from gc_clients import Client
from kept import garage_stage, node_checks, script
from kept.garage_stage import (
    INTENT,
    LOCKS,
    MARKER,
    REMOVED,
    RETENTION,
    blob_key,
    images,
    recorded,
    recorded_frame,
    sample,
    start_with_marker,
)
from kept.releases import STAGE_MARKS, releases_with
from kept.s3_stage import gc, wait_ready
from kept.stage import check
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.sanitized]


@pytest.fixture(scope="module", params=releases_with("garage"))
def nodes(request, build):
    if not garage.find():
        pytest.skip(garage.MISSING)
    with garage_stage.Stage(request.param, build=build) as nodes:
        yield nodes


@pytest.fixture(scope="module")
def former(nodes):
    former = garage_stage.Former(nodes)
    former.frames.recorded = recorded_frame(nodes, former, "frame")
    restore_bucket(nodes)
    nodes.start([former.node])
    wait_ready(nodes, former.node)
    return former


def restore_bucket(nodes):
    nodes.put({key: bytes.fromhex(content) for key, content in json.loads(sample(nodes, "bucket.json")).items()})


def interrupt_collection(nodes, node):
    """Stops the node, and leaves gc-intent with deletions that have not happened."""
    node.stop(60)
    restore_bucket(nodes)
    nodes.put({INTENT: sample(nodes, "gc-intent")})


def check_recovery(nodes, node):
    """The node deletes exactly the objects that gc-intent lists."""
    wait_for("gc-intent to be emptied", lambda: nodes.get(INTENT)[INTENT] == b"", 90, every=0.2)
    listed = {f"{garage_stage.ROOT}/{line.split()[1]}" for line in sample(nodes, "gc-intent").decode().splitlines()[1:]}
    deleted = json.loads(sample(nodes, "bucket.json")).keys() - nodes.keys()
    check("the deletions are repeated", deleted == listed, deleted)
    wait_for("gc-closed to be removed", lambda: not (node.root / MARKER).exists(), 60)
    wait_ready(nodes, node)


def test_a_damaged_record_or_that_of_another_pause_deletes_nothing(nodes, former):
    node, record = former.node, sample(nodes, "gc-intent")
    interrupt_collection(nodes, node)
    (node.root / MARKER).write_bytes(recorded(nodes, "gc-closed"))
    objects = json.loads(sample(nodes, "bucket.json")).keys()
    nodes.put({INTENT: record + b"5 other\n"})
    done = node.run("regha-admin", "finish-gc", check=False, seconds=120)
    check("the damage is named", done.returncode != 0 and "is damaged" in done.stderr, done.stderr)
    check("the marker and the record stay", (node.root / MARKER).exists() and nodes.get(INTENT)[INTENT])
    nodes.put({INTENT: b"0" * 16 + record[16:]})
    nodes.start([node])
    wait_ready(nodes, node)
    check("the record is emptied", not (node.root / MARKER).exists() and nodes.get(INTENT)[INTENT] == b"")
    check("nothing is deleted", objects <= set(nodes.keys()), objects - set(nodes.keys()))


def test_an_interrupted_pause_is_finished_before_the_start(nodes, former):
    interrupt_collection(nodes, former.node)
    start_with_marker(nodes, former.node, recorded(nodes, "gc-closed"))
    check_recovery(nodes, former.node)


def test_lock_claims(nodes, former):
    """The claim of another node blocks gc. The same claim of this node is from a dead collector, and is removed."""
    claims = sample(nodes, "gc-locks.txt").decode().split()
    restore_bucket(nodes)
    nodes.put(dict.fromkeys(claims, b""))
    status, output = gc(former.node)
    check("gc names the lock's holder", status != 0 and claims[0].removeprefix(LOCKS).split(".")[0] in output, output)
    check("the claim stays", nodes.keys(LOCKS) == claims, nodes.keys(LOCKS))
    nodes.delete(*claims)
    nodes.put({claim.replace(f"{LOCKS}n2", f"{LOCKS}n1"): b"" for claim in claims})
    status, output = gc(former.node)
    check("gc takes over its own claim", status == 0 and not nodes.keys(LOCKS), output)


def test_retention_file(nodes, former):
    """Only gc-retention shows that an untagged manifest has expired. The test moves its times to the present."""
    image = images(nodes)["expired"]
    keys = {blob_key(digest) for digest in (image.digest, *map(oci.digest, image.blobs))}
    check("without gc-retention, gc keeps the image", keys <= set(nodes.keys()))
    nodes.put({RETENTION: re.sub(rb"(?<= )[1-9]\d{18}", b"%019d" % time.time_ns(), sample(nodes, "gc-retention"))})
    wait_for("gc to delete the image", lambda: gc(former.node)[0] == 0 and keys.isdisjoint(nodes.keys()), 60, every=0.2)
    wait_ready(nodes, former.node)
    for name in ("ci/app", "team/app", "team/old"):
        Client(nodes).pull(images(nodes)[name])


def test_commands(nodes, former):
    script.verify(former.node, nodes.kept / "garage", **garage_stage.script_environment(images(nodes)))
    # The commands have emptied ci/app. The earlier release kept it for the link of a lost manifest.
    Client(nodes).push(repository="ci/app")
    former.node.ctl("usage")
    node_checks.check_settled(node_checks.metrics, nodes)


def test_removal_log(nodes, former):
    """gc appends to gc-removed, in the same columns."""
    kept, image = sample(nodes, "gc-removed"), images(nodes)["team/old"]
    nodes.put({REMOVED: kept})
    wait_ready(nodes, former.node)
    status, output = gc(former.node, "--delete-repository", image.repository, "--confirm")
    check("gc deletes the repository", status == 0, output)
    log = nodes.get(REMOVED)[REMOVED]
    line = rf"\d{{4}}-\d\d-\d\dT[\d:]{{8}}Z\t{image.repository}\t{image.tag}\t{image.digest}\t.+\n"
    check("gc-removed", log.startswith(kept) and re.fullmatch(line, log[len(kept):].decode()), log)
