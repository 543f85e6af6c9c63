# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients that never retry: transfers that last as long as a test wants, and short requests.

A cluster provides `nodes`, the headers of a `login`, `connect()` for an HTTP connection to the VIP, and
`node_of(connection)`.
"""
import concurrent.futures
import hashlib
import os
import threading
import time
import urllib.parse

LAYER_BYTES = 24_000_000
STEP_BYTES, STEP_S = 8192, 0.5  # 16 kB/s, at which the layer lasts for 24 minutes


def digest_of(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def expect(response, status):
    if response.status != status:
        raise AssertionError(f"status {response.status} instead of {status}")
    return response


def without_host(url):
    return urllib.parse.urlsplit(url)._replace(scheme="", netloc="").geturl()


def request(cluster, method, url, body=None):
    """One request on a new connection. Returns the response, with its content in `body`."""
    connection = cluster.connect()
    try:
        connection.request(method, without_host(url), body, cluster.login)
        response = connection.getresponse()
        response.body = response.read()
        return response
    finally:
        connection.close()


def push_layer(cluster):
    """Pushes a new layer for the pulls, and returns its digest."""
    layer = os.urandom(LAYER_BYTES)
    location = expect(request(cluster, "POST", "/v2/app/blobs/uploads/"), 202).getheader("Location")
    expect(request(cluster, "PUT", f"{location}&digest={digest_of(layer)}", layer), 201)
    return digest_of(layer)


class Pull:
    """Reads the layer a piece at a time."""

    def __init__(self, cluster, connection, digest):
        self._digest, self._hash = digest, hashlib.sha256()
        connection.request("GET", f"/v2/app/blobs/{digest}", headers=cluster.login)
        self._response = expect(connection.getresponse(), 200)

    def step(self):
        self._hash.update(self._response.read(STEP_BYTES))

    def finish(self):
        self._hash.update(self._response.read())
        if f"sha256:{self._hash.hexdigest()}" != self._digest:
            raise AssertionError("wrong image: the pulled layer is incomplete")


class Push:
    """Sends a layer in one PATCH, and commits it on a new connection, as docker and skopeo do."""

    def __init__(self, cluster, connection, _):
        self._cluster, self._connection, self._hash = cluster, connection, hashlib.sha256()
        location = expect(request(cluster, "POST", "/v2/app/blobs/uploads/"), 202).getheader("Location")
        connection.putrequest("PATCH", without_host(location))
        for name, value in {**cluster.login, "Transfer-Encoding": "chunked"}.items():
            connection.putheader(name, value)
        connection.endheaders()
        self.step()

    def step(self):
        piece = os.urandom(STEP_BYTES)
        self._hash.update(piece)
        self._connection.send(b"%x\r\n%s\r\n" % (len(piece), piece))

    def finish(self):
        digest = f"sha256:{self._hash.hexdigest()}"
        self._connection.send(b"0\r\n\r\n")
        location = expect(self._connection.getresponse(), 202).getheader("Location")
        expect(request(self._cluster, "PUT", f"{location}&digest={digest}"), 201)
        if digest_of(expect(request(self._cluster, "GET", f"/v2/app/blobs/{digest}"), 200).body) != digest:
            raise AssertionError("wrong image: the pushed layer differs")


def begin(cluster, kind, digest, nodes):
    """Begins a Pull or a Push through the VIP on each of these nodes."""
    transfers = {}
    for _ in range(200):
        connection = cluster.connect()
        node = cluster.node_of(connection)
        if node in nodes and node not in transfers:
            transfers[node] = kind(cluster, connection, digest)
        else:
            connection.close()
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
    return Repeating(lambda: expect(request(cluster, "GET", "/v2/"), 200), 0.1)
