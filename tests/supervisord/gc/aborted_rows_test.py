# SPDX-License-Identifier: GPL-2.0-or-later
"""An upload that is cancelled or abandoned leaves no row in Garage but a tombstone."""

import os
import pathlib
import tempfile
import unittest

import pytest

import garage
import oci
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
        running = self.registry.start_upload("app", CONTENT)
        self.registry.request("DELETE", self.registry.start_upload("app", CONTENT), expect=204)
        self.registry.request("PUT", f"{running}&digest={oci.digest(CONTENT)}", expect=201)
        self.assertTrue(self.registry.has_blob("app", oci.digest(CONTENT)))
        self.assertEqual(self.find_rows(), [])

    def test_gc_deletes_the_rows_that_distribution_2_leaves(self):
        self.start_registry(2)
        self.registry.image("app", "kept")
        self.registry.request("DELETE", self.registry.start_upload("app", CONTENT), expect=204)
        self.registry.start_upload("app", CONTENT)
        rows = self.find_rows()
        self.assertEqual(sum(key.endswith("/data") for key in rows), 2)
        self.collect(grace=3600)
        self.collect(grace=1, dry_run=True)
        self.assertCountEqual(self.find_rows(), rows)
        self.collect(grace=1)
        self.assertEqual(self.find_rows(), [])
        self.assertEqual(self.registry.missing("app", "kept"), [])
