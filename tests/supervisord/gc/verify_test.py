# SPDX-License-Identifier: GPL-2.0-or-later
"""usage, verify and repair on real stores with real registries."""
import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import tempfile
import threading
import time
import unittest

import pytest

import oci
from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import IMAGE, INDEX, Bucket, Folder, Reghad, Rule, data, error, revision

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
ALLOW_URLS = "validation:\n  manifests:\n    urls:\n      allow: ['^https://']\n"
MIB = 1024 * 1024
RECHECK_DELAY_S = 1  # verify reports a tag that is incomplete for this long
SERVERS, MAKE_STORE = contextlib.ExitStack(), {}


def tearDownModule():
    MAKE_STORE.clear()
    SERVERS.close()


def data_of(descriptor):
    return data(descriptor["digest"][7:])


def flip_last_byte(content):
    return content[:-1] + bytes([content[-1] ^ 1])


class Image:
    """An index with one child, in a repository of its own. push() skips what the registry has, as clients do."""

    def __init__(self, registry, name, layer_bytes=32):
        self.registry, self.name = registry, name
        self.blobs = json.dumps({"name": name}).encode(), os.urandom(layer_bytes)
        self.push()

    def push(self):
        self.config = self.registry.blob_unless_present(self.name, self.blobs[0], real.CONFIG)
        self.layer = self.registry.blob_unless_present(self.name, self.blobs[1])
        self.child = self.registry.manifest(self.name, {"schemaVersion": 2, "mediaType": IMAGE, "config": self.config, "layers": [self.layer]})
        self.index = self.registry.index(self.name, [self.child], "t")

    def link(self, directory, descriptor):
        return f"repositories/{self.name}/{directory}/{descriptor['digest'].replace(':', '/')}/link"

    def tag_link(self):
        return f"repositories/{self.name}/_manifests/tags/t/current/link"


# name: (the damaged key, its new content or None, what verify reports). The last three need --deep.
DAMAGE = {
    "missing-layer": (lambda i: data_of(i.layer), None, "is missing"),
    "missing-config": (lambda i: data_of(i.config), None, "is missing"),
    "missing-child": (lambda i: data_of(i.child), None, "is missing"),
    "missing-manifest": (lambda i: data_of(i.index), None, "is missing"),
    "truncated-layer": (lambda i: data_of(i.layer), lambda old: old[:5], "does not match"),
    "empty-layer": (lambda i: data_of(i.layer), lambda old: b"", "does not match"),
    "corrupt-manifest": (lambda i: data_of(i.index), flip_last_byte, "does not match"),
    "corrupt-child": (lambda i: data_of(i.child), lambda old: bytes(len(old)), "does not match"),
    "missing-layer-link": (lambda i: i.link("_layers", i.layer), None, "not linked"),
    "missing-child-link": (lambda i: i.link("_manifests/revisions", i.child), None, "not linked"),
    "empty-layer-link": (lambda i: i.link("_layers", i.layer), lambda old: b"", "damaged link"),
    "missing-tag-link": (Image.tag_link, None, "tag's link"),
    "garbled-tag-link": (Image.tag_link, lambda old: b"x" * len(old), "tag's link"),
    "garbled-layer-link": (lambda i: i.link("_layers", i.layer), lambda old: b"x" * len(old), "damaged link"),
    "corrupt-config": (lambda i: data_of(i.config), flip_last_byte, "does not match"),
    "corrupt-large-layer": (lambda i: data_of(i.layer), flip_last_byte, "does not match"),
}


def without_leftovers(offenders):
    return [each for each in offenders if "count as deleted" not in each.problem]


