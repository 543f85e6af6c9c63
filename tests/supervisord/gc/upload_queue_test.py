# SPDX-License-Identifier: GPL-2.0-or-later
"""regha's build of Distribution ends no upload, and stalled ones lock nobody out.

A cache's writes wait for memory. The sockets and the store are real.
The registry sees a /proc/meminfo of this test, which needs root.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import socket
import tempfile
import threading
import unittest
import urllib.parse

import pytest

import oci
import upstream
from supervisord.gc import real
from waiting import wait_for

pytestmark = [pytest.mark.root, pytest.mark.plain]

MIB = 1 << 20
MARGIN_MIB, UPLOAD_MIB = 128, 28
SUSPENSION = "suspending a stalled upload"


class Upload(contextlib.ExitStack):
    """Sends a layer in one request, in as many steps as the test likes. Without a length, it is docker's PATCH."""

    def __init__(self, registry, size, has_length=False):
        super().__init__()
        self.registry, self.content, self.offset, self.has_length = registry, os.urandom(size), 0, has_length
        self.connection = real.client_of(registry.port, timeout_s=300).connect()
        self.callback(self.connection.close)
        target = self.find_target(registry.request("POST", "/v2/app/blobs/uploads/", expect=202))
        self.connection.putrequest("PUT" if has_length else "PATCH", target)
        self.connection.putheader(*(("Content-Length", size) if has_length else ("Transfer-Encoding", "chunked")))
        self.connection.endheaders()

    def find_target(self, response):
        url = urllib.parse.urlsplit(response.headers["Location"])
        return f"{url.path}?{url.query}&digest={oci.digest(self.content)}"

    def send(self, size):
        data = self.content[self.offset : self.offset + size]
        self.offset += len(data)
        if data:
            self.connection.send(data if self.has_length else b"%x\r\n%s\r\n" % (len(data), data))
        return self

    def finish(self):
        self.send(len(self.content))
        if not self.has_length:
            self.connection.send(b"0\r\n\r\n")
        response = self.connection.getresponse()
        assert response.status == (201 if self.has_length else 202), response.read()
        if not self.has_length:
            self.registry.request("PUT", self.find_target(response), expect=201)
        assert self.registry.has_blob("app", oci.digest(self.content))


class Case(unittest.TestCase):
    kind = "garage"

    def start(self, places, more=""):
        """The registry's node has 2 GiB, and room for this many large uploads."""
        real.require(self.kind, versions=[3])
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        available_mib = MARGIN_MIB + places * UPLOAD_MIB
        (directory / "meminfo").write_text(f"MemTotal: {2048 << 10} kB\nMemAvailable: {available_mib << 10} kB\n")
        program = directory / "registry"
        script = f'mount --bind {directory}/meminfo /proc/meminfo && exec {real.find_registry(3)} "$@"'
        program.write_text(f"#!/bin/sh\nexec unshare --mount sh -c '{script}' sh \"$@\"\n")
        program.chmod(0o755)
        storage = self.enterContext(real.stores_of(self.kind))().yaml
        environment = {"PATH": os.environ["PATH"], "REGISTRY_LOG_LEVEL": "warn"}
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(32))
        self.registry = self.enterContext(real.Registry(3, storage, directory, more, program, **environment))

    def begin(self, size, sent_bytes, has_length=False):
        return self.enterContext(Upload(self.registry, size, has_length)).send(sent_bytes)

    def count_suspensions(self):
        return self.registry.config.with_suffix(".log").read_text().count(SUSPENSION)


class OnGarage(Case):
    def test_stalled_uploads_make_room_and_finish_later(self):
        """They stall within the first part, after a whole part, in a second part that is short, and at their end."""
        self.start(places=4)
        sizes = ((MIB, 200_000), (11 * MIB, 10 * MIB), (23 * MIB, 11 * MIB), (6 * MIB, 6 * MIB))
        stalled = [self.begin(size, sent_bytes, has_length=size == 23 * MIB) for size, sent_bytes in sizes]
        later = [self.begin(MIB, 100_000) for _ in stalled]
        wait_for("the suspensions", lambda: self.count_suspensions() >= len(stalled), 120)
        list(self.pool.map(Upload.finish, later + stalled))


@pytest.mark.long
class OnMinio(OnGarage):
    kind = "minio"


@pytest.mark.long
class OnCeph(OnGarage):
    kind = "ceph"


@pytest.mark.long
class ManyStalledUploads(Case):
    def test_push_passes_vanished_and_stalled_uploads(self):
        self.start(places=16)
        stalled = [self.begin(200_000, 100_000) for _ in range(200)]
        for upload in stalled[100::2]:
            upload.close()
        self.begin(12 * MIB, 0).finish()
        self.assertLess(self.count_suspensions(), 100, "the push has waited for most of the queue")
        stalled[0].finish()

    def test_nothing_is_suspended_while_there_is_memory(self):
        """The last upload exceeds the share, so it waits until the others have stalled."""
        self.start(places=20)
        stalled = [self.begin(200_000, 100_000) for _ in range(19)]
        self.begin(MIB, 0).finish()
        list(self.pool.map(Upload.finish, stalled))
        self.assertEqual(self.count_suspensions(), 0)


class HeldUpstream(upstream.Upstream):
    """Answers no download of a layer before `release` is set."""

    def __init__(self):
        super().__init__(socket.create_server, ("127.0.0.1", real.garage.reserve_port()), layer_bytes=12 * MIB)
        self.release, self.held = threading.Event(), []

    def answer(self, method, path, authorization):
        status, headers, body = super().answer(method, path, authorization)
        if method == "GET" and len(body) > MIB:
            self.held.append(path)
            self.release.wait()
        return status, headers, body


class Cache(Case):
    def test_fills_wait_for_memory_before_they_request_their_layer(self):
        origin = self.enterContext(HeldUpstream()).start()
        self.start(places=3, more=f"proxy: {{remoteurl: 'http://127.0.0.1:{origin.address[1]}', ttl: 0s}}\n")
        self.addCleanup(origin.release.set)

        def get(path, headers):
            return real.send(self.registry.port, "GET", path, headers=headers).body

        pulls = [self.pool.submit(origin.pull, get, f"v{number}") for number in range(5)]
        # Only a fill that waits for memory causes a suspension, and it starts no earlier.
        wait_for("a fill to wait", lambda: len(origin.held) > 3 or self.count_suspensions() > 0, 120, every=0.05)
        self.assertGreater(self.count_suspensions(), 0, "all fills have started at once")
        origin.release.set()
        for pull in pulls:
            pull.result()
