#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Retention, deletion of repositories and removal of uploads, by regha-gc alone. Usage: BIN [TEST]"""
import itertools
import os
import pathlib
import shutil
import sys
import tempfile
import time
import unittest

from pretended import DAY, IMAGE, INDEX, Bucket, Folder, Reghad, Rule, data, error, named, revision

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve() / "regha-gc"
LAST_2 = [Rule("ci/*", 2)]


class AnyStore:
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
        self.assertIn(reason, report.reason)
        self.assertEqual(bool(reason), bool(report.reason), report.reason)
        return report

    def changes_nothing(self, reason="", **job):
        before = self.store.keys()
        report = self.run_gc(reason, **job)
        self.assertEqual(self.store.keys(), before)
        return report

    def at_pause(self, number, action):
        def close():
            self.store.age = 0
            if self.reghad.orders.count("close") == number:
                action()
        return {"close": close}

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

    def test_a_tag_pushed_again_or_moved_before_the_pause_stays(self):
        def push():
            self.store.tag(self.images[0], "t0", "ci/app")
            self.store.age = 30 * DAY  # the clock of one storage node is wrong
            self.store.tag(self.images[3], "t1", "ci/app")
        self.run_gc(rules=LAST_2, on=self.at_pause(1, push))
        self.assertEqual((len(self.tags()), self.reghad.removals, all(self.is_stored(*self.images))), (4, [], True))

    def test_an_image_tagged_after_its_tag_was_removed_stays(self):
        self.run_gc(rules=LAST_2, on=self.at_pause(2, lambda: self.store.tag(self.images[0], "t0", "ci/app")))
        self.assertEqual((self.tags(), self.is_stored(*self.images[:2])), ({"t0", "t2", "t3"}, [True, False]))

    def test_the_next_run_finishes_an_interrupted_one(self):
        self.run_gc("refused", rules=LAST_2, on={"close": lambda: "refused" if "open" in self.reghad.orders else None})
        self.assertEqual((self.tags(), all(self.is_stored(*self.images))), ({"t2", "t3"}, True))
        self.store.age = DAY
        self.store.put(revision(self.images[1], "ci/app"), f"sha256:{self.images[1]}")  # pushed by digest since
        self.changes_nothing()
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.is_stored(*self.images[:2]), [False, True])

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
        self.assertEqual((self.is_stored(nested, shared, *self.images), len(announced)), ([True] * 2 + [False] * 4, 6))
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
        self.run_gc("a client pushed", delete="ci/app", on=self.at_pause(2, lambda: self.store.tag(self.images[0], "back", "ci/app")))
        self.assertEqual((self.tags(), all(self.is_stored(*self.images))), ({"back"}, True))
        self.assertEqual(sum(key.startswith("repositories/ci/app/_layers") for key in self.store.keys()), 5)

    def test_an_empty_repository_goes_unless_it_is_in_use(self):
        for name, age in (("empty", DAY), ("young", 0), ("uploading", DAY), ("mounting", DAY)):
            self.store.age = age
            self.store.put(f"repositories/{name}/_layers/sha256/{self.images[0]}/link", f"sha256:{self.images[0]}")
        self.store.put("repositories/uploading/_uploads/1/startedat", "yesterday")
        mount = f"repositories/mounting/_layers/sha256/{self.images[0]}/link"
        self.run_gc(on=self.at_pause(1, lambda: self.store.put(mount, f"sha256:{self.images[0]}")))
        self.assertEqual(self.reghad.usage.keys(), {"ci/app", "prod", "young", "uploading", "mounting"})
        self.assertFalse([key for key in self.store.keys() if "/empty/" in key])

    def test_an_upload_that_starts_during_the_run_keeps_its_empty_repository(self):
        link = f"repositories/empty/_layers/sha256/{self.images[0]}/link"
        self.store.put(link, f"sha256:{self.images[0]}")
        self.run_gc(on=self.at_pause(1, lambda: self.store.put("repositories/empty/_uploads/1/startedat", "now")))
        self.assertEqual((link in self.store.keys(), self.reghad.removals), (True, []))

    def test_a_push_by_digest_stops_the_deletion_of_its_repository(self):
        for number, image in enumerate(self.images):
            self.store.tag(image, f"copy{number}", "prod")
        link = revision(self.images[0], "ci/app")
        self.run_gc("a client pushed", delete="ci/app", on=self.at_pause(1, lambda: self.store.put(link, f"sha256:{self.images[0]}")))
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
            if (verb, key) == ("PUT", "regha/gc-retention"):
                for name in [name for name in self.store.keys() if "/tags/t3/" in name]:
                    self.store.remove(name)
        self.store.fault = delete_newest
        self.run_gc(rules=LAST_2)
        self.assertEqual(self.tags(), {"t1", "t2"})

    def test_a_failure_at_any_deletion_leaves_tags_whole_and_logged(self):
        initial = dict(self.store.objects)
        for limit in range(12):
            self.store.objects, count = dict(initial), itertools.count()
            self.store.fault = lambda verb, key: verb == "DELETE" and "regha/" not in key and next(count) >= limit and error(403, "Denied")
            self.run_gc("cannot be deleted", rules=LAST_2)
            self.assertLessEqual({"t0", "t1", "t2", "t3"} - self.tags(), {removal.tag for removal in self.reghad.removals})
            self.assertEqual(self.logged(), self.reghad.removals)
            self.run_gc(task="verify")
            self.assertEqual(self.reghad.offenders, [])
            self.store.fault = lambda verb, key: None
            self.run_gc(rules=LAST_2)
            self.assertEqual(self.is_stored(*self.images), [False, False, True, True])


unittest.main()
