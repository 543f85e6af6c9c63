# SPDX-License-Identifier: GPL-2.0-or-later
"""gc counts and aborts abandoned multipart uploads, and no others."""

import os
import pathlib
import re
import tempfile
import time
import unittest

import pytest

import oci
from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import DAY, Bucket, Reghad, data, error
from waiting import wait_for

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
MIB = 1024 * 1024


class Case(unittest.TestCase):
    def run_job(self, more_yaml="", expected_reason="", **job):
        config = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "config.yml"
        config.write_text("version: 0.1\n" + self.store.yaml.removeprefix("version: 0.1\n") + more_yaml)
        self.reghad = Reghad([PROGRAM, "serve", config])
        self.assertEqual(self.reghad.run(consistent=True, **job).reason, expected_reason)
        self.store.finish_abandoned_requests()
        return self.reghad.totals.uploads, self.reghad.totals.upload_bytes


class WithRegistry:
    def setUp(self):
        real.require(self.kind, versions=[self.version])
        self.store = self.enterContext(real.stores_of(self.kind))("root")
        self.registry = self.enterContext(
            real.Registry(self.version, self.store.yaml, self.enterContext(tempfile.TemporaryDirectory()))
        )

    def begin_push(self, content):
        """Returns the key of the upload's data, and the URL that completes the upload."""
        target = self.registry.start_upload("app", content)
        return f"{self.store.prefix}repositories/app/_uploads/{re.search(r'uploads/([^?]+)', target)[1]}/data", target

    def has_upload(self, key):
        return b"<Upload>" in self.store.request("GET", "", {"uploads": "", "prefix": key}).body

    def collect_all(self, **job):
        return self.run_job("  maintenance:\n    uploadpurging: {enabled: false, age: 1s}\n", grace=1, **job)

    def test_abandoned_and_orphaned_uploads_are_counted_and_aborted(self):
        self.registry.image("app", "t")
        content = os.urandom(11 * MIB)
        _, target = self.begin_push(content)
        (abandoned, _), (orphaned, _) = self.begin_push(os.urandom(12 * MIB)), self.begin_push(os.urandom(MIB))
        for key in self.store.objects():
            if (self.store.prefix + key).startswith(orphaned.removesuffix("data")):
                self.store.remove(key)
        foreign = abandoned.removeprefix("root/")
        self.store.request("POST", foreign, {"uploads": ""})
        self.assertEqual(self.run_job(grace=1e-9), (0, 0))
        self.registry.request("PUT", f"{target}&digest={oci.digest(content)}", expect=201)
        self.registry.image("app", "large", layers=[oci.descriptor(real.LAYER, content)])
        self.wait_for_used_mib(11 + 13)
        time.sleep(2)  # uploads age only by the clock
        file_bytes = sum(size for key, (_, size) in self.store.objects().items() if "_uploads" in key)
        for job in ({"task": "usage"}, {"dry_run": True}, {}):
            self.assertEqual([*map(self.has_upload, (abandoned, orphaned))], [True, True])
            self.assertEqual((self.collect_all(**job), self.reghad.offenders), ((2, 13 * MIB + file_bytes), []))
        self.assertEqual([*map(self.has_upload, (abandoned, orphaned, foreign))], [False, False, True])
        self.wait_for_used_mib(11)
        self.assertEqual(self.collect_all(task="usage"), (0, 0))
        self.assertEqual(self.registry.missing("app", "large"), [])

    def wait_for_used_mib(self, expected):
        """Counts Garage's referenced blocks of 1 MiB. Garage deletes the others after ten minutes."""
        server = self.store.minio

        def count():
            blocks = real.garage.block_files(server.directory, MIB)
            return sum(
                bool(re.search(r"Refcount:\s+[1-9]", server.run("block", "info", path.name[:64]).stdout))
                for path in blocks
            )

        if self.kind == "garage":
            wait_for(f"{expected} referenced blocks", lambda: count() == expected, 60, every=0.5)


@pytest.mark.long
class Minio2(WithRegistry, Case):
    kind, version = "minio", 2


class Minio3(WithRegistry, Case):
    kind, version = "minio", 3


class Garage2(WithRegistry, Case):
    kind, version = "garage", 2


@pytest.mark.long
class Garage3(WithRegistry, Case):
    kind, version = "garage", 3


@pytest.mark.long
class Ceph2(WithRegistry, Case):
    kind, version = "ceph", 2


