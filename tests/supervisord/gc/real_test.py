# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-gc on real MinIO and real registries, for everything that depends on their behaviour."""
import http.server
import itertools
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tarfile
import tempfile
import threading
import unittest

import pytest

import oci
from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import IMAGE, Reghad, data, revision

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
VERSIONS_MAX = 8


@pytest.fixture(scope="module", autouse=True)
def shared_minio():
    global DIRECTORY, MINIO
    real.require("minio")
    with tempfile.TemporaryDirectory() as name, real.Minio(name, MINIO_API_OBJECT_MAX_VERSIONS=str(VERSIONS_MAX)) as MINIO:
        DIRECTORY = pathlib.Path(name)
        yield


def directories_of(key):
    return [key[:slash.start()] for slash in re.finditer("/", key)]


class ProxyHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def log_message(self, *_):
        pass

    def forward(self):
        proxy, body = self.server, self.rfile.read(int(self.headers.get("Content-Length", 0)))
        response = real.send(MINIO.port, self.command, self.path, body, dict(self.headers))
        if "prefix=" in self.path and proxy.visible is not None:
            response.body = proxy.omit_new_entries(response.body.decode()).encode()
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in ("content-length", "transfer-encoding") and not name.lower().startswith(proxy.dropped_headers):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(response.body)))
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_HEAD = do_PUT = do_DELETE = forward


class LaggingProxy(http.server.ThreadingHTTPServer):
    """Between start_lag() and end_lag(), listings omit every key that was written since."""
    request_queue_size = 32

    def __init__(self, bucket, dropped_headers):
        super().__init__(("127.0.0.1", 0), ProxyHandler)
        self.bucket, self.dropped_headers, self.visible = bucket, dropped_headers, None
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def handle_error(self, *_):
        """The collector resets its connections."""

    def start_lag(self):
        keys = [self.bucket.prefix + key for key in self.bucket.keys()]
        self.visible = {*keys, *(directory + "/" for key in keys for directory in directories_of(key))}

    def end_lag(self):
        self.visible = None

    def omit_new_entries(self, page):
        entry = r"<(Contents|Version|CommonPrefixes)><(?:Key|Prefix)>(.*?)<.*?</\1>"
        page = re.sub(entry, lambda match: match[0] if match[2] in self.visible else "", page)
        return re.sub(r"<KeyCount>\d+", f"<KeyCount>{len(re.findall(entry, page))}", page)


class Case(unittest.TestCase):
    def collect(self, yaml=None, **job):
        (DIRECTORY / "gc.yml").write_text("version: 0.1\n" + (yaml or self.bucket.yaml))
        self.reghad = Reghad([PROGRAM, "serve", DIRECTORY / "gc.yml"])
        return self.reghad.run(grace=1e-9, **job)

    def succeeds(self, **job):
        MINIO.wait_for_next_second()
        report = self.collect(**job)
        self.assertEqual(report.reason, "")
        return report

    def refuses(self, words, **job):
        report = self.collect(**job)
        self.assertFalse(report.has_deleted)
        self.assertIn(words, report.reason)

    def keeps_everything(self, words, **job):
        """For a fault that begins during the run, which may then have to restore what it has deleted."""
        keys = self.bucket.keys()
        self.assertIn(words, self.collect(**job).reason)
        self.assertEqual([key for key in keys if self.bucket.get(key) is None], [])

    def start_registry(self, version, more=""):
        real.require(versions=[version])
        self.registry = real.Registry(version, self.bucket.yaml, DIRECTORY, more)
        self.addCleanup(self.registry.stop)
        return self.registry