class WithRegistry:
    def setUp(self):
        real.require(self.kind, versions=[self.version])
        if self.kind not in MAKE_STORE:
            MAKE_STORE[self.kind] = SERVERS.enter_context(real.stores_of(self.kind))
        self.store = MAKE_STORE[self.kind]()
        self.registry = self.enterContext(real.Registry(self.version, self.store.yaml, self.enterContext(tempfile.TemporaryDirectory()), ALLOW_URLS))

    def run_job(self, task="verify", **job):
        reghad = Reghad([PROGRAM, "serve", self.registry.config])
        self.assertEqual(reghad.run(task=task, consistent=self.kind == "garage", **job).reason, "")
        return reghad

    def test_damage_is_found_and_a_push_after_the_repair_heals_it(self):
        images = {name: Image(self.registry, name, 2 * MIB + 1 if "large" in name else 32) for name in (*DAMAGE, "intact")}
        self.registry.manifest("missing-layer", {"schemaVersion": 2, "mediaType": INDEX, "manifests": [images["missing-layer"].child] * 2}, "too")
        for name, (key_of, change, _) in DAMAGE.items():
            key = key_of(images[name])
            self.store.put(key, change(self.store.get(key))) if change else self.store.remove(key)
        damaged = self.store.objects()
        for job, names in (({}, list(DAMAGE)[:-3]), ({"deep": True, "repair": True, "dry_run": True}, DAMAGE)):
            reghad = self.run_job(**job)
            self.assertEqual({each[:2] for each in reghad.offenders}, {("missing-layer", "too"), *((name, "t") for name in names)})
            for each in reghad.offenders:
                self.assertIn(DAMAGE[each.repository][2], each.problem, each)
            self.assertEqual((self.store.objects(), "lease" in reghad.orders), (damaged, False))
        repair = self.run_job(deep=True, repair=True)
        self.assertEqual(sorted(repair.removals), sorted(reghad.removals))
        self.assertEqual({each.repository for each in repair.removals if each.tag}, {"missing-manifest", "corrupt-manifest"})
        self.assertEqual(repair.report.deleted, 6)
        for name, image in images.items():
            if name != "intact":
                image.push()
            self.assertEqual(self.registry.missing(name, "t"), [], name)
        self.assertEqual(self.run_job(deep=True).offenders, [])

    def test_pushes_deletions_and_foreign_layers_are_no_damage(self):
        foreign = {"mediaType": "application/vnd.oci.image.layer.nondistributable.v1.tar", "digest": oci.digest(b"elsewhere"),
                   "size": 9, "urls": ["https://layers.invalid/a"]}
        self.registry.image("foreign", "t", layers=[foreign])
        self.registry.manifest("sha512", self.registry.image_body("sha512", "sha512"), "t")
        stop, pushed, offenders, slowly_deleted = threading.Event(), [], [], set()

        def work(name):
            while not stop.is_set():
                for tag in ("moving", f"t{len(pushed)}"):
                    pushed.append(image := self.registry.image(name, tag))
                if len(pushed) % 3:
                    begun = time.monotonic()
                    self.registry.request("DELETE", f"/v2/{name}/manifests/{image['digest']}", expect=202)
                    if time.monotonic() - begun >= RECHECK_DELAY_S:  # the registry removes the manifest before its tag
                        slowly_deleted.add((name, tag))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            workers = [pool.submit(work, name) for name in ("a", "z")]
            try:
                runs = 0
                while runs < 2 or (len(pushed) < 12 and not any(worker.done() for worker in workers)):
                    offenders += self.run_job(deep=runs % 2 == 1).offenders
                    runs += 1
            finally:
                stop.set()
        for worker in workers:
            worker.result()
        self.assertEqual([each for each in without_leftovers(offenders) if each[:2] not in slowly_deleted], [])

    def test_a_deleted_tag_whose_name_begins_another_is_no_damage_and_displaces_none(self):
        images = {tag: self.registry.image("app", tag) for tag in ("0.9", "2.0.1", "main-dev", "2.0", "main")}
        for tag in ("2.0", "main"):
            self.registry.request("DELETE", f"/v2/app/manifests/{images.pop(tag)['digest']}", expect=202)
        reghad = self.run_job()
        self.assertEqual((without_leftovers(reghad.offenders), reghad.totals.tags), ([], 3))
        real.Minio.wait_for_next_second()
        self.run_job("gc", rules=[Rule("app", 3)], grace=1e-9)
        self.assertCountEqual(json.loads(self.registry.request("GET", "/v2/app/tags/list").body)["tags"], images)
        self.assertEqual([tag for tag in images if self.registry.missing("app", tag)], [])

    def test_usage_equals_a_sum_over_the_store(self):
        shared = Image(self.registry, "a", 1000)
        for name in ("a/b", "c"):
            self.registry.image(name, "t", layers=[self.registry.blob(name, shared.blobs[1])] * 2)
        self.registry.image("c")
        self.registry.index("c", [self.registry.image("c", "child")], "index")
        gone = self.registry.image("c", "gone")
        self.registry.request("DELETE", f"/v2/c/manifests/{gone['digest']}", expect=202)
        real.Minio.wait_for_next_second()
        objects, used, tags, pushed = self.store.objects(), collections.defaultdict(set), collections.Counter(), collections.Counter()
        for key, (modified, _) in objects.items():
            if match := re.fullmatch(r"repositories/(.+)/_manifests/(revisions/sha256/(\w+)|tags/.+/current)/link", key):
                pushed[match[1]] = max(pushed[match[1]], modified)
                tags[match[1]] += not match[3]
                if match[3]:
                    used[match[1]] |= {match[3], *re.findall(r"sha256:(\w+)", self.store.get(data(match[3])).decode())}

        def size(digests):
            return sum(objects[data(digest)][1] for digest in digests)
        reghad = self.run_job("usage", grace=1e-9)
        self.assertEqual({name: usage[:3] for name, usage in reghad.usage.items()},
                         {name: (tags[name], size(own), size(own.difference(*(used[other] for other in used if other != name))))
                          for name, own in used.items()})
        for name, usage in reghad.usage.items():
            self.assertAlmostEqual(usage.last_push_ns / 1e9, pushed[name], 3)
        stored = sum(each[1] for key, each in objects.items() if key.startswith("blobs/"))
        self.assertEqual((reghad.report.stored_bytes, reghad.report.garbage_bytes), (stored, stored - size(set().union(*used.values()))))
        tagged = {self.store.get(key).decode().removeprefix("sha256:") for key in objects if key.endswith("/current/link")}
        tagged.add(shared.child["digest"].removeprefix("sha256:"))
        tagged.update(*(re.findall(r"sha256:(\w+)", self.store.get(data(digest)).decode()) for digest in tagged))
        self.assertEqual(reghad.untagged_bytes, size(set().union(*used.values()) - tagged))
        self.assertGreater(reghad.untagged_bytes, 0)
        self.run_job("gc", delete="a/b")
        self.assertEqual(json.loads(self.registry.request("GET", "/v2/_catalog").body)["repositories"], ["a", "c"])
        self.assertEqual(self.registry.missing("a", "t") + self.registry.missing("c", "t"), [])


