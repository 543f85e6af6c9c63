# SPDX-License-Identifier: GPL-2.0-or-later
"""The shortcuts of `usage` and `images` save requests, and change no result."""

import fnmatch
import hashlib
import pathlib
import re
import tempfile
import unittest

import pytest

from paths import PROGRAMS
from supervisord.gc.pretended import Bucket, Folder, Reghad, data, error, named, revision

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
CACHE = "regha/gc-manifests"
PATTERNS = ("a/b", "a", "a/*", "a/b*", "*/c", "a/[b]", "a/\\b", "*", "none/x", "../..", "/a", "a/", "a/b/_layers", "A")
PATTERNS += ("z*", "a*", "a/bc*", "a/b?", "a/b/c*", "a/_*", "a//*", "../*", "none*", "A/b*")


class Case(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.store = store = self.open_store()
        (self.directory / "config.yml").write_text(store.yaml)
        self.layer = store.layer("layer")
        self.image = store.image(store.layer("config"), self.layer, tag="moved")
        newer = store.image(store.blob("without a link"), self.layer, "f" * 64, tag="moved")
        store.tag(self.image, "moved")
        store.index(self.image, newer, tag="index")
        store.image(self.layer, tag="referrer", subject=named(newer))
        for name in ("a", "a/b/c", "a/bc", "z"):
            self.other = store.image(store.layer(name, name), tag="t", repository=name)
        store.tag(self.image, "leftover", "a")
        store.remove(revision(self.image, "a"))

    def open_store(self):
        store = Bucket()
        store.page = 1000
        self.addCleanup(store.server_close)
        self.addCleanup(store.shutdown)
        return store

    def run_job(self, task, **job):
        self.store.asked = []
        reghad = Reghad([PROGRAM, "serve", self.directory / "config.yml"])
        self.assertEqual(reghad.run(task=task, **job).reason, "")
        return reghad

    def read_keys(self, prefix):
        return [key for verb, key in self.store.asked if verb == "GET" and key.startswith(prefix)]

    def check_patterns(self):
        images = self.run_job("images").images
        self.assertEqual(len(images), 7)
        for pattern in PATTERNS:
            wanted = fnmatch.filter(images, pattern.replace("\\", "") + ":*")
            found = self.run_job("images", pattern=pattern).images
            self.assertEqual(found, {name: images[name] for name in wanted}, pattern)


class InDirectory(Case):
    def open_store(self):
        return Folder(self.directory)

    def test_pattern_selects_rows_of_the_whole_list(self):
        self.check_patterns()


class InBucket(Case):
    def test_pattern_selects_rows_of_the_whole_list(self):
        self.check_patterns()

    def test_pattern_reads_no_other_repository(self):
        self.run_job("images", pattern="z")
        self.assertNotIn(("LIST", "blobs/"), self.store.asked)
        self.assertNotIn(("LIST", "blobs/sha256/00/"), self.store.asked)
        self.assertNotIn(("LIST", "repositories/"), self.store.asked)
        self.run_job("images", pattern="*z")
        self.assertEqual(self.read_keys("blobs/"), [data(self.other)])

    def test_many_blobs_are_listed_singly_only_in_a_large_store(self):
        for number in range(70):
            self.store.image(self.store.layer(f"{number}", "many"), tag=f"t{number}", repository="many")
        images = {name: image for name, image in self.run_job("images").images.items() if name.startswith("many:")}
        self.assertEqual((len(images), self.run_job("images", pattern="many").images), (70, images))
        self.assertIn(("LIST", "blobs/"), self.store.asked)
        for number in range(20):
            self.store.put(data(f"{number:064}"), "in the sampled directory")
        self.assertEqual(self.run_job("images", pattern="many").images, images)
        self.assertNotIn(("LIST", "blobs/"), self.store.asked)

    def test_wildcard_lists_no_repository_with_another_beginning(self):
        for name in ("zoo", "b", "c"):
            self.store.image(self.store.layer(name, name), tag="t", repository=name)
        pages = []
        self.store.garble = lambda page: pages.append(page) or page
        self.assertCountEqual(self.run_job("images", pattern="z*").images, ["z:t", "zoo:t"])
        self.assertEqual(set(re.findall(r"repositories/([\w/]+)/_manifests/", "".join(pages))), {"z", "zoo"})

    def test_tag_is_read_unless_its_etag_names_the_target(self):
        tags = "repositories/a/b/_manifests/tags/"
        images = self.run_job("images").images
        self.assertEqual((images["a/b:moved"][0], self.read_keys(tags)), (f"sha256:{self.image}", []))
        self.store.remove(f"{tags}moved/index/sha256/{self.image}/link")
        self.assertEqual((self.run_job("images").images, self.read_keys(tags)), (images, [f"{tags}moved/current/link"]))
        self.store.garble = lambda page: re.sub("<ETag>.*?<", "<ETag>encrypted<", page)
        self.assertEqual((self.run_job("images").images, len(self.read_keys(tags))), (images, 3))


class WithCache(Case):
    def setUp(self):
        super().setUp()
        filler = self.store.layer("filler", "many")
        for number in range(1000):
            self.store.image(filler, repository="many", number=number)
        self.store.tag(self.image, "leftover", "a")
        self.run_job("gc")
        self.cache = self.store.objects[CACHE][0]
        self.wrong_cache = self.cache.replace(f"b sha256:{self.layer}\n", "")

    def test_only_new_and_rewritten_manifests_are_read(self):
        new = self.store.image(self.layer, tag="new")
        self.store.put(data(self.other), "x" * len(self.store.objects[data(self.other)][0]))
        cached = self.run_job("usage").usage, self.run_job("images").images
        self.assertCountEqual(self.read_keys("blobs/"), [data(new), data(self.other)])
        self.store.put(CACHE, self.wrong_cache)
        self.assertEqual(self.run_job("usage").usage, cached[0])
        self.assertGreater(len(self.read_keys("blobs/")), 1000)
        self.store.fault = lambda _, key: key == CACHE and error(403, "AccessDenied")
        self.assertEqual(self.run_job("images").images, cached[1])

    def test_collection_needs_no_cache_and_trusts_none(self):
        body = self.wrong_cache[:-65]
        self.store.put(CACHE, f"{body}{hashlib.sha256(body.encode()).hexdigest()}\n")
        self.assertEqual(self.run_job("usage").report.garbage, 1)
        self.store.fault = lambda *request: request == ("PUT", CACHE) and error(403, "AccessDenied")
        self.assertEqual((self.run_job("gc").report.deleted, self.read_keys(CACHE)), (0, []))
