# SPDX-License-Identifier: GPL-2.0-or-later
"""gc on real stores that refuse its writes, because of a quota or a full disk."""
import contextlib
import errno
import json
import pathlib
import subprocess
import tempfile
import unittest

import pytest

from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import Reghad, Rule, data
from waiting import wait_for

pytestmark = [pytest.mark.isolated(), pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"


class WithImages(unittest.TestCase):
    def prepare(self, store):
        """`app` and `old` have an image each, `ci` has two, and 30 layers are garbage. gc has never run."""
        self.store, self.config = store, self.make_directory() / "config.yml"
        self.config.write_text("version: 0.1\n" + store.yaml.removeprefix("version: 0.1\n"))
        self.layers, store.age = {}, 0
        for repository, tag in (("app", "t"), ("old", "t"), ("ci", "expired"), ("ci", "kept")):
            if tag == "kept":
                real.Minio.wait_for_next_second()
            self.layers[repository, tag] = layer = store.layer(repository + tag, repository)
            store.image(layer, tag=tag, repository=repository)
        self.garbage = {data(store.layer(f"garbage {number}", "a/" + "long" * 40)) for number in range(30)}
        real.Minio.wait_for_next_second()

    def make_directory(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))

    def start(self):
        return Reghad([PROGRAM, "serve", self.config])

    def collect(self, reghad=None, **job):
        return (reghad or self.start()).run(**{"consistent": True, "grace": 1e-9, **job})

    def images(self):
        keys = self.store.keys()
        return {image for image, layer in self.layers.items() if data(layer) in keys}

    def frees_space(self, refill=lambda: None):
        """Each kind of run starts on a full store."""
        expected = set(self.layers)
        for job, removed in (({}, None), ({"delete": "old"}, ("old", "t")),
                             ({"rules": [Rule("ci", 1)]}, ("ci", "expired"))):
            refill()
            expected.discard(removed)
            self.assertEqual(self.collect(**job).reason, "", job)
            self.assertEqual((self.images(), self.garbage & self.store.keys()), (expected, set()), job)
        reghad = self.start()
        self.assertEqual((self.collect(reghad, task="verify", deep=True).reason, reghad.offenders), ("", []))

    def put_status(self, content):
        """Tries to create an object, and leaves none."""
        status = self.store.minio.request("PUT", f"/{self.store.name}/new", body=content).status
        self.store.request("DELETE", "new")
        return status


class OnGarage(WithImages):
    @classmethod
    def setUpClass(cls):
        real.require("garage")
        cls.server = cls.enterClassContext(real.Garage(real.garage.find()))

    def setUp(self):
        self.prepare(self.server.bucket())

    def set_quota(self, option, value):
        """Garage's commands know only global names, and IDs."""
        listing = self.server.run("json-api", "ListBuckets").stdout
        identity = next(bucket["id"] for bucket in json.loads(listing) if f'"{self.store.name}"' in json.dumps(bucket))
        self.server.run("bucket", "set-quotas", identity, option, str(value)).check_returncode()

    @pytest.mark.long
    def test_frees_space_under_a_size_quota(self):
        self.set_quota("--max-size", 1)
        self.assertEqual(self.put_status(b"x"), 403)
        self.frees_space()

    def test_frees_space_under_an_object_quota(self):
        self.set_quota("--max-objects", 1)
        self.assertEqual(self.put_status(b""), 403)
        self.frees_space()

    @pytest.mark.long
    def test_frees_space_with_room_for_only_some_of_its_objects(self):
        for room in range(5):
            if room > 0:
                self.prepare(self.server.bucket())
            self.set_quota("--max-objects", len(self.store.keys()) + room)
            self.assertEqual((self.collect().reason, self.garbage & self.store.keys()), ("", set()), room)

    def test_a_run_that_dies_without_a_record_is_repeated(self):
        self.set_quota("--max-size", 1)
        reghad = self.start()

        def kill_after_deletions():
            if not self.garbage <= self.store.keys():
                reghad.process.kill()
        with contextlib.suppress(ConnectionError):
            self.collect(reghad, on={"replicas": kill_after_deletions})
        self.assertEqual((reghad.process.wait(), "end" in reghad.orders), (-9, False))
        self.frees_space()

    def test_an_undo_period_needs_space_for_the_record(self):
        self.set_quota("--max-size", 1)
        before = self.store.keys()
        self.assertIn("--keep-deleted 0", self.collect(keep_deleted=3600).reason)
        self.assertEqual(self.store.keys(), before)

    @pytest.mark.long
    def test_the_claim_of_another_collector_counts_under_an_object_quota(self):
        self.store.put("regha/gc-locks/a.46.0123456789abcdef", "")
        self.set_quota("--max-objects", 1)
        self.assertIn("of a has the lock", self.collect().reason)


