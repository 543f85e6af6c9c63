# SPDX-License-Identifier: GPL-2.0-or-later
"""What gc, usage and verify report is true, and their remedies work."""

import json
import os
import pathlib
import re
import shutil
import tempfile
import time
import unittest

import pytest

from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import IMAGE, SIZES, Bucket, Reghad, data, error, revision
from waiting import wait_for

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
FLAGS = {"--deep": "deep", "--repair": "repair", "--remove-dangling-tags": "remove_dangling"}


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.config = self.directory / "config.yml"

    def start_registry(self, name="store", version=2, more=""):
        real.require(versions=[version])
        (self.directory / name).mkdir()
        self.store = real.Directory(self.directory / name)
        self.registry = self.enterContext(real.Registry(version, self.store.yaml, self.directory, more))
        self.config = self.registry.config
        return self.registry

    def run_job(self, task, **job):
        reghad = Reghad([PROGRAM, "serve", self.config])
        reghad.run(task=task, **job)
        return reghad

    def run_command(self, remedy):
        task, flags = re.search(r"run reghactl (\w+)((?: --[a-z-]+)*)", remedy).groups()
        return self.run_job(task, **{FLAGS[flag]: True for flag in flags.split()})


class Image:
    """push() skips the blobs that the registry has, as clients do."""

    def __init__(self, registry, store, name, tag):
        self.registry, self.store, self.name, self.tag = registry, store, name, tag
        self.rebuild()

    def rebuild(self):
        self.blobs = json.dumps({"name": self.name}).encode(), os.urandom(32)
        self.push()

    def push(self, size_error=0):
        config, layer = (self.registry.blob_unless_present(self.name, blob) for blob in self.blobs)
        layer["size"] += size_error
        self.body = json.dumps({"schemaVersion": 2, "mediaType": IMAGE, "config": config, "layers": [layer]}).encode()
        self.digest = self.registry.manifest(self.name, self.body, self.tag)["digest"]
        self.manifest, self.layer = data(self.digest[7:]), data(layer["digest"][7:])
        self.layer_link = f"repositories/{self.name}/_layers/sha256/{layer['digest'][7:]}/link"
        self.tag_link = f"repositories/{self.name}/_manifests/tags/{self.tag}/current/link"

    def garble(self, key):
        self.store.put(key, b"x" * len(self.store.get(key)))

    def replace_manifest(self, content):
        self.digest = "sha256:" + self.store.manifest(content, self.tag, self.name)


DAMAGE = {
    "missing-layer": lambda image: image.store.remove(image.layer),
    "corrupt-layer": lambda image: image.garble(image.layer),
    "missing-link": lambda image: image.store.remove(image.layer_link),
    "garbled-link": lambda image: image.garble(image.layer_link),
    "wrong-size": lambda image: image.push(size_error=1),
    "missing-manifest": lambda image: image.store.remove(image.manifest),
    "corrupt-manifest": lambda image: image.garble(image.manifest),
    "invalid-manifest": lambda image: image.replace_manifest("{" + image.name),
    "garbled-tag": lambda image: image.garble(image.tag_link),
    "symbolic-link": lambda image: (image.store.tree / f"repositories/{image.name}/_layers/odd").symlink_to("/"),
}
BLOCKS_GC = ("missing-manifest", "corrupt-manifest", "invalid-manifest", "garbled-tag", "symbolic-link")


class Remedies(Case):
    """Each image gets one damage. unreadable_test.py and real_test.py run the remedies for faults of the store."""

    def follow(self, step, image, problem):
        key = re.search(r"repositories/\S+", f"{step} {problem}")
        if step.startswith("run reghactl"):
            self.assertEqual(self.run_command(step).report.reason, "")
        elif step == "push the image again":
            image.push()
        elif step == "rebuild the image":
            image.rebuild()
        elif step.startswith("delete the image through the registry's API"):
            self.registry.request("DELETE", f"/v2/{image.name}/manifests/{image.digest}", expect=202)
        elif step == "restore its file `data` from a backup":
            self.store.put(image.manifest, image.body)
        elif step == "delete that file":
            self.store.remove(image.manifest)
        elif step.startswith(("delete this key", "delete the key", "remove it")):
            (self.store.tree / key[0]).unlink(missing_ok=True)  # a repair may have removed it
        elif step == "delete the tag's directory from the storage":
            shutil.rmtree((self.store.tree / key[0]).parents[1])
        elif step == "replace a symbolic link with a copy of its target":
            self.store.remove(key[0])
            (self.store.tree / key[0]).mkdir()
        else:
            self.fail(f"no test follows the remedy: {step}")

    def check(self, task, names, tag, choice):
        """Follows the first or the last alternative of each remedy."""
        self.start_registry(version=2 + choice)
        for number in range(3):  # so that no repair needs confirmation
            self.registry.image("intact", f"t{number}")
        images = {name: Image(self.registry, self.store, name, tag) for name in names}
        for name, image in images.items():
            DAMAGE[name](image)
        found = {each.repository: each for each in self.run_job(task, deep=task == "verify").offenders}
        self.assertEqual(found.keys(), images.keys())
        remedies = {name: each.remedy.split(", or ")[-choice] for name, each in found.items()}
        # A command heals all images, so the weaker commands come first.
        for name in sorted(names, key=lambda name: remedies[name].count("--")):
            for step in re.split(", then | and (?=push)", remedies[name]):
                self.follow(step.split(" or ")[-choice], images[name], found[name].problem)
            if step.split(" or ")[-choice] == "push the image again":
                self.assertEqual(self.registry.missing(name, tag or images[name].digest), [], remedies[name])
        self.assertEqual(self.run_job("gc").report.reason, "")
        self.assertEqual(self.run_job("verify", deep=True).offenders, [])

    def test_verify_of_tags(self):
        self.check("verify", DAMAGE, "t", 0)

    def test_verify_of_untagged_images(self):
        self.check("verify", DAMAGE.keys() - {"garbled-tag"}, None, 0)

    def test_last_alternative_for_untagged_images(self):
        self.check("verify", DAMAGE.keys() - {"garbled-tag"}, None, 1)

    def test_gc(self):
        self.check("gc", BLOCKS_GC, "t", 0)

    def test_last_alternative_of_gc(self):
        self.check("gc", BLOCKS_GC, "t", 1)


