# SPDX-License-Identifier: GPL-2.0-or-later
"""Collects random registries on MinIO, Garage, Ceph or a directory, and checks what stays and what is deleted.

The seed and the registry version determine all content, operations and options. A registry takes about one second of
CPU time. With --hostile, the registries are those of property_hostile.py, in which pushes race with each deletion and
the collector crashes.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import datetime
import os
import pathlib
import random
import signal
import sys
import tempfile
import time
import traceback

from paths import PROGRAMS
from supervisord.gc import property_hostile, real
from supervisord.gc.pretended import DAY, Reghad, Rule
from supervisord.gc.property_client import Client
from supervisord.gc.property_oracle import Oracle, State

INSTANT, HOUR, MONTH = 1e-9, 3600, 30 * DAY
ACCEPT_ALL = {2: "compatibility:\n  schema1:\n    enabled: true\n", 3: ""}
ALLOW_URLS = "validation:\n  manifests:\n    urls:\n      allow: ['^https://']\n"
HARMLESS_KEYS = ("README", "repositories/.DS_Store", "repositories/a b", "repositories/{}/", "repositories/{}_$folder$",
                 "repositories/{}/README", "repositories/{}/_uploads/1/startedat", "repositories/{}/_layers/sha256/",
                 "repositories/{}/_manifests/notes.txt", "blobs/sha256/.DS_Store", "blobs/")


class Case:
    """One registry."""

    def __init__(self, program, rng, bucket, registry, version, kind):
        self.kind = kind
        self.argv, self.rng, self.bucket = [program, "serve", registry.config], rng, bucket
        self.client, self.oracle = Client(rng, version, registry, self.snapshot), Oracle()
        self.is_versioned = False

    def snapshot(self):
        return State(self.client, {key: modified for key, (modified, _) in self.bucket.objects().items()})

    def set_versioning(self, status):
        self.bucket.set_versioning(status)
        self.is_versioned = True
        self.client.note(f"versioning {status.lower()}")

    def backdate(self):
        """Makes all objects a day old, so that a grace period separates old from new without a wait."""
        has_ties = self.rng.random() < 0.3
        for key, modified in self.snapshot().objects.items():
            modified = (int(modified) if has_ties else modified) - DAY
            if self.kind == "directory":
                os.utime(self.bucket.tree / key, (modified, modified))
                continue
            text = datetime.datetime.fromtimestamp(modified, datetime.UTC).strftime("%FT%T.%fZ")
            self.bucket.request(
                "PUT", self.bucket.prefix + key, body=self.bucket.get(key), headers={"X-Minio-Source-Mtime": text}
            )

    def put_harmless_key(self):
        key = self.rng.choice(HARMLESS_KEYS).format(self.rng.choice(self.client.repositories))
        if self.kind == "directory" and key.endswith("/"):
            return
        self.bucket.put(key, "")
        self.client.note("harmless key", key)

    @contextlib.contextmanager
    def hidden_prefix(self, state):
        """An object or a delete marker named like a directory, whose content MinIO then omits from listings."""
        parts = (self.bucket.prefix + self.rng.choice(sorted(state.objects.keys() - state.other))).split("/")
        top = self.bucket.prefix.count("/")
        key = "/".join(parts[:self.rng.choice((top + 2, self.rng.randrange(1, len(parts))))])
        methods = ("PUT", "DELETE") if self.is_versioned and self.rng.random() < 0.6 else ("PUT",)
        versions = {self.bucket.request(method, key).headers.get("x-amz-version-id", "null") for method in methods}
        self.client.note("hiding delete marker" if "DELETE" in methods else "hiding object", key)
        yield key
        for version in versions:
            self.bucket.request("DELETE", key, {"versionId": version} if self.is_versioned else None)

    def make_dangling_tag(self, name):
        """Leaves a tag as `registry garbage-collect` can: the manifest's data is gone, and perhaps its revision."""
        repository, digest = self.rng.choice(self.client.repositories), self.client.image()
        self.client.push(repository, digest, name)
        del self.client.manifests[digest]
        self.bucket.remove(f"blobs/sha256/{digest[7:9]}/{digest[7:]}/data")
        if self.rng.random() < 0.5:
            self.bucket.remove(f"repositories/{repository}/_manifests/revisions/sha256/{digest[7:]}/link")
        self.client.refresh()
        self.client.note("dangling tag", f"{repository}:{name}")
        return repository, name

    def choose_rules(self):
        choice = self.rng.choice
        return [Rule(choice(("*", "*", "team*", "*/*", "[ab]*", *self.client.repositories)), choice((0, 1, 1, 1, 2, 3)),
                     choice((0, 0, 0, 0, HOUR, MONTH)), choice((("none",), ("latest",), ("v*", "ci-?0"), ("[!a-z]*",))))
                for _ in range(choice((0, 0, 1, 1, 1, 2, 3)))]

    def choose_options(self):
        choice = self.rng.choice
        return {"dry_run": self.rng.random() < 0.12, "readonly": self.rng.random() < 0.25,
                "untagged": choice((0, MONTH, *[INSTANT] * 6)),
                "grace": choice((MONTH, *[HOUR] * 4, *[INSTANT] * 7)),
                "rules": self.choose_rules(), "confirm": True, "consistent": self.kind == "garage",
                **({"remove_dangling": True} if self.rng.random() < 0.5 else {})}

    def collect(self, options, revivable, expired=()):
        """Returns the finished Reghad, and the state after a push just before the first deletion, if there was one.

        That push uses garbage from `revivable`, and pushes or moves a tag in `expired`. gc has already chosen both."""
        late = []

        def push_late():
            if revivable and not late:
                self.client.note("push before the deletion")
                if expired and self.rng.random() < 0.7:
                    self.client.note("push of an expired tag")
                    repository, name = self.rng.choice(sorted(expired))
                    self.client.push(
                        repository, self.rng.choice((self.client.tags[repository, name], self.client.image())), name
                    )
                self.client.push_from(revivable)
                self.client.run(1, may_delete=False)
                late.append(self.snapshot())
        real.Minio.wait_for_next_second()
        self.client.note("collection", options)
        reghad = Reghad(self.argv)
        reghad.suspends = True
        try:
            assert reghad.run(on={"begin": push_late}, **options), "regha-gc exited without a report"
        finally:
            reghad.process.kill()
            reghad.process.wait()
        self.client.log.append(str(reghad.report))
        return reghad, late[0] if late else None

    def check_survivors(self, before, state, after, kept, options, spared, unlinkable):
        lost = (kept & state.data) - after.data
        assert not lost, f"live content was deleted: {sorted(lost)}"
        assert state.other <= after.other, f"foreign keys were deleted: {state.other - after.other}"
        for tag, target in sorted(state.tags.items()):
            subject = state.subject_of(tag)
            if tag in spared and subject not in after.data:
                # Only --untagged may remove such a tag.
                assert tag in after.tags or options["untagged"] == INSTANT, f"retention removed the signature tag {tag}"
                self.client.note("signature without a rule", tag)
            elif subject and subject not in after.data:
                # regha-gc(8) allows this for a new tag, pushed just before the deletion, in another repository.
                may_outlive = tag not in before.tags and (tag[0], subject) not in state.revisions
                assert may_outlive or tag not in after.tags, f"the signature tag {tag} outlived its subject"
            elif target in state.data or not options.get("remove_dangling"):
                assert tag in after.tags, f"the tag {tag} was deleted"
        if after.objects == state.objects:
            return
        for tag, target in sorted(after.tags.items()):
            if (tag[0], target) in state.served:
                self.client.pull(tag[0], "manifests", tag[1], target)
        for kind, links in (("manifests", state.served), ("blobs", state.usable(state.layers))):
            for repository, digest in sorted(links):
                if not any(repository == name for name, _ in after.revisions) and not any(
                    repository == name and self.client.canonical(linked) in kept for name, linked in state.revisions
                ):
                    continue  # an empty repository is removed with its layer links
                if (repository, digest) in unlinkable - after.layers - after.revisions:
                    continue
                if self.client.canonical(digest) in kept and (kind == "blobs" or digest in self.client.manifests):
                    self.client.pull(repository, kind, digest, digest)

    def check_garbage(self, before, after, garbage):
        left = garbage & (after.data | {self.client.canonical(digest) for _, digest in after.layers | after.revisions})
        assert not left, f"garbage was not deleted: {sorted(left)}"
        assert set(after.tags.values()) <= after.data, "a dangling tag is left"
        for feature, found in (("deleted blob", garbage), ("expired manifest", garbage & before.manifests),
                               ("removed tag", before.tags.keys() - after.tags.keys())):
            if found:
                self.client.note(feature, sorted(found))

    def check_refusal(self, reghad, state, hider, dangling):
        if not (state.layers or state.revisions or state.tags) and "no repository" in reghad.report.reason:
            return self.client.note("refusal without links")  # indistinguishable from an incomplete listing
        assert hider or dangling, f"gc failed on a valid registry: {reghad.report.reason}"
        self.client.note("refusal", reghad.offenders)
        if hider:
            text = " ".join((reghad.report.reason, *(field for offender in reghad.offenders for field in offender)))
            assert dangling or hider.removeprefix(self.bucket.prefix) in text, f"{hider} is not named: {text}"
        else:
            named = {(offender.repository, offender.tag) for offender in reghad.offenders}
            assert named == dangling, f"the offenders are {named}, the dangling tags {dangling}"

    def run_round(self):
        options = self.choose_options()
        if self.rng.random() < 0.4:
            self.put_harmless_key()
        for i in range(self.rng.choice((0,) * 20 + (1, 2))):
            self.make_dangling_tag(f"dangling-{len(self.client.log)}-{i}")
        if self.check_collection(options, is_quiet=False) and options["rules"]:
            self.client.note("second, quiet run")
            self.check_collection(options, is_quiet=True)

    def check_collection(self, options, is_quiet):
        """Returns whether a client pushed during the collection."""
        before, rules = self.snapshot(), options["rules"]
        dangling = {tag for tag, target in before.tags.items() if target not in before.data}
        expires = options["untagged"] == INSTANT
        young_after = (
            max(before.objects.values(), default=0) if options["grace"] == INSTANT else time.time() - options["grace"]
        )
        expired = before.expired_tags(rules, young_after, time.time())
        leftovers = {tag for tag in before.leftover_tags() if before.tag_written[tag] <= young_after}

        def find_garbage(state, tags, more_roots=frozenset()):
            released = state.only_under(rules, state.belonging_to({state.tags[tag] for tag in tags}, False))
            # A repository in which no expired tag leads to the manifest keeps it, like an image promoted by digest.
            released -= {
                self.client.canonical(digest)
                for repository, digest in state.revisions
                if self.client.canonical(digest)
                not in state.belonging_to({state.tags[tag] for tag in tags if tag[0] == repository}, False)
            }
            spared = {state.tags[tag] for tag in state.signatures_without_rule(rules, may_release)}
            spared |= {before.tags[tag] for tag in leftovers}
            return state.data - self.oracle.may_stay(
                state.without_tags(tags), young_after, expires, released, more_roots | spared
            )

        may_release = self.oracle.possibly_released(before, {before.tags[tag] for tag in expired}, rules)
        garbage = find_garbage(before, expired)
        hides = self.rng.random() < 0.12 and before.data and self.kind == "minio" and not is_quiet
        with self.hidden_prefix(before) if hides else contextlib.nullcontext() as hider:
            reghad, late = self.collect(
                options, garbage if not hides and not is_quiet and self.rng.random() < 0.5 else None, expired
            )
        state, after = late or before, self.snapshot()
        pushed = {tag for tag in before.tags if state.tag_written[tag] != before.tag_written[tag]}
        expired -= pushed
        # A tag that returns with the same digest may keep its first time of push, and then displaces no other tag.
        reordered = {tag[0] for tag, target in before.tags.items() if self.client.tag_pushes[*tag, target] > 1}
        expired -= {tag for tag in expired if tag[0] in reordered} - {removal[:2] for removal in reghad.removals}

        removable = expired | (leftovers - pushed)
        remaining = state.without_tags(removable)
        # A late push keeps a garbage layer's data, but its link only in the repositories whose images use it.
        was_live = self.oracle.must_stay(
            before.without_tags(removable | pushed), State(self.client, {}), young_after, expires, may_release
        )
        unlinkable = {
            link for link in before.layers - after.used_layers() if self.client.canonical(link[1]) not in was_live
        }
        self.check_survivors(before, state.without_tags(removable - after.tags.keys()), after,
                             self.oracle.must_stay(remaining, after, young_after, expires, may_release), options,
                             state.signatures_without_rule(rules, may_release), unlinkable if late else set())
        blockers = set() if options.get("remove_dangling") else dangling
        if reghad.report.reason:
            self.check_refusal(reghad, state, hider, blockers)
        else:
            self.check_removals(reghad, state, expired, None if options["dry_run"] else after)
        if reghad.report.reason or options["dry_run"]:
            assert after.objects == state.objects, "a refused or dry run changed the store"
        else:
            roots = {before.tags[tag] for tag in pushed}
            revived = garbage - find_garbage(state, expired, roots)
            revived |= {digest for digest in state.manifests if state.written[digest] > before.written[digest]}
            # A late referrer keeps the data of its subject until the next run, even if a client has deleted that one.
            roots |= {manifest.subject for digest, manifest in self.client.manifests.items() if digest in revived}
            self.check_garbage(before, after, garbage & find_garbage(state, expired, roots))
            if leftovers and not late:
                assert not leftovers & after.tags.keys(), f"leftover tags were not removed: {leftovers}"
                self.client.note("leftover tag", sorted(leftovers))
            self.oracle.record(before, young_after)
            self.oracle.ignore_restores(state, after)
        self.client.refresh()
        return late is not None

    def check_removals(self, reghad, state, expired, after):
        announced = {(removal.repository, removal.tag): removal for removal in reghad.removals if removal.tag}
        by_retention = {tag for tag, removal in announced.items() if removal.reason.startswith("retention")}
        assert by_retention == expired, f"retention chose {sorted(by_retention)}, not {sorted(expired)}"
        assert all(removal.digest == state.tags[tag] for tag, removal in announced.items()), announced
        assert not after or state.tags.keys() - after.tags.keys() == announced.keys(), (
            f"the log differs from the store: {announced}"
        )
        if expired:
            self.client.note("expired tag", sorted(expired))

    def check_verify(self):
        """verify names exactly the tags that the registry cannot serve whole, except those deleted by a client."""
        state = self.snapshot()
        broken = {
            tag for tag, target in state.tags.items() if not self.client.can_pull(tag[0], target, tag[1])
        } - state.leftover_tags()
        # The collector waits only seconds for its job, so it starts after the pulls.
        reghad = Reghad(self.argv, {"REGHA_REGISTRY_PROGRAM": real.find_registry(self.client.version)})
        if "no repository" not in reghad.run(task="verify", deep=True).reason:
            assert (reghad.report.reason, {each[:2] for each in reghad.offenders if each.tag}) == ("", broken), (
                reghad.report,
                reghad.offenders,
                broken,
            )
        if broken:
            self.client.note("damaged tag")

    def run(self):
        versioning = (
            self.rng.choice((None, None, None, "early", "late", "late", "suspended"))
            if self.kind in ("minio", "ceph")
            else None
        )
        if versioning in ("early", "suspended"):
            self.set_versioning("Enabled")
        self.client.run(self.rng.randint(4, 10))
        if versioning in (None, "late") and self.kind in ("minio", "directory"):
            self.backdate()
        if versioning in ("late", "suspended"):
            self.set_versioning("Enabled" if versioning == "late" else "Suspended")
        for _ in range(3):
            self.client.run(self.rng.choice((0, 0, 1, 2)))
            self.run_round()
        self.check_verify()