@pytest.mark.long
class OnCeph(WithImages):
    @classmethod
    def setUpClass(cls):
        real.require("ceph")
        cls.server = cls.enterClassContext(real.Ceph(real.ceph.find()))

    def frees_space_under(self, limit):
        self.prepare(self.server.bucket())
        for words in (("set", limit), ("enable",)):
            self.server.run("radosgw-admin", "quota", *words, "--quota-scope=bucket", "--bucket", self.store.name)
        wait_for("the quota", lambda: self.put_status(b"") == 403, 60, every=0.2)
        self.frees_space()

    def test_frees_space_under_a_size_quota(self):
        self.frees_space_under("--max-size=1K")

    def test_frees_space_under_an_object_quota(self):
        self.frees_space_under("--max-objects=1")


class OnSmallDisk(WithImages):
    def mount(self, options):
        self.disk = self.make_directory() / "drive"
        self.disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", options, "small", self.disk], check=True)
        self.addCleanup(subprocess.run, ["umount", self.disk], check=True)

    def fill(self, size_bytes):
        with self.assertRaises(OSError) as raised:
            while True:
                with tempfile.NamedTemporaryFile(dir=self.disk, buffering=0, delete=False) as file:
                    file.write(bytes(size_bytes))
        self.assertEqual(raised.exception.errno, errno.ENOSPC)


class InDirectory(OnSmallDisk):
    @pytest.mark.long
    def test_frees_space_without_a_free_block(self):
        self.mount("size=2m")
        self.prepare(real.Directory(self.disk))
        self.frees_space(lambda: self.fill(1 << 20))

    def test_frees_space_without_a_free_inode(self):
        self.mount("nr_inodes=500")
        self.prepare(real.Directory(self.disk))
        self.frees_space(lambda: self.fill(0))


@pytest.mark.long
class OnMinio(OnSmallDisk):
    def setUp(self):
        real.require("minio")
        self.mount("size=32m")
        self.server = self.enterContext(real.Minio(self.disk.parent, MINIO_SCANNER_SPEED="fastest"))
        self.prepare(self.server.bucket())

    def refill(self):
        self.fill(1 << 20)
        wait_for("MinIO to notice the full disk", lambda: self.put_status(b"") == 507, 60, every=0.2)

    def test_frees_space_on_a_full_disk(self):
        self.frees_space(self.refill)

    def test_frees_space_on_a_full_disk_that_has_its_files(self):
        """MinIO checks the free space only for a new object, and otherwise runs into the error."""
        self.assertEqual(self.collect(grace=3600).reason, "")
        self.frees_space(self.refill)

    def test_frees_space_under_a_quota(self):
        quota = json.dumps({"quota": 100, "size": 100, "quotatype": "hard"}).encode()
        response = self.server.request("PUT", "/minio/admin/v3/set-bucket-quota", {"bucket": self.store.name}, quota)
        self.assertEqual(response.status, 200, response.body)
        wait_for("MinIO to measure the bucket", lambda: self.put_status(b"") == 400, 300, every=0.5)
        self.frees_space()
