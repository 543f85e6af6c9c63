# SPDX-License-Identifier: GPL-2.0-or-later
"""With each of four MinIO servers off in turn, the commands and the registry's lists have every image.

team/app-api has more objects than a drive reads for a page, and sorts before team/app. MinIO's own recursive listing
then ends inside team/app while the server that keeps the state of that listing is off.
"""

import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess
import tempfile

import pytest

from minio import ENVIRONMENT
from paths import PROGRAMS
from supervisord.backup import one_node
from supervisord.backup.cases import Case, admin
from supervisord.backup.contents import push, tag_key
from supervisord.gc import real
from supervisord.gc.minio_drives import NO_HEALING, Drives, digest_of, tag_keys
from supervisord.gc.pretended import Reghad, data, revision
from waiting import wait_for

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.plain]

ADDRESS = "192.0.2.11"  # In a container, MinIO waits forever for peers on 127.0.0.1.
PORTS = (9001, 9002, 9003, 9004)
TAG_COUNTS = {"team/app-api": 560, "team/app": 1020, "team/web": 20}
TAGS = {name: [f"b{number:04}" for number in range(count)] for name, count in TAG_COUNTS.items()}
IMAGES = sorted(f"{name}:{tag}" for name, tags in TAGS.items() for tag in tags)


@pytest.fixture(scope="module", autouse=True)
def node(build):
    real.require("minio", versions=[2, 3])
    one_node.enter()


class Server(real.Server):
    region, access_key, secret_key = real.Minio.region, real.Minio.access_key, real.Minio.secret_key
    request, bucket, numbers = real.Minio.request, real.Minio.bucket, itertools.count()

    def __init__(self, directory, port):
        self.directory, self.port, self.drive = directory, port, directory / str(port)
        self.start()

    def start(self):
        drives = [f"http://{ADDRESS}:{port}{self.directory}/{port}" for port in PORTS]
        argv = [real.find_minio(), "server", "--quiet", "--address", f":{self.port}", *drives]
        environment = ENVIRONMENT | NO_HEALING | {"HOME": self.directory, "MINIO_CI_CD": "1", "MINIO_BROWSER": "off"}
        self.process = subprocess.Popen(
            argv, env=environment | {"MINIO_UPDATE": "off"}, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )

    def sees_all_drives(self):
        with contextlib.suppress(OSError):
            return real.send(self.port, "GET", "/minio/health/cluster?maintenance=true").status == 200


def collect(bucket, **job):
    config = pathlib.Path("/run/gc.yml")
    config.write_text(one_node.with_version(bucket.yaml))
    reghad = Reghad([PROGRAMS / "regha-gc", "serve", config])
    assert reghad.run(**job).reason == ""
    return reghad


def images_of(keys):
    found = (re.fullmatch("repositories/(.*)/_manifests/tags/(.*)/current/link", key) for key in keys)
    return sorted(f"{match[1]}:{match[2]}" for match in found if match)


