#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-gc alone: it deletes exactly the garbage, and nothing when a condition of its safety is broken. Usage: BIN [TEST]"""
import fcntl
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

from pretended import DAY, IMAGE, SECRET, Bucket, Folder, Reghad, data, error, named, revision

PROGRAM = pathlib.Path(sys.argv.pop(1)).resolve() / "regha-gc"
LOCK = "regha/gc-lock"


class Either:
    """One tagged image and one layer that is garbage, in a store of either kind."""

    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)
        self.store = store = self.make_store()
        self.image = store.image(store.layer("config"), store.layer("layer"), tag="latest")
        self.garbage = store.layer("garbage")

    def collect(self, environment=None, verb="serve", status=0, **job):
        (self.folder / "config.yml").write_text(self.store.yaml)
        before = self.store.keys()
        self.reghad = Reghad([PROGRAM, verb, self.folder / "config.yml"], environment)
        report = self.reghad.run(**job)
        self.gone = before - self.store.keys()
        self.assertEqual(self.reghad.process.returncode, status)
        self.assertNotIn(SECRET, report.reason)
        return report

    def deletes(self, *digests, **job):
        expected = {key for key in self.store.keys() if any(digest in key for digest in digests)}
        report = self.collect(**job)
        self.assertEqual((report.reason, self.gone, report.deleted), ("", expected, len(digests)))
        return report

    def refuses(self, words, **job):
        report = self.collect(**job)
        self.assertEqual((self.gone, report.has_deleted), (set(), False))
        self.assertIn(words, report.reason)
        self.assertEqual(self.reghad.orders.count("close"), self.reghad.orders.count("open"))

    def at_close(self, action, age=0):
        """Done at the last moment before the nodes are closed."""
        def close():
            self.store.age = age
            action()
        return {"close": close}

    def see_untagged(self):
        """A collection notes them, and the store's clock goes on."""
        report, then = self.deletes(self.garbage, untagged=1e-9), time.time()
        while int(time.time() - 0.02) <= int(then):
            time.sleep(0.02)
        return report

    def test_garbage_goes_only_between_keep_and_open(self):
        self.store.put("repositories/a/b/_uploads/1/data", "under way")
        there = []
        look = lambda: there.append(data(self.garbage) in self.store.keys())
        self.assertEqual(self.deletes(self.garbage, on={"keep": look, "open": look}).deleted_bytes, len("garbage"))
        self.assertEqual(there, [True, False])
        self.assertEqual(self.deletes().closes, 0)

    def test_dry_run(self):
        report = self.deletes(dry_run=True)
        self.assertEqual((report.garbage, report.stored, set(self.reghad.orders)), (1, 4, {"ask"}))

    def test_readonly(self):
        self.deletes(self.garbage, readonly=True)

    def test_rate(self):
        begun = time.monotonic()
        report = self.deletes(dry_run=True, rate=50)
        self.assertGreater(time.monotonic() - begun, (report.requests - 2) / 50)

    def test_an_upload_or_mount_within_the_grace_stays(self):
        self.store.age = 60
        self.store.layer("young")
        self.store.put(f"repositories/c/_layers/sha256/{self.garbage}/link", "")
        self.assertEqual(self.deletes().spared, 2)

    def test_a_mount_after_marking_does_not_spare_garbage(self):
        mount = f"repositories/c/_layers/sha256/{self.garbage}/link"
        self.deletes(self.garbage, on=self.at_close(lambda: self.store.put(mount, "")))

    def test_a_layer_of_many_repositories(self):
        for number in range(70):
            self.store.layer("garbage", f"r{number}")
        self.deletes(self.garbage)

    def test_a_manifest_after_marking_keeps_its_blobs(self):
        other = self.store.layer("other")
        self.deletes(on=self.at_close(lambda: (self.store.image(self.garbage), self.store.image(other, repository="a/b/new"))))

    def test_a_push_after_marking_is_not_counted_as_untagged(self):
        self.assertEqual(self.deletes(on=self.at_close(lambda: self.store.image(self.garbage, tag="new"))).untagged, 0)

    def test_a_manifest_that_was_missing_is_read_later(self):
        self.store.remove(data(self.store.image(self.garbage)))
        self.deletes(on=self.at_close(lambda: self.store.image(self.garbage)))

    def test_a_tag_leads_to_a_manifest_without_data(self):
        child = self.store.image(self.garbage)
        index = self.store.index(child, tag="both")
        for missing in (child, index):
            self.store.remove(data(missing))
            self.refuses(f"a/b@sha256:{missing} has no data")
            self.refuses("has no data", dry_run=True)

    def test_a_tag_counts_without_the_link_of_its_manifest(self):
        self.store.remove(revision(self.image))
        self.deletes(self.garbage)

    def test_names_are_read_as_the_registry_reads_them(self):
        self.store.image(self.image, Layers=[{"DIGEST": f"sha256:{self.garbage}"}], annotations={"digest": "free"})
        self.deletes()

    def test_retention_keeps_indexes_and_referrers_whole(self):
        store = self.store

        def family(name, tag):
            layers = store.layer(name), store.layer(name + " signature")
            child = store.image(layers[0])
            return *layers, child, store.index(child, tag=tag), store.image(layers[1], subject=named(child))
        old = family("old", "moved")
        family("new", "moved")
        again, late = (store.image(store.layer(name)) for name in ("pushed again", "tagged late"))
        self.assertEqual(self.see_untagged().untagged, 5)
        self.deletes()
        self.deletes(untagged=3600)
        store.age = DAY / 2
        store.put(revision(again), f"sha256:{again}")
        self.deletes(*old, untagged=1e-9, on=self.at_close(lambda: store.tag(late, "latest")))

    def test_manifests_that_are_not_understood(self):
        for content, words in (({"schemaVersion": 1, "fsLayers": []}, "unknown format"), ("{", "no JSON"),
                               ({"schemaVersion": 2, "mediaType": "new", "config": {}}, "unknown format"),
                               ({"schemaVersion": 2, "mediaType": IMAGE, "config": {"digest": "sha512:" + "a" * 128}}, "not sha256")):
            digest = self.store.manifest(content)
            self.refuses(words)
            self.assertIn(f"a/b@sha256:{digest}", self.reghad.report.reason)
            self.store.remove(revision(digest))

    def test_a_damaged_manifest(self):
        self.store.put(data(self.image), '{"schemaVersion":2,"manifests":[]}')
        self.refuses("does not match its digest")

    def test_a_damaged_tag(self):
        self.store.put("repositories/a/b/_manifests/tags/x/current/link", "nonsense")
        self.refuses("holds no sha256 digest")

    def test_an_unknown_key(self):
        self.store.put(f"repositories/a/_manifests/revisions/sha512/{'a' * 128}/link", "")
        self.refuses("not understood")

    def test_no_repositories(self):
        for key in self.store.keys():
            if key.startswith("repositories"):
                self.store.remove(key)
        self.refuses("no repository")

    def test_a_node_refuses(self):
        for kind in ("ask", "close", "keep"):
            self.refuses("n2 says no", on={kind: lambda: "n2 says no"}, readonly=True)
        self.refuses("n2 says no", on={"close": lambda: "n2 says no"}, closed=0.01)
        self.assertEqual(self.reghad.report.closes, 3)

    def test_the_nodes_have_opened_while_the_machine_was_paused(self):
        """A store on the same machine tells nothing of that."""
        for number in range(40):
            self.store.layer(str(number))
        report = self.collect(peers=True, on={"keep": lambda: self.reghad.report.has_deleted and "n2 has opened"})
        self.assertEqual((report.reason, report.deleted, len(self.gone)), ("n2 has opened", 16, 32))

    def test_a_close_is_over_too_soon(self):
        self.refuses("within a close", closed=1e-6)

    def test_a_link_later_than_the_close(self):
        self.refuses("another writer", on=self.at_close(lambda: self.store.image(self.image), age=-600))

    def test_a_writer_that_was_not_seen_in_time_is_told(self):
        self.assertIn("names a deleted blob", self.collect(on={"open": lambda: self.store.image(self.garbage) and None}).reason)

    def test_configurations_that_leave_doubt(self):
        self.refuses("neither s3 nor filesystem", environment={"REGISTRY_STORAGE": "inmemory"})
        self.refuses("PROGRAM serve FILE", verb="run")
        self.store.yaml += "proxy:\n  remoteurl: http://127.0.0.1:1\n"
        self.refuses("pull-through")
        self.store.yaml = "version: 0.1\nstorage: inmemory\n"
        self.refuses("neither s3 nor filesystem")


