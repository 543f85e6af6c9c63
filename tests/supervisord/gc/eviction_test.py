# SPDX-License-Identifier: GPL-2.0-or-later
"""What a client can pull from a real cache after regha-gc has removed images."""

import os
import pathlib
import socket
import tempfile
import unittest

import pytest

import garage
from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import Reghad
from upstream import Upstream

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
LAYER_BYTES, LIMIT_BYTES = 100_000, 1_000_000


class Case(unittest.TestCase):
    def setUp(self):
        real.require(versions=[3])
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.root, port = directory / "regha-cache-hub", garage.reserve_port()
        self.upstream = self.enterContext(Upstream(socket.create_server, ("127.0.0.1", port), LAYER_BYTES).start())
        storage = f"storage:\n  filesystem:\n    rootdirectory: {self.root}\n"
        proxy = f"proxy:\n  remoteurl: http://127.0.0.1:{port}\n  ttl: 0s\n"
        self.cache = self.enterContext(real.Registry(3, storage, directory, proxy))

    def pull(self, *tags):
        """Returns the tags for which the cache had to download something."""
        fetched = []
        for tag in tags:
            before = self.upstream.count_downloads()
            self.upstream.pull(lambda path, headers: real.send(self.cache.port, "GET", path, None, headers).body, tag)
            if self.upstream.count_downloads() > before:
                fetched.append(tag)
        return fetched

    def run_job(self, **job):
        return Reghad([PROGRAM, "serve", self.cache.config]).run(cache_limit=LIMIT_BYTES, **job).reason

    def let_a_day_pass(self):
        for path in self.root.rglob("*"):
            os.utime(path, (0, path.stat().st_mtime - 86400))

    def test_oversized_image_displaces_no_other(self):
        self.pull("a", "b")
        self.let_a_day_pass()
        self.upstream.layer_bytes = LIMIT_BYTES
        self.pull("large")
        self.assertEqual(self.run_job(), "")
        self.assertEqual(self.pull("a", "b", "large"), [])
        self.let_a_day_pass()
        self.assertEqual(self.run_job(), "")
        self.assertEqual(self.pull("a", "b", "large"), ["large"])

    def test_deleted_tag_is_fetched_again_without_its_damage(self):
        self.pull("a")
        os.truncate(max(self.root.rglob("data"), key=os.path.getsize), 10)
        self.pull("b")
        self.assertIn("--delete-tag", self.run_job(task="verify"))
        self.assertIn("nothing in the cache matches library/app:c", self.run_job(delete="library/app:c"))
        self.assertEqual(self.run_job(delete="library/app:a", dry_run=True), "")
        self.assertRaises(AssertionError, self.pull, "a")
        self.assertEqual(self.run_job(delete="library/app:a"), "")
        self.assertEqual(self.pull("a", "b"), ["a"])

    def test_pattern_empties_the_cache(self):
        self.pull("a", "b")
        self.assertIn("nothing", self.run_job(delete="library"))
        self.assertEqual(self.run_job(delete="*"), "")
        self.assertEqual([path for path in self.root.rglob("*") if path.name in ("data", "link")], [])
        self.assertEqual(self.pull("a", "b"), ["a", "b"])
