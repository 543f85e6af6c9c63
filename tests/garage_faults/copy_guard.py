# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""A slow UploadPartCopy is acknowledged without its data if the source is deleted meanwhile.

A FIFO replaces the source's block, like a disk that answers late. It holds the copy until Garage has deleted
that block, which takes ten minutes; rpc_timeout_msec is raised to allow that. To advance the server's clock
instead, set LIBFAKETIME to the path of libfaketimeMT.so.1. That needs a dynamically linked Garage.
"""

import contextlib
import os
import pathlib
import time

from harness import BLOCK_BYTES, BUCKET, Cluster, Server, main, receive, require, wait_for

DELETION_DELAY_S = 600


def use_clock_file(cluster: Cluster, server: Server, clock: pathlib.Path) -> None:
    def remove_shared_memory() -> None:  # A killed process leaves these files of libfaketime.
        for name in "faketime_shm", "sem.faketime_sem":
            pathlib.Path(f"/dev/shm/{name}_{server.process.pid}").unlink(missing_ok=True)

    cluster.callback(remove_shared_memory)
    server.environment |= {"LD_PRELOAD": os.environ["LIBFAKETIME"], "FAKETIME_TIMESTAMP_FILE": str(clock)}
    server.environment |= {"FAKETIME_CACHE_DURATION": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}


def is_deleted(server: Server, block: pathlib.Path) -> bool:
    server.run("worker", "set", "resync-tranquility", "0")  # This wakes the worker, which then reads the clock.
    time.sleep(2)
    return not block.exists()


def is_fault_present(cluster: Cluster) -> bool:
    (server,) = cluster.start(1)
    data = os.urandom(BLOCK_BYTES)
    server.request("PUT", "source", data)

    # The read must outlast the delay. The timeout rises only now, because it also delays a new block's deletion.
    server.kill()
    server.config.write_text(f"rpc_timeout_msec = {2 * DELETION_DELAY_S * 1000}\n{server.config.read_text()}")
    clock = cluster.directory / "clock"
    clock.write_text("+0000\n")
    if os.environ.get("LIBFAKETIME"):
        use_clock_file(cluster, server, clock)
    server.start()
    (block,) = server.data.glob("*/*/*")
    content = block.read_bytes()
    block.unlink()
    os.mkfifo(block)

    upload = server.create_upload("copy")
    copy = server.begin("PUT", f"{upload}&partNumber=1", {"x-amz-copy-source": f"/{BUCKET}/source"})
    writers: list[int] = []

    def open_writer() -> list[int]:
        with contextlib.suppress(OSError):  # ENXIO, until the FIFO has a reader
            writers.append(os.open(block, os.O_WRONLY | os.O_NONBLOCK))
        return writers

    wait_for("the copy to read the block", open_writer)
    server.request("DELETE", "source")
    wait_for("the block's release", lambda: server.call("GetBlockInfo", {"blockHash": block.stem})["refcount"] == 0)
    print("The source is deleted during the copy. Waiting for the deletion of its block.", flush=True)
    with clock.open("r+") as file:  # The library must never find an empty file.
        file.write(f"+{DELETION_DELAY_S + 60:04}\n")
    wait_for("the deletion of the block", lambda: is_deleted(server, block), DELETION_DELAY_S + 120)
    os.write(writers[0], content)
    os.close(writers[0])

    part = receive(copy)
    print("UploadPartCopy:", part)
    if part.status != 200:
        require("version is deleted" in part.find("Message"), "the copy has failed for another reason")
        return False
    completion = server.complete_upload(upload, [part.find("ETag")])
    print("CompleteMultipartUpload:", completion)
    require(completion.status == 200, "the upload has not been completed")
    response = server.try_request("GET", "copy")
    print(f"GET of the copy, which should have {len(data)} bytes:", response)
    return response.body != data


if __name__ == "__main__":
    main(is_fault_present)
