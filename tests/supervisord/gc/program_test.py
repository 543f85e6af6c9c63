# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-gc alone: it deletes exactly the garbage, and nothing when a condition of its safety is broken."""
import fcntl
import hashlib
import json
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import time
import unittest

import pytest

from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.pretended import DAY, IMAGE, SECRET, Bucket, Folder, Reghad, data, error, named, revision
from waiting import wait_for

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
LOCK = "regha/gc-lock"


def tag_key(tag, repository="a/b"):
    return f"repositories/{repository}/_manifests/tags/{tag}/current/link"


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
        self.store.finish_abandoned_requests()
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

    def at_begin(self, action, age=0):
        """Done at the last moment before the collector deletes."""
        def begin():
            self.store.age = age
            action()
        return {"begin": begin}

    def see_untagged(self):
        """A collection notes them, and the store's clock goes on."""
        report, then = self.deletes(self.garbage, untagged=1e-9), time.time()
        wait_for("the next second", lambda: int(time.time() - 0.02) > int(then))
        return report

    def test_garbage_goes_only_between_begin_and_end(self):
        self.store.put("repositories/a/b/_uploads/1/data", "under way")
        there = []
        look = lambda: there.append(data(self.garbage) in self.store.keys())
        self.assertEqual(self.deletes(self.garbage, on={"begin": look, "end": look}).deleted_bytes, len("garbage"))
        self.assertEqual(there, [True, False])
        self.deletes()
        self.assertNotIn("begin", self.reghad.orders)

    def test_dry_run(self):
        report = self.deletes(dry_run=True)
        self.assertEqual((report.garbage, report.stored, set(self.reghad.orders)), (1, 4, {"ask"}))

    def test_readonly(self):
        self.deletes(self.garbage, readonly=True)

    def test_rate(self):
        begun = time.monotonic()
        report = self.deletes(dry_run=True, rate=50)
        self.assertGreater(time.monotonic() - begun, (report.requests - 3) / 50)

    def test_an_upload_or_mount_within_the_grace_stays(self):
        self.store.age = 60
        self.store.layer("young")
        self.store.put(f"repositories/c/_layers/sha256/{self.garbage}/link", "")
        self.assertEqual(self.deletes().spared, 2)

    def test_a_mount_after_marking_keeps_the_data(self):
        mount = f"repositories/c/_layers/sha256/{self.garbage}/link"
        self.assertEqual(self.collect(on=self.at_begin(lambda: self.store.put(mount, f"sha256:{self.garbage}"))).deleted, 0)
        self.assertLessEqual({mount, data(self.garbage)}, self.store.keys())

    def test_a_layer_of_many_repositories(self):
        for number in range(70):
            self.store.layer("garbage", f"r{number}")
        self.deletes(self.garbage)

    def test_a_manifest_after_marking_keeps_its_blobs(self):
        other = self.store.layer("other", "a/b/new")
        self.deletes(on=self.at_begin(lambda: (self.store.image(self.garbage), self.store.image(other, repository="a/b/new"))))

    def test_a_push_after_marking_is_not_counted_as_untagged(self):
        self.assertEqual(self.deletes(on=self.at_begin(lambda: self.store.image(self.garbage, tag="new"))).untagged, 0)

    def test_a_manifest_that_was_missing_is_read_later(self):
        self.store.remove(data(self.store.image(self.garbage)))
        self.deletes(on=self.at_begin(lambda: self.store.image(self.garbage)))

    def test_a_tag_leads_to_a_manifest_without_data(self):
        child = self.store.image(self.garbage)
        index = self.store.index(child, tag="both")
        for missing in (child, index):
            self.store.remove(data(missing))
            self.refuses(f"a/b@sha256:{missing} has no data")
            self.refuses("has no data", dry_run=True)

    def test_a_storage_that_has_lost_the_links_of_its_manifests_needs_confirmation(self):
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
        self.deletes(*old, untagged=1e-9, on=self.at_begin(lambda: store.tag(late, "latest")))

    def test_all_offenders_are_reported_in_one_run(self):
        store = self.store
        unknown = store.manifest({"schemaVersion": 2, "mediaType": "new", "config": {}}, "unknown")
        store.index(unknown, tag="index")
        store.manifest("{", repository="c")
        store.put(tag_key("damaged"), "nonsense")
        for tag in ("gone", "\x7fé"):
            store.remove(data(store.image(self.garbage, tag=tag, repository="d")))
        for dry_run in (False, True):
            self.refuses("6 problems", dry_run=dry_run)
            found = {(each.repository, each.tag): each.problem for each in self.reghad.offenders if each.remedy}
            expected = {("a/b", "unknown"): f"a/b@sha256:{unknown} has an unknown format", ("a/b", "index"): unknown, ("c", ""): "not JSON",
                        ("a/b", "damaged"): "no digest", ("d", "gone"): "dangling", ("d", "???"): "dangling"}
            self.assertEqual(found.keys(), expected.keys())
            for place, words in expected.items():
                self.assertIn(words, found[place])

    def test_dangling_tags_are_removed_on_request(self):
        store, tags = self.store, [f"t{number}" for number in range(40)]
        gone = store.image(self.garbage)
        for tag in tags:
            store.tag(gone, tag)
        store.remove(data(gone))
        self.assertEqual(self.deletes(dry_run=True, remove_dangling=True).garbage, 1)
        self.assertEqual(len(self.reghad.offenders), len(tags))
        self.assertEqual(self.collect(remove_dangling=True, readonly=True).reason, "")
        self.assertCountEqual([each.tag for each in self.reghad.offenders], tags)
        self.assertEqual({key for key in store.keys() if "/tags/" in key and "/latest/" not in key or self.garbage in key}, set())

    def test_a_dangling_tag_that_is_repaired_in_time_stays(self):
        store = self.store
        for tag in ("pushed", "moved"):
            store.remove(data(lost := store.image(self.garbage, tag=tag, name=tag)))
        self.collect(remove_dangling=True, on=self.at_begin(lambda: (store.image(self.garbage, name="pushed"), store.tag(self.image, "moved"))))
        self.assertEqual((self.reghad.report.reason, [key for key in self.gone if "/index/" not in key]), ("", [revision(lost)]))

    def test_unusual_json_keeps_its_blobs(self):
        forms = ('{"schemaVersion":2,"layers":[{"digest":"@"}],"layers":[]}', '{"SCHEMAVERſION":2,"mediaType":"","config":{"digeſt":"@"}}',
                 '{"schemaVersion":2,"config":{"\\u0064igest":"@","digest":null},"x":{"digest":["none",7]},"y":{"digest":"v1"}} \r\n\t',
                 '{"schemaVersion":2,"mediaType":null,"n":-1%se999,"config":{"digest":"@"}}' % ("0" * 400),
                 '{"schemaVersion":2,"x":%s,"config":{"digest":"@"}}' % ("[" * 9999 + "]" * 9999),
                 '{"schemaVersion":2,"x":"\\u0000\\ud800%s","config":{"digest":"@"}}' % ("x" * 5 * 2**20), '{"FSLAYERS":[{"blobsum":"@"}]}')
        for number, form in enumerate(forms):
            self.store.manifest(form.replace("@", "sha256\\u003a" + self.store.layer(str(number))))
        self.deletes(self.garbage)

    def alias(self, content, directory="_layers", algorithm="sha512", repository="a/b"):
        """Returns the other digest of a blob, and the key of its link."""
        other = hashlib.new(algorithm, content.encode()).hexdigest()
        key = f"repositories/{repository}/{directory}/{algorithm}/{other}/link"
        self.store.put(key, f"sha256:{hashlib.sha256(content.encode()).hexdigest()}")
        return f"{algorithm}:{other}", key

    def test_the_content_of_a_link_names_the_data(self):
        store, renamed = self.store, "0" * 64
        store.put(f"repositories/a/b/_layers/sha256/{renamed}/link", f"sha256:{store.blob('renamed')}")
        content = json.dumps({"schemaVersion": 2, "config": named(renamed), "layers": [{"digest": self.alias("x", algorithm="sha384")[0]}]})
        store.blob("x"), store.blob(content)
        store.put(tag_key("long"), self.alias(content, "_manifests/revisions")[0])
        unused = self.alias("garbage")[1]
        self.assertEqual(self.collect().reason, "")
        self.assertEqual(self.gone, {unused, data(self.garbage), f"repositories/a/b/_layers/sha256/{self.garbage}/link"})

    def test_a_new_alias_keeps_an_old_blob(self):
        self.collect(on=self.at_begin(lambda: self.store.manifest(
            {"schemaVersion": 2, "config": {"digest": self.alias("garbage", repository="new")[0]}}, "v1", "new")))
        self.assertEqual((self.reghad.report.reason, self.gone), ("", {f"repositories/a/b/_layers/sha256/{self.garbage}/link"}))

    def test_children_are_followed_without_revision_links(self):
        store = self.store
        leaf = store.layer(" " * 20000 + json.dumps({"schemaVersion": 2, "config": named(store.layer("leaf"))}))
        artifact = store.layer(json.dumps({"schemaVersion": 2, "layers": [{**named(leaf), "mediaType": IMAGE}]}))
        inner = store.index(artifact, "1" * 64, store.layer("\x1f" * 20000), store.layer('{"cache":1}'), store.layer(""))
        store.remove(revision(inner))
        store.index(inner, tag="outer")
        self.deletes(self.garbage)

    def test_a_child_that_is_uploaded_late_keeps_its_blobs(self):
        child = json.dumps({"schemaVersion": 2, "config": named(self.garbage)})
        self.deletes(on=self.at_begin(lambda: self.store.index(self.store.layer(child), tag="late")))

    def signed(self, name, tag=None, suffix=".sig"):
        """Returns an image, its signature and their layers."""
        layers = self.store.layer(name), self.store.layer(name + " signature")
        image = self.store.image(layers[0], tag=tag)
        return image, self.store.image(layers[1], tag=f"sha256-{image}{suffix}"), *layers

    def test_signature_tags_live_as_long_as_their_image(self):
        store = self.store
        old = [digest for suffix in ("", ".sig", ".att", ".sbom") for digest in self.signed("old" + suffix, suffix=suffix)]
        self.signed("tagged", "v1")
        store.tag(store.image(self.image, elsewhere=1), f"sha256-{'2' * 64}.sig")
        itself, child, config = store.image(self.image, itself=1), store.image(self.image, child=1), store.layer("id")
        store.tag(itself, f"sha256-{itself}")
        store.index(child, tag=f"sha256-{child}")
        store.image(config, tag=f"sha256-{config}")
        one, other = store.image(self.image, one=1), store.image(self.image, other=1)
        store.tag(one, f"sha256-{other}"), store.tag(other, f"sha256-{one}")
        unsigned = self.signed("not a signature", suffix=".other")
        self.see_untagged()
        self.deletes()
        self.assertEqual(self.collect(untagged=1e-9).reason, "")
        self.assertEqual({key for key in store.keys() if any(digest in key for digest in old)}, set())
        self.assertEqual({key for key in self.gone if not any(digest in key for digest in old)},
                         {data(unsigned[0]), revision(unsigned[0]), data(unsigned[2]), f"repositories/a/b/_layers/sha256/{unsigned[2]}/link"})

    def test_a_signature_tag_goes_with_an_image_that_a_client_deleted(self):
        image, signature, layer, _ = self.signed("deleted")
        self.store.remove(revision(image))
        self.deletes(self.garbage, image, layer)
        self.assertIn(data(signature), self.store.keys())

    def test_a_tag_that_names_a_child_after_its_index_stays(self):
        child = self.store.image(self.image)
        index = self.store.index(child)
        self.store.tag(child, f"sha256-{index}")
        self.store.remove(revision(index))
        self.assertEqual(self.collect().deleted, 2)
        self.assertIn(tag_key(f"sha256-{index}"), self.store.keys())

    def test_a_signature_tag_that_is_written_meanwhile_keeps_its_image(self):
        store = self.store
        moved, again, unsigned = self.signed("moved"), self.signed("again"), store.image(self.image, unsigned=1)
        self.see_untagged()
        self.collect(untagged=1e-9, on=self.at_begin(lambda: (
            store.image(self.image, tag=f"sha256-{moved[0]}.sig", new=1), store.tag(again[1], f"sha256-{again[0]}.sig"),
            store.image(self.image, tag=f"sha256-{unsigned}.att", new=2))))
        replaced = moved[1], moved[3], "/index/"
        self.assertEqual((self.reghad.report.reason, [key for key in self.gone if not any(each in key for each in replaced)]), ("", []))

    def test_a_damaged_manifest(self):
        self.store.put(data(self.image), '{"schemaVersion":2,"manifests":[]}')
        self.refuses("does not match its digest")

    def test_a_damaged_tag(self):
        self.store.put("repositories/a/b/_manifests/tags/x/current/link", "nonsense")
        self.refuses("contains no digest")

    def test_harmless_stray_keys(self):
        for key in ("a/.DS_Store", "a/README", "a_$folder$", "a/b/_new/x", "a/b/_manifests/x", "a/b/_manifests/revisions/sha256/.keep",
                    "a/b/_manifests/tags/.keep"):
            self.store.put("repositories/" + key, "")
        self.deletes(self.garbage)

    def test_no_repositories(self):
        for key in self.store.keys():
            if key.startswith("repositories"):
                self.store.remove(key)
        self.refuses("no repository")

    def test_a_node_refuses(self):
        for kind in ("lease", "begin"):
            self.refuses("n2 says no", on={kind: lambda: "n2 says no"})

    def test_the_lease_is_lost_before_the_first_deletion(self):
        self.refuses("n2 says no", on={"lease": lambda: "begin" in self.reghad.orders and "n2 says no"})
        self.assertEqual(self.reghad.orders[-1], "end")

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

    def test_a_removed_tag_leaves_no_directory(self):
        self.store.remove(data(self.store.image(self.garbage, tag="gone")))
        self.collect(remove_dangling=True)
        self.assertEqual([path.name for path in (self.store.tree / "repositories/a/b/_manifests/tags").iterdir()], ["latest"])

    def test_a_symbolic_link(self):
        (self.store.tree / "repositories/c").symlink_to("a")
        self.refuses("neither a file nor a directory")

    def test_the_lock_is_taken_or_lost(self):
        self.store.put(LOCK, "")
        with open(self.store.tree / LOCK, "w") as file:
            fcntl.lockf(file, fcntl.LOCK_EX)
            self.refuses("has the lock")
        self.refuses("cannot renew", on=self.at_begin(lambda: self.store.remove(LOCK)))

    @pytest.mark.needs("redis-server")
    def test_redis(self):
        port = str(real.garage.reserve_port())
        server = subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", port, "--requirepass", SECRET, "--save", ""],
                                  stdout=subprocess.PIPE, cwd=self.folder)
        self.addCleanup(lambda: (server.kill(), server.communicate()))
        self.assertTrue(any(b"Ready to accept" in line for line in server.stdout))
        redis = lambda *words: subprocess.run(["redis-cli", "-p", port, "-a", SECRET, "-n", "3", *words], capture_output=True, text=True).stdout
        digest = f"sha256:{self.garbage}"
        redis("mset", f"blobs::{digest}", "1", f"repository::a/b::blobs::{digest}", "1", "other", "1")
        alias = self.alias("garbage")[0]
        redis("mset", f"blobs::{alias}", "1", f"repository::a/b::blobs::{alias}", "1")
        redis("sadd", "repository::a/b::blobs", digest, alias)
        self.store.yaml += f"  cache:\n    blobdescriptor: redis\nredis:\n  addrs: ['127.0.0.1:{port}']\n  db: 3\n"
        self.refuses("NOAUTH")
        self.store.yaml += f"  password: {SECRET}\n"
        self.refuses("its own Redis", peers=True)
        self.assertEqual(self.collect().deleted, 1)
        self.assertEqual(redis("keys", "*"), "other\n")
        self.store.layer("more")
        self.assertIn("cannot connect to Redis", self.collect(on=self.at_begin(lambda: (server.kill(), server.wait()))).reason)
        self.assertEqual((self.gone, self.reghad.orders[-1]), (set(), "end"))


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

    def test_a_rescan_fails(self):
        self.refuses("cannot be listed", on=self.at_begin(lambda: self.fail_at("LIST", "revisions", error(503, "SlowDownRead"))))

    def test_a_list_is_not_whole(self):
        for pattern, other in (("</ListBucketResult>", ""), ("<Contents>.*?</Contents>", ""), ("<Next.*Token>", ""),
                               ("<IsT.*ated>", ""), ("Token>[^<]+", "Token>a"), ("<Key>some", "<Key>else")):
            self.store.garble = lambda page: page if "gc-markers" in page else re.sub(pattern, other, page, count=1)
            self.refuses("is incomplete")

    def test_a_list_is_short_and_does_not_say_so(self):
        self.refuses("listing that omits", on=self.at_begin(lambda: self.fail_at("LIST", "revisions", (200, self.store.list("none", {})))))

    def test_a_late_tag_keeps_the_referrers(self):
        store, self.store.page = self.store, 1000
        subjects = [store.image(self.image, number=number) for number in range(50)]
        for subject in subjects:
            store.image(self.image, subject=named(subject))
        self.see_untagged()
        self.deletes(untagged=1e-9, on=self.at_begin(lambda: [store.tag(each, each) for each in subjects] and None))

    def test_an_unknown_store_needs_a_declaration(self):
        self.store.product = "SeaweedFS 30GB 4.18"
        self.refuses("gc.consistent_listing")
        self.refuses("not one of MinIO, Silo, Garage, Amazon S3, Ceph, so")
        self.assertEqual(self.deletes(dry_run=True).garbage, 1)
        self.deletes(self.garbage, consistent=True)

    def test_only_stores_that_hide_directories_need_more_than_the_minimal_policy(self):
        self.store.put("repositories/a", "")
        for self.store.product in ("MinIO", "Silo/1"):
            self.refuses("s3:ListBucketVersions")
        self.store.product = "AmazonS3"
        self.deletes(self.garbage)

    def test_a_client_deletes_after_marking(self):
        self.deletes(self.garbage, on={"begin": lambda: self.store.remove(revision(self.image)),
                                       "end": lambda: self.store.put(revision(self.image), "")})

    def test_a_failure_that_passes(self):
        self.store.fault = lambda *asked: error(503, "SlowDown") if self.store.asked.count(asked) == 1 else None
        self.deletes(self.garbage)

    def throttle(self, verb, part, answer, count):
        """Refuses the first `count` of these requests. Returns the list of the times of all of them."""
        times = []

        def fault(asked, key):
            if asked == verb and part in key:
                times.append(time.monotonic())
                return len(times) <= count and answer
        self.store.fault = fault
        return times

    def test_throttled_requests_back_off(self):
        for verb, part, answer in (("PUT", "gc-untagged", (429, "")), ("DELETE", data(self.garbage), error(503, "SlowDown"))):
            times = self.throttle(verb, part, answer, 5)
            self.deletes(self.store.layer("garbage"))
            self.assertEqual([later - earlier >= 0.025 * 2**i for i, (earlier, later) in enumerate(zip(times, times[1:]))], [True] * 5)

    def test_retry_after_is_honoured_while_the_lock_is_renewed(self):
        self.store.retry_after = "3"
        times = self.throttle("GET", data(self.image), error(503, "SlowDown"), 1)
        self.deletes(self.garbage)
        self.assertGreaterEqual(times[1] - times[0], 3)
        first, second = [i for i, asked in enumerate(self.store.asked) if asked == ("GET", data(self.image))][:2]
        self.assertIn(("PUT", LOCK), self.store.asked[first:second])

    def test_a_retry_after_beyond_the_limit_ends_the_run(self):
        for self.store.retry_after in ("3600", "Fri, 01 Jan 2100 00:00:00 GMT"):
            for verb, part, job in (("PUT", LOCK, {}), ("GET", data(self.image), {"task": "verify"})):
                times = self.throttle(verb, part, (429, ""), 1)
                self.refuses("is throttling", **job)
                self.assertEqual(len(times), 1)

    def test_no_retry_outlasts_the_lock(self):
        self.store.retry_after = "60"
        times = self.throttle("DELETE", self.garbage, error(503, "SlowDown"), 1)
        self.assertIn("is throttling", self.collect().reason)
        self.assertEqual(len(times), 1)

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
            self.deletes(self.store.layer("garbage"))

    def test_a_full_store_is_listed_past_caches(self):
        queries, answer = [], self.store.list
        self.store.list = lambda prefix, query: queries.append(query.get("x-regha-nonce")) or answer(prefix, query)
        self.fail_at("PUT", "", error(507, "XMinioStorageFull"))
        self.deletes(self.garbage)
        self.assertEqual((None in queries, len(set(queries))), (False, len(queries)))

    def test_a_full_store_does_not_override_the_lock_of_another_collector(self):
        def take():
            self.store.age = 0
            self.store.put(LOCK, "600 0123456789abcdef n2\n")
        self.refuses("n2 has the lock", on={"begin": lambda: take() or self.fail_at("PUT", "", error(403, "QuotaExceeded"))})
        self.refuses("n2 has the lock")
        self.store.remove(LOCK)
        self.refuses("n2 has the lock", on={"begin": take})

    def test_the_lock_is_taken_once_there_is_room(self):
        self.fail_at("PUT", "", error(403, "QuotaExceeded"))
        locks = []
        self.deletes(self.garbage, on={"begin": lambda: self.fail_at(None, "", None), "end": lambda: locks.append(self.store.objects[LOCK][0])})
        self.assertRegex(locks[0], "^[1-9].* n1 ")

    def test_a_full_store_keeps_the_untagged_times_unless_one_is_outdated(self):
        image = self.store.image(self.store.layer("another config"))
        self.see_untagged()
        self.fail_at("PUT", "", error(507, "XMinioStorageFull"))
        self.deletes()
        self.assertIn(image, self.store.objects["regha/gc-untagged"][0])
        self.store.index(image, tag="index")
        self.deletes()
        self.assertNotIn("regha/gc-untagged", self.store.objects)

    def test_no_working_lock(self):
        for self.store.ignored in ("If-None-Match", "If-Match"):
            self.refuses(f"ignores {self.store.ignored}")
        self.fail_at("PUT", LOCK, error(501, "NotImplemented"))
        self.refuses("has no conditional writes")

    def test_the_lock_works_with_either_form_of_etag(self):
        for self.store.matching_etag in (lambda quoted: quoted.strip('"'), str):
            self.store.remove(LOCK)
            for name in ("with a new lock", "with a released lock"):
                self.deletes(self.garbage)
                self.garbage = self.store.layer(name)

    def test_a_store_that_rejects_a_correct_etag_is_named_as_the_cause(self):
        self.store.matching_etag = lambda quoted: None
        for _ in ("a new lock", "an existing lock"):
            self.refuses("rejects If-Match even with the correct ETag")

    def test_a_lock_that_is_taken_during_the_takeover_stays(self):
        self.store.put(LOCK, "0 0123456789abcdef n2\n")
        self.store.fault = lambda *asked: asked == ("PUT", LOCK) and self.store.put(LOCK, "600 0123456789abcdef n3\n")
        self.refuses("has taken the lock")
        self.assertIn("n3", self.store.objects[LOCK][0])

    def test_the_lock_is_taken_lost_or_over(self):
        take = lambda: self.store.put(LOCK, "600 0123456789abcdef n2\n")
        self.refuses("has taken the lock", on=self.at_begin(take))
        self.refuses("the garbage collector of n2 has the lock")
        self.store.age = 700
        take()
        self.deletes(self.garbage)
        self.assertTrue(self.store.objects[LOCK][0].startswith("0 "))

    def test_the_lock_is_released_only_if_every_delete_was_answered(self):
        for answer, is_released in ((error(403, "AccessDenied"), True), ((504, "of a gateway"), False)):
            self.fail_at("DELETE", "repositories/", answer)
            self.assertIn("cannot be deleted", self.collect().reason)
            self.assertEqual(self.store.objects[LOCK][0].startswith("0 "), is_released)
            self.assertNotIn("end", self.reghad.orders)

    def test_the_machine_is_paused_while_it_deletes(self):
        def pause(verb, key):
            self.store.ahead += 600 * (verb == "DELETE" and "regha/" not in key)
        for number in range(40):
            self.store.layer(str(number))
        self.store.fault = pause
        self.assertIn("was suspended", self.collect().reason)
        self.assertLessEqual(len(self.gone), 8)

    def test_a_collector_that_stands_still_is_killed(self):
        self.store.fault = lambda verb, key: self.reghad.process.send_signal(signal.SIGSTOP) if verb == "DELETE" and "link" in key else None
        self.collect(status=-signal.SIGKILL)
        self.assertIn(data(self.garbage), self.store.keys())