@pytest.mark.long
class Ceph3(WithRegistry, Case):
    kind, version = "ceph", 3


class FaultyStore(Case):
    def setUp(self):
        self.store = store = Bucket()
        self.addCleanup(store.server_close)
        self.addCleanup(store.shutdown)
        store.image(store.layer("config"), tag="t")

    def add(self, name, *ages_in_days, key=None, upload_id="2~a+b"):
        """The first age is that of the upload, and the others are those of its parts."""
        upload = key or f"{self.store.prefix}repositories/a/b/_uploads/{name}/data", upload_id
        self.store.uploads[upload] = [time.time() - days * DAY for days in ages_in_days]
        return upload

    def add_file(self, name, days):
        self.store.age = days * DAY
        self.store.put(key := f"repositories/a/b/_uploads/{name}/startedat", "12345")
        return key

    def test_all_pages_of_uploads_and_parts_count(self):
        for number in range(12):
            self.add("orphan", *[8] * 13, upload_id=f"id{number}")
        self.add("", 8, 8, key=self.store.prefix + data("1" * 64))
        self.assertEqual((self.run_job(), self.store.uploads), ((13, 145_000), {}))

    def test_pushes_in_progress_and_foreign_uploads_stay(self):
        files = {self.add_file("new-part", 8), self.add_file("new-file", 1), self.add_file("restarted", 8)}
        kept = {
            self.add("new", 1),
            self.add("new-part", *[8] * 12, 1),
            self.add("new-file", 8, 8),
            self.add("restarted", 1),
            self.add("resumed", 8, 8),
            self.add("", 1, key=self.store.prefix + data("1" * 64)),
        }
        kept |= {
            self.add("", 8, 8, key=key)
            for key in (
                "docker/registry/v2/repositories/a/_uploads/1/data",
                "backup&#x4e2d;",
                self.store.prefix + "backup.tar",
                self.store.prefix + "repositories/../../x/_uploads/1/data",
                self.store.prefix + "repositories/a/_uploads/../data",
            )
        }
        self.add("old", 8, 8)
        self.store.fault = lambda verb, key: (
            verb == "PARTS" and "resumed" in key and files.add(self.add_file("resumed", 0))
        )
        self.assertEqual(self.run_job(), (1, 1000))
        self.assertEqual((set(self.store.uploads), files - self.store.keys()), (kept, set()))

    def test_a_store_that_refuses_a_request_does_not_fail_gc(self):
        upload = self.add("old", 8, 8)
        endless = "<IsTruncated>true</IsTruncated><NextKeyMarker>a</NextKeyMarker></ListMultipartUploadsResult>"
        for refused, answer, text in (
            ("UPLOADS", error(403, "AccessDenied"), "403 AccessDenied"),
            ("UPLOADS", error(501, "NotImplemented"), "501"),
            ("UPLOADS", (200, "<html>"), "invalid"),
            ("UPLOADS", (200, endless), "invalid"),
            ("PARTS", error(403, "AccessDenied"), "403"),
            ("PARTS", (200, "<ListPartsResult>"), "invalid"),
            ("ABORT", error(403, "AccessDenied"), "cannot be aborted"),
        ):
            garbage, _ = self.store.layer("garbage"), self.add_file("old", 8)
            self.store.fault = lambda verb, key, refused=refused, answer=answer: verb == refused and answer
            self.assertEqual((self.run_job(), set(self.store.uploads)), ((1, 5), {upload}))
            self.assertNotIn(data(garbage), self.store.keys())
            self.assertEqual([text in each.problem for each in self.reghad.offenders], [True])

    def test_a_stop_request_ends_the_run(self):
        for number in range(1000):
            self.add(str(number), 8)
        self.run_job(
            expected_reason="stopped", rate=50, on={"lease": lambda: len(self.store.uploads) < 1000 and "stopped"}
        )
        self.assertTrue(self.store.uploads)

    def test_minio_is_queried_for_the_key_of_each_abandoned_directory(self):
        self.store.product = "MinIO"
        upload, _ = self.add("old", 8, 8), self.add_file("old", 8)

        def answer_like_minio(verb, key):
            if verb == "UPLOADS" and self.store.prefix + key != upload[0]:
                return 200, self.store.list_uploads({"key-marker": "~"})
            return key == "versioning=" and (200, "<VersioningConfiguration/>")

        self.store.fault = answer_like_minio
        self.assertEqual((self.run_job(), self.store.uploads), ((1, 1005), {}))
