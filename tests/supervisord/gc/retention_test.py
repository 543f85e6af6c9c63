# SPDX-License-Identifier: GPL-2.0-or-later
"""Retention, deletion of repositories and removal of uploads, by regha-gc alone."""
import itertools
import os
import pathlib
import shutil
import tempfile
import time
import unittest

import pytest

from paths import PROGRAMS
from supervisord.gc.pretended import DAY, IMAGE, INDEX, Bucket, Folder, Reghad, Rule, data, error, named, revision

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
LAST_2 = [Rule("ci/*", 2)]


class Fixture:
    """ci/app has the tags t0 (oldest) to t3, one day apart. prod has five tags and no rule."""

    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.directory)
        self.store, self.numbers, self.more_yaml = self.make_store(), itertools.count(), ""
        for number in range(5):
            self.push("prod", f"v{number}", 100 - number)
        self.images = [self.push("ci/app", f"t{number}", 10 - number) for number in range(4)]

    def push(self, repository, tag, days, **more):
        self.store.age = days * DAY
        layers = self.store.layer(f"config {next(self.numbers)}", repository), self.store.layer("base", repository)
        return self.store.image(*layers, tag=tag, repository=repository, **more)

    def tags(self, repository="ci/app"):
        return {key.split("/")[-3] for key in self.store.keys() if key.startswith(f"repositories/{repository}/_") and "/current/" in key}

    def is_stored(self, *digests):
        return [data(digest) in self.store.keys() for digest in digests]

    def run_gc(self, reason="", **job):
        (self.directory / "config.yml").write_text(self.store.yaml + self.more_yaml)
        self.reghad = Reghad([PROGRAM, "serve", self.directory / "config.yml"])
        report = self.reghad.run(**{"readonly": True, **job})
        self.store.finish_abandoned_requests()
        self.assertIn(reason, report.reason)
        self.assertEqual(bool(reason), bool(report.reason), report.reason)
        return report

    def changes_nothing(self, reason="", **job):
        before = self.store.keys()
        report = self.run_gc(reason, **job)
        self.assertEqual(self.store.keys(), before)
        return report

    def before_deleting(self, action):
        def begin():
            self.store.age = 0
            if self.reghad.orders.count("begin") == 1:
                action()
        return {"begin": begin}