class InBucket(Case):
    def setUp(self):
        super().setUp()
        self.store = store = Bucket()
        self.addCleanup(store.server_close)
        self.addCleanup(store.shutdown)
        self.config.write_text(store.yaml)
        self.layer = store.layer("layer")
        self.image = store.image(store.layer("config"), self.layer)

    def test_the_remedy_for_a_read_error_reads_again(self):
        self.store.fault = lambda *request: request == ("GET", data(self.layer)) and error(403, "AccessDenied")
        (found,) = self.run_job("verify", deep=True).offenders
        self.assertEqual(self.run_command(found.remedy).offenders, [found])

    def test_a_defect_is_reported_once_per_image_and_repository(self):
        index = self.store.index(self.image)
        self.store.tag(self.image, "t", "tagged")
        self.store.layer("config", "tagged")
        self.store.image(self.store.layer("intact"))
        self.store.remove(data(self.layer))
        reghad = self.run_job("verify")
        self.assertEqual(
            [each[:3] for each in reghad.offenders],
            [
                ("tagged", "t", f"blob sha256:{self.layer} is missing"),
                ("a/b", "", f"untagged image sha256:{index}: blob sha256:{self.layer} is missing"),
            ],
        )
        self.assertEqual((reghad.totals.damaged_tags, reghad.damaged_untagged, reghad.report.untagged), (1, 1, 2))

    def test_an_untagged_image_that_is_deleted_during_the_check_is_no_damage(self):
        self.store.remove(data(self.layer))
        second_look = ("LIST", data(self.layer).removesuffix("data"))
        self.store.fault = lambda *request: request == second_look and self.store.remove(revision(self.image))
        reghad = self.run_job("verify")
        self.assertEqual((reghad.report.reason, reghad.offenders), ("", []))

    def test_a_lost_untagged_manifest_is_reported_until_it_is_repaired(self):
        self.store.image(self.layer, tag="t")
        self.store.remove(data(self.image))
        (found,) = self.run_job("verify").offenders
        self.assertIn(f"manifest sha256:{self.image} is missing", found.problem)
        repair = self.run_command(found.remedy)
        self.assertEqual(repair.removals, [("a/b", "", f"sha256:{self.image}", "the manifest is lost")])
        self.assertEqual((repair.offenders, self.run_job("verify").offenders), ([], []))

    def test_the_loss_of_most_untagged_manifests_needs_confirmation(self):
        self.store.remove(data(self.image))
        self.assertIn("1 of 1 manifests", self.run_job("verify", repair=True).report.reason)
        self.assertIn(revision(self.image), self.store.keys())

    def test_each_repository_that_loses_an_image_is_named(self):
        self.store.image(self.layer, tag="kept", repository="other")
        self.store.tag(self.image, "t", "ci")
        self.store.put(revision(self.image, "prod"), f"sha256:{self.image}")
        self.store.tag(self.store.index(self.image), "old", "a/b")
        expected = {("prod", "", f"sha256:{self.image}")}
        for dry_run in (True, False):
            removals = self.run_job("gc", delete="prod", dry_run=dry_run).removals
            self.assertEqual({each[:3] for each in removals if each.digest}, expected)
        self.assertIn(
            f"\tprod\t\tsha256:{self.image}\tthe manifest has no tag\n", self.store.objects["regha/gc-removed"][0]
        )

    def test_the_last_repository_can_go_before_a_young_blob(self):
        self.store.age = 60
        young = self.store.blob("a manifest that a client has deleted")
        self.assertEqual(self.run_job("gc", delete="a/b").report.reason, "")
        self.assertEqual((self.run_job("gc").report.reason, self.store.keys()), ("", {data(young)}))
        self.assertEqual((self.run_job("gc", grace=1).report.reason, self.store.keys()), ("", set()))

    def test_a_resumed_run_knows_the_size_of_a_deleted_blob(self):
        self.store.put("regha/gc-trash/" + "1" * 64, "12345")
        self.assertEqual(self.run_job("resume").report.deleted_bytes, 5)

    def test_lost_manifests_are_read_once_per_rescan(self):
        lost = self.store.image(self.layer, name="lost")
        self.store.remove(data(lost))
        self.store.layer("garbage")
        self.store.page = 1000
        self.assertEqual(self.run_job("gc", keep_deleted=3600).report.reason, "")
        self.assertEqual(*(self.store.asked.count(each) for each in (("GET", data(lost)), ("LIST", "repositories/"))))

    def test_images_have_their_digest_size_and_time_of_push(self):
        other = self.store.image(self.layer, name="another platform")
        index = self.store.index(self.image, other)
        self.store.tag(self.image, "deleted", "leftover")
        self.store.remove(revision(self.image, "leftover"))
        self.store.age = 3600
        self.store.tag(index, "both")
        size = sum(SIZES[key.split("/")[3]] for key in self.store.keys() if key.startswith("blobs/"))  # noqa: SIM118
        self.store.layer("garbage")
        before = dict(self.store.objects)
        images = self.run_job("images").images
        self.assertEqual({name: row[:2] for name, row in images.items()}, {"a/b:both": (f"sha256:{index}", size)})
        self.assertAlmostEqual(images["a/b:both"][2] / 1e9, time.time() - 3600, delta=600)
        self.assertEqual(self.store.objects, before)

    def test_jobs_that_only_read_need_no_access_to_redis(self):
        redis = "  cache:\n    blobdescriptor: redis\nredis:\n  addrs: [127.0.0.1:1, 127.0.0.1:2]\n"
        self.config.write_text(self.store.yaml + "    forcepathstyle: true\n" + redis)
        self.assertEqual([self.run_job(task).report.reason for task in ("usage", "verify")], ["", ""])
        self.assertIn("Redis", self.run_job("gc").report.reason)


