# SPDX-License-Identifier: GPL-2.0-or-later
"""A client that hangs up on a registry, at a random time or during a chosen S3 request of that registry."""

import concurrent.futures
import contextlib
import dataclasses
import itertools
import re
import select
import socket
import socketserver
import threading
import time
import typing

from supervisord.gc.intercept import Proxy
from supervisord.gc.real import client_of
from waiting import wait_for

TIMEOUT_S = 120
REQUEST_LINE = re.compile(rb"[A-Z]+ /\S*(?= HTTP/1\.1\r\n)")
BLOB_WRITE = re.compile(rb"(PUT|POST) \S*/blobs/")


class Request(typing.NamedTuple):
    method: str
    target: str
    body: bytes = b""
    media_type: str = "application/octet-stream"


@contextlib.contextmanager
def pending(port, method, target, body, headers):
    """Sends a request, yields its connection, and hangs up."""
    with contextlib.closing(client_of(port, TIMEOUT_S).connect()) as connection:
        connection.request(method, target, body, headers)
        yield connection


def is_answered(connection, within_s=0):
    return bool(select.select([connection.sock], [], [], within_s)[0])


@dataclasses.dataclass
class Trace:
    """The S3 requests for one request of the client. The one at `held_index` waits for `release`."""

    held_index: int | None = None
    requests: list = dataclasses.field(default_factory=list)
    is_holding: threading.Event = dataclasses.field(default_factory=threading.Event)
    release: threading.Event = dataclasses.field(default_factory=threading.Event)

    def add(self, line):
        self.requests.append((line, time.monotonic()))
        if len(self.requests) - 1 == self.held_index:
            self.is_holding.set()
            self.release.wait(TIMEOUT_S)


class RelayHandler(socketserver.BaseRequestHandler):
    """Unlike an HTTP proxy, it passes on a partial body and a hang-up."""

    def handle(self):
        with socket.create_connection(("127.0.0.1", self.server.store_port)) as store:
            peers = {self.request: store, store: self.request}
            for each in peers:
                each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                source = select.select(peers, [], [])[0][0]
                if not (data := source.recv(1 << 16)):
                    return
                if line := REQUEST_LINE.match(data):
                    self.server.trace.add(line[0])
                peers[source].sendall(data)


class Canceller(contextlib.ExitStack):
    """`start_registry` gets the port of a relay to the store."""

    def __init__(self, store_port, start_registry):
        super().__init__()
        self.relay = self.enter_context(Proxy(("127.0.0.1", 0), RelayHandler))
        self.relay.store_port, self.relay.trace = store_port, Trace()
        threading.Thread(target=self.relay.serve_forever, args=(0.1,), daemon=True).start()
        self.callback(self.relay.shutdown)
        self.pool = self.enter_context(concurrent.futures.ThreadPoolExecutor(1))
        self.registry = start_registry(self.relay.server_address[1])
        self.profiles = {}  # For each step, the line and the duration of each S3 request.

    def measure(self, step, request):
        """Completes the request, to learn what a later one can aim at."""
        trace = self.relay.trace = Trace()
        response = self.registry.request(*request)
        assert response.status < 300, (step, response.status, response.body)
        pairs = itertools.pairwise([*trace.requests, (None, time.monotonic())])
        self.profiles[step] = [(line, end - start) for (line, start), (_, end) in pairs]

    def _choose_aim(self, generator, step):
        """Returns the index of an S3 request, or None for the start, and the delay from there."""
        lines, durations = zip(*self.profiles[step], strict=True)
        if generator.random() < 0.25:
            return None, generator.uniform(0, sum(durations))
        # Both clients write a blob's key, and Garage needs several rows for it.
        weights = [len(lines) if BLOB_WRITE.match(line) else 1 for line in lines]
        (index,) = generator.choices(range(len(lines)), weights)
        return index, generator.uniform(0, durations[index])

    def cancel(self, generator, step, request, second_client):
        """Returns where the client has hung up, or None if the answer came first."""
        index, delay_s = self._choose_aim(generator, step)
        order = generator.choice(("together", "together", "overtakes", "overtakes", "follows"))
        body, point = request.body, "random" if index is None else index
        if body and generator.random() < 0.1:
            body, index, point = body[: generator.randrange(len(body))], None, "body"
        headers = {"Content-Type": request.media_type, "Content-Length": len(request.body)}
        trace = self.relay.trace = Trace(index)
        together = self.pool.submit(second_client) if order == "together" else None
        # The registry would not read a large body while its S3 request is held.
        if len(body) > 1 << 15:
            trace.release.set()
        with pending(self.registry.port, request.method, request.target, body, headers) as connection:
            if index is not None:
                what = f"the registry's progress in the step '{step}'"
                wait_for(what, lambda: trace.is_holding.wait(0.02) or is_answered(connection), TIMEOUT_S, every=0)
            if order == "overtakes":
                second_client()
            trace.release.set()
            is_too_late = is_answered(connection, delay_s)
        if together:
            together.result()
        elif order == "follows":
            second_client()
        return None if is_too_late else point