def run_case(arguments, kind, make_store, version, seed):
    """Returns the features that the registry exercised, or None if it failed."""
    rng, case = random.Random(f"{version} {seed}"), None
    try:
        bucket = make_store(rng.choice(("", "/images", "/a/b/")))
        with tempfile.TemporaryDirectory() as directory:
            if arguments.hostile:
                features = property_hostile.run(
                    arguments.programs, rng, bucket, version, pathlib.Path(directory), arguments.redis
                )
            else:
                with real.Registry(version, bucket.yaml, directory, ACCEPT_ALL[version] + ALLOW_URLS) as registry:
                    case = Case(arguments.programs / "regha-gc", rng, bucket, registry, version, kind)
                    case.run()
                features = case.client.features
        if kind == "minio":
            bucket.minio.request("DELETE", f"/{bucket.name}", headers={"X-Minio-Force-Delete": "true"})
        return features
    except Exception as error:
        history = "".join(f"    {line}\n" for line in case.client.log) if case else ""
        print(f"FAILED {kind} version {version} seed {seed}: {error}\n"
              f"  repeat: tests/python {__file__} --programs {arguments.programs} --store {kind} "
              f"--version {version} --seed {seed} --count 1 --verbose"
              f"{' --hostile' * arguments.hostile}{' --redis' * arguments.redis}\n"
              f"{history + traceback.format_exc() if arguments.verbose else ''}", end="", flush=True)
        return None


