# SPDX-License-Identifier: GPL-2.0-or-later
"""verify reports objects that are listed but cannot be read, and removes only lost ones."""

import itertools
import json
import os
import pathlib
import random
import tempfile
import unittest

import pytest

from paths import BUILD, PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import IMAGE, Bucket, Handler, Reghad, data, error, revision

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

BAD_SECTORS = {"LD_PRELOAD": str(BUILD / "tests/libbad_sectors.so"), "ASAN_OPTIONS": "verify_asan_link_order=0"}
MIB = 1024 * 1024
REMOVE = {"deep": True, "repair": True, "remove_unreadable": True}
FAILED = error(500, "InternalError")
CUT, CLOSED, HANG = (200, "cut"), (200, "closed"), (200, "hang")  # see FaultyHandler


class Case(unittest.TestCase):
    environment = None

    def verify(self, **job):
        """Returns why the run failed, or the empty string."""
        self.reghad = Reghad([PROGRAMS / "regha-gc", "serve", self.config], self.environment)
        report = self.reghad.run(task="verify", consistent=True, **job)
        self.store.finish_abandoned_requests()
        return report.reason

    def keeps_everything(self, **job):
        before = self.store.keys()
        reason = self.verify(**job)
        self.assertEqual(self.store.keys(), before)
        return reason


class RealStore(Case):
    """A subclass has the `cases`, each of which is an image that damage() makes unreadable."""

    version = 2

    def start(self, is_installed, make_store):
        if not is_installed or not real.find_registry(self.version):
            self.skipTest("needs the store and Distribution")
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm")))
        self.store = make_store()
        self.registry = self.enterContext(real.Registry(self.version, self.store.yaml, self.directory))
        self.config = self.registry.config

    def push(self, name, config, layer):
        """Skips the blobs that the registry has, as clients do. Returns the hex digests of the image's parts."""
        parts = {
            "config": self.registry.blob_unless_present(name, config, real.CONFIG),
            "layer": self.registry.blob_unless_present(name, layer),
        }
        body = {"schemaVersion": 2, "mediaType": IMAGE, "config": parts["config"], "layers": [parts["layer"]]}
        parts["manifest"] = self.registry.manifest(name, {**body, "annotations": {"a": "x" * 4000}}, "t")
        return {part: descriptor["digest"][7:] for part, descriptor in parts.items()}

    def check_healing(self):
        blobs = {
            name: (json.dumps({"id": os.urandom(2500).hex()}).encode(), os.urandom(3 * MIB + 5))
            for name in ("intact", *self.cases)
        }
        for name, (config, layer) in blobs.items():
            files = set(self.data_files())
            digests = self.push(name, config, layer)
            if name != "intact":
                self.damage(name, digests, set(self.data_files()) - files)
        self.assertEqual(self.keeps_everything(deep=True, repair=True), "")
        self.assertEqual(sorted(each[:2] for each in self.reghad.offenders), sorted((name, "t") for name in self.cases))
        for each in self.reghad.offenders:
            self.assertIn("cannot be read", each.problem)
            self.assertIn("push the image" if each.repository == "tag-link" else "--remove-unreadable", each.remedy)
        self.assertEqual(self.verify(**REMOVE), "")
        self.assertEqual({each.remedy for each in self.reghad.offenders}, {"push the image again"})
        for name in self.cases:
            self.push(name, *blobs[name])
        self.assertEqual((self.verify(deep=True), self.reghad.offenders), ("", []))
        for name in blobs:
            self.assertEqual(self.registry.missing(name, "t"), [], name)

    def data_files(self):
        return []

    @staticmethod
    def damage_file(path, how):
        if how == "missing":
            path.unlink()
        else:
            path.write_bytes(b"" if how == "empty" else bytes(path.stat().st_size))


@pytest.mark.long
class Garage(RealStore):
    """All blocks of a layer are damaged, so a push heals it only if Garage has discarded each of them."""

    cases = ("missing-layer", "empty-layer", "zeroed-layer", "empty-config", "empty-manifest", "empty-tail")

    def test_a_push_after_the_removal_heals(self):
        self.start(real.is_installed("garage"), lambda: self.enterContext(real.stores_of("garage"))())
        self.check_healing()

    def data_files(self):
        return real.garage.block_files(self.store.minio.directory)

    def damage(self, name, digests, files):
        how, part = name.split("-")
        tail, manifest, config, *layer = sorted(files, key=lambda path: path.stat().st_size)
        for path in {"tail": [tail], "manifest": [manifest], "config": [config], "layer": [tail, *layer]}[part]:
            self.damage_file(path, how)


