# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-gc lists and restores deleted images."""

import itertools
import json
import pathlib
import subprocess
import tempfile
import time
import unittest

import pytest

import oci
from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import (
    DAY,
    IMAGE,
    INDEX,
    LAST_RUN,
    Bucket,
    Folder,
    Reghad,
    Restore,
    Rule,
    data,
    error,
    named,
    revision,
)

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
PERIOD = 3 * DAY


class Jobs:
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.store = self.make_store()

    def run_job(self, reason="", **job):
        (self.directory / "config.yml").write_text("version: 0.1\n" + self.store.yaml.removeprefix("version: 0.1\n"))
        self.reghad = Reghad([PROGRAM, "serve", self.directory / "config.yml"])
        report = self.reghad.run(**{"keep_deleted": PERIOD, "consistent": True, "single_copy": True, **job})
        self.store.finish_abandoned_requests()
        self.assertIn(reason, report.reason)
        self.assertEqual(bool(reason), bool(report.reason), report.reason)
        return report

    def stored(self):
        return self.store.keys()

    def collect(self, **job):
        return self.run_job(**{"confirm": True, **job})

    def undelete(self, *target, reason="", run=0, refused=0, **job):
        """Returns {tag or digest: note}."""
        self.run_job(reason, task="undelete", restore=Restore(*target, run=run), **job)
        self.assertEqual(self.reghad.totals.findings, refused, self.reghad.offenders)
        return {each.tag or each.digest: each.reason for each in self.reghad.removals}

    def listed(self, **job):
        return self.undelete(dry_run=True, **job)