class Listings(Case):
    def fill(self, versioning, minio=None):
        self.bucket = bucket = (minio or MINIO).bucket(versioning, "/some/root")
        self.layer, self.garbage = bucket.layer("layer", "team/app"), bucket.layer("garbage", "other")
        self.image = bucket.image(self.layer, tag="v1", repository="team/app")

    def apply_remedies(self, key):
        self.assertTrue(self.reghad.offenders)
        for offender in self.reghad.offenders:
            words = shlex.split(offender.remedy.partition("aws s3api delete-object")[2])
            options = dict(zip(words[::2], words[1::2]))
            self.assertEqual((options["--bucket"], options["--key"]), (self.bucket.name, self.bucket.prefix + key))
            self.bucket.request("DELETE", options["--key"], {"versionId": options["--version-id"]} if "--version-id" in options else {})

    def hide(self, key, versioning):
        self.bucket.put(key, "")
        if versioning:
            self.bucket.remove(key)

    def test_an_object_or_delete_marker_hides_a_directory(self):
        for versioning in (None, "Enabled", "Suspended"):
            self.fill(versioning)
            keys = self.bucket.keys()
            hidden = (revision(self.image, "team/app"), "repositories/team/app/_manifests/tags/v1/current/link",
                      f"repositories/team/app/_layers/sha256/{self.layer}/link", data(self.image))
            for directory in sorted({directory for key in hidden for directory in directories_of(key)}):
                self.hide(directory, versioning)
                self.assertLess(self.bucket.keys() - {directory}, keys, "MinIO no longer hides directories")
                self.refuses(self.bucket.prefix + directory + " can hide", dry_run=len(directory) % 2 == 0)
                self.apply_remedies(directory)
                self.assertEqual(self.bucket.keys(), keys)
            self.assertEqual(self.succeeds().deleted, 1)

    def test_a_top_directory_is_hidden_in_one_of_two_erasure_sets(self):
        with real.Minio(tempfile.mkdtemp(dir=DIRECTORY), sets=2) as minio:
            for versioning in (None, "Enabled", "Suspended"):
                self.fill(versioning, minio)
                for number in range(24):
                    self.bucket.layer(f"layer{number}", "team/app")
                for directory in ("repositories", "blobs"):
                    self.hide(directory, versioning)
                    self.refuses(f"v2/{directory} can hide", dry_run=True)
                    self.apply_remedies(directory)
                minio.wait_for_next_second()
                self.refuses("v2/repositories can hide", on={"begin": lambda: self.hide("repositories", versioning)})
                self.apply_remedies("repositories")
                self.assertEqual(self.collect(dry_run=True).reason, "")

    def test_a_new_revision_is_hidden_in_one_of_two_erasure_sets(self):
        directory = "repositories/new/_manifests/revisions/sha256"

        def push_and_hide():
            for number in range(16):
                self.bucket.image(self.layer, repository="new", number=number)
            self.hide(directory, versioning)
        with real.Minio(tempfile.mkdtemp(dir=DIRECTORY), sets=2) as minio:
            for versioning in (None, "Enabled"):
                self.fill(versioning, minio)
                minio.wait_for_next_second()
                self.keeps_everything(f"{directory} can hide", on={"begin": push_and_hide})
                self.apply_remedies(directory)

    def miss_deletions(self, predecessors):
        """40 tags, of which MinIO omits the last. Two of three drives keep 1,200 deleted tags after `predecessors`."""
        directory = pathlib.Path(tempfile.mkdtemp(dir=DIRECTORY))
        self.fill(None, self.enterContext(real.Minio(directory, sets=1, drives_per_set=3)))
        images = [self.bucket.image(self.layer, tag=f"t{number:02}", repository="team/app", number=number) for number in range(40)]
        for drive in ("drive1", "drive2"):
            tags = directory / drive / self.bucket.name / self.bucket.prefix / "repositories/team/app/_manifests/tags"
            for number, predecessor in zip(range(1200), itertools.cycle(predecessors)):
                shutil.copytree(tags / "v1/current", tags / f"t{predecessor:02}_{drive}_{number}/current")
        self.assertFalse([key for key in self.bucket.keys() if "/t39/" in key], "MinIO now lists all tags")
        return images

    def test_a_listing_continues_after_deletions_that_drives_have_missed(self):
        self.miss_deletions(range(40))
        report = self.succeeds(dry_run=True)
        self.assertEqual((report.manifests, report.untagged, report.garbage), (41, 0, 1))

    def test_no_tag_is_lost_behind_a_whole_page_of_missed_deletions(self):
        images = self.miss_deletions([20])
        for _ in range(2):  # The first run only notes which manifests have no tag.
            self.succeeds(untagged=1e-9)
        self.assertEqual([image for image in images if self.bucket.get(data(image)) is None], [], "lost image")
        self.assertIsNone(self.bucket.get(data(self.garbage)))

    def test_no_manifest_is_lost_behind_a_whole_page_of_missed_deletions(self):
        directory = pathlib.Path(tempfile.mkdtemp(dir=DIRECTORY))
        self.fill(None, self.enterContext(real.Minio(directory, sets=1, drives_per_set=3)))
        images = [self.bucket.image(self.layer, repository="team/app", number=number) for number in range(40)]
        for drive in ("drive1", "drive2"):
            link = directory / drive / self.bucket.name / self.bucket.prefix / revision(self.image, "team/app")
            for number in range(1200):
                shutil.copytree(link.parent, link.parent.with_name(f"{number:063x}{drive[-1]}"))
        self.assertNotIn(revision(images[0], "team/app"), self.bucket.keys(), "MinIO now lists all manifests")
        self.succeeds()
        self.assertEqual([image for image in images if self.bucket.get(data(image)) is None], [], "lost image")

    def test_a_new_image_is_hidden_just_before_the_deletion(self):
        for versioning in (None, "Enabled"):
            self.fill(versioning)
            self.bucket.image(self.layer, repository="other")  # gc would remove an empty repository
            MINIO.wait_for_next_second()
            for level in range(7):
                name, written = f"new{level}/app", []

                def push_and_hide():
                    image = self.bucket.image(self.garbage, repository=name, level=level)
                    written.extend((directories_of(revision(image, name))[level], revision(image, name), data(image)))
                    self.hide(written[0], versioning)
                report = self.collect(on={"begin": push_and_hide})
                self.assertIsNotNone(self.bucket.get(data(self.garbage)), written[0])
                if report.reason:
                    self.apply_remedies(written[0])
                else:  # a rescan lists below `revisions`, so it has seen the image
                    self.assertTrue(written[0].endswith("/revisions"))
                    self.collect(dry_run=True)
                    self.apply_remedies(written[0])
                for key in written[1:]:
                    self.bucket.remove(key)

    def test_a_new_alias_is_hidden_just_before_the_deletion(self):
        alias = oci.digest(b"garbage", "sha512")
        directory = f"repositories/other/_layers/sha512/{alias[7:]}"

        def push_and_hide():
            self.bucket.put(directory + "/link", f"sha256:{self.garbage}")
            self.bucket.manifest({"schemaVersion": 2, "config": {"digest": alias}}, "v1", "other")
            self.hide(directory, True)
        self.fill("Enabled")
        MINIO.wait_for_next_second()
        self.refuses("_layers/sha512/", on={"begin": push_and_hide})

    def test_keys_that_hide_nothing_do_not_block(self):
        self.fill("Enabled")
        for key in ("team/", "team/app/_manifests/revisions/sha256/", "team/\x01", "team/README", "team/app/_uploads", "team_$folder$"):
            self.bucket.put("repositories/" + key, "")
        for key in directories_of(self.bucket.prefix):
            self.bucket.request("PUT", key)
        self.assertEqual(self.succeeds().deleted, 1)
        self.assertIsNone(self.bucket.get(data(self.garbage)))
        self.bucket.put("repositories", "")
        self.refuses("docker/registry/v2 can hide")

    def test_listings_lag_behind_a_push(self):
        self.bucket = MINIO.bucket()
        registry = self.start_registry(2)
        registry.image("app", "other")
        body = registry.image_body("app")
        digest = registry.manifest("app", body, "v1")["digest"]
        for dropped, consistent in (((), False), (("server",), False), (("server", "x-minio"), True)):
            proxy = LaggingProxy(self.bucket, dropped)
            self.addCleanup(lambda proxy=proxy: (proxy.shutdown(), proxy.server_close()))
            yaml = self.bucket.yaml_for(proxy.server_port)

            def push_again():
                proxy.start_lag()
                registry.manifest("app", body, "v1")
            for starts_during_the_run in (True, False):
                registry.request("DELETE", f"/v2/app/manifests/{digest}", expect=202)
                MINIO.wait_for_next_second()
                if not starts_during_the_run:
                    push_again()
                report = self.collect(yaml, consistent=consistent, on={"begin": push_again} if starts_during_the_run else {})
                self.assertEqual(registry.missing("app", "v1"), [])
                self.assertIn("lag behind its writes", report.reason)
                proxy.end_lag()
            self.assertEqual("gc.consistent_listing" in self.collect(yaml).reason, consistent)
        self.assertEqual(self.bucket.versions("regha/gc-markers/"), [])

    def test_deleted_manifests_do_not_slow_down_a_rescan(self):
        def requests():
            self.bucket.layer(os.urandom(8).hex())
            return self.succeeds().requests
        self.fill("Enabled")
        before = requests()
        for number in range(50):
            self.hide(revision(f"{number:064x}", "team/app"), True)
        self.assertLess(requests() - before, 80)
        for number in range(30):
            self.hide(revision(self.image, f"emptied{number}"), True)
        self.assertLess(requests() - before, 80 + 30 * 30)  # Only its directories show that a repository is empty.
        late = self.bucket.layer("late")
        self.assertEqual(self.succeeds(on={"begin": lambda: self.bucket.image(late, repository="emptied0") and None}).deleted, 0)

    def test_gc_leaves_no_old_versions_of_its_files(self):
        self.fill("Enabled")
        for _ in range(VERSIONS_MAX):
            self.bucket.put("regha/gc-lock", "0 0123456789abcdef n2\n")
            self.bucket.put("regha/gc-untagged", "")
        self.bucket.put("regha/gc-markers/left", "")
        self.assertEqual(self.succeeds().deleted, 1)
        self.assertEqual([key for key, _ in self.bucket.versions("regha/")], ["regha/gc-lock", "regha/gc-tags", "regha/gc-untagged"])
        self.bucket.put("regha/gc-lock", "600 0123456789abcdef n2\n")
        self.refuses("the garbage collector of n2 has the lock")
        self.assertEqual(self.bucket.get("regha/gc-lock"), b"600 0123456789abcdef n2\n")


