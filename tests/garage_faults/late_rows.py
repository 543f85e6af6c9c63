# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""The blocks that a part adds after AbortMultipartUpload keep their references, so their space is never freed."""

import hashlib
import os

from harness import BLOCK_BYTES, Cluster, Server, main, poll, receive, require, wait_for


def block_name(block: bytes) -> str:
    return hashlib.blake2b(block).hexdigest()[:64]


def count_references(server: Server, block: bytes) -> int:
    return server.call("GetBlockInfo", {"blockHash": block_name(block)})["refcount"]


def is_fault_present(cluster: Cluster) -> bool:
    (server,) = cluster.start(1)
    early, late = os.urandom(BLOCK_BYTES), os.urandom(BLOCK_BYTES)
    upload = server.create_upload("key")
    part = server.begin("PUT", f"{upload}&partNumber=1", {"content-length": str(2 * BLOCK_BYTES)})
    part.send(early)
    wait_for("the first block's reference", lambda: server.metric("table_size", "block_ref") == 1)

    print("AbortMultipartUpload in the middle of a part:", server.request("DELETE", upload))
    wait_for("the release of the first block", lambda: count_references(server, early) == 0)
    part.send(late)
    print("UploadPart:", receive(part))
    require(any(server.data.glob(f"*/*/{block_name(late)}*")), "the second block has not been stored")

    wait_for("all queued deletions", lambda: server.metric("table_insert_queue_length") == 0)
    is_released = poll(lambda: count_references(server, late) == 0, 10)
    print("References to the block from before the abort:", count_references(server, early))
    print("References to the block from after the abort:", count_references(server, late))
    return not is_released


if __name__ == "__main__":
    main(is_fault_present)
