# SPDX-License-Identifier: GPL-2.0-or-later OR AGPL-3.0-only
"""A client that hangs up at the end of a PutObject destroys both the old and the new object.

The request's last write displaces the old version on the servers that it reaches. The cleanup aborts the new one.
SIGSTOP pauses two of three servers, so that this write is still waiting for its quorum when the client hangs up.
"""

import os
import select
import signal
import time

from harness import BLOCK_BYTES, Cluster, main, require, wait_for


def is_fault_present(cluster: Cluster) -> bool:
    first, *others = cluster.start(3)
    old, new = os.urandom(2 * BLOCK_BYTES), os.urandom(2 * BLOCK_BYTES)
    print("PUT of the old object:", first.request("PUT", "key", old))

    # In chunked encoding, the end of the body can follow after all data is stored.
    put = first.begin("PUT", "key", {"transfer-encoding": "chunked"})
    put.send(b"%x\r\n%b\r\n" % (len(new), new))
    for server in cluster.servers:
        wait_for("all blocks", lambda: len(list(server.data.glob("*/*/*.zst"))) == 4)
        wait_for("all references", lambda: server.metric("table_size", "block_ref") == 4)
    time.sleep(2)  # The first server still has to receive the answers.

    updates = first.metric("table_internal_update_counter", "object")
    for server in others:
        server.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, server.process.pid, os.WSTOPPED)  # Until then, some threads still run.
    put.send(b"0\r\n\r\n")
    wait_for("the last write", lambda: first.metric("table_internal_update_counter", "object") > updates)
    require(not select.select([put.sock], [], [], 0.5)[0], "the PUT has ended before the client could hang up")
    put.close()
    print("The client has hung up during the last write of a second PUT.")
    time.sleep(2)  # The server has to notice that before it gets its quorum.
    for server in others:
        server.process.send_signal(signal.SIGCONT)

    time.sleep(3)  # The others have to apply what they were sent.
    for server in cluster.servers:
        wait_for("all queued deletions", lambda: server.metric("table_insert_queue_length") == 0)
    responses = [server.try_request("GET", "key") for server in cluster.servers]
    for response in responses:
        content = {old: "the old object", new: "the new object"}.get(response.body, "neither object")
        print(f"GET: {response}: {content}")
    return any(response.body not in (old, new) for response in responses)


if __name__ == "__main__":
    main(is_fault_present)
