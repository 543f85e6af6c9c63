# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients that never retry: transfers that last as long as a test wants, and short requests.

A cluster provides `nodes`, `node_of(connection)`, and `api`, a RegistryClient for the VIP that reuses no connection.
"""
import concurrent.futures
import hashlib
import os
import threading
import time

from registry_client import StatusError

LAYER_BYTES = 24_000_000
STEP_BYTES, STEP_S = 8192, 0.5  # 16 kB/s, at which the layer lasts for 24 minutes


def push_layer(cluster):
    """Pushes a new layer for the pulls, and returns its digest."""
    return cluster.api.command("app").upload(os.urandom(LAYER_BYTES))


class Pull:
    """Reads the layer a piece at a time."""

    def __init__(self, _, command, digest):
        self._digest, self._hash = digest, hashlib.sha256()
        self._response = command.request_blob(digest)

    def step(self):
        self._hash.update(self._response.read(STEP_BYTES))

    def finish(self):
        self._hash.update(self._response.read())
        if f"sha256:{self._hash.hexdigest()}" != self._digest:
            raise AssertionError("wrong image: the pulled layer is incomplete")


class Push:
    """Sends a layer in one PATCH, and commits it on a new connection, as docker and skopeo do."""

    def __init__(self, cluster, command, _):
        self._short_requests, self._connection = cluster.api.command("app"), command.connection
        self._hash = hashlib.sha256()
        command.begin_request("PATCH", self._short_requests.start_upload(), headers={"Transfer-Encoding": "chunked"})
        self.step()

    def step(self):
        piece = os.urandom(STEP_BYTES)
        self._hash.update(piece)
        self._connection.send(b"%x\r\n%s\r\n" % (len(piece), piece))

    def finish(self):
        digest = f"sha256:{self._hash.hexdigest()}"
        self._connection.send(b"0\r\n\r\n")
        response = self._connection.getresponse()
        if response.status != 202:
            raise StatusError(response.status, "the slow PATCH")
        self._short_requests.finish_upload(response.headers["Location"], digest)
        self._short_requests.read("blobs", digest)


def begin(cluster, kind, digest, nodes):
    """Begins a Pull or a Push through the VIP on each of these nodes."""
    transfers = {}
    for _ in range(200):
        command = cluster.api.using(reuses_connection=True).command("app")
        node = cluster.node_of(command.connection)
        if node in nodes and node not in transfers:
            transfers[node] = kind(cluster, command, digest)
        else:
            command.close()
        if len(transfers) == len(nodes):
            return list(transfers.values())
    raise AssertionError(f"only {[node.name for node in transfers]} got a connection")


class Repeating:
    """Calls `action` in a thread until `finish()`, which raises the first error."""

    def __init__(self, action, interval_s):
        self.count = 0
        self._is_finishing = threading.Event()
        self._future = concurrent.futures.Future()
        threading.Thread(target=self._run, args=(action, interval_s), daemon=True).start()

    def _run(self, action, interval_s):
        try:
            while not self._is_finishing.wait(interval_s):
                action()
                self.count += 1
            self._future.set_result(None)
        except Exception as error:
            self._future.set_exception(error)

    def finish(self):
        self._is_finishing.set()
        self._future.result()


class LongTransfers:
    """A slow pull and a slow push on each of the nodes."""

    def __init__(self, cluster, digest, nodes=None):
        self._transfers = [transfer for kind in (Pull, Push)
                           for transfer in begin(cluster, kind, digest, nodes or cluster.nodes)]
        self._steppers = [Repeating(transfer.step, STEP_S) for transfer in self._transfers]
        self._started_at = time.monotonic()

    @property
    def seconds(self):
        return time.monotonic() - self._started_at

    def finish(self):
        """Transfers the rest at full speed, and checks the content."""
        for stepper, transfer in zip(self._steppers, self._transfers, strict=True):
            stepper.finish()
            transfer.finish()


def short_requests(cluster):
    """A client that opens a new connection for each request."""
    return Repeating(lambda: cluster.api.request("GET", "/v2/", 200), 0.1)