def run_version(arguments, kind, make_store, version):
    """Returns the number of failures."""
    failures, features = 0, collections.Counter()
    pool = concurrent.futures.ThreadPoolExecutor(arguments.jobs)
    try:
        seeds = range(arguments.seed, arguments.seed + arguments.count)
        for done, result in enumerate(
            pool.map(lambda seed: run_case(arguments, kind, make_store, version, seed), seeds), 1
        ):
            failures += result is None
            features.update(result or ())
            if done % 50 == 0 or done == arguments.count:
                print(
                    f"{kind}, version {version}: {done} of {arguments.count} registries, {failures} failed", flush=True
                )
    finally:
        pool.shutdown(cancel_futures=True)
    print(
        "  in total:" if arguments.hostile else "  registries with:",
        ", ".join(f"{name} {count}" for name, count in sorted(features.items())) or "-",
        flush=True,
    )
    return failures


def main(argv):
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--programs", type=pathlib.Path, default=PROGRAMS, help="the directory with regha-gc")
    parser.add_argument("--version", type=int, choices=(2, 3), help="of Distribution; default: both")
    parser.add_argument("--store", choices=real.STORES, default="minio")
    parser.add_argument("--seed", type=int, default=1, help="of the first registry")
    parser.add_argument("--count", type=int, default=12, help="registries for each version")
    parser.add_argument("--jobs", type=int, default=6, help="registries at a time")
    parser.add_argument("--verbose", action="store_true", help="print the operations of a failed registry")
    parser.add_argument("--hostile", action="store_true", help="race with each deletion, and kill the collector")
    parser.add_argument("--redis", action="store_true", help="like --hostile, and the registry caches in Redis")
    arguments = parser.parse_args(argv)
    arguments.hostile |= arguments.redis
    versions = [arguments.version] if arguments.version else [2, 3]
    real.require(arguments.store, versions=versions)
    with real.stores_of(arguments.store) as make_store:
        return 1 if sum(run_version(arguments, arguments.store, make_store, version) for version in versions) else 0


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.exit(main(sys.argv[1:]))