class AnyStore(Fixture):
    def test_without_a_matching_rule_nothing_is_removed(self):
        self.changes_nothing()
        self.changes_nothing(rules=[Rule("ci", 1), Rule("app", 1), Rule("ci/app?", 1)])

    def test_old_tags_go_with_their_images_and_are_announced(self):
        preview = self.changes_nothing(rules=LAST_2, dry_run=True)
        expected = {("ci/app", f"t{i}", f"sha256:{self.images[i]}", "retention: not among the newest 2") for i in (0, 1)}
        self.assertEqual(set(self.reghad.removals), expected)
        report = self.run_gc(rules=LAST_2, readonly=False)
        self.assertEqual((set(self.reghad.removals), report.deleted, report.deleted_bytes), (expected, 4, preview.garbage_bytes))
        self.assertEqual((self.tags(), self.is_stored(*self.images)), ({"t2", "t3"}, [False, False, True, True]))
        self.assertEqual(self.reghad.usage["ci/app"].tags, 2)

    def test_a_leftover_tag_displaces_none_and_goes_one_run_before_its_image(self):
        self.store.remove(revision(self.images[3], "ci/app"))
        self.changes_nothing(task="usage")
        self.assertEqual(self.reghad.usage["ci/app"].tags, 3)
        self.changes_nothing(grace=8 * DAY, rules=[Rule("ci/*", 3)])
        self.run_gc(rules=[Rule("ci/*", 3)])
        self.assertEqual([(each.tag, each.reason) for each in self.reghad.removals], [("t3", "deleted by a client")])
        self.assertEqual((self.tags(), self.is_stored(*self.images)), ({"t0", "t1", "t2"}, [True] * 4))
        self.run_gc()
        self.assertEqual(self.is_stored(*self.images), [True, True, True, False])

    def test_verify_reports_a_leftover_tag_but_no_damage(self):
        self.store.remove(revision(self.images[3], "ci/app"))
        self.changes_nothing(task="verify", repair=True)
        self.assertIn("1 of 9 tags count as deleted", self.reghad.offenders[0].problem)
        self.assertIn("undelete", self.reghad.offenders[0].remedy)
        self.assertEqual(self.reghad.totals.findings, 0)

    def check_lost_links_need_confirmation(self, images, warning, **rule):
        rules = [Rule("ci/*", 100, **rule)]
        self.run_gc(rules=rules, confirm=True)
        for image in images:
            self.store.remove(revision(image, "ci/app"))
        for job in ({"scheduled": True}, {}, {"dry_run": True}):
            self.changes_nothing(rules=rules, **job)
            self.assertIn(warning, self.reghad.totals.warning)
        self.assertEqual(len(self.reghad.removals), len(images))
        tag_count = len(self.tags())
        self.run_gc(rules=rules, confirm=True)
        self.assertEqual(len(self.tags()), tag_count - len(images))

    def test_many_leftover_tags_need_confirmation(self):
        images = [self.push("ci/app", f"more{number}", 5 - number / 10) for number in range(14)]
        self.check_lost_links_need_confirmation(images[:11], "11 of all 23 tags")

    def test_a_majority_of_leftover_tags_needs_confirmation(self):
        images = self.images + [self.push("ci/app", f"more{number}", 5 - number) for number in range(2)]
        self.check_lost_links_need_confirmation(images, "6 of all 11 tags")

    def test_a_leftover_tag_in_keep_tags_needs_confirmation(self):
        self.check_lost_links_need_confirmation(self.images[:1], "ci/app:t0", keep_tags=["t0"])

    def logged(self):
        return [tuple(line.split("\t")[1:]) for line in self.read("regha/gc-removed").splitlines()]

    def test_the_storage_lists_the_tags_that_the_last_runs_removed(self):
        self.run_gc(rules=LAST_2)
        removals = self.reghad.removals
        self.run_gc(rules=[Rule("ci/*", 1)], dry_run=True)
        self.run_gc(delete="ci/app")
        removals += [removal for removal in self.reghad.removals if removal.tag]
        self.assertEqual((self.logged(), len(removals)), (removals, 4))
        self.assertRegex(self.read("regha/gc-removed"), r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ\t")

    def test_the_list_of_removed_tags_drops_its_oldest_lines(self):
        self.store.put("regha/gc-removed", "".join(f"time\t{number:01018}\n" for number in range(4096)) + "incomplete")
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.logged(), [(f"{number:01018}",) for number in range(1, 4096)] + self.reghad.removals)

    def recorded(self):
        """{(tag, digest): (state, time of push)} of ci/app."""
        rows = [line.split("\t") for line in self.read("regha/gc-tags").splitlines()]
        return {(row[1], row[2].removeprefix("sha256:")): (row[3], int(row[4])) for row in rows if row[0] == "ci/app"}

    def test_the_record_keeps_removed_deleted_and_overwritten_tags(self):
        self.run_gc()
        before = self.recorded()
        self.store.tag(self.images[3], "t2", "ci/app")
        self.store.remove("repositories/ci/app/_manifests/tags/t1/current/link")
        self.run_gc(delete="ci/app", tags="t0")
        after = self.recorded()
        self.assertEqual([after[key] for key in sorted(before)], [(state, before[key][1]) for state, key in zip("EDOC", sorted(before))])
        self.assertEqual(after.keys() - before.keys(), {("t2", self.images[3])})
        self.push("ci/app", "t4", 1)
        self.run_gc(rules=[Rule("ci/*", 1)])
        requested = [line.split("\t")[1] for line in self.read("regha/gc-tags").splitlines() if line.endswith("\trequest")]
        self.assertEqual((requested, self.tags()), (["t0"], {"t4"}))

    def test_damaged_lines_of_the_record_are_skipped_and_a_newer_format_is_refused(self):
        self.run_gc()
        before, content = self.recorded(), self.read("regha/gc-tags")
        self.store.put("regha/gc-tags", content.replace("\tC\t", "\t\t", 6) + "ci/app\t../x\n" + "x" * 5000 + "\nci/app")
        self.run_gc()
        self.assertEqual(self.recorded(), before)
        self.store.put("regha/gc-tags", content.replace("regha-tags 1", "regha-tags 2"))
        self.changes_nothing("from a newer release", rules=LAST_2)

    def test_a_tag_is_kept_if_any_rule_keeps_it(self):
        self.run_gc(rules=[Rule("ci/*", 1), Rule("*/app", 0, 8.5 * DAY), Rule("ci/a??", keep_tags=("x", "t[0]"))])
        self.assertEqual(self.tags(), {"t0", "t2", "t3"})

    def test_young_tags_stay_and_future_tags_displace_none(self):
        self.push("ci/app", "future", -1)
        self.run_gc(rules=[Rule("ci/*", 3)], grace=9.5 * DAY)
        self.assertEqual(self.tags(), {"t1", "t2", "t3", "future"})
        self.changes_nothing(rules=[Rule("ci/*", 3)])
        self.changes_nothing(rules=[Rule("ci/*", 1)], grace=9.5 * DAY)
        self.assertEqual(self.reghad.tags_in_grace_period, 2)

    def test_tags_with_equal_timestamps_stay_together(self):
        self.set_times(lambda key: "/tags/t1/" in key or "/tags/t2/" in key, time.time() - 8 * DAY)
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.tags(), {"t1", "t2", "t3"})

    def test_indexes_stay_whole_and_signatures_go_with_their_image(self):
        children = [self.push("ci/app", None, 20) for _ in range(2)]
        def index(tag, *images):
            return self.store.manifest({"schemaVersion": 2, "mediaType": INDEX, "manifests": [*map(named, images)]}, tag, "ci/app")
        old = index("old", *children)
        referrer = self.push("ci/app", None, 20, subject={**named(old), "mediaType": IMAGE})
        signatures = [self.push("ci/app", f"sha256-{digest}.sig", 1) for digest in (old, self.images[3], "0" * 64)]
        index("new", children[0], self.images[0])
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.tags(), {"new", "t3", f"sha256-{self.images[3]}.sig", f"sha256-{'0' * 64}.sig"})
        self.assertEqual(self.is_stored(old, referrer, *children, *signatures, self.images[0]),
                         [False, False, True, False, False, True, True, True])

    def test_untagged_manifests_and_copies_without_a_rule_stay(self):
        pinned = self.push("ci/app", None, 50)
        self.store.put(revision(self.images[0], "prod"), f"sha256:{self.images[0]}")
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.is_stored(pinned, *self.images[:2]), [True, True, False])

    def test_a_signature_in_a_repository_without_a_rule_outlives_its_image(self):
        names = [f"sha256-{image}.sig" for image in self.images[:2]]
        signatures = self.push("signatures", names[0], 5), self.push("signatures", names[1], 0)
        self.changes_nothing(rules=LAST_2, dry_run=True)
        self.assertEqual({removal.repository for removal in self.reghad.removals}, {"ci/app"})
        for _ in range(2):
            self.run_gc(rules=LAST_2, untagged=1e-9)
            self.assertEqual((self.tags("signatures"), self.is_stored(*signatures)), (set(names), [True, True]))
            self.assertEqual(self.is_stored(*self.images[:2]), [False, True])  # a young signature keeps its image

    def test_a_tag_pushed_again_or_moved_before_its_deletion_stays(self):
        def push():
            self.store.tag(self.images[0], "t0", "ci/app")
            self.store.age = 30 * DAY  # the clock of one storage node is wrong
            self.store.tag(self.images[3], "t1", "ci/app")
        self.run_gc(rules=LAST_2, on=self.before_deleting(push))
        self.assertEqual((len(self.tags()), self.reghad.removals, self.is_stored(*self.images)), (4, [], [True, False, True, True]))

    def test_a_later_run_deletes_an_image_that_outlived_its_expired_tag(self):
        for number in (0, 1):
            self.store.age = 20 * DAY
            self.store.tag(self.images[number], f"pin{number}", "other")
        self.run_gc(rules=LAST_2)
        for key in [key for key in self.store.keys() if key.startswith("repositories/other/")]:
            self.store.remove(key)
        self.assertEqual((self.tags(), all(self.is_stored(*self.images))), ({"t2", "t3"}, True))
        self.store.age = DAY
        self.store.put(revision(self.images[1], "ci/app"), f"sha256:{self.images[1]}")  # pushed by digest since
        self.changes_nothing()
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.is_stored(*self.images[:2]), [False, True])

    def test_an_image_that_a_protected_tag_leaves_counts_as_untagged(self):
        rules = [Rule("ci/*", 2, keep_tags=("prod",))]
        self.store.age = 20 * DAY
        self.store.tag(self.images[0], "prod", "ci/app")
        self.run_gc(rules=rules)
        self.store.tag(self.images[3], "prod", "ci/app")
        time.sleep(1.1)  # the next run has a later time
        self.run_gc(rules=rules)
        self.assertEqual((self.tags(), self.is_stored(self.images[0])), ({"prod", "t2", "t3"}, [True]))
        time.sleep(1.1)
        self.run_gc(rules=rules, untagged=1e-9)
        self.assertEqual(self.is_stored(self.images[0]), [False])

    def test_over_half_of_all_tags_needs_confirmation(self):
        rules, garbage = [Rule("*", 2)], self.store.layer("garbage", "prod")
        self.changes_nothing("5 of all 9 tags", rules=rules)
        self.changes_nothing(rules=rules, dry_run=True)
        self.assertEqual((len(self.reghad.removals), "5 of all 9" in self.reghad.totals.warning), (5, True))
        self.run_gc(rules=rules, scheduled=True)
        self.assertEqual((self.reghad.removals, self.is_stored(garbage), "5 of all 9" in self.reghad.totals.warning), ([], [False], True))
        self.run_gc(rules=rules, confirm=True)
        self.assertEqual(self.tags("prod"), {"v3", "v4"})

    def test_a_copied_store_needs_confirmation_once(self):
        for reverse, age in ((True, 2 * DAY), (False, DAY)):
            for number, key in enumerate(sorted(self.store.keys(), reverse=reverse)):
                self.set_times(key.__eq__, time.time() - age + number)
            self.changes_nothing("seems to have reset", rules=[Rule("ci/*", 3)])
        self.run_gc(rules=[Rule("ci/*", 3)], confirm=True)
        self.run_gc(rules=LAST_2)
        self.assertEqual(len(self.tags()), 2)

    def test_a_repository_is_deleted_without_harm_to_others(self):
        nested, shared = self.push("ci/app/cache", "t", 5), self.push("ci/app", None, 5)
        self.store.tag(shared, "shared", "prod")
        self.push("ci/app", "young", 0)
        others = {key for key in self.store.keys() if key.startswith("repositories/") and not key.startswith("repositories/ci/app/_")}
        self.changes_nothing("no repository ci", delete="ci")
        self.changes_nothing(delete="ci/app", dry_run=True)
        announced = set(self.reghad.removals)
        self.run_gc(delete="ci/app", rules=[Rule("*", 1)])
        self.assertEqual({key for key in self.store.keys() if key.startswith("repositories/")}, others)
        self.assertEqual((self.is_stored(nested, shared, *self.images), len(announced)), ([True] * 2 + [False] * 4, 7))
        self.assertEqual(set(self.reghad.removals), announced)

    def test_named_tags_go_with_the_images_that_no_other_tag_needs(self):
        self.store.tag(self.images[1], "kept", "ci/app")
        young = self.push("ci/app", "t9", 0)
        self.changes_nothing("ci/app:v0 matches no tag", delete="ci/app", tags="v0")
        self.changes_nothing("add --grace", delete="ci/app", tags="t9")
        self.changes_nothing(delete="ci/app", tags="t0", dry_run=True)
        self.run_gc(delete="ci/app", tags="t[019]", rules=[Rule("*", 1)])
        self.assertEqual((self.tags(), len(self.tags("prod"))), ({"kept", "t2", "t3", "t9"}, 5))
        self.assertEqual(self.is_stored(*self.images, young), [False, True, True, True, True])
        self.assertEqual(({removal.reason for removal in self.reghad.removals}, self.reghad.tags_in_grace_period),
                         ({"deleted on request"}, 1))

    def test_a_given_grace_period_also_applies_to_uploads(self):
        for name, age in (("cut", DAY), ("running", 0)):
            self.store.age = age
            self.store.put(f"repositories/prod/_uploads/{name}/data", "12345")
        self.run_gc(grace_for_uploads=True)
        self.assertEqual({key.split("/")[3] for key in self.store.keys() if "_uploads" in key}, {"running"})

    def test_a_push_stops_the_deletion_of_its_repository(self):
        self.run_gc("a client pushed", delete="ci/app", on=self.before_deleting(lambda: self.store.tag(self.images[0], "back", "ci/app")))
        self.assertEqual((self.tags(), all(self.is_stored(*self.images))), ({"back", "t0", "t1", "t2", "t3"}, True))
        self.assertEqual(sum(key.startswith("repositories/ci/app/_layers") for key in self.store.keys()), 5)

    def test_an_empty_repository_goes_unless_it_is_in_use(self):
        for name, age in (("empty", DAY), ("young", 0), ("uploading", DAY), ("mounting", DAY)):
            self.store.age = age
            self.store.put(f"repositories/{name}/_layers/sha256/{self.images[0]}/link", f"sha256:{self.images[0]}")
        self.store.put("repositories/uploading/_uploads/1/startedat", "yesterday")
        mount = f"repositories/mounting/_layers/sha256/{self.images[0]}/link"
        self.run_gc(on=self.before_deleting(lambda: self.store.put(mount, f"sha256:{self.images[0]}")))
        self.assertEqual(self.reghad.usage.keys(), {"ci/app", "prod", "young", "uploading", "mounting"})
        self.assertFalse([key for key in self.store.keys() if "/empty/" in key])

    def test_a_push_by_digest_stops_the_deletion_of_its_repository(self):
        for number, image in enumerate(self.images):
            self.store.tag(image, f"copy{number}", "prod")
        link = revision(self.images[0], "ci/app")
        self.run_gc("a client pushed", delete="ci/app", on=self.before_deleting(lambda: self.store.put(link, f"sha256:{self.images[0]}")))
        self.assertIn(link, self.store.keys())

    def test_a_push_by_digest_stops_the_deletion_of_a_large_repository(self):
        for number in range(1001):
            self.store.put(f"repositories/ci/app/_layers/sha256/{number:064x}/link", f"sha256:{number:064x}")
        self.test_a_push_by_digest_stops_the_deletion_of_its_repository()

    def test_uploads_go_after_the_age_in_the_registry_configuration(self):
        for key, days in (("old/data", 8), ("old/hashstates/sha256/0", 8), ("resumed/startedat", 8), ("resumed/data", 3)):
            self.store.age = days * DAY
            self.store.put(f"repositories/prod/_uploads/{key}", "12345")
        self.changes_nothing(task="usage")
        self.assertEqual((self.reghad.totals.uploads, self.reghad.totals.upload_bytes), (1, 10))
        self.assertEqual(self.run_gc().closes, 0)
        self.assertEqual({key.split("/")[3] for key in self.store.keys() if "_uploads" in key}, {"resumed"})
        self.more_yaml = "  maintenance:\n    uploadpurging: {enabled: true, age: 48h, interval: 1h, dryrun: false}\n"
        self.run_gc()
        self.assertFalse([key for key in self.store.keys() if "_uploads" in key])


