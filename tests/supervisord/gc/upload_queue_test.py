#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The uploads to regha's build of Distribution take turns, and stalled ones lock nobody out."""

import contextlib
import http.client
import os
import select
import tempfile
import unittest
import urllib.parse

import real
import suite
from machine import wait_for

# The largest part leaves few places on any host. The registry allocates only what an upload fills.
PART_BYTES = 5 << 30
HOST_BYTES = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
MORE_THAN_PLACES = 4 + HOST_BYTES // (16 * PART_BYTES)
LAYER_BYTES = 200_000


class UploadQueue(unittest.TestCase):
    def setUp(self):
        if not real.is_installed("garage") or not real.find_registry(3):
            self.skipTest("needs Garage and Distribution 3")
        storage = self.enterContext(real.stores_of("garage"))().yaml + f"    chunksize: {PART_BYTES}\n"
        self.registry = self.enterContext(real.Registry(3, storage, self.enterContext(tempfile.TemporaryDirectory())))

    def stall_upload(self):
        response = self.registry.request("POST", "/v2/app/blobs/uploads/", expect=202)
        url = urllib.parse.urlsplit(response.headers["Location"])
        connection = self.enterContext(contextlib.closing(http.client.HTTPConnection(url.netloc, timeout=120)))
        connection.request("PATCH", f"{url.path}?{url.query}", bytes(LAYER_BYTES // 2), {"Content-Length": LAYER_BYTES})
        return connection.sock

    def test_push_takes_the_place_of_a_stalled_upload(self):
        stalled = [self.stall_upload() for _ in range(MORE_THAN_PLACES)]
        layer = self.registry.blob("app", os.urandom(LAYER_BYTES))
        self.assertTrue(self.registry.has_blob("app", layer["digest"]))
        ended = wait_for("the end of a stalled upload", lambda: select.select(stalled, [], [], 0)[0], 60)
        self.assertEqual(ended[0].recv(100), b"")


suite.main()
