# SPDX-License-Identifier: GPL-2.0-or-later
"""An upload that is cancelled or abandoned leaves no row in Garage but a tombstone."""

import os
import pathlib
import tempfile
import unittest
import urllib.parse

import pytest

import garage
from paths import PROGRAMS
from supervisord.gc import garage_rows, real
from supervisord.gc.pretended import Reghad

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
CONTENT = os.urandom(100_000)


class GarageWithLmdb(real.Garage):
    durable = True


class AbortedRows(unittest.TestCase):
    def setUp(self):
        real.require("garage", versions=(2, 3))
        self.server = self.enterContext(GarageWithLmdb(garage.find()))
        self.store = self.server.bucket(root="root")
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start_registry(self, version):
        self.registry = self.enterContext(real.Registry(version, self.store.yaml, self.directory))

    def begin_push(self):
        target = "/v2/app/blobs/uploads/"
        for method, body in ("POST", None), ("PATCH", CONTENT):
            url = urllib.parse.urlsplit(self.registry.request(method, target, body, expect=202).headers["Location"])
            target = f"{url.path}?{url.query}"
        return target

    def find_rows(self):
        return garage_rows.find_upload_rows(self.server)

    def collect(self, **job):
        config = self.directory / "gc.yml"
        config.write_text(f"version: 0.1\n{self.store.yaml}")
        for _ in range(2):  # The grace period passes by the store's clock.
            real.Minio.wait_for_next_second()
        report = Reghad([PROGRAM, "serve", config]).run(consistent=True, grace_for_uploads=True, **job)
        self.assertEqual(report.reason, "")

    def test_registry_deletes_the_row_of_a_cancelled_upload_and_no_other(self):
        self.start_registry(3)
        running = self.begin_push()
        self.registry.request("DELETE", self.begin_push(), expect=204)
        self.registry.request("PUT", f"{running}&digest={real.digest_of(CONTENT)}", expect=201)
        self.assertTrue(self.registry.has_blob("app", real.digest_of(CONTENT)))
        self.assertEqual(self.find_rows(), [])

    def test_gc_deletes_the_rows_that_distribution_2_leaves(self):
        self.start_registry(2)
        self.registry.image("app", "kept")
        self.registry.request("DELETE", self.begin_push(), expect=204)
        self.begin_push()
        rows = self.find_rows()
        self.assertEqual(sum(key.endswith("/data") for key in rows), 2)
        self.collect(grace=3600)
        self.collect(grace=1, dry_run=True)
        self.assertCountEqual(self.find_rows(), rows)
        self.collect(grace=1)
        self.assertEqual(self.find_rows(), [])
        self.assertEqual(self.registry.missing("app", "kept"), [])