class InDirectory(AnyStore, unittest.TestCase):
    def make_store(self):
        return Folder(self.directory)

    def read(self, key):
        return (self.store.tree / key).read_text()

    def set_times(self, is_chosen, seconds):
        for key in filter(is_chosen, self.store.keys()):
            os.utime(self.store.tree / key, (seconds, seconds))

    def test_thousands_of_removed_tags_are_all_listed(self):
        self.store.age = 20 * DAY
        for number in range(3000):
            self.store.put(f"repositories/ci/app/_manifests/tags/old{number}/current/link", f"sha256:{self.images[3]}")
        self.run_gc(rules=[Rule("ci/*", 4)], confirm=True)
        self.assertEqual(sorted(line[:3] for line in self.logged()),
                         sorted(("ci/app", f"old{number}", f"sha256:{self.images[3]}") for number in range(3000)))

    def test_a_deleted_repository_leaves_no_directory(self):
        (self.store.tree / "repositories/left/over/_manifests/tags").mkdir(parents=True)
        self.run_gc(delete="ci/app")
        self.assertEqual(os.listdir(self.store.tree / "repositories"), ["prod"])

    def test_the_last_repository_can_be_deleted(self):
        self.push("prod", "young", 0)
        for name in ("ci/app", "prod"):
            self.run_gc(delete=name, confirm=True)
        self.run_gc(grace=1e-9)
        self.assertEqual(self.store.keys(), set())


