# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""A PutObject of many blocks never gets an answer if its blocks cannot be written.

Files occupy the names of the data directory's subdirectories, so each write fails, as on a full or broken disk.
"""

import contextlib
import os

from harness import BLOCK_BYTES, Cluster, main, receive, require

BLOCK_COUNT = 16  # more than the channels between the stages of an upload hold
ANSWER_TIMEOUT_S = 20


def is_fault_present(cluster: Cluster) -> bool:
    (server,) = cluster.start(1)
    for number in range(256):
        (server.data / f"{number:02x}").touch()
    response = server.try_request("PUT", "small", os.urandom(BLOCK_BYTES))
    print("PUT of 1 block:", response)
    require(response.status >= 500, "the server can still write blocks")

    put = server.begin("PUT", "large", {"content-length": str(BLOCK_COUNT * BLOCK_BYTES)})
    put.sock.settimeout(ANSWER_TIMEOUT_S)
    try:
        with contextlib.suppress(ConnectionError):  # The server may answer and close before the body's end.
            put.send(os.urandom(BLOCK_COUNT * BLOCK_BYTES))
        print(f"PUT of {BLOCK_COUNT} blocks:", receive(put))
    except TimeoutError:
        print(f"PUT of {BLOCK_COUNT} blocks: no answer in {ANSWER_TIMEOUT_S} s")
        return True
    finally:
        server.request("GET", "")  # The server itself must still work.
    return False


if __name__ == "__main__":
    main(is_fault_present)
