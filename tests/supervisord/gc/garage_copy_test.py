# SPDX-License-Identifier: GPL-2.0-or-later
"""The patched Garage's copies survive their sources, and it stores empty blobs, also beside other servers.

Garage deletes a block ten minutes after its last reference, so the servers restart with a later clock.
"""

import base64
import concurrent.futures
import hashlib
import itertools
import os
import re

import pytest

import garage
from supervisord.gc.garage_trio import GarageTrio, Upload
from supervisord.gc.real import Registry, S3Bucket, send
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.root]

BLOCK_BYTES = 4096
SOURCE_BYTES = 1100 * BLOCK_BYTES + 7  # The references take three RPCs.
SETTING = "copy_parts_without_reading = true\n"
RACES = 3


def read_metric(node, name):
    text = send(node.admin_port, "GET", "/metrics").body.decode()
    return sum(map(float, re.findall(rf"^{name}\S* (\S+)$", text, re.M)))


def put_source(node, size=SOURCE_BYTES, headers=None):
    key, data = os.urandom(8).hex(), os.urandom(size)
    node.request("PUT", key, body=data, headers=headers)
    return key, data


def encryption_headers(prefix="x-amz"):
    key = bytes(range(32))
    values = {"key": key, "key-md5": hashlib.md5(key).digest()}
    values = {name: base64.b64encode(value).decode() for name, value in values.items()} | {"algorithm": "AES256"}
    return {f"{prefix}-server-side-encryption-customer-{name}": value for name, value in values.items()}


def copy_range(trio, begin, end, is_encrypted=False, upload_headers=None):
    """Returns whether the servers have read any block for the copy."""
    node, last = trio.nodes[0], trio.nodes[-1]
    source, data = put_source(node, 9 * BLOCK_BYTES, encryption_headers() if is_encrypted else None)
    upload, before = Upload(node, upload_headers), [read_metric(each, "block_bytes_read") for each in trio.nodes]
    assert upload.copy_part(source, begin, end, encryption_headers("x-amz-copy-source") if is_encrypted else None)
    has_read = before != [read_metric(each, "block_bytes_read") for each in trio.nodes]
    assert has_read == (upload.etags == [hashlib.md5(data[begin:end]).hexdigest()])
    assert upload.complete(last)
    assert last.try_request("GET", upload.key).body == data[begin:end]
    return has_read


def check_that_only_whole_blocks_stay_unread(trio):
    assert not copy_range(trio, BLOCK_BYTES, 5 * BLOCK_BYTES)
    assert copy_range(trio, 1, 5 * BLOCK_BYTES)
    assert copy_range(trio, 0, 5 * BLOCK_BYTES + 1)
    assert copy_range(trio, 0, 5 * BLOCK_BYTES, is_encrypted=True)
    assert copy_range(trio, 0, 5 * BLOCK_BYTES, upload_headers={"x-amz-checksum-algorithm": "CRC32"})


def check_empty_blobs(trio):
    writer, reader = trio.nodes[0], trio.nodes[-1]
    for version in 2, 3:
        root, directory = os.urandom(8).hex(), writer.config.parent
        with Registry(version, S3Bucket(writer, garage.BUCKET, root).yaml, directory) as registry:
            digest = registry.blob("model", b"")["digest"]
        with Registry(version, S3Bucket(reader, garage.BUCKET, root).yaml, directory) as registry:
            assert registry.has_blob("model", digest)
    upload = Upload(writer)
    writer.request("PUT", upload.key, upload.query | {"partNumber": 1}, b"data")
    assert not upload.complete(writer), "an empty list of parts has discarded a part"


def copy_object(trio, source):
    headers = {"x-amz-copy-source": f"/{garage.BUCKET}/{source}"}
    trio.nodes[0].request("PUT", f"{source}-copy", headers=headers)
    return f"{source}-copy"


def copy_as_part(trio, source):
    upload = Upload(trio.nodes[0])
    assert upload.copy_part(source, 0, SOURCE_BYTES) and upload.complete(trio.nodes[-1])
    return upload.key