class Usage(Case):
    def test_a_directory_before_the_first_push(self):
        self.start_registry()
        for task, dry_run in (("images", True), ("usage", True), ("verify", True), ("gc", True), ("gc", False)):
            reghad = self.run_job(task, dry_run=dry_run)
            self.assertEqual((reghad.report.reason, reghad.report.stored, reghad.usage), ("", 0, {}))
        self.assertNotEqual(self.run_job("gc", delete="a").report.reason, "")
        (self.directory / "store").rmdir()
        self.assertIn("cannot open the directory", self.run_job("usage").report.reason)

    def test_a_mirror(self):
        upstream = self.start_registry("upstream")
        upstream.image("team/app", "t")
        size = sum(size for key, (_, size) in self.store.objects().items() if key.startswith("blobs/"))
        mirror = self.start_registry("mirror", more=f"proxy:\n  remoteurl: http://127.0.0.1:{upstream.port}\n")
        self.assertEqual(mirror.missing("team/app", "t"), [])
        wait_for("the mirror to store the image", lambda: self.run_job("usage").report.stored_bytes == size, 60)
        self.store.layer("a layer whose manifest has expired")
        reghad = self.run_job("usage", grace=1e-9)
        self.assertEqual((reghad.usage["team/app"][:3], reghad.report.garbage), ((1, size, size), 0))
        self.assertEqual(self.run_job("images").images["team/app:t"][1], size)
        self.assertIn("pull-through", self.run_job("gc").report.reason)


class Eviction(Case):
    def start_cache(self, root):
        real.require("garage", versions=[3])
        self.upstream = self.start_registry("upstream")
        self.store = self.enterContext(real.stores_of("garage"))(root)
        proxy = f"proxy: {{remoteurl: 'http://127.0.0.1:{self.upstream.port}', ttl: 0s}}\n"
        self.cache = self.enterContext(real.Registry(3, self.store.yaml, self.directory, proxy))
        self.config = self.cache.config

    def size(self):
        return sum(size for key, (_, size) in self.store.objects().items() if key.startswith("blobs/"))

    def shrinks_to(self, size, **job):
        report = self.run_job("gc", grace=1e-9, **job).report
        self.assertEqual((report.reason, self.store.objects().get("regha/gc-lock")), ("", None))
        return self.size() <= size

    def test_cache_in_a_bucket_returns_below_its_limit(self):
        self.start_cache("/regha-cache-hub")
        for tag in "123456":
            self.upstream.image("team/app", tag)
            self.assertEqual(self.cache.missing("team/app", tag), [])
        limit = self.size() // 3
        # The storage's clock counts seconds, and the images of the current one stay.
        wait_for("the limit", lambda: self.shrinks_to(limit, cache_limit=limit), 60)
        self.assertEqual(self.cache.missing("team/app", "1"), [])
        wait_for("an empty cache", lambda: self.shrinks_to(0, cache_limit=2**30, halve=True), 60)
        self.assertEqual(self.store.objects(), {})
        self.config.write_text(self.config.read_text().replace("/regha-cache-hub", "/private"))
        self.assertIn("regha-cache-NAME", self.run_job("gc", cache_limit=1).report.reason)