@pytest.mark.long
class Minio2(WithRegistry, unittest.TestCase):
    kind, version = "minio", 2


class Minio3(WithRegistry, unittest.TestCase):
    kind, version = "minio", 3


class Garage2(WithRegistry, unittest.TestCase):
    kind, version = "garage", 2


@pytest.mark.long
class Garage3(WithRegistry, unittest.TestCase):
    kind, version = "garage", 3


@pytest.mark.long
class Ceph2(WithRegistry, unittest.TestCase):
    kind, version = "ceph", 2


@pytest.mark.long
class Ceph3(WithRegistry, unittest.TestCase):
    kind, version = "ceph", 3


@pytest.mark.long
class Directory2(WithRegistry, unittest.TestCase):
    kind, version = "directory", 2


@pytest.mark.long
class Directory3(WithRegistry, unittest.TestCase):
    kind, version = "directory", 3


class FaultyStore(unittest.TestCase):
    """A repair must not mistake a failed or wrong read for corruption."""

    def setUp(self):
        self.store = store = Bucket()
        self.addCleanup(store.server_close)
        self.addCleanup(store.shutdown)
        self.layer = store.layer("layer")
        self.image = store.image(store.layer("config"), self.layer, tag="t")
        store.image(store.layer("other"), tag="other")
        self.config = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "config.yml"
        self.config.write_text(store.yaml)

    def repair(self, **job):
        self.reghad = Reghad([PROGRAM, "serve", self.config])
        report = self.reghad.run(**{"task": "verify", "deep": True, "repair": True, **job})
        self.store.finish_abandoned_requests()
        return report

    def keeps_everything(self, **job):
        before = self.store.keys()
        report = self.repair(**job)
        self.assertEqual(self.store.keys(), before)
        return report.reason or " ".join(each.problem for each in self.reghad.offenders)

    def test_errors_short_reads_and_changing_bytes_delete_nothing(self):
        for digest in (self.layer, self.image):
            length = len(self.store.objects[data(digest)][0])
            for answer in (lambda: error(500, "InternalError"), lambda: (200, "la"), lambda: (200, os.urandom(length).hex()[:length])):
                self.store.fault = lambda verb, key: (verb, key) == ("GET", data(digest)) and answer()
                self.assertIn(f"{digest} cannot be read", self.keeps_everything())

    def test_a_tag_that_is_being_pushed_is_no_damage(self):
        def begin_push(verb, key):
            if (verb, key) == ("DELETE", revision(self.image)):
                self.store.image(self.store.layer("new"), tag="new")
                self.store.remove("repositories/a/b/_manifests/tags/new/current/link")
        self.store.remove(data(self.image))
        self.store.fault = begin_push
        self.assertEqual(self.repair().reason, "")
        self.assertTrue(any("/tags/new/" in key for key in self.store.keys()))
        self.assertNotIn("new", [each[1] for each in self.reghad.offenders])

    def test_a_short_read_of_a_link_deletes_nothing(self):
        for body in ("", "sha256:"):
            self.store.fault = lambda verb, key: verb == "GET" and "/_layers/" in key and (200, body)
            self.assertIn(f"{self.layer} has a link that cannot be read", self.keeps_everything())

    def test_a_large_file_restored_with_its_old_time_stays(self):
        self.store = Folder(self.config.parent)
        self.config.write_text(self.store.yaml)
        content = "x" * (MIB + 1)
        layer = self.store.layer(content)
        self.store.image(self.store.layer("config"), layer, tag="t")
        path = self.store.tree / data(layer)
        path.write_text(content.upper())

        def restore():
            """Both reads find the same wrong bytes, so only the file's change time shows a restore."""
            os.utime(path, (1e9, 1e9))
        self.keeps_everything(verify_rate=1, on={"lease": restore})  # the rate makes the reads outlast a lease
        self.assertEqual((self.repair().reason, path.exists()), ("", False))

    def test_an_object_restored_before_its_removal_stays(self):
        """The restore comes with the last request that can show it."""
        link = f"repositories/a/b/_layers/sha256/{self.layer}/link"
        for key, content, trigger in ((data(self.layer), "LAYER", ("LIST", data(self.layer).removesuffix("data"))),
                                      (link, "", ("LIST", data(self.layer).removesuffix("data"))),
                                      (data(self.image), None, ("DELETE", revision(self.image)))):
            original = self.store.objects[key]
            self.store.objects[key] = content, original[1]
            if content is None:
                self.store.remove(key)
            initial = {name for name in self.store.keys() if "/index/" not in name} | {key}
            self.store.fault = lambda *request: request == trigger and self.store.objects.update({key: original})
            self.repair()
            self.assertEqual((initial - self.store.keys(), self.reghad.removals, self.reghad.offenders), (set(), [], []), key)

    def test_a_repair_needs_the_lock_the_nodes_and_confirmation_of_large_losses(self):
        self.store.put(data(self.layer), "LAYER")
        self.assertIn("refused", self.keeps_everything(on={"lease": lambda: self.reghad.orders.count("lease") > 1 and "refused"}))
        self.store.objects["regha/gc-lock"] = "60 0123456789abcdef n2 in cluster c\n", time.time()
        self.assertIn("has the lock", self.keeps_everything())
        for key in [key for key in self.store.objects if key.startswith(("blobs/", "regha/"))]:
            self.store.remove(key)
        self.assertIn("2 of 2 tags", self.keeps_everything())
        self.assertIn("2 of 2 tags", self.reghad.totals.warning)
        self.assertEqual(self.repair(dry_run=True).reason, "")
        self.assertIn("2 of 2 tags", self.reghad.totals.warning)
        self.assertEqual((self.repair(confirm=True).reason, len(self.reghad.removals)), ("", 2))

    def test_a_manifest_with_a_wrong_size_does_not_condemn_the_layer(self):
        self.store.image(self.layer, tag="wrong", layers=[{"digest": f"sha256:{self.layer}", "size": 6}])
        self.assertIn("differs in size", self.keeps_everything(deep=False))

    def test_the_rate_is_limited(self):
        for number in range(4):
            self.store.layer(str(number) * (MIB // 2))
        begun = time.monotonic()
        self.assertEqual(self.keeps_everything(verify_rate=2), "")
        self.assertGreater(time.monotonic() - begun, 0.75)