class Pretended(Jobs):
    """ci/app has the tags t0 (oldest) to t3, one day apart, and prod has one tag."""

    def setUp(self):
        super().setUp()
        self.numbers = itertools.count()
        self.push("prod", "v1", 20)
        self.images = [self.push("ci/app", f"t{number}", 10 - number) for number in range(4)]

    def push(self, repository, tag, days, **more):
        self.store.age = days * DAY
        layers = self.store.layer(f"config {next(self.numbers)}", repository), self.store.layer("base", repository)
        return self.store.image(*layers, tag=tag, repository=repository, **more)

    def target(self, tag):
        key = f"repositories/ci/app/_manifests/tags/{tag}/current/link"
        return self.read(key).removeprefix("sha256:") if key in self.stored() else None

    def delete_as_client(self, digest, tag):
        for key in self.stored():
            if key == revision(digest, "ci/app") or key.startswith(f"repositories/ci/app/_manifests/tags/{tag}/"):
                self.store.remove(key)

    def push_index(self, tag, *children):
        entries = [named(child) | {"mediaType": IMAGE} for child in children]
        return self.store.manifest({"schemaVersion": 2, "mediaType": INDEX, "manifests": entries}, tag, "ci/app")

    def check_advice_repairs_the_index(self, deleted_count):
        for number in range(deleted_count):
            self.delete_as_client(self.images[number], f"t{number}")
        self.run_job(task="verify")
        remedy = f"run reghactl undelete ci/app@sha256:{self.images[0]}"
        self.assertIn(remedy, [problem.remedy for problem in self.reghad.offenders])
        for _ in range(2):
            self.collect(keep_deleted=0)
        (problem,) = self.reghad.offenders
        self.assertEqual((problem.tag, self.reghad.totals.damaged_tags, self.reghad.totals.findings), ("all", 1, 0))
        digest = problem.remedy.removeprefix("run reghactl undelete ci/app@")
        self.assertEqual(self.undelete("ci/app", "", digest), {digest: ""})
        self.assertEqual((self.reghad.totals.damaged_tags, self.target("t0")), (0, None))
        self.assertLess({revision(image, "ci/app") for image in self.images}, self.stored())

    def test_one_command_repairs_an_index_whose_children_a_client_has_deleted(self):
        self.push_index("all", *self.images)
        self.collect()
        self.check_advice_repairs_the_index(2)

    def test_a_nested_and_partly_pushed_index_is_repaired(self):
        self.push_index("all", self.push_index(None, self.images[0], "0" * 64))
        self.check_advice_repairs_the_index(1)

    def test_partial_pushes_and_intended_deletions_break_no_tag(self):
        self.push_index("partial", self.images[3], self.push("prod", "v2", 5), "0" * 64)
        self.push_index(f"sha256-{self.images[3]}", self.images[0])
        self.push_index(None, self.images[0])
        self.delete_as_client(self.images[0], "t0")
        self.collect(delete="ci/app", tags="t3")
        self.assertEqual(self.reghad.offenders, [])

    def test_a_tag_that_a_client_repairs_or_deletes_during_the_run_is_not_broken(self):
        def finish():
            self.store.tag(self.images[0], "t0", "ci/app")
            self.delete_as_client(indexes[1], "index1")

        indexes = [self.push_index(f"index{number}", self.images[number]) for number in range(3)]
        for number in range(3):
            self.delete_as_client(self.images[number], f"t{number}")
        self.collect(on={"end": finish})
        self.assertEqual([problem.tag for problem in self.reghad.offenders], ["index2"])

    def test_a_run_is_listed_previewed_and_restored_key_for_key(self):
        before = self.stored()
        self.assertEqual(self.listed(), {})
        self.collect(rules=[Rule("ci/*", 2)])
        after = self.stored()
        self.assertEqual(self.listed(), dict.fromkeys(("t0", "t1"), "retention: not among the newest 2"))
        deleted_ns, until_ns, is_by_gc = self.reghad.removal_times[0]
        self.assertTrue(is_by_gc and abs(until_ns - deleted_ns - PERIOD * 10**9) < 600 * 10**9)
        self.assertEqual(self.undelete(run=deleted_ns // 10**9, dry_run=True), {"t0": "", "t1": ""})
        self.assertEqual((self.stored(), "lease" in self.reghad.orders), (after, False))
        self.undelete(run=deleted_ns // 10**9 - 1, reason="no deleted image matches")
        self.undelete(run=deleted_ns // 10**9)
        self.assertEqual((self.stored(), self.reghad.orders[0]), (before, "lease"))
        self.assertEqual(self.listed(), {})
        self.assertEqual(self.undelete(run=LAST_RUN), dict.fromkeys(("t0", "t1"), "it already existed"))
        self.collect(keep_deleted=0)
        self.assertEqual(self.stored(), before)

    def test_an_image_may_need_the_records_of_several_runs(self):
        self.store.tag(self.images[0], "alias", "ci/app")
        self.collect(delete="ci/app", tags="t0")
        self.collect(delete="ci/app")
        self.assertEqual(self.undelete("ci/app", "t0"), {"t0": ""})
        self.assertEqual((self.target("t0"), self.target("alias")), (self.images[0], None))
        self.assertEqual(self.undelete("ci/*", "t[12]").keys(), {"t1", "t2"})
        self.assertEqual(self.undelete("ci/app").keys(), {"t0", "t1", "t2", "t3", "alias"})
        self.run_job(task="verify", deep=True)
        self.assertEqual((self.reghad.totals.tags, self.reghad.offenders), (6, []))

    def test_replacing_a_tag_needs_confirmation_and_can_be_undone(self):
        self.collect(rules=[Rule("ci/*", 2)])
        newer = self.push("ci/app", "t0", 0)
        self.assertEqual(self.undelete(run=LAST_RUN, refused=1), {"t1": ""})
        self.assertIn("--confirm", self.reghad.offenders[0].remedy)
        self.assertEqual(self.target("t0"), newer)
        self.assertEqual(self.undelete("ci/app", "t0", confirm=True), {"t0": "it replaces another image"})
        self.assertEqual(self.undelete("ci/app", "t0", confirm=True), {"t0": "it already existed"})
        self.assertEqual((self.target("t0"), self.listed()), (self.images[0], {"t0": "overwritten"}))
        self.undelete("ci/app", "t0", f"sha256:{newer[:12]}", confirm=True)
        self.assertEqual(self.target("t0"), newer)

    def test_missing_data_is_named_and_leaves_the_image_deleted(self):
        config = json.loads(self.read(data(self.images[0])))["config"]["digest"]
        self.collect(rules=[Rule("ci/*", 2)])
        self.store.remove(data(config.removeprefix("sha256:")))
        self.assertEqual(self.listed().keys(), {"t1"})
        self.assertEqual(self.undelete("ci/app", refused=1).keys(), {"t1"})
        self.assertIn(config, self.reghad.offenders[0].problem)
        self.assertFalse([key for key in self.stored() if self.images[0] in key or "/t0/" in key])

    def test_nothing_can_be_restored_once_the_data_is_freed(self):
        self.collect(rules=[Rule("ci/*", 2)])
        self.run_job(task="usage")
        self.assertEqual(self.reghad.undoable, 2)
        self.collect(keep_deleted=0)
        self.assertEqual(self.listed(), {})
        self.assertEqual(self.undelete("ci/app", "t0", refused=1), {})

    def test_a_repository_that_is_younger_than_the_grace_period_is_counted_and_restored(self):
        self.push("new", "v1", 0.01)
        before = self.stored()
        self.collect(delete="new")
        for grace in (3600, 1):
            self.assertEqual((self.run_job(task="usage", grace=grace).garbage, self.reghad.undoable), (0, 2))
        self.collect(grace=1)
        self.undelete("new")
        self.assertEqual(self.stored(), before)

    def test_a_rule_that_would_remove_the_tag_again_is_reported(self):
        self.collect(rules=[Rule("ci/*", 2)])
        rules = [Rule("ci/*", 3)]
        self.assertEqual(
            self.undelete("ci/app", rules=rules), {"t0": "a retention rule would remove the tag again", "t1": ""}
        )
        real.Minio.wait_for_next_second()
        self.collect(rules=rules, grace=0, dry_run=True)
        self.assertEqual([each.tag for each in self.reghad.removals], ["t0"])

    def test_what_a_client_deleted_is_restored_before_and_after_a_run(self):
        before = self.stored()
        self.collect()
        for number in (0, 1):
            self.delete_as_client(self.images[number], f"t{number}")
        self.assertEqual(self.undelete("ci/app", "t0", keep_deleted=0), {"t0": ""})
        self.collect()
        self.assertEqual(self.listed(), {"t1": "deleted by a client"})
        self.undelete(run=LAST_RUN, reason="no deleted image matches")
        self.undelete("ci/app")
        self.assertEqual(self.stored(), before)

    def test_an_image_that_no_run_has_seen_is_restored_without_its_tag(self):
        expected = {key for key in self.stored() if "/t0/" not in key and "/t1/" not in key}
        first, second = (f"sha256:{digest}" for digest in self.images[:2])
        for number in (0, 1):
            self.delete_as_client(self.images[number], f"t{number}")
        self.assertEqual(self.listed(), dict.fromkeys((first, second), "deleted by a client"))
        self.undelete("ci/app", "t0", reason="by its digest")
        self.undelete("prod", "", first, reason="no deleted image matches")
        self.assertEqual(self.undelete("ci/app", "", first), {first: ""})
        self.collect()
        self.assertEqual(self.undelete("ci/app"), {second: ""})
        self.assertEqual((self.stored(), self.listed()), (expected, {}))

    def test_an_unseen_index_is_restored_with_its_children_but_without_a_deleted_referrer(self):
        child = self.push("a/b", None, 5)
        children = [{**named(child), "mediaType": real.IMAGE}]
        index = self.store.manifest({"schemaVersion": 2, "mediaType": real.INDEX, "manifests": children})
        referrer = self.push("a/b", None, 5, subject=named(index))
        for digest in (index, child, referrer):
            self.store.remove(revision(digest))
        self.collect()
        self.assertEqual(self.undelete("a/b").keys(), {f"sha256:{index}", f"sha256:{child}"})
        self.assertEqual(self.listed().keys(), {f"sha256:{referrer}"})
        self.run_job(task="verify", deep=True)
        self.assertEqual(self.reghad.offenders, [])

    def test_an_unseen_image_that_another_repository_has_needs_its_digest(self):
        self.store.tag(self.images[0], "copy", "prod")
        self.delete_as_client(self.images[0], "t0")
        self.assertEqual(self.listed(), {})
        self.undelete("ci/app", reason="no deleted image matches")
        self.undelete("ci/app", "", f"sha256:{self.images[0]}")
        self.assertIn(revision(self.images[0], "ci/app"), self.stored())

    def test_a_leftover_tag_is_restored_before_and_after_each_run(self):
        before = self.stored()
        for run_count in range(3):
            self.store.remove(revision(self.images[run_count], "ci/app"))
            for _ in range(run_count):
                self.collect()
            self.assertEqual(self.listed(), {f"t{run_count}": "deleted by a client"})
            self.assertEqual(self.undelete("ci/app", f"t{run_count}"), {f"t{run_count}": ""})
            self.assertEqual(self.stored(), before)

    def test_undoing_a_run_does_not_restore_the_image_of_a_leftover_tag(self):
        self.store.remove(revision(self.images[3], "ci/app"))
        self.collect(rules=[Rule("ci/*", 2)])
        self.assertEqual(self.undelete(run=LAST_RUN), {"t0": ""})

    def test_a_second_deletion_by_a_client_has_its_own_undo_period(self):
        before = self.stored()
        self.collect()
        for _ in range(2):
            self.delete_as_client(self.images[0], "t0")
            self.collect(keep_deleted=1e-9)
            self.assertEqual(self.undelete("ci/app", "t0"), {"t0": ""})
            self.assertEqual(self.stored(), before)
            real.Minio.wait_for_next_second()
        self.delete_as_client(self.images[0], "t0")
        self.collect(keep_deleted=1e-9)
        real.Minio.wait_for_next_second()
        self.collect(keep_deleted=1e-9)
        self.assertNotIn(data(self.images[0]), self.stored())

    def test_a_repository_leaves_out_overwritten_tags_and_old_deletions(self):
        self.collect()
        self.store.tag(self.images[3], "t2", "ci/app")
        self.store.remove("repositories/ci/app/_manifests/tags/t1/current/link")
        self.collect()
        time.sleep(1.1)  # longer than the undo period below, by a clock that counts whole seconds
        self.undelete("ci/app", keep_deleted=0.01, reason="no deleted image matches")
        self.assertEqual(self.undelete("ci/app", "t1", keep_deleted=0.01), {"t1": ""})

    def test_a_digest_is_restored_without_its_tag(self):
        untagged = self.push("ci/app", None, 30)
        self.collect(delete="ci/app")
        self.assertEqual(self.listed()[f"sha256:{untagged}"], "the manifest has no tag")
        for digest in (untagged, self.images[0]):
            self.assertEqual(self.undelete("ci/app", "", f"sha256:{digest}"), {f"sha256:{digest}": ""})
        self.assertEqual(
            {key for key in self.stored() if "ci/app/_manifests" in key},
            {revision(digest, "ci/app") for digest in (untagged, self.images[0])},
        )

    def test_a_withdrawn_signature_stays_deleted(self):
        tag = f"sha256-{self.images[0]}.sig"
        self.push("ci/app", tag, 9)
        self.collect()
        self.store.remove(f"repositories/ci/app/_manifests/tags/{tag}/current/link")
        self.collect()
        time.sleep(1.1)  # the next run has a later time
        self.collect(delete="ci/app", tags="t0")
        self.assertEqual(self.undelete("ci/app", "t0"), {"t0": ""})

    def test_sparse_indexes_foreign_layers_and_sha512_links_are_restored(self):
        self.store.age = 9 * DAY
        config, alias = self.store.layer("config", "a/b"), "f" * 128
        self.store.put(f"repositories/a/b/_layers/sha512/{alias}/link", f"sha256:{self.store.layer('aliased', 'a/b')}")
        layers = [
            {**named("e" * 64), "urls": ["https://example.org/layer"]},
            {**named(alias), "digest": f"sha512:{alias}"},
        ]
        image = self.store.manifest(
            {"schemaVersion": 2, "mediaType": real.IMAGE, "config": named(config), "layers": layers}
        )
        children = [{**named(digest), "mediaType": real.IMAGE} for digest in (image, "d" * 64)]
        self.store.manifest({"schemaVersion": 2, "mediaType": real.INDEX, "manifests": children}, "multi")
        before = self.stored()
        self.collect(delete="a/b")
        self.assertEqual(self.undelete("a/b", "multi"), {"multi": ""})
        self.assertEqual(self.stored(), before)

    def test_a_damaged_record_is_reported_and_the_others_are_used(self):
        self.collect(delete="ci/app", tags="t0")
        self.store.age = 0
        self.store.put("regha/gc-deleted/1000000000000000000-00000000.0", "rubbish")
        self.assertEqual(self.undelete("ci/app", "t0"), {"t0": ""})
        self.assertIn("is damaged", self.reghad.offenders[0].problem)


@pytest.mark.long
class InFolder(Pretended, unittest.TestCase):
    def make_store(self):
        return Folder(self.directory)

    def read(self, key):
        return (self.store.tree / key).read_text()


class InBucket(Pretended, unittest.TestCase):
    def make_store(self):
        bucket = Bucket()
        bucket.page = 1000
        self.addCleanup(bucket.server_close)
        self.addCleanup(bucket.shutdown)
        return bucket

    def read(self, key):
        return self.store.objects[key][0]

    def test_writes_follow_the_order_of_a_push_and_can_stop_anywhere(self):
        signature_tag = f"sha256-{self.images[0]}.sig"
        self.push("ci/app", signature_tag, 9)
        whole = self.stored()
        self.collect(delete="ci/app", tags="t0")
        removed, steps = (
            dict(self.store.objects),
            ("blobs/", "/_layers/", "/revisions/", "/index/", ".sig/current", "/current/"),
        )
        for failing in steps:
            self.store.objects, self.store.asked = dict(removed), []
            self.store.fault = lambda verb, key, failing=failing: (
                verb == "PUT" and failing in key and error(403, "AccessDenied")
            )
            self.undelete("ci/app", "t0", reason="cannot be written")
            self.assertIsNone(self.target("t0"))
            self.store.fault, self.store.asked = lambda verb, key: None, []
            self.assertIn("t0", self.undelete("ci/app", "t0"))
            self.assertEqual(self.stored(), whole)
            order = [
                next(i for i, step in enumerate(steps) if step in key)
                for verb, key in self.store.asked
                if verb == "PUT" and not key.startswith("regha/")
            ]
            self.assertEqual(order, sorted(order))

    def test_a_tag_that_is_pushed_meanwhile_is_not_replaced(self):
        self.collect(delete="ci/app", tags="t0")
        self.store.fault = lambda verb, key: (
            self.store.tag(self.images[3], "t0", "ci/app") if verb == "PUT" and "/revisions/" in key else None
        )
        self.undelete("ci/app", "t0", reason="a client has just written")
        self.assertEqual(self.target("t0"), self.images[3])


@pytest.mark.needs("skopeo")
class Real(Jobs):
    @classmethod
    def setUpClass(cls):
        real.require(cls.kind, versions=[cls.version])
        cls.make_store = staticmethod(cls.enterClassContext(real.stores_of(cls.kind)))

    def setUp(self):
        super().setUp()
        self.registry = self.enterContext(real.Registry(self.version, self.store.yaml, self.directory))
        self.registry.image("prod", "v1")

    def push_signed_index(self, repository, tag):
        """Returns {reference: digest} of the index, its signatures and its referrer."""
        children = [
            {**self.registry.image(repository), "platform": {"os": "linux", "architecture": name}}
            for name in ("amd64", "arm64")
        ]
        index = self.registry.index(repository, children, tag)
        referrer = self.registry.image(repository, subject=index, artifactType="application/spdx+json")
        references = {tag: index, referrer["digest"]: referrer}
        for signed in (index, children[0]):
            name = signed["digest"].replace(":", "-") + ".sig"
            references[name] = self.registry.image(repository, name)
        name = index["digest"].replace(":", "-")
        references[name] = self.registry.index(repository, [referrer], name)
        return {reference: descriptor["digest"] for reference, descriptor in references.items()}

    def pull(self, repository, references):
        for reference, digest in references.items():
            self.assertEqual(self.registry.missing(repository, reference), [])
            self.assertEqual(
                oci.digest(self.registry.request("GET", f"/v2/{repository}/manifests/{reference}").body), digest
            )
        for reference in itertools.islice(references, 3):
            with tempfile.TemporaryDirectory() as target:
                source = (
                    f"docker://127.0.0.1:{self.registry.port}/{repository}{'@' if ':' in reference else ':'}{reference}"
                )
                subprocess.run(
                    [
                        "skopeo",
                        "--insecure-policy",
                        "copy",
                        "-q",
                        "--all",
                        "--src-tls-verify=false",
                        source,
                        f"dir:{target}",
                    ],
                    check=True,
                    timeout=120,
                )
                self.assertEqual(
                    oci.digest(pathlib.Path(target, "manifest.json").read_bytes()), references[reference]
                )

    def test_every_way_of_removal_can_be_undone(self):
        images = {name: self.push_signed_index(name, "v1") for name in ("expired", "deleted", "by-client")}
        real.Minio.wait_for_next_second()
        self.registry.image("expired", "v2")
        real.Minio.wait_for_next_second()
        self.collect(grace=0, rules=[Rule("expired", 1)])
        self.registry.request("DELETE", f"/v2/by-client/manifests/{images['by-client']['v1']}", expect=202)
        self.collect(grace=0, delete="deleted")
        for name, references in images.items():
            self.assertEqual(self.registry.missing(name, "v1"), ["v1"])
            for reference in references if name != "by-client" else ():
                self.assertEqual(self.registry.missing(name, reference), [reference])
        self.undelete("expired", "v1")
        self.undelete("deleted")
        self.undelete("by-client", "v1")
        self.collect(grace=0, keep_deleted=0)
        for name, references in images.items():
            self.pull(name, references)

    @pytest.mark.long
    def test_the_last_repository_and_an_overwritten_tag_are_restored(self):
        old = self.push_signed_index("prod", "v1")
        real.Minio.wait_for_next_second()
        self.collect(grace=0)
        new = self.push_signed_index("prod", "v1")
        real.Minio.wait_for_next_second()
        self.collect(grace=0, delete="prod")
        self.undelete(run=LAST_RUN)
        self.pull("prod", new)
        self.undelete("prod", "v1", old["v1"], confirm=True)
        self.pull("prod", old)


@pytest.mark.long
class Directory2(Real, unittest.TestCase):
    kind, version = "directory", 2


@pytest.mark.long
class Directory3(Real, unittest.TestCase):
    kind, version = "directory", 3


@pytest.mark.long
class Minio2(Real, unittest.TestCase):
    kind, version = "minio", 2


class Minio3(Real, unittest.TestCase):
    kind, version = "minio", 3


@pytest.mark.long
class Garage2(Real, unittest.TestCase):
    kind, version = "garage", 2


@pytest.mark.long
class Garage3(Real, unittest.TestCase):
    kind, version = "garage", 3
