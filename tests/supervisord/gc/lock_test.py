# SPDX-License-Identifier: GPL-2.0-or-later
"""gc's lock on a real Garage, which ignores conditional writes, and on a real Ceph."""
import concurrent.futures
import contextlib
import pathlib
import re
import tempfile
import threading
import time
import unittest

import pytest

from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import DAY, Bucket, Reghad, Rule, data, error

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

OLDEST_TAG = "repositories/ci/_manifests/tags/b0/current/link"
PROGRAM = PROGRAMS / "regha-gc"
LOCKS = "regha/gc-locks/"


class WithGarbage(unittest.TestCase):
    def prepare(self, store):
        self.store = store
        store.image(store.layer("config"), tag="t")
        self.garbage = store.layer("garbage")
        self.config = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "config.yml"
        self.config.write_text("version: 0.1\n" + store.yaml.removeprefix("version: 0.1\n"))

    def start(self):
        return Reghad([PROGRAM, "serve", self.config])

    def collect(self, reghad=None, **job):
        report = (reghad or self.start()).run(**{"consistent": True, "single_copy": True, "grace": 1e-9, **job})
        self.store.finish_abandoned_requests()
        return report

    def refuses(self, words, **job):
        self.assertIn(words, self.collect(**job).reason)
        self.assertIn(data(self.garbage), self.store.keys())


class OnGarage(WithGarbage):
    @classmethod
    def setUpClass(cls):
        real.require("garage")
        cls.make_store = staticmethod(cls.enterClassContext(real.stores_of("garage")))

    def setUp(self):
        self.prepare(self.make_store())
        real.Minio.wait_for_next_second()

    def claims(self):
        page = self.store.request("GET", "", {"list-type": "2", "prefix": self.store.prefix + LOCKS}).body.decode()
        return re.findall(f"<Key>{self.store.prefix}(.*?)</Key>", page)

    def test_a_rescan_does_not_list_each_repository(self):
        for number in range(50):
            self.store.image(self.store.layer("config", f"r{number}"), tag="t", repository=f"r{number}")
        real.Minio.wait_for_next_second()
        scan, collection = self.collect(dry_run=True), self.collect()
        self.assertEqual(collection.deleted, 1)
        self.assertLess(collection.requests - scan.requests, 200)

    def test_garage_is_refused_unless_its_mode_is_confirmed(self):
        self.refuses("store.consistent", consistent=False)
        self.assertEqual(self.collect(consistent=False, dry_run=True).garbage, 1)
        self.assertEqual((self.collect().deleted, self.claims()), (1, []))

    def run_two_collectors(self, rounds):
        """A collector removes only while it holds the lock, so exactly one may find the garbage."""
        for number in range(rounds):
            holders, overlaps, barrier = set(), [], threading.Barrier(2)

            def contend(cluster):
                def enter():
                    holders.add(cluster)
                    time.sleep(0.15)  # long enough for the other collector to arrive, if the lock let it
                    overlaps.append(len(holders) > 1)
                reghad = self.start()
                return self.collect(reghad, cluster=cluster, on={"begin": enter, "end": lambda: holders.discard(cluster),
                                                                  "lease": lambda: None if reghad.orders[1:] else barrier.wait() and None})
            self.store.layer(f"garbage {number}")
            real.Minio.wait_for_next_second()
            with concurrent.futures.ThreadPoolExecutor() as pool:
                reports = list(pool.map(contend, ("one", "two")))
            reasons = sorted(report.reason for report in reports)
            self.assertEqual((overlaps, reasons[0], self.claims()), ([False], "", []), reasons)
            self.assertRegex(reasons[1], "^$|has (taken )?the lock")

    def test_of_two_collectors_one_holds_the_lock_at_a_time(self):
        self.run_two_collectors(5)

    @pytest.mark.long
    def test_two_collectors_in_many_rounds(self):
        self.run_two_collectors(200)

    def test_only_its_own_node_takes_over_from_a_dead_collector(self):
        dead = self.start()
        with contextlib.suppress(ConnectionError):
            self.collect(dead, cluster="a", on={"begin": dead.process.kill})
        dead.process.wait()
        self.refuses("n1_in_cluster_a has the lock", cluster="b")
        self.assertEqual((self.collect(cluster="a").deleted, self.claims()), (1, []))

    def test_a_collector_whose_claim_was_deleted_stops(self):
        self.refuses("has taken the lock", on={"begin": lambda: [self.store.remove(key) for key in self.claims()] and None})


