# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-gc on a bucket in which a push, a crash or a stop happens at each of its deletions."""

import contextlib
import pathlib
import tempfile
import unittest

import pytest

from paths import PROGRAMS
from supervisord.gc.pretended import DAY, Bucket, Reghad, Rule, data, error, named, revision

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
OWN_FILES = ("regha/gc-journal/", "regha/gc-trash/", "regha/gc-deleted/")


def tag_key(tag, repository="a/b"):
    return f"repositories/{repository}/_manifests/tags/{tag}/current/link"


def layer_key(digest, repository="a/b"):
    return f"repositories/{repository}/_layers/sha256/{digest}/link"


class Races(unittest.TestCase):
    """a/b:old expires, and has a signature tag and a referrer. a/b:kept stays."""

    def setUp(self):
        self.store = store = Bucket()
        self.addCleanup(lambda: (store.shutdown(), store.server_close()))
        store.page = 1000
        self.config = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "config.yml")
        self.config.write_text(store.yaml)
        self.kept = store.image(store.layer("kept"), tag="kept")
        self.kept_keys = store.keys()
        self.layer = store.layer("old")
        self.image = store.image(self.layer, tag="old")
        self.image_keys = sorted(store.keys() - self.kept_keys)
        self.signature = store.image(store.layer("signature"), tag=f"sha256-{self.image}.sig")
        self.referrer = store.image(store.layer("referrer"), subject=named(self.image))
        self.content = store.objects[data(self.image)][0]
        self.initial = dict(store.objects)
        store.age = 0

    def reset(self):
        self.store.objects, self.store.fault = dict(self.initial), lambda verb, key: None

    def collect(self, **job):
        self.reghad = Reghad([PROGRAM, "serve", self.config])
        report = None
        with contextlib.suppress(ConnectionError):
            report = self.reghad.run(**{"settle": 0.01, **job})
        self.reghad.process.wait()
        self.store.finish_abandoned_requests()
        return report

    def expire(self, **job):
        return self.collect(rules=[Rule("a/b", keep_tags=["kept"])], confirm=True, **job)

    def before_deletion_of(self, key, action):
        """The action may return a response, which then replaces the deletion."""
        pending = [action]
        self.store.fault = lambda *request: pending.pop()() if request == ("DELETE", key) and pending else None
        return pending

    def push(self, tag=None, repository="a/b"):
        """Pushes the old image as a registry does: it uploads what is missing, and writes no data that exists."""
        store = self.store
        if not {layer_key(self.layer, repository), data(self.layer)} <= store.objects.keys():
            store.put(layer_key(self.layer, repository), f"sha256:{self.layer}")
        for key, content in ((data(self.layer), "old"), (data(self.image), self.content)):
            if key not in store.objects:
                store.put(key, content)
        store.put(revision(self.image, repository), f"sha256:{self.image}")
        if tag:
            store.tag(self.image, tag, repository)

    def assert_whole(self, tag=None, repository="a/b"):
        expected = {
            data(self.layer): "old",
            data(self.image): self.content,
            layer_key(self.layer, repository): f"sha256:{self.layer}",
            revision(self.image, repository): f"sha256:{self.image}",
        } | ({tag_key(tag, repository): f"sha256:{self.image}"} if tag else {})
        self.assertEqual({key: self.store.objects.get(key, [None])[0] for key in expected}, expected)
        self.assertLessEqual(self.kept_keys, self.store.keys())

    def own_files(self):
        return [key for key in self.store.objects if key.startswith(OWN_FILES)]

    def test_without_a_race_everything_goes(self):
        report = self.expire()
        self.assertEqual((report.reason, self.store.keys(), self.own_files()), ("", self.kept_keys, []))
        self.assertEqual((report.deleted, self.reghad.restored_keys), (6, 0))

    def test_a_push_just_before_each_deletion(self):
        for key in self.image_keys:
            for tag, repository in (("old", "a/b"), (None, "a/b"), ("new", "other")):
                print(f"{key=} {tag=}")
                self.reset()
                pending = self.before_deletion_of(key, lambda t=tag, r=repository: self.push(t, r))
                self.assertEqual((self.expire().reason, pending, self.own_files()), ("", [], []))
                self.assert_whole(tag, repository)

    def test_a_push_just_before_each_deletion_of_a_leftover_tag(self):
        for key in (key for key in self.image_keys if "/tags/" in key):
            print(f"{key=}")
            self.reset()
            self.store.remove(revision(self.image))
            pending = self.before_deletion_of(key, lambda: self.push("old"))
            self.assertEqual((self.collect().reason, pending), ("", []))
            self.assert_whole("old")

    def test_a_tag_that_is_moved_just_before_its_deletion_keeps_the_new_image(self):
        self.before_deletion_of(tag_key("old"), lambda: self.store.tag(self.kept, "old"))
        self.assertEqual(self.expire().reason, "")
        self.assertEqual(self.store.objects[tag_key("old")][0], f"sha256:{self.kept}")
        self.assertNotIn(data(self.layer), self.store.objects)

    def test_a_tag_that_is_pushed_during_its_removal_stays_in_the_next_run(self):
        for key in (key for key in self.image_keys if "/tags/" in key):
            print(f"{key=}")
            self.reset()
            self.before_deletion_of(key, lambda: self.push("old"))
            self.assertEqual((self.expire().reason, self.expire().reason), ("", ""))
            self.assert_whole("old")

    def test_a_push_that_the_repair_of_a_tag_overwrites(self):
        def fault(verb, key):
            if key == tag_key("old") and verb == "DELETE":
                self.store.age = 5
                self.push("old")
            elif key == tag_key("old") and verb == "PUT" and self.store.age:
                self.store.age = 0
                self.store.tag(self.kept, "old")

        self.store.fault = fault
        self.assertEqual(self.expire().reason, "")
        self.assertEqual(self.store.objects[tag_key("old")][0], f"sha256:{self.kept}")

    def test_a_revived_image_keeps_its_signature_and_its_referrer(self):
        self.before_deletion_of(revision(self.image), self.push)
        self.assertEqual(self.expire().reason, "")
        missing = self.initial.keys() - self.store.keys()
        self.assertEqual({key for key in missing if "/index/" not in key}, {tag_key("old")})

    def kill(self):
        self.reghad.process.kill()

    def test_a_crash_at_each_deletion_is_finished_by_the_next_collector(self):
        for key in self.image_keys:
            print(f"{key=}")
            self.reset()
            self.before_deletion_of(key, self.kill)
            self.expire()
            self.assertEqual((self.reghad.process.returncode, "end" in self.reghad.orders), (-9, False))
            self.assertEqual((self.collect(task="verify").reason, self.reghad.offenders), ("", []))
            self.assertEqual(self.collect(dry_run=True).reason, "")
            self.assertEqual((self.collect(task="resume").reason, self.reghad.orders[-1]), ("", "end"))
            self.assertEqual((self.store.keys(), self.own_files()), (self.kept_keys, []))

    def test_a_removal_that_begins_during_a_verification_is_no_damage(self):
        self.before_deletion_of(revision(self.image), self.kill)
        self.expire()
        half_removed = self.store.objects
        self.reset()
        self.store.fault = lambda verb, key: (
            verb == "GET" and key.endswith("/data") and setattr(self.store, "objects", half_removed)
        )
        self.assertEqual((self.collect(task="verify").reason, self.reghad.offenders), ("", []))
        self.assertIs(self.store.objects, half_removed)

    def test_a_push_and_a_crash_at_each_deletion(self):
        for key in self.image_keys:
            print(f"{key=}")
            self.reset()
            self.before_deletion_of(key, lambda: self.push("old") or self.kill())
            self.expire()
            self.assertEqual(self.collect(task="resume").reason, "")
            self.assert_whole("old")

    def test_a_key_whose_deletion_was_not_answered_is_written_although_it_is_listed(self):
        for key in (data(self.image), layer_key(self.layer), data(self.layer)):
            print(f"{key=}")
            self.reset()
            self.before_deletion_of(key, lambda: self.push("new") or (504, "of a gateway"))
            self.assertIn("cannot be deleted", self.expire().reason)
            self.store.asked.clear()
            self.assertEqual(self.collect(task="resume").reason, "")
            self.assertTrue({("PUT", key), ("COPY", key)} & set(self.store.asked))
            self.assert_whole("new")

    def test_a_deletion_that_libcurl_has_repeated_may_still_take_effect(self):
        def push_and_break_connection():
            self.push("new")
            raise ConnectionAbortedError

        self.before_deletion_of(key := data(self.layer), push_and_break_connection)
        self.assertIn("cannot be deleted", self.expire().reason)
        self.store.remove(key)  # The first transmission arrives.
        self.assertEqual(self.collect(task="resume").reason, "")
        self.assert_whole("new")

    def test_a_repeated_write_of_a_tag_undoes_no_push(self):
        """The first transmission arrives with the collector's next request for the lease, after a client's push."""
        steps = ["break the connection", "arrive"]

        def fault(verb, key):
            if key == tag_key("old") and verb == "DELETE":
                self.store.age = 5
                self.push("old")
            elif key == tag_key("old") and verb == "PUT" and len(steps) == 2:
                steps.pop(0)
                raise ConnectionAbortedError

        def arrive():
            with self.store.lock:
                if steps == ["arrive"] and tag_key("old") in self.store.objects:
                    steps.pop()
                    self.store.age = 0
                    self.store.tag(self.kept, "old")
                    self.store.put(tag_key("old"), f"sha256:{self.image}")

        self.store.fault = fault
        self.assertEqual((self.expire(settle=2.5, on={"lease": arrive}).reason, steps), ("", []))
        self.assertEqual(self.store.objects[tag_key("old")][0], f"sha256:{self.kept}", "lost image")

    def test_a_stop_rolls_the_removal_of_links_back(self):
        stop = {
            "lease": lambda: data(self.image) not in self.store.objects and not self.reghad.restored_keys and "stop"
        }
        self.assertEqual((self.expire(on=stop).reason, self.reghad.removals), ("stop", []))
        self.assertEqual([key for key in self.initial.keys() - self.store.keys() if "/index/" not in key], [])
        self.assertEqual(self.reghad.orders[-1], "end")

    def test_a_new_manifest_that_cannot_be_read_rolls_back(self):
        self.before_deletion_of(data(self.layer), lambda: self.store.manifest("{", repository="c") and None)
        self.assertIn("is not JSON", self.expire().reason)
        self.assertIn(data(self.layer), self.store.objects)

    def test_a_push_by_digest_keeps_a_repository_whose_image_exists_elsewhere(self):
        self.store.age = DAY
        self.push("v1", "copy")
        self.store.age = 0
        self.before_deletion_of(revision(self.image, "copy"), lambda: self.push(None, "copy"))
        self.assertIn("the repository was kept", self.collect(delete="copy").reason)
        self.assert_whole("v1", "copy")

    def test_the_last_repository_can_be_deleted_with_an_undo_period(self):
        self.assertEqual(self.collect(delete="a/b", confirm=True, keep_deleted=DAY).reason, "")
        self.assertEqual({key.split("/")[0] for key in self.store.objects}, {"blobs", "regha"})
        self.assertEqual((self.collect(keep_deleted=DAY).reason, self.reghad.undoable), ("", 4))
        self.assertEqual((self.collect().reason, self.store.keys(), self.own_files()), ("", set(), []))

    def test_data_stays_for_the_undo_period(self):
        self.assertEqual((self.expire(keep_deleted=DAY, dry_run=True).garbage, self.reghad.undoable), (3, 3))
        self.assertEqual((self.expire(keep_deleted=DAY).deleted, self.reghad.undoable), (3, 3))
        self.assertEqual((self.collect(keep_deleted=DAY).deleted, len(self.own_files())), (0, 1))
        (record,) = self.own_files()
        self.store.age = 2 * DAY
        self.store.put(record, self.store.objects[record][0])
        self.assertEqual(self.collect(keep_deleted=DAY).deleted, 3)
        self.assertEqual((self.store.keys(), self.own_files()), (self.kept_keys, []))

    def test_a_full_store_deletes_nothing_that_could_not_be_undone(self):
        self.store.fault = lambda verb, key: verb in ("PUT", "COPY") and error(403, "QuotaExceeded")
        self.assertIn("--keep-deleted 0", self.expire(keep_deleted=DAY).reason)
        self.assertEqual(self.store.keys(), self.initial.keys())
        self.assertEqual((self.expire().reason, self.store.keys()), ("", self.kept_keys))

    def test_a_blob_that_cannot_be_copied_does_not_keep_the_others(self):
        self.store.fault = lambda verb, key: verb == "COPY" and self.layer in key and error(500, "InternalError")
        self.assertEqual((self.expire().reason, self.store.keys()), ("", self.kept_keys | {data(self.layer)}))
        self.assertIn("--remove-unreadable", self.reghad.offenders[0].remedy)

    def test_a_push_to_a_repository_that_becomes_empty_revives_no_tag(self):
        self.before_deletion_of(tag_key("old"), lambda: self.store.image(self.store.layer("new"), tag="new") and None)
        self.assertEqual(self.collect(rules=[Rule("a/b", keep_tags=["new"])], confirm=True).reason, "")
        self.assertEqual([key for key in self.store.objects if "/current/" in key], [tag_key("new")])

    def test_a_referrer_that_is_pushed_after_a_crash_keeps_its_subject(self):
        self.before_deletion_of(revision(self.image), self.kill)
        self.expire()
        self.store.image(self.store.layer("late"), subject=named(self.image))
        self.assertEqual(self.collect(task="resume").reason, "")
        self.assert_whole()

    def test_a_repair_does_not_finish_a_removal_while_a_manifest_is_unreadable(self):
        self.before_deletion_of(data(self.layer), self.kill)
        self.expire()
        self.store.put(revision(late := self.store.blob(self.content + " "), "c"), f"sha256:{late}")
        self.store.fault = lambda *request: request == ("GET", data(late)) and error(403, "AccessDenied")
        self.collect(task="verify", repair=True)
        self.assertIn(data(self.layer), self.store.objects)

    def test_a_damaged_record_blocks_a_run_only_within_its_undo_period(self):
        self.expire(keep_deleted=DAY)
        (record,) = self.own_files()
        self.store.put(record, self.store.objects[record][0][:30])
        self.assertIn(f"{record} is damaged", self.collect(keep_deleted=DAY).reason)
        self.assertEqual(self.collect(task="verify", keep_deleted=DAY).reason, "")
        self.assertEqual((self.collect().reason, self.store.keys(), self.own_files()), ("", self.kept_keys, []))