def copy_and_delete(trio, copy, waits_for_answer):
    """Returns the copy's key and content, and whether the source was gone before the copy was acknowledged."""
    node = trio.nodes[0]
    source, data = put_source(node)
    reads = r'table_get_request_counter\w*\{[^}]*table_name="version"'
    reads_before = read_metric(node, reads)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        result = pool.submit(copy, trio, source)
        wait_for("the copy to read its source", lambda: read_metric(node, reads) > reads_before, 60, every=0.001)
        if waits_for_answer:
            result.result()
        trio.nodes[-1].request("DELETE", source)
        has_overlapped = not result.done()
    return result.result(), data, has_overlapped


def make_copies(trio):
    copies = {}
    for copy in copy_object, copy_as_part:
        overlaps = 0
        for attempt in range(20):
            key, copies[key], has_overlapped = copy_and_delete(trio, copy, waits_for_answer=attempt == 0)
            overlaps += has_overlapped
            if overlaps == RACES:
                break
        assert overlaps > 0, f"no deletion came during {copy.__name__}"
    return copies


def free_unused_blocks(trio):
    """A deleted object without a copy shows that the servers really delete."""
    key, data = put_source(trio.nodes[0], BLOCK_BYTES)
    name = hashlib.blake2b(data).hexdigest()[:64]
    files = [node.config.parent / f"data/{name[:2]}/{name[2:4]}/{name}.zst" for node in trio.nodes]
    wait_for("the block on all servers", lambda: all(file.exists() for file in files), 60)
    trio.nodes[0].request("DELETE", key)
    for node in trio.nodes:
        wait_for("the last reference", lambda: re.search(r"Refcount:\s+0", node.run("block", "info", name).stdout), 300)
    for node in trio.nodes:
        wait_for("all deletions", lambda: read_metric(node, "table_insert_queue_length") == 0, 300)

    trio.restart_with_clock("+14m")
    for node in trio.nodes:
        node.run("worker", "set", "resync-tranquility", "0").check_returncode()
        node.run("repair", "--yes", "blocks").check_returncode()
    for node in trio.nodes:
        wait_for(
            "the repair", lambda: re.search(r"Done +Block repair", node.run("worker", "list").stdout), 600, every=1
        )
        # A server that learns of a deletion only after its restart checks those blocks ten minutes later.
        wait_for("every block's check", lambda: read_metric(node, "block_resync_queue_length") == 0, 1500, every=1)
    assert not any(file.exists() for file in files)


@pytest.mark.parametrize("reference", ["plain-crate", "prebuilt"])
def test_copies_outlive_their_sources(build, reference):
    other, patched, copies = garage.require(reference), garage.require("crate"), {}
    preloaded = (build / "lib/garage-nodelay.so").resolve(strict=True)
    with GarageTrio() as trio:
        trio.create(other, {"RUST_LOG": "garage=warn", "LD_PRELOAD": preloaded})
        trio.edit_settings('"10MiB"', str(BLOCK_BYTES))
        trio.restart([patched, other, other])
        assert copy_range(trio, 0, BLOCK_BYTES), "the ETag has changed without the setting"
        trio.edit_settings("[s3_api]\n", f"[s3_api]\n{SETTING}")
        for programs in [patched, other, other], [patched] * 3:
            trio.restart(programs)
            check_that_only_whole_blocks_stay_unread(trio)
            check_empty_blobs(trio)
            copies |= make_copies(trio)
        trio.restart([patched, patched, other])
        free_unused_blocks(trio)
        for (key, data), node in itertools.product(copies.items(), trio.nodes):
            assert node.try_request("GET", key).body == data, key
            name = hashlib.blake2b(data[:BLOCK_BYTES]).hexdigest()[:64]
            assert any(node.config.parent.glob(f"data/{name[:2]}/{name[2:4]}/{name}*")), "a server lacks its copy"