class InBucket(AnyStore, unittest.TestCase):
    def make_store(self):
        bucket = Bucket()
        bucket.page = 1000
        self.addCleanup(bucket.server_close)
        self.addCleanup(bucket.shutdown)
        return bucket

    def read(self, key):
        return self.store.objects.get(key, ("",))[0]

    def set_times(self, is_chosen, seconds):
        for key in filter(is_chosen, self.store.keys()):
            self.store.objects[key] = self.store.objects[key][0], seconds

    def test_a_full_bucket_gets_the_list_of_removed_tags_once_there_is_room(self):
        def refuse_while_stored(image):
            self.store.fault = lambda *request: (request == ("PUT", "regha/gc-removed") and all(self.is_stored(image))
                                                 and error(507, "XMinioStorageFull"))
        refuse_while_stored(self.images[0])
        self.run_gc(rules=LAST_2)
        self.assertEqual({line[1] for line in self.logged()}, {"t0", "t1"})
        refuse_while_stored(self.images[3])
        self.run_gc(rules=[Rule("ci/*", 1)])
        self.assertEqual({line[1] for line in self.logged()}, {"t0", "t1"})

    def test_old_tags_stay_if_a_client_deletes_the_newer_ones(self):
        def delete_newest(verb, key):
            if (verb, key) == ("PUT", "regha/gc-untagged"):
                for name in [name for name in self.store.keys() if "/tags/t3/" in name]:
                    self.store.remove(name)
        self.store.fault = delete_newest
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.tags(), {"t1", "t2"})

    def test_old_tags_stay_if_a_newer_one_becomes_a_leftover_during_the_scan(self):
        self.store.fault = lambda *request: request == ("PUT", "regha/gc-untagged") and self.store.remove(revision(self.images[3], "ci/app"))
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.tags(), {"t1", "t2", "t3"})

    def test_a_tag_whose_revision_link_appears_after_the_listing_is_no_leftover(self):
        link = revision(self.images[3], "ci/app")
        for trigger in (("GET", link), ("PUT", "regha/gc-untagged")):
            hidden = {link: self.store.objects.pop(link)}
            self.store.fault = lambda *request: request == trigger and self.store.objects.update(hidden)
            self.run_gc()
            self.assertEqual((len(self.tags()), self.reghad.removals), (4, []))

    def test_a_failure_at_any_deletion_leaves_tags_whole_and_logged(self):
        initial = dict(self.store.objects)
        for limit in range(12):
            self.store.objects, count = dict(initial), itertools.count()
            self.store.fault = lambda verb, key: verb == "DELETE" and "regha/" not in key and next(count) >= limit and error(403, "Denied")
            self.run_gc("cannot be deleted", rules=LAST_2)
            self.run_gc(task="verify")
            self.assertEqual(self.reghad.offenders, [])
            self.store.fault = lambda verb, key: None
            self.run_gc(rules=LAST_2)
            self.assertEqual(self.is_stored(*self.images), [False, False, True, True])
            self.assertEqual({line[1] for line in self.logged()}, {"t0", "t1"})