@pytest.mark.long
class Outages(Case):
    @classmethod
    def setUpClass(cls):
        directory = cls.enterClassContext(one_node.disk())
        cls.servers = [cls.enterClassContext(Server(directory, port)) for port in PORTS]
        cls.wait_for_all()
        wait_for("MinIO's API", lambda: cls.servers[0].request("PUT", "/ready").status in (200, 409), 180, 0.2)

    @classmethod
    def wait_for_all(cls):
        wait_for("all MinIO servers", lambda: all(server.sees_all_drives() for server in cls.servers), 180, 0.2)

    def fill(self, versioning):
        bucket = self.servers[0].bucket(versioning)
        self.drives = Drives(bucket, [server.drive for server in self.servers])
        self.manifests = {}
        for name, (first, *others) in TAGS.items():
            digest = self.manifests[name] = push(bucket, first, name)[0]
            self.drives.copy(tag_key(first, name), [key for tag in others for key in tag_keys(name, tag, digest)])
        return bucket

    def each_outage(self, bucket):
        """Points the bucket at a server that runs."""
        is_cut_short = False
        for victim, survivor in zip(self.servers, self.servers[1:] + self.servers[:1], strict=True):
            victim.stop()
            try:
                bucket.minio, bucket.yaml = survivor, bucket.yaml_for(survivor.port)
                is_cut_short |= self.is_cut_short(bucket)
                yield
            finally:
                victim.start()
                self.wait_for_all()
        self.assertTrue(is_cut_short, "MinIO now lists everything without any one server")

    @staticmethod
    def is_cut_short(bucket):
        query, count = {"list-type": "2", "prefix": bucket.prefix + "repositories/"}, 0
        while True:
            page = bucket.request("GET", "", query).body.decode()
            count += page.count("/current/link</Key>")
            if not (token := re.search("<NextContinuationToken>(.+?)<", page)):
                return count < len(IMAGES)
            query["continuation-token"] = token[1]

    def check_reports(self, bucket):
        self.assertEqual(sorted(collect(bucket, task="images").images), IMAGES)
        usage = collect(bucket, task="usage").usage
        self.assertEqual({name: usage[name].tags for name in usage}, TAG_COUNTS)
        verification = collect(bucket, task="verify")
        self.assertEqual((verification.totals.tags, verification.offenders), (len(IMAGES), []))

    def check_registry_lists(self, bucket):
        for version in (2, 3):
            with tempfile.TemporaryDirectory() as directory, real.Registry(version, bucket.yaml, directory) as registry:
                catalog = json.loads(registry.request("GET", "/v2/_catalog", expect=200).body)
                self.assertCountEqual(catalog["repositories"], TAGS)
                for name, tags in TAGS.items():
                    listed = json.loads(registry.request("GET", f"/v2/{name}/tags/list", expect=200).body)
                    self.assertEqual(sorted(listed["tags"]), tags)

    def check_backup(self, bucket):
        one_node.use_storage(bucket.yaml)
        self.assertEqual(admin("backup")["tags"], len(IMAGES), "lost image")
        self.assertFalse(admin("restore")["changed"])

    def check_import(self, bucket):
        source, target = pathlib.Path("/run/old.yml"), self.new_directory()
        source.write_text(one_node.with_version(bucket.yaml))
        one_node.use_storage(target.yaml)
        admin("import", source)
        self.assertEqual(images_of(target.keys()), IMAGES, "lost image")

    def check_restore(self, bucket):
        """The last repository is the one that a short listing lacks."""
        bucket.remove(key := tag_key("b0019", "team/web"))
        one_node.use_storage(bucket.yaml)
        self.assertEqual(admin("restore")["restored"], ["team/web:b0019"])
        self.assertEqual(bucket.get(key).decode(), f"sha256:{self.manifests['team/web']}")

    def test_commands_and_lists_have_every_image(self):
        bucket = self.fill(None)
        for _ in self.each_outage(bucket):
            self.check_backup(bucket)
            self.check_restore(bucket)
            self.check_import(bucket)
            self.check_reports(bucket)
            self.check_registry_lists(bucket)

    def test_gc_keeps_every_image_of_a_versioned_bucket_with_emptied_repositories(self):
        bucket = self.fill("Enabled")
        bucket.put(deleted := "models/deleted", "link")
        bucket.remove(deleted)
        self.drives.copy(deleted, [revision(digest_of(number), f"branch/{number}") for number in range(100)])
        for _ in self.each_outage(bucket):
            garbage = bucket.layer(os.urandom(8).hex(), "team/web")
            real.Minio.wait_for_next_second()
            for _ in range(2):  # The first run only notes which manifests have no tag.
                collect(bucket, untagged=1e-9, grace=1e-9)
            self.assertTrue(all(bucket.get(data(digest)) for digest in self.manifests.values()), "lost image")
            self.assertIsNone(bucket.get(data(garbage)))
            self.check_backup(bucket)
            self.check_reports(bucket)


class ListQuorum(Case):
    def back_up(self, drive_count, quorum, **expected):
        directory = self.enterContext(one_node.disk())
        with real.Minio(directory, sets=1, drives_per_set=drive_count, MINIO_API_LIST_QUORUM=quorum) as minio:
            push(bucket := minio.bucket(), "v1")
            one_node.use_storage(bucket.yaml)
            os.makedirs("/run/regha", exist_ok=True)
            subprocess.run([PROGRAMS / "regha-admin", "store"], check=True)
            return admin("backup", **expected)

    def test_a_server_that_lists_from_some_drives_is_refused(self):
        for drive_count, quorum in ((3, "disk"), (4, "auto")):
            self.assertIn("MINIO_API_LIST_QUORUM", self.back_up(drive_count, quorum, status=1)["error"])

    def test_a_setting_without_that_effect_is_accepted(self):
        for drive_count, quorum in ((3, "strict"), (4, "disk")):
            self.assertEqual(self.back_up(drive_count, quorum)["tags"], 1)
