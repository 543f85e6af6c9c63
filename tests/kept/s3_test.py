# SPDX-License-Identifier: GPL-2.0-or-later
"""A registry on S3 survives an upgrade: storage settings in the environment, the gc files and orders, the join file."""
import json
import re
import time

import pytest

import minio
import oci
from gc_clients import Client, Image
from kept import breaks, s3_stage, speaker
from kept.releases import STAGE_MARKS, releases_with
from kept.s3_stage import LOCK, UNTAGGED, gc, shown
from kept.stage import check

pytestmark = [*STAGE_MARKS, pytest.mark.sanitized]

DAY_MS = 86_400_000


@pytest.fixture(scope="module", params=releases_with("s3"))
def nodes(request, build):
    minio.require()
    with s3_stage.Stage(request.param, build=build) as nodes:
        yield nodes


@pytest.fixture(scope="module")
def former(nodes):
    restore_bucket(nodes)
    former = s3_stage.Former(nodes)
    former.frames.recorded = speaker.open_frame(former.frames.key, recorded(nodes, "frame"), former.machine.address,
                                                former.node.address)
    return former


def now_ms():
    return time.time_ns() // 10**6


def sample(nodes, name):
    return (nodes.kept / "s3" / name).read_bytes()


def recorded(nodes, name):
    return bytes.fromhex(sample(nodes, f"{name}.hex").decode())


def image(nodes, name):
    found = Image(**json.loads(sample(nodes, "images.json"))[name])
    return found._replace(blobs=[bytes.fromhex(blob) for blob in found.blobs])


def is_stored(nodes, found):
    """Whether the manifest and the blobs are in the bucket. A partial image is an error."""
    keys = " ".join(key for key in nodes.listing() if key.endswith("/data"))
    present = {digest.removeprefix("sha256:") in keys for digest in (found.digest, *map(oci.digest, found.blobs))}
    check("an image is complete or absent", len(present) == 1, found.digest)
    return present.pop()


def restore_bucket(nodes):
    """Shifts all times, including those in gc-untagged, so that the capture is ten days old on any clock."""
    objects = json.loads(sample(nodes, "bucket.json"))
    shift_ms = now_ms() - 10 * DAY_MS - max(entry["modified_ms"] for entry in objects.values())
    for key, entry in objects.items():
        nodes.put(key, bytes.fromhex(entry["content"]), entry["modified_ms"] + shift_ms)
    untagged = re.sub(rb"(?<= )\d{19}", lambda ns: b"%019d" % (int(ns[0]) + shift_ms * 10**6),
                      sample(nodes, "gc-untagged"))
    nodes.put(UNTAGGED, untagged, now_ms())


def test_join(nodes, former):
    """reghactl setup installs every file in the join file, and the result is a valid configuration."""
    node, content = former.machine, sample(nodes, "join")
    (node.root / "run/join").write_bytes(content)
    try:
        nodes.setup(node, "--join", "/run/join")
        for path in s3_stage.SETUP_FILES:
            text = (node.root / path.lstrip("/")).read_bytes()
            is_converted = path.endswith(("regha.conf", "config.yml"))
            check(f"{path} is installed", is_converted or b"%s %d\n%s\n" % (path.encode(), len(text), text) in content)
        dump = node.run("/usr/local/sbin/reghad", "-t", "--dump").stdout
        check("the files keep their meaning", "require_login = false" in dump and '"/usr/bin/docker-registry"' in dump, dump)
    finally:
        nodes.configure()


def test_environment(nodes, former):
    """The registry, the S3 probe and gc use the keys in the environment; the registry and gc also use its root."""
    node = former.node
    node.run("/usr/local/sbin/reghad", "-t")
    nodes.start([node])
    s3_stage.wait_ready(nodes, node)
    Client(nodes).pull(image(nodes, "tagged"))
    probes = [probe["name"] for probe in node.ctl_json("show", "probes") if probe["type"] == "s3"]
    kept_probes = json.loads(breaks.read_text(nodes.kept / "s3/probes.json"))
    check("the derived S3 probes", set(probes) >= set(kept_probes), probes)
    for name in probes:
        node.ctl("-t", "60s", "wait", "60s", "up", name, seconds=90)
    report, expected = shown(node), json.loads(sample(nodes, "dry-run.json"))
    check("the result of a dry run", expected.items() <= report.items(), f"{report}, was {expected}")


def test_incoming_orders(nodes, former):
    """The earlier release's collector is refused."""
    for name in ("ask", "close", "keep"):
        result, refusal = former.ask(speaker.GC, recorded(nodes, f"order-{name}"))
        check(f"the order {name} is refused", result != 0, refusal)
    check("the registry runs", former.node.registry_pid(), shown(former.node))


def test_closed_file(nodes, former):
    """MinIO executes no deletion late, so the start only removes gc-closed."""
    node, path = former.node, former.node.root / "var/lib/regha/gc-closed"
    node.stop(60)
    path.write_bytes(recorded(nodes, "gc-closed"))
    nodes.start([node])
    s3_stage.wait_ready(nodes, node)
    check("gc-closed is removed", not path.exists())
    Client(nodes).ask("POST", "/v2/app/blobs/uploads/", (202,))


def test_lock_file(nodes, former):
    """A held lock blocks gc until it expires, and a released one does not."""
    held = sample(nodes, "gc-lock.held")
    nodes.put(LOCK, held, now_ms())
    status, output = gc(former.node, "--untagged", "120h")
    check("gc names the lock's holder", status != 0 and held.split(maxsplit=2)[2].decode().strip() in output, output)
    check("nothing is changed", is_stored(nodes, image(nodes, "untagged")) and nodes.get(LOCK) == held)
    for content, modified_ms in ((held, now_ms() - DAY_MS), (sample(nodes, "gc-lock.released"), now_ms())):
        nodes.put(LOCK, content, modified_ms)
        status, output = gc(former.node, "--untagged", "480h")
        check(f"gc takes over {content}", status == 0, output)
    lock = nodes.get(LOCK)
    check("the earlier release can parse the lock", re.match(rb"0 \S{16} n1 in cluster", lock), lock)
    check("a manifest untagged for 10 days outlives a limit of 20", is_stored(nodes, image(nodes, "untagged")))


def test_untagged_file(nodes, former):
    """Only gc-untagged shows that the manifest has had no tag for ten days."""
    status, output = gc(former.node, "--untagged", "120h")
    check("gc deletes the untagged image", status == 0 and not is_stored(nodes, image(nodes, "untagged")), output)
    nodes.wait_serving(60)
    Client(nodes).pull(image(nodes, "tagged"))