class AnyCeph:
    """Ceph accepts only an unquoted ETag in If-Match."""
    claims, run_two_collectors = OnGarage.claims, OnGarage.run_two_collectors
    test_two_collectors_in_many_rounds = OnGarage.test_two_collectors_in_many_rounds

    @classmethod
    def setUpClass(cls):
        real.require("ceph")
        cls.server = cls.enterClassContext(real.Ceph(real.ceph.find()))

    def setUp(self):
        self.prepare(self.server.bucket(self.versioning))
        real.Minio.wait_for_next_second()

    def test_ceph_needs_no_setting_and_its_runs_leave_nothing_behind(self):
        reports = [self.collect(consistent=False) for _ in range(3)]
        self.assertEqual([(report.reason, report.deleted) for report in reports], [("", 1), ("", 0), ("", 0)])
        self.assertLessEqual(len({key.removesuffix(".renewed") for key, _ in self.store.versions(LOCKS)}), 1)


@pytest.mark.long
class OnCeph(AnyCeph, WithGarbage):
    versioning = None


class OnVersionedCeph(AnyCeph, WithGarbage):
    """With versioning, Ceph ignores If-None-Match and rejects every If-Match."""
    versioning = "Enabled"


class FakeGarage(Bucket):
    """Its clock can jump, which that of a real Garage cannot."""
    product = "nginx"

    def answer(self, verb, key, query, headers, body):
        if "Authorization" not in headers:
            return 403, "Garage does not support anonymous access yet"
        return super().answer(verb, key, query, headers, body)