class GarageWithRegistry3(Garage):
    version = 3


class Minio(RealStore):
    cases, version = ("missing", "empty", "zeroed"), 3

    def test_a_push_after_the_removal_heals(self):
        self.start(real.find_minio(), lambda: self.enterContext(real.Minio(self.directory, sets=2)).bucket())
        self.check_healing()

    def damage(self, name, digests, files):
        for path in self.directory.glob(f"drive*/**/{data(digests['layer'])}/*/part.1"):
            self.damage_file(path, name)


class Directory(RealStore):
    cases, environment = ("layer", "config", "manifest", "layer-link", "revision-link", "tag-link"), BAD_SECTORS

    def test_a_push_after_the_removal_heals(self):
        self.start(True, lambda: real.Directory(self.directory))
        self.check_healing()

    def damage(self, name, digests, files):
        links = {
            "layer-link": f"repositories/{name}/_layers/sha256/{digests['layer']}/link",
            "revision-link": revision(digests["manifest"], name),
            "tag-link": f"repositories/{name}/_manifests/tags/t/current/link",
        }
        (self.store.tree / (links.get(name) or data(digests[name]))).chmod(0o1644)

    def push(self, name, config, layer):
        tag_link = self.store.tree / f"repositories/{name}/_manifests/tags/t/current/link"
        if tag_link.exists():  # the registry rewrites this file in place, which replaces a bad sector
            tag_link.chmod(0o644)
        return super().push(name, config, layer)


class FaultyHandler(Handler):
    def do_GET(self):
        answer = self.server.broken.get(self.path.partition(self.server.prefix)[2])
        if not answer:
            return self.handle_any()
        self.close_connection = True
        if answer == CUT:
            self.wfile.write(b"HTTP/1.1 206 Partial Content\r\nContent-Length: 5000\r\n\r\nxx")
        elif answer == HANG:
            self.rfile.read()


class FaultyStore(Case):
    def setUp(self):
        self.store = store = Bucket()
        store.RequestHandlerClass, store.broken = FaultyHandler, {}
        self.addCleanup(store.server_close)
        self.addCleanup(store.shutdown)
        self.layer, self.largest = store.layer("x" * 5000), store.layer("y" * 6000)
        self.image = store.image(store.layer("config"), self.layer, tag="t")
        store.image(store.layer("other"), self.largest, tag="other")
        self.config = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "config.yml"
        self.config.write_text(store.yaml)
        self.answers = {data(self.layer): FAILED}
        store.fault = lambda verb, key: verb == "GET" and self.answers.get(key)

    def at_check(self, number, action):
        """Calls `action` at this check of the storage nodes. The first check has number 0."""
        numbers = itertools.count()
        return {"storage nodes": lambda: next(numbers) == number and action()}


class Guards(FaultyStore):
    def test_each_kind_of_damage_is_removed_and_refusals_are_not(self):
        store, lost, refused = self.store, [self.layer], {}
        for number, answer in enumerate((CUT, CLOSED, (200, "short"), error(404, "NoSuchKey"))):
            lost.append(store.layer(f"damaged {number}"))
            (store.broken if answer in (CUT, CLOSED) else self.answers)[data(lost[-1])] = answer
        for status in (401, 403, 502, 503, 504):
            refused[status] = store.layer(f"refused {status}")
            self.answers[data(refused[status])] = error(status, "Refused")
        store.image(*lost[1:], *refused.values(), tag="many")
        before = store.keys()
        self.assertEqual(self.verify(**REMOVE), "")
        self.assertEqual(before - store.keys(), set(map(data, lost)))
        for status, digest in refused.items():
            (found,) = [each for each in self.reghad.offenders if digest in each.problem]
            self.assertIn(f"cannot be read: status {status}", found.problem)
            self.assertNotIn("--remove-unreadable", found.remedy)

    def test_a_storage_node_that_is_down_before_or_after_the_reads(self):
        for number in (0, 1):
            self.assertIn("n3 is down", self.keeps_everything(**REMOVE, on=self.at_check(number, lambda: "n3 is down")))

    def test_an_object_that_returns_or_fails_differently(self):
        for answer in (None, error(503, "SlowDownRead")):
            self.answers[data(self.layer)] = FAILED
            on = self.at_check(0, lambda answer=answer: self.answers.update({data(self.layer): answer}))
            self.assertIn("unsteady", self.keeps_everything(**REMOVE, on=on))

    def test_one_failed_read_of_an_intact_blob(self):
        fault, answers = self.store.fault, []
        self.store.fault = lambda verb, key: (
            answers.pop() if key == data(self.largest) and answers else fault(verb, key)
        )
        on = self.at_check(0, lambda: answers.extend([FAILED, *[None] * 7]))
        self.assertIn("intact blobs fail too", self.keeps_everything(**REMOVE, on=on))

    def test_a_store_that_fails_everything(self):
        self.answers = {key: FAILED for key in self.store.objects if key.startswith("blobs/")}
        self.assertIn("no other blob can be read", self.keeps_everything(**REMOVE, confirm=True))
        self.answers = dict.fromkeys(self.store.keys(), FAILED)
        self.assertIn("fails every read", self.keeps_everything(**REMOVE, confirm=True))
        self.assertEqual(self.reghad.offenders, [])

    def test_an_unreadable_alias_does_not_make_its_tag_dangle(self):
        alias = f"repositories/a/b/_manifests/revisions/sha512/{'5' * 128}/link"
        self.store.put(alias, f"sha256:{self.image}")
        self.store.put("repositories/a/b/_manifests/tags/alias/current/link", f"sha512:{'5' * 128}")
        self.answers = {alias: FAILED}
        self.assertEqual(self.keeps_everything(repair=True), "")
        self.assertEqual(
            [(each.tag, "link that cannot" in each.problem) for each in self.reghad.offenders], [("alias", True)]
        )