class EitherRegistry:
    def setUp(self):
        self.bucket = MINIO.bucket()
        self.start_registry(self.version, "compatibility:\n  schema1:\n    enabled: true\n" if self.version == 2 else "")
        self.garbage = self.registry.blob("other", b"garbage")["digest"]

    def frees_only_the_garbage(self, *tags):
        self.assertEqual(self.succeeds().deleted, 1)
        self.assertFalse(self.registry.has_blob("other", self.garbage))
        self.assertEqual([digest for tag in tags for digest in self.registry.missing("app", tag)], [])

    def tags(self):
        return sorted(json.loads(self.registry.request("GET", "/v2/app/tags/list", expect=200).body)["tags"])

    def test_other_digest_algorithms(self):
        for algorithm in ("sha384", "sha512"):
            self.registry.manifest("app", self.registry.image_body("app", algorithm), algorithm)
        alias = self.registry.blob("other", b"garbage", algorithm="sha512")["digest"]
        self.registry.request("POST", f"/v2/mounted/blobs/uploads/?mount={alias}&from=other", expect=201)
        self.frees_only_the_garbage("sha384", "sha512")
        self.assertEqual([key for key in self.bucket.keys() if alias[7:] in key], [])

    def test_unusual_manifests(self):
        changes = ((b'"layers"', '"LAYER\u017f"'.encode()), (b'"digest"', '"dige\u017ft"'.encode()), (IMAGE.encode(), b""),
                   (b'"schemaVersion"', b'"layers": null, "SCHEMAVERSION"'), (b"]}", b'], "subject": null}\n\t '),
                   (b"]}", b'], "x": {"digest": "none", "\xff": 1e999}}'), (b"]}", b'], "x": ' + b"[" * 5000 + b"]" * 5000 + b"}"),
                   (b"]}", b'], "x": "' + b"x" * (4 * 2**20 - 1000) + b'"}'))
        blobs = []
        for number, (old, new) in enumerate(changes):
            body = self.registry.image_body("app")
            self.registry.manifest("app", json.dumps(body).encode().replace(old, new), f"t{number}")
            blobs += [body["config"], *body["layers"]]
        self.frees_only_the_garbage()
        self.assertTrue(all(self.registry.has_blob("app", blob["digest"]) for blob in blobs))

    def test_dangling_tags(self):
        for tag in ("one", "two"):
            self.bucket.remove(data(self.registry.image("app", tag)["digest"][7:]))
        self.registry.image("app", "whole")
        self.refuses("2 problems")
        self.assertCountEqual([(each.repository, each.tag) for each in self.reghad.offenders], [("app", "one"), ("app", "two")])
        self.assertEqual(self.succeeds(remove_dangling=True).deleted, 5)
        self.assertEqual((self.tags(), self.registry.missing("app", "whole")), (["whole"], []))

    def test_signature_tags(self):
        registry, signed = self.registry, []
        for _ in range(2):
            image = registry.image("app", "latest")
            tag = image["digest"].replace(":", "-")
            registry.index("app", [registry.image("app", subject=image)], tag)
            registry.image("app", tag + ".sig")
            signed.append((image["digest"], tag, tag + ".sig"))
        self.frees_only_the_garbage(*signed[0])
        self.assertEqual(self.succeeds(untagged=1e-9).deleted_manifests, 4)
        self.assertEqual(self.tags(), ["latest", *signed[1][1:]])
        self.assertEqual([registry.missing("app", each) for each in signed[1]], [[], [], []])


class Distribution2(EitherRegistry, Case):
    version = 2

    def test_a_child_that_is_linked_as_a_blob(self):
        self.registry.index("app", [self.registry.blob("app", json.dumps(self.registry.image_body("app")).encode(), IMAGE)], "v1")
        self.frees_only_the_garbage("v1")

    @pytest.mark.needs("skopeo")
    def test_schema_1(self):
        with tarfile.open(DIRECTORY / "layer.tar", "w") as archive:
            archive.addfile(tarfile.TarInfo("empty"))
        subprocess.run(["skopeo", "--insecure-policy", "copy", "-q", "--format", "v2s1", "--dest-tls-verify=false",
                        f"tarball:{DIRECTORY}/layer.tar", f"docker://127.0.0.1:{self.registry.port}/app:v1"],
                       env={"PATH": os.environ["PATH"], "HOME": str(DIRECTORY)}, check=True)
        self.succeeds()
        self.assertFalse(self.registry.has_blob("other", self.garbage))
        self.assertIn(b"fsLayers", self.registry.request("GET", "/v2/app/manifests/v1").body)
        self.assertEqual(self.registry.missing("app", "v1"), [])


class Distribution3(EitherRegistry, Case):
    version = 3