class WithClock(WithGarbage):
    def setUp(self):
        self.prepare(FakeGarage())
        self.addCleanup(self.store.server_close)
        self.addCleanup(self.store.shutdown)

    def test_a_collector_whose_renewal_is_late_stops(self):
        self.refuses("renewed too late", on={"begin": lambda: setattr(self.store, "ahead", 60)})

    def test_a_claim_expires_only_after_its_last_renewal(self):
        claim = f"{LOCKS}a.46.0123456789abcdef"
        self.store.objects.update({claim: ("", time.time() - DAY), f"{claim}.renewed": ("", time.time())})
        self.refuses("of a has the lock")
        self.store.objects[f"{claim}.renewed"] = "", time.time() - 80
        self.assertEqual((self.collect().deleted, [key for key in self.store.objects if LOCKS in key]), (1, []))

    def test_a_deletion_without_a_quorum_leaves_the_removal_unfinished(self):
        self.store.fault = lambda verb, key: verb == "DELETE" and key.endswith("/link") and error(503, "ServiceUnavailable")
        reghad = self.start()
        self.assertIn("cannot be deleted", self.collect(reghad).reason)
        self.assertNotIn("end", reghad.orders)

    def test_nothing_is_deleted_while_a_replica_is_down(self):
        self.refuses("while a node of Garage is down or behind: n3", single_copy=False, on={"replicas": lambda: "n3"})
        self.assertEqual(self.collect(on={"replicas": lambda: "n3"}).deleted, 1)

    def test_a_deletion_that_a_replica_may_have_missed_is_undone(self):
        self.refuses("while a node of Garage is down", single_copy=False,
                     on={"replicas": lambda: data(self.garbage) not in self.store.objects and "n3"})
        self.assertIn(("DELETE", data(self.garbage)), self.store.asked)

    def test_a_deleted_key_that_a_stale_replica_lists_is_written_again(self):
        key = data(self.garbage)
        self.store.fault = lambda *request: request == ("DELETE", key) and (204, "")
        self.refuses("while a node of Garage is down", single_copy=False,
                     on={"replicas": lambda: ("DELETE", key) in self.store.asked and "n3"})
        self.assertIn(("COPY", key), self.store.asked[self.store.asked.index(("DELETE", key)):])

    def delete_beside_a_slow_replica(self, before_deletion=lambda key: None):
        """Deletes a repository. Each of its keys appears in one more listing, unless it is written again."""
        self.store.image(self.store.layer("build", "ci"), tag="t", repository="ci")
        spreading = {}

        def delete_late(verb, key):
            if verb != "DELETE" or not key.startswith("repositories/ci/"):
                return None
            before_deletion(key)
            spreading[key] = self.store.objects.get(key)
            return 204, ""

        def catch_up(page):
            for key, version in spreading.items():
                if key in page and self.store.objects.get(key) == version:
                    self.store.remove(key)
            return page

        self.store.fault, self.store.garble = delete_late, catch_up
        reason = self.collect(delete="ci", confirm=True, single_copy=False, settle=2).reason
        return reason, [key for key in self.store.keys() if key.startswith("repositories/ci/")]

    def test_a_deleted_link_that_a_slow_replica_lists_is_no_push(self):
        self.assertEqual(self.delete_beside_a_slow_replica(), ("", []))

    def test_a_pushed_link_that_only_a_slow_replica_lists_is_written_again(self):
        def push(key):
            if "/_layers/" in key:
                self.store.age = 0
                self.store.image(self.store.layer("build", "ci"), tag="new", repository="ci", annotations={"a": "b"})

        reason, keys = self.delete_beside_a_slow_replica(push)
        self.assertIn("a client pushed", reason)
        self.assertEqual(sum("/_layers/" in key for key in keys), 1)

    def test_a_run_that_is_resumed_while_a_replica_is_down_is_undone(self):
        dead = self.start()
        with contextlib.suppress(ConnectionError):
            self.collect(dead, single_copy=False, on={"replicas": lambda: data(self.garbage) not in self.store.objects and dead.process.kill()})
        self.assertEqual((dead.process.wait(), data(self.garbage) in self.store.objects), (-9, False))
        self.store.finish_abandoned_requests()
        reghad = self.start()
        report = self.collect(reghad, task="resume", single_copy=False, on={"replicas": lambda: "n3"})
        self.assertEqual((report.reason, reghad.orders[-1], data(self.garbage) in self.store.objects), ("", "end", True))

    def roll_back_retention(self, deleted_key, crashes=False):
        """Six of 14 tags expire, and a replica fails once `deleted_key` of the oldest is gone. Returns the job."""
        for number in range(14):
            self.store.age = (30 - number) * DAY
            self.store.image(self.store.layer(f"build {number}", "ci"), tag=f"b{number}", repository="ci")
        key = deleted_key(self.store.objects[OLDEST_TAG][0].removeprefix("sha256:"))
        job, reghad = {"rules": [Rule("ci", 8)], "single_copy": False, "grace": 3600}, self.start()
        fail = reghad.process.kill if crashes else lambda: "n3"
        with contextlib.suppress(ConnectionError):
            self.collect(reghad, on={"replicas": lambda: key not in self.store.objects and fail()}, **job)
        if crashes:
            self.assertEqual(reghad.process.wait(), -9)
            self.store.finish_abandoned_requests()
            self.collect(task="resume", single_copy=False, on={"replicas": lambda: "n3"})
        self.assertIn(("PUT", key), self.store.asked)
        return job

    def assert_removes(self, job, numbers):
        reghad = self.start()
        self.assertEqual(self.collect(reghad, **job).reason, "")
        self.assertEqual({each.tag for each in reghad.removals if each.tag}, {f"b{number}" for number in numbers})

    def test_manifests_that_a_rollback_has_written_need_no_confirmation(self):
        self.assert_removes(self.roll_back_retention(data), range(6))

    def test_tags_that_a_rollback_has_written_go_in_the_next_run_and_their_images_later(self):
        job = self.roll_back_retention(lambda _: OLDEST_TAG)
        self.assert_removes(job, range(6))
        real.Minio.wait_for_next_second()
        self.assert_removes({**job, "grace": 1e-9}, ())
        self.assertEqual(sum("ci/_manifests/revisions/" in key for key in self.store.objects), 8)

    def test_tags_that_a_resumed_run_has_written_go_in_the_next_run(self):
        self.assert_removes(self.roll_back_retention(lambda _: OLDEST_TAG, crashes=True), range(6))

    def test_a_push_with_the_timestamp_of_the_rollback_keeps_the_tag(self):
        job = self.roll_back_retention(lambda _: OLDEST_TAG)
        digest, _ = link = self.store.objects[OLDEST_TAG]
        self.store.objects[OLDEST_TAG.replace("current", "index/" + digest.replace(":", "/"))] = link
        self.assert_removes(job, range(1, 6))

    def test_a_copy_that_is_only_listed_is_not_relied_on(self):
        ghost = f"regha/gc-trash/{self.garbage}"
        self.store.put(ghost, "garbage")
        self.store.fault = lambda *asked: asked == ("GET", ghost) and error(404, "NoSuchKey")
        self.assertEqual((self.collect(task="resume").reason, data(self.garbage) in self.store.objects), ("", True))

    def test_an_unknown_object_among_the_claims_stops_gc(self):
        self.store.put(f"{LOCKS}notes", "")
        self.refuses("is invalid")