class InFolder(Either, unittest.TestCase):
    def make_store(self):
        return Folder(self.folder)

    def test_the_environment_overrides(self):
        self.store.yaml = Folder(self.folder / "elsewhere").yaml
        self.deletes(self.garbage, environment={"REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY": f"'{self.folder}'"})

    def test_a_symbolic_link(self):
        (self.store.tree / "repositories/c").symlink_to("a")
        self.refuses("neither a file nor a folder")

    def test_the_lock_is_taken_or_lost(self):
        self.store.put(LOCK, "")
        with open(self.store.tree / LOCK, "w") as file:
            fcntl.lockf(file, fcntl.LOCK_EX)
            self.refuses("has the lock")
        self.refuses("cannot be renewed", on=self.at_close(lambda: self.store.remove(LOCK)))

    @unittest.skipUnless(shutil.which("redis-server"), "needs redis-server")
    def test_redis(self):
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = str(free.getsockname()[1])
        server = subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", port, "--requirepass", SECRET, "--save", ""],
                                  stdout=subprocess.PIPE, cwd=self.folder)
        self.addCleanup(lambda: (server.kill(), server.communicate()))
        self.assertTrue(any(b"Ready to accept" in line for line in server.stdout))
        redis = lambda *words: subprocess.run(["redis-cli", "-p", port, "-a", SECRET, "-n", "3", *words], capture_output=True, text=True).stdout
        digest = f"sha256:{self.garbage}"
        redis("mset", f"blobs::{digest}", "1", f"repository::a/b::blobs::{digest}", "1", "other", "1")
        redis("sadd", "repository::a/b::blobs", digest)
        self.store.yaml += f"  cache:\n    blobdescriptor: redis\nredis:\n  addrs: ['127.0.0.1:{port}']\n  db: 3\n"
        self.refuses("NOAUTH")
        self.store.yaml += f"  password: {SECRET}\n"
        self.refuses("a Redis of its own", peers=True)
        self.refuses("without --readonly", readonly=True)
        self.deletes(self.garbage)
        self.assertEqual(redis("keys", "*"), "other\n")
        self.store.layer("more")
        self.refuses("cannot be reached", on=self.at_close(lambda: (server.kill(), server.wait())))