class Rules(Fixture, unittest.TestCase):
    """What the rules mean. That does not depend on the kind of store."""
    make_store, read = InDirectory.make_store, InDirectory.read

    def expired(self, *rules, **job):
        self.changes_nothing(rules=rules, dry_run=True, **job)
        return {removal.tag for removal in self.reghad.removals if removal.tag}

    def tag(self, image, tag, days, repository="ci/app"):
        self.store.age = days * DAY
        self.store.tag(image, tag, repository)

    def index(self, tag, *images):
        return self.store.manifest({"schemaVersion": 2, "mediaType": INDEX, "manifests": [*map(named, images)]}, tag, "ci/app")

    def back_up(self):
        return {key: self.read(key) for key in self.store.keys()}

    def restore(self, backup, days):
        """Writes the missing objects, those of the oldest tag last."""
        missing = backup.keys() - self.store.keys()
        for number, key in enumerate(sorted(missing, key=lambda key: (key.startswith("blobs"), "/revisions/" in key, key), reverse=True)):
            self.store.age = days * DAY - number
            self.store.put(key, backup[key])

    def keep_file(self, content):
        (self.directory / "keep").write_bytes(content if isinstance(content, bytes) else content.encode())
        return str(self.directory / "keep")

    def test_keep_images_counts_digests_without_protected_tags(self):
        for name in ("latest", "sha-3"):
            self.tag(self.images[3], name, 6)
        self.push("ci/app", "v1", 5)
        self.assertEqual(self.expired(Rule("ci/*", 3, keep_tags=("v*",))), {"t0", "t1", "t2", "t3"})
        self.assertEqual(self.expired(Rule("ci/*", keep_images=2), Rule("ci/app", keep_tags=("v*",))), {"t0", "t1"})
        self.assertEqual(self.reghad.removals[0].reason, "retention: not among the newest 2 images, not in keep_tags")

    def test_a_rule_counts_and_removes_only_its_tags_in_its_repositories(self):
        for number in range(3):
            self.push("ci/app", f"pr-{number}", 5 - number)
        self.assertEqual(self.expired(Rule("*", 1, tags=("pr-*",))), {"pr-0", "pr-1"})
        self.assertEqual(self.expired(Rule("*", 1, tags=("pr-*",)), Rule("*", 3, tags=("x", "t?"))), {"pr-0", "pr-1", "t0"})
        self.assertEqual(self.expired(Rule("*", 4, excluded=("x", "ci/*"))), {"v0"})

    def test_tags_are_counted_per_prefix(self):
        for number, name in enumerate(("main-1", "fix-a-1", "fix-b-1", "main-2", "fix-a-2", "main-3")):
            self.push("ci/app", name, 6 - number / 2)
        self.assertEqual(self.expired(Rule("ci/*", keep_images=1, separator="-")), {"t0", "t1", "t2", "main-1", "main-2", "fix-a-1"})

    def test_a_rule_expires_what_a_moving_tag_leaves_behind(self):
        left, shared = self.push("ci/app", "main", 5), self.push("ci/app", "main", 4)
        self.store.put(revision(shared, "prod"), f"sha256:{shared}")
        newest, elsewhere = self.push("ci/app", "main", 3), self.push("prod", None, 3)
        self.changes_nothing(rules=[Rule("ci/*", untagged=DAY)])
        self.run_gc(rules=[Rule("ci/*", untagged=1e-9)])
        self.assertEqual((self.is_stored(left, shared, newest, elsewhere), len(self.tags())), ([False, True, True, True], 5))
        self.run_gc(rules=[Rule("ci/*", untagged=DAY)], untagged=1e-9)
        self.assertEqual(self.is_stored(shared, elsewhere), [True, False])

    def test_the_keep_file_protects_tags_and_digests(self):
        untagged, rule = self.push("ci/app", None, 50), Rule("ci/*", 1)
        t1 = f"sha256:{self.images[1]}"
        for content in (f"ci/app:t0\n{t1}\n", f"\ufeff# running\r\nlocalhost/ci/app:t0 # old\r\n\r\nci/app@{t1}", f"# running\rci/app:t0\r@{t1}\r",
                        f'"10.0.0.1:5000/ci/app:t0","docker-pullable://[fd00::1]:5000/ci/app:gone@{t1}" docker.io/library/nginx prod:t2'):
            self.assertEqual(self.expired(rule, keep_file=self.keep_file(content)), {"t2"}, content)
        path = self.keep_file(f"ci/app:t0 ci/app@sha256:{untagged}")
        for _ in range(2):
            self.run_gc(rules=[rule], keep_file=path, untagged=1e-9)
        self.assertEqual((self.tags(), self.is_stored(untagged)), ({"t0", "t3"}, [True]))
        self.changes_nothing("gc.keep_file lists ci/app:t0", keep_file=path, delete="ci/app", tags="t*")
        self.changes_nothing("gc.keep_file lists ci/app@", keep_file=self.keep_file(f"sha256:{untagged}"), delete="ci/app")

    def test_nothing_is_deleted_without_a_valid_keep_file(self):
        self.store.layer("garbage", "prod")
        self.changes_nothing("/missing cannot be opened", rules=LAST_2, keep_file=str(self.directory / "missing"), scheduled=True)
        self.changes_nothing(task="usage", keep_file=str(self.directory / "missing"))
        for content, reason in ((" \n", "is empty"), ("ci/app:t0".encode("utf-16"), "not ASCII or UTF-8"), ("# a\nt0", '"t0" in line 2'),
                                ("ci/app:t*", "line 1"), ("sha256:12ab", "line 1"), (f"ci/app@sha256:{self.images[0][:40]}", "line 1")):
            self.changes_nothing(reason, rules=LAST_2, keep_file=self.keep_file(content), confirm=True)

    def test_a_promoted_image_stays_until_every_repository_has_released_it(self):
        self.store.put(revision(self.images[0], "prod"), f"sha256:{self.images[0]}")
        self.tag(self.images[1], "copy", 5, "ci/other")
        rules = [*LAST_2, Rule("prod", keep_tags=("*",))]
        for _ in range(2):
            self.run_gc(rules=rules)
        self.assertEqual((self.tags(), self.is_stored(*self.images[:2])), ({"t2", "t3"}, [True, True]))
        for number in range(2):
            self.push("ci/other", f"new{number}", 2 + number)
        self.run_gc(rules=rules)
        self.assertEqual(self.is_stored(*self.images[:2]), [True, False])

    def test_replaced_signatures_and_indexes_of_referrers_go_with_their_image(self):
        def sign(image):
            referrers = [self.push("ci/app", None, 5, subject={**named(image), "mediaType": IMAGE}) for _ in range(2)]
            return [image, *referrers, self.index(None, referrers[0]), self.index(f"sha256-{image}", *referrers),
                    *(self.push("ci/app", f"sha256-{image}.sig", 5) for _ in range(2))]
        old, new = sign(self.images[0]), sign(self.images[3])
        self.run_gc(rules=LAST_2)
        self.assertEqual((any(self.is_stored(*old)), all(self.is_stored(*new))), (False, True))

    def test_deleting_the_tags_of_an_index_frees_what_no_other_tag_needs(self):
        attestation = self.push("ci/app", None, 5)
        parts = self.index("all", *self.images[:2], attestation), attestation, *self.images[:2]
        self.run_gc(delete="ci/app", tags="t0")
        self.assertLess({revision(part, "ci/app") for part in parts}, self.store.keys())
        report = self.run_gc(delete="ci/app", tags="all")
        self.assertEqual((self.is_stored(*parts), report.deleted), ([False, False, False, True], 5))

    def sign_elsewhere(self, image, days=5):
        """Like cosign 3 with COSIGN_REPOSITORY."""
        referrer = self.push("signatures", None, days, subject=named(image))
        self.store.manifest({"schemaVersion": 2, "mediaType": INDEX, "manifests": [named(referrer)]}, f"sha256-{image}", "signatures")
        return referrer

    def test_a_referrer_elsewhere_keeps_its_image_until_the_rule_is_confirmed(self):
        referrers = [self.sign_elsewhere(image, days) for image, days in zip(self.images, (5, 0, 5))]
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.is_stored(*self.images), [True] * 4)
        self.run_gc(rules=LAST_2, confirm=True)
        self.assertEqual(self.is_stored(*self.images), [False, True, True, True])
        self.run_gc(delete="ci/app", tags="t2")
        self.assertEqual(self.is_stored(*self.images), [False, True, False, True])
        self.assertEqual((self.is_stored(*referrers), len(self.tags("signatures"))), ([True] * 3, 3))

    def test_a_referrer_elsewhere_goes_with_its_image_if_a_rule_applies_there(self):
        referrers = [*map(self.sign_elsewhere, self.images)]
        self.run_gc(rules=[*LAST_2, Rule("signatures", 1)])
        self.assertEqual(self.is_stored(*self.images, *referrers), [False, False, True, True] * 2)

    def test_a_rule_that_was_meant_to_protect_needs_confirmation(self):
        self.changes_nothing('the rule for "*" keeps only its keep_tags, so 1 of the 5 tags of prod', rules=[Rule("ci/*", 9), Rule("*", keep_tags=("v[1-4]",))])
        self.changes_nothing("4 of the 4 tags of ci/app", rules=[Rule("ci/*", keep_tags=("latest",))])
        self.run_gc(rules=[Rule("ci/*", keep_tags=("t3",)), Rule("prod", 9)])
        self.assertEqual(self.tags(), {"t3"})

    def test_a_regular_expression_that_matches_nothing_needs_confirmation(self):
        for rules in ([Rule("ci/*", 3, keep_tags=("x", "t.*"))], [Rule("*", 4, excluded=("pro.*",))], [*LAST_2, Rule("ci/.*", 9)]):
            self.changes_nothing("looks like a regular expression", rules=rules)
        self.push("ci/app", "rc.1", 20)
        self.run_gc(rules=[Rule("ci/*", 3, keep_tags=("rc.*", "v1.*", "v*.*.*"))])
        self.assertEqual(self.tags(), {"rc.1", "t1", "t2", "t3"})

    def test_confirmed_rules_keep_running_until_they_change(self):
        def push_builds(day):
            for number in range(12):
                self.push("ci/app", f"day{day}-{number}", 6 - day - number / 100)
        rules = [*LAST_2, Rule("ci/app", keep_tags=("day0-*",))]
        self.run_gc(rules=rules, confirm=True)
        push_builds(1)
        self.run_gc(rules=[Rule("prod", 4), *reversed(rules)], scheduled=True)
        self.assertEqual((self.tags(), self.reghad.totals.warning), ({"day1-10", "day1-11"}, ""))
        push_builds(2)
        self.run_gc(rules=[*rules, Rule("prod", keep_tags=("v.*",))], scheduled=True)
        self.assertEqual((len(self.tags()), len(self.tags("prod")), "v.*" in self.reghad.totals.warning), (2, 4, True))
        push_builds(3)
        self.changes_nothing("12 of all 18 tags", rules=LAST_2)

    def push_busy_day(self, repository, days=5):
        for number in range(20):
            self.push(repository, f"v{days}-{number}", days - number / 100)

    def test_rules_are_confirmed_before_their_repositories_exist(self):
        rules = [Rule("new/*", 2), Rule("prod", 9)]
        self.changes_nothing(rules=rules, confirm=True)
        self.changes_nothing(rules=rules, scheduled=True)
        self.push_busy_day("new/b")
        for quiet in ("new/a", "new/c"):
            self.push(quiet, "v1", 4.5)
        self.run_gc(rules=rules, scheduled=True)
        self.assertEqual((len(self.tags("new/b")), self.reghad.totals.warning), (2, ""))
        self.push_busy_day("new/b", 4)
        self.run_gc(rules=[rules[0], Rule("prod", 8)], scheduled=True)
        self.assertEqual((len(self.tags("new/b")), self.reghad.totals.warning), (2, ""))

    def test_an_early_confirmation_covers_no_other_list_of_rules(self):
        rules = [Rule("new/*", 2), Rule("new/*", 50)]
        self.changes_nothing(rules=rules, confirm=True)
        self.changes_nothing(rules=rules[:1], confirm=True, dry_run=True)
        self.run_gc(rules=rules[:1], confirm=True, delete="prod", tags="v0")
        self.push_busy_day("new/app")
        self.changes_nothing("18 of all 28 tags", rules=rules[:1])

    def test_an_early_confirmation_covers_no_mistaken_pattern(self):
        rules = [Rule("new/*", 2, keep_tags=("v.*",))]
        self.changes_nothing(rules=rules, confirm=True)
        self.push("new/app", "v1", 6)
        self.changes_nothing(rules=rules, scheduled=True)
        self.push_busy_day("new/app")
        self.changes_nothing("looks like a regular expression", rules=rules)

    def test_a_rule_that_has_worked_is_not_confirmed(self):
        self.run_gc(rules=LAST_2, scheduled=True)
        self.push_busy_day("ci/app")
        self.changes_nothing("20 of all 27 tags", rules=LAST_2)

    def test_images_that_are_pushed_again_are_the_newest(self):
        images = [*self.images, *(self.push("ci/app", f"t{number}", 10 - number) for number in range(4, 7))]
        for days, order in ((3, range(6, -1, -1)), (2, range(7))):
            for position, number in enumerate(order):
                self.tag(images[number], f"t{number}", days - position / 100)
            self.assertEqual((self.expired(Rule("ci/*", 6)), self.reghad.totals.warning), ({f"t{order[0]}"}, ""))
            self.run_gc()

    def test_a_move_does_not_change_the_order(self):
        self.run_gc()
        backup = self.back_up()
        for directory in ("blobs", "repositories"):
            shutil.rmtree(self.store.tree / directory)
        self.restore(backup, 2)
        self.push("ci/app", "t4", 1)
        for _ in range(2):
            self.run_gc(rules=[Rule("ci/*", 3)])
            self.assertEqual(self.tags(), {"t2", "t3", "t4"})

    def remove_and_restore(self):
        self.run_gc()
        backup, record = self.back_up(), self.read("regha/gc-tags")
        for number in (4, 5):
            self.push("ci/app", f"t{number}", 10 - number)
        self.run_gc(rules=LAST_2)
        self.restore(backup, 3)
        return record

    def test_tags_that_return_displace_none_and_stay_like_new_ones(self):
        self.remove_and_restore()
        self.changes_nothing(rules=LAST_2)
        for number in (6, 7):
            self.push("ci/app", f"t{number}", 8 - number)
        self.run_gc(rules=LAST_2, confirm=True)
        self.assertEqual(self.tags(), {"t6", "t7"})

    def test_a_scheduled_run_spares_restored_tags(self):
        self.store.put("regha/gc-tags-restored", self.remove_and_restore())
        self.changes_nothing(rules=LAST_2, scheduled=True)
        self.assertFalse((self.store.tree / "regha/gc-tags-restored").exists())
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.tags(), {"t4", "t5"})

    def test_the_record_of_a_backup_replaces_a_lost_one(self):
        self.store.put("regha/gc-tags-restored", self.remove_and_restore())
        self.store.remove("regha/gc-tags")
        self.assertEqual(self.expired(*LAST_2), {"t0", "t1", "t2", "t3"})

    def test_tags_that_were_lost_and_restored_between_two_runs_displace_none(self):
        self.run_gc()
        backup = self.back_up()
        shutil.rmtree(self.store.tree / "repositories/ci/app/_manifests/tags/t0")
        self.restore(backup, 2)
        self.store.put("regha/gc-tags-restored", self.read("regha/gc-tags"))
        self.assertEqual(self.expired(*LAST_2), {"t1"})