@pytest.mark.long
class SlowGuards(FaultyStore):
    def test_the_loss_of_most_large_blobs_needs_confirmation(self):
        self.answers[data(self.largest)] = FAILED
        self.assertIn("2 of the 2 blobs of at least 4 KiB", self.keeps_everything(**REMOVE))
        self.assertEqual(self.keeps_everything(**REMOVE, dry_run=True), "")
        announced = sorted(self.reghad.removals)
        self.assertEqual((self.verify(**REMOVE, confirm=True), sorted(self.reghad.removals)), ("", announced))
        self.assertEqual(len(announced), 2)

    def test_a_storage_node_that_is_down_at_the_end(self):
        for number in (6, 7):  # after the last round, and just before the removal
            self.assertIn("n3 is down", self.keeps_everything(**REMOVE, on=self.at_check(number, lambda: "n3 is down")))

    def test_an_object_that_is_healed_or_replaced_after_the_last_round(self):
        link = f"repositories/a/b/_layers/sha256/{self.layer}/link"
        for key in (data(self.layer), link):
            self.answers, self.store.age = {key: FAILED}, 0
            on = self.at_check(6, lambda key=key: self.store.put(key, self.store.objects[key][0]))
            self.assertEqual((self.keeps_everything(**REMOVE, on=on), self.reghad.removals), ("", []))
            self.assertIn("unsteady", self.keeps_everything(**REMOVE, on=self.at_check(6, self.answers.clear)))

    def test_the_remedy_for_garbage_that_cannot_be_copied(self):
        garbage = self.store.layer("garbage")
        failing = (("GET", data(garbage)), ("COPY", f"regha/gc-trash/{garbage}"))
        self.store.fault = lambda *request: request in failing and FAILED
        collector = Reghad([PROGRAMS / "regha-gc", "serve", self.config])
        collector.run()
        self.assertIn("reghactl verify --repair --remove-unreadable", collector.offenders[0].remedy)
        self.assertEqual(self.verify(**REMOVE), "")
        self.assertNotIn(data(garbage), self.store.keys())

    def test_a_flaky_store(self):
        for seed, share in enumerate((0.3, 0.5, 0.7, 0.8, 0.9, 0.95) * 2):
            chance = random.Random(seed).random
            self.store.fault = lambda verb, key, share=share, chance=chance: (
                verb == "GET" and key.endswith(("/data", "/link")) and chance() < share and FAILED
            )
            self.keeps_everything(**REMOVE, confirm=True)

    def test_thousands_of_unreadable_blobs_are_all_reported(self):
        self.store.page = 1000
        self.answers = {data(self.store.blob(f"blob {number}")): (200, "") for number in range(2000)}
        self.assertEqual((self.verify(deep=True), len(self.reghad.offenders)), ("", 2000))

    def test_a_blob_whose_reads_hang(self):
        self.answers, self.store.broken = {}, {data(self.layer): HANG}
        before = self.store.keys()
        self.assertEqual(self.verify(**REMOVE), "")
        self.assertEqual(before - self.store.keys(), {data(self.layer)})