class InBucket(Either, unittest.TestCase):
    def make_store(self):
        bucket = Bucket()
        self.addCleanup(lambda: (bucket.shutdown(), bucket.server_close()))
        return bucket

    def fail_at(self, verb, part, answer):
        self.store.fault = lambda asked, key: answer if asked == verb and part in key else None

    def test_a_list_or_read_fails(self):
        for verb, part, answer, words in (("LIST", "repositories", error(500, "InternalError"), "cannot be listed"),
                                          ("GET", self.image, error(403, "AccessDenied"), "status 403 AccessDenied"),
                                          ("GET", self.image, error(404, "NoSuchKey"), "cannot be found"),
                                          ("GET", "current", (404, "of a proxy"), "status 404"),
                                          ("GET", "replication", (200, "<Rule>"), "replicated")):
            self.fail_at(verb, part, answer)
            self.refuses(words)

    def test_a_list_fails_while_closed(self):
        self.refuses("cannot be listed", on=self.at_close(lambda: self.fail_at("LIST", "revisions", error(503, "SlowDown"))))

    def test_a_list_is_not_whole(self):
        for pattern, other in (("</ListBucketResult>", ""), ("<Contents>.*?</Contents>", ""), ("<Next.*Token>", ""),
                               ("<IsT.*ated>", ""), ("Token>[^<]+", "Token>a"), ("<Key>some", "<Key>else")):
            self.store.garble = lambda page: re.sub(pattern, other, page, count=1)
            self.refuses("not whole")

    def test_a_list_is_short_and_does_not_say_so(self):
        self.refuses("it lacks", on=self.at_close(lambda: self.fail_at("LIST", "revisions", (200, self.store.list("none", {})))))

    def one_close(self, action=lambda: None):
        """Of a collection with retention. Returns what the store was asked before the first delete."""
        asked = []
        self.collect(untagged=1e-9, on={"close": lambda: (action(), self.store.asked.clear())[1],
                                        "keep": lambda: asked.extend(self.store.asked), "ask": lambda: asked and "enough"})
        return asked

    def test_a_close_takes_a_part_of_many_untagged_manifests(self):
        self.store.page = 1000
        for number in range(200):
            self.store.image(self.image, number=number)
        self.see_untagged()
        lists = [key for verb, key in self.one_close() if verb == "LIST"]
        self.assertEqual(self.reghad.report.deleted_manifests, 32)
        self.assertLess(len(lists), 80)
        self.assertNotIn("repositories/a/b/_manifests/", lists)
        self.assertEqual(self.collect(untagged=1e-9, readonly=True).deleted_manifests, 168)

    def test_a_late_tag_keeps_the_relatives_of_a_part(self):
        store, self.store.page = self.store, 1000
        subjects = [store.image(self.image, number=number) for number in range(50)]
        for subject in subjects:
            store.image(self.image, subject=named(subject))
        self.see_untagged()
        self.assertTrue(self.one_close(lambda: [store.tag(each, each) for each in subjects]))
        self.assertEqual(self.gone, set())

    def test_a_client_deletes_after_marking(self):
        self.deletes(self.garbage, on={"close": lambda: self.store.remove(revision(self.image)),
                                       "open": lambda: self.store.put(revision(self.image), "")})

    def test_a_failure_that_passes(self):
        self.store.fault = lambda *asked: error(503, "SlowDown") if self.store.asked.count(asked) == 1 else None
        self.deletes(self.garbage)

    def test_a_lock_that_only_reads_find(self):
        def lose(*asked):
            if asked == ("PUT", LOCK) and self.store.asked.count(asked) == 1:
                return self.store.remove(LOCK) or error(404, "NoSuchKey")
        self.store.put(LOCK, "0 0123456789abcdef n2\n")
        self.store.fault = lose
        self.deletes(self.garbage)

    def test_a_full_store(self):
        for answer in (error(507, "XMinioStorageFull"), error(400, "XMinioAdminBucketQuotaExceeded"), error(403, "QuotaExceeded")):
            self.fail_at("PUT", "", answer)
            self.refuses("the store is full")
            self.assertIn("make a little room", self.reghad.report.reason)
            self.assertEqual(self.deletes(dry_run=True).garbage, 1)

    def test_a_store_with_room_for_the_lock_only(self):
        self.store.fault = lambda *asked: (error(507, "XMinioStorageFull") if asked == ("PUT", "regha/gc-untagged") and
                                           self.store.asked.count(asked) == 1 else None)
        self.store.image(self.image)
        self.deletes(self.garbage)
        self.assertEqual(self.store.objects["regha/gc-untagged"][0], "")

    def test_no_working_lock(self):
        for self.store.ignored in ("If-None-Match", "If-Match"):
            self.refuses(f"ignores {self.store.ignored}")

    def test_the_lock_is_taken_lost_or_over(self):
        take = lambda: self.store.put(LOCK, "600 0123456789abcdef n2\n")
        self.refuses("has taken the lock", on=self.at_close(take))
        self.refuses("the collector of n2 has the lock")
        self.store.age = 700
        take()
        self.deletes(self.garbage)
        self.assertTrue(self.store.objects[LOCK][0].startswith("0 "))

    def test_a_writer_goes_on_while_closed(self):
        def write(verb, key):
            if key == "repositories/":
                self.store.image(self.image, number=len(self.store.asked))
        self.store.fault = write
        self.refuses("another writer")

    def test_nodes_open_early_only_if_every_delete_was_answered(self):
        for number in range(10):
            self.store.layer(str(number))
        for answer, last in ((error(403, "AccessDenied"), "open"), ((504, "of a gateway"), "keep")):
            self.fail_at("DELETE", "", answer)
            self.assertIn("cannot be deleted", self.collect().reason)
            self.assertEqual(self.reghad.orders[-1], last)

    def test_a_manifest_that_cannot_be_deleted_stays_whole(self):
        self.fail_at("DELETE", self.store.index(self.store.image(self.store.layer("old"))), error(403, "AccessDenied"))
        self.see_untagged()
        self.assertIn("cannot be deleted", self.collect(untagged=1e-9).reason)
        self.assertEqual(self.gone, set())

    def test_the_machine_is_paused_before_it_deletes(self):
        def pause():
            self.store.ahead += 600
        for readonly in (False, True):
            self.store.ahead = 0
            self.refuses("was paused", on={"keep": lambda: None if readonly and self.reghad.orders.count("keep") == 1 else pause()},
                         readonly=readonly)

    def test_the_machine_is_paused_while_it_deletes(self):
        def pause(verb, key):
            self.store.ahead += 600 * (verb == "DELETE")
        for number in range(40):
            self.store.layer(str(number))
        self.store.fault = pause
        self.assertIn("was paused", self.collect().reason)
        self.assertLessEqual(len(self.gone), 8)

    def test_a_collector_that_stands_still_is_killed(self):
        self.store.fault = lambda verb, key: self.reghad.process.send_signal(signal.SIGSTOP) if verb == "DELETE" else None
        self.collect(closed=3, status=-signal.SIGKILL)
        self.assertIn(data(self.garbage), self.store.keys())


unittest.main()
