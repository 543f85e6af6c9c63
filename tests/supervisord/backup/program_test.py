# SPDX-License-Identifier: GPL-2.0-or-later
"""Backup, restore and import on one node."""

import contextlib
import fcntl
import hashlib
import itertools
import json
import os
import pathlib
import pty
import re
import shutil
import subprocess
import time

import pytest

import guide
from paths import PROGRAMS
from supervisord.backup import one_node, unreliable
from supervisord.backup.cases import RECOVER, BehindProxy, Case, InBuckets, admin, preload
from supervisord.backup.contents import content, delete, pullable_tags, push, tag_key
from supervisord.backup.one_node import CONFIG_YML, REGHA_CONF, shell
from supervisord.gc import intercept, pretended, real
from waiting import wait_for

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.sanitized]

MIB = 1 << 20


@pytest.fixture(scope="module", autouse=True)
def node(build):
    real.is_installed("garage")  # The first call may need the network.
    one_node.enter()


class Copies:
    def test_every_kind_of_image_returns(self):
        with real.Registry(2, self.store.yaml, "/run") as registry:
            signed = registry.image("team/app", "v1")
            signature = signed["digest"].replace(":", "-") + ".sig"
            registry.image("team/app", signature)
            registry.index("team/app", [registry.index("team/app", [registry.image("team/app")])], "nested")
            untagged = registry.image("team/app", subject=signed)["digest"]
            registry.manifest("other", registry.image_body("other", "sha512"), "sha512")
        self.store.image(self.store.layer(""), tag="empty")
        push(self.store, "large", size=11 * MIB)
        saved = content(self.store)
        self.assertEqual(admin("backup")["tags"], 6)
        self.assertEqual(admin("backup")["copied_bytes"], 0)
        self.lose_store()
        self.assertEqual(len(self.restore("--dry-run")["restored"]), 6)
        self.assertEqual(content(self.store), {})
        self.assertCountEqual(self.restore("team/*:v1")["restored"], ["team/app:v1", f"team/app:{signature}"])
        self.restore()
        self.assertEqual(content(self.store), saved)
        self.assertFalse(self.restore()["changed"])
        with real.Registry(2, self.store.yaml, "/run") as registry:
            for image in (("team/app", "nested"), ("team/app", untagged), ("other", "sha512"), ("a/b", "large")):
                self.assertEqual(registry.missing(*image), [])

    def test_damage_replaces_nothing(self):
        (_, first), (_, second) = push(self.store, "first"), push(self.store, "second", size=11 * MIB)
        tags = pullable_tags(self.store)
        admin("backup")
        self.store.put(pretended.data(first), "cut")
        self.archive.put(pretended.data(second), bytes(11 * MIB))
        self.restore()
        self.assertEqual(pullable_tags(self.store), tags)
        partial = self.restore_elsewhere(status=1)
        self.assertEqual(pullable_tags(partial), {"first": tags["first"]})
        self.assertNotIn(second, "".join(partial.keys()))
        self.assertIn("a/b:second", self.refuses("backup is damaged", "backup", "check")["damaged"])
        self.store.put(pretended.data(first), "cut")
        self.assertEqual(admin("backup")["copied_bytes"], 11 * MIB)
        admin("backup", "check")

    def test_damaged_push_keeps_the_previous_image(self):
        self.keep(1)
        old, old_layer = push(self.store, "latest")
        admin("backup")
        new, layer = push(self.store, "latest", size=11 * MIB)
        intact = self.store.get(pretended.data(layer))
        self.store.put(pretended.data(layer), intact[:-1] + b"!")
        self.assertIn("does not match its digest", self.refuses("damaged", "backup")["output"])
        self.assertNotIn(layer, "".join(self.archive.keys()))
        self.assertEqual(pullable_tags(self.restore_elsewhere()), {"latest": old})
        self.assertNotIn("pruned", admin("backup", "prune"))
        self.refuses("damaged", "backup")
        self.assertEqual([row["state"] for row in admin("backup", "list")["snapshots"]], ["incomplete", "complete"])
        self.store.put(pretended.data(layer), intact)
        self.store.remove(pretended.revision(old))
        self.assertEqual(len(admin("backup")["pruned"]), 2)
        self.assertNotIn(pretended.data(old_layer), self.archive.keys())
        self.assertEqual(pullable_tags(self.restore_elsewhere()), {"latest": new})


class Directories(Copies, Case):
    def test_moved_tag_needs_confirmation(self):
        old, _ = push(self.store, "latest")
        os.utime(self.store.tree / tag_key("latest"), (1000, 1000))
        first = admin("backup")["snapshot"]
        new, _ = push(self.store, "latest")
        os.utime(self.store.tree / tag_key("latest"), (1000, 1000))
        admin("backup")
        self.assertEqual(self.restore("--snapshot", first, status=6)["kept"], ["a/b:latest"])
        self.assertEqual(pullable_tags(self.store), {"latest": new})
        self.restore("a/b", "--snapshot", first, "--confirm")
        self.assertEqual(pullable_tags(self.store), {"latest": old})
        self.assertEqual({path.owner() for path in self.store.root.rglob("*")}, {"docker-registry"})
        self.assertEqual(pullable_tags(self.restore_elsewhere()), {"latest": new})
        self.refuses("has no image a/b:v2", "restore", "a/b:v2")
        self.refuses("has no snapshot 1999", "restore", "--snapshot", "1999")

    def test_time_of_push_survives_two_restores(self):
        digest, _ = push(self.store, "v1")
        os.utime(self.store.tree / tag_key("v1"), (1000, 1000))
        for _ in range(2):
            admin("backup")
            self.lose_store()
            self.restore()
        self.assertIn(f"a/b\tv1\tsha256:{digest}\tR\t{10**12}\t", self.store.get("regha/gc-tags-restored").decode())

    def test_images_and_retention_use_the_saved_times(self):
        def run_job(**job):
            reghad = pretended.Reghad([PROGRAMS / "regha-gc", "serve", CONFIG_YML])
            self.assertEqual(reghad.run(grace=0, **job).reason, "")
            return reghad

        def expired(**job):
            removals = run_job(rules=[pretended.Rule("a/*", 1)], dry_run=True, **job).removals
            return {removal.tag for removal in removals}

        for tag, seconds in (("v1", 1000), ("v2", 2000), ("v3", 3000)):
            push(self.store, tag)
            os.utime(self.store.tree / tag_key(tag), (seconds, seconds))
        admin("backup")
        self.lose_store()
        self.restore()
        self.assertEqual(run_job(task="images").images["a/b:v2"][2], 2000 * 10**9)
        self.assertEqual((expired(), expired(scheduled=True)), ({"v1", "v2"}, set()))

    def test_images_change_during_the_backup(self):
        """Nothing is read while a window of blobs is written, and these images need several windows."""
        images, expected = [push(self.store, f"v{number}") for number in range(150)], {}

        def replace_images(_, key):
            if key.startswith("blobs/") and not expected:
                for number, (manifest, layer) in enumerate(images):
                    expected[f"v{number}"] = {manifest, push(self.store, f"v{number}")[0]}
                    for old_key in (pretended.data(manifest), pretended.revision(manifest), pretended.data(layer)):
                        self.store.remove(old_key)

        admin("backup", environment=self.intercept(replace_images))
        tags = pullable_tags(self.restore_elsewhere())
        self.assertTrue(all(tags[tag] in digests for tag, digests in expected.items()))
        self.assertTrue(set(tags.values()) - {manifest for manifest, _ in images})

    def test_push_during_the_restore_wins(self):
        push(self.store, "latest")
        admin("backup")
        self.lose_store()
        pushed = []

        def push_tag(_, key):
            if "/tags/latest/index/" in key and not pushed:
                pushed.append(push(self.store, "latest")[0])
                self.give_to_registry()

        self.restore(status=6, environment=self.intercept(push_tag))
        self.assertEqual(pullable_tags(self.store), {"latest": pushed[0]})

    def test_optional_parts_are_saved_if_the_repository_has_them(self):
        stored, private = self.store.layer("stored"), self.store.layer("private", "other")
        urls = {"urls": ["https://example.org/layer"]}
        layers = [pretended.named(layer) | urls for layer in (stored, private, "0" * 64)]
        children = [self.store.image(self.store.layer("{}"), layers=layers), push(self.store, None)[0]]
        entries = [pretended.named(child) | {"mediaType": pretended.IMAGE} for child in children]
        self.store.manifest({"schemaVersion": 2, "mediaType": pretended.INDEX, "manifests": entries}, "v1")
        late = self.store.get(pretended.data(children[1])).decode()
        self.store.remove(pretended.data(children[1]))
        self.assertIn("a/b:v1", self.refuses("damaged", "backup")["damaged"])
        self.store.remove(pretended.revision(children[1]))
        admin("backup")
        keys = self.restore_elsewhere().keys()
        self.assertLess({tag_key("v1"), pretended.data(stored)}, keys)
        self.assertNotRegex("".join(keys), f"{private}|{children[1]}")
        self.store.manifest(late)
        admin("backup")
        self.assertIn(pretended.revision(children[1]), self.restore_elsewhere("a/b:v1").keys())

    def test_tag_is_named_while_its_index_lacks_a_child(self):
        def push_index(tag):
            children = [push(self.store, None)[0] for _ in range(2)]
            entries = [pretended.named(child) | {"mediaType": pretended.IMAGE} for child in children]
            self.store.manifest({"schemaVersion": 2, "mediaType": pretended.INDEX, "manifests": entries}, tag)
            return children[0]

        foreign = pretended.named("0" * 64) | {"urls": ["https://example.org/layer"]}
        self.store.image(self.store.layer("{}"), layers=[foreign], tag="foreign")
        deleted = [push_index("saved")]
        self.assertNotIn("partial", admin("backup"))
        deleted.append(push_index("new"))
        for child in deleted:
            self.store.remove(pretended.revision(child))
        for _ in range(3):
            result = admin("backup")
            self.assertCountEqual(result["partial"], ["a/b:saved", "a/b:new"])
        for child in deleted:
            self.assertIn(f"reghactl undelete a/b@sha256:{child}", result["output"])
            self.store.put(pretended.revision(child), f"sha256:{child}")
        self.assertNotIn("partial", admin("backup"))

    def test_image_returns_with_its_referrers(self):
        def refer_to(subject):
            return self.store.image(self.store.layer("{}"), subject=pretended.named(subject))

        image = push(self.store, "v1")[0]
        expected = [image, referrer := refer_to(image), refer_to(referrer)]
        refer_to(push(self.store, "v2")[0])
        # The first lists had no subjects.
        self.rewrite_list(admin("backup")["snapshot"], lambda text: re.sub(" (whole |mac:).*", "", text))
        admin("backup", "check")
        admin("backup")
        for source in (self.location, self.store.root):
            keys = self.restore_elsewhere("a/b:v1", "--from", source).keys()
            self.assertCountEqual([key for key in keys if "/revisions/" in key], map(pretended.revision, expected))

    def test_manifests_are_parsed_without_privileges(self):
        def inspect_parser(*_):
            for process in pathlib.Path("/proc").glob("[0-9]*"):
                if b"parse-manifests" in (process / "cmdline").read_bytes():
                    statuses.append((process / "status").read_text())

        statuses = []
        push(self.store, "v1")
        self.store.manifest("no JSON", "v2")
        self.assertIn("is invalid", admin("backup", status=1, environment=self.intercept(inspect_parser))["output"])
        self.assertRegex(statuses[-1], r"(?s)Uid:(\t65534){4}.*CapPrm:\t0+\n.*NoNewPrivs:\t1")

    def test_import_only_adds(self):
        own, old = push(self.store, "own")[0], self.new_directory()
        imported, deleted = push(old, "imported")[0], push(old, "leftover")[0]
        old.remove(pretended.revision(deleted))
        before = content(old)
        shell(f"mount -o remount,ro {old.root}; ln -sfn {old.root} /var/lib/docker-registry")
        self.give_to_registry()
        shell(f"PATH={PROGRAMS}:$PATH; exec >/dev/null\n" + guide.blocks("Import images", page=RECOVER)[0])
        self.assertEqual(pullable_tags(self.store), {"own": own, "imported": imported})
        self.assertEqual(content(old), before)
        self.refuses("neither a backup nor images", "restore", "--from", old.root / "docker")

    def test_import_follows_a_manifest_that_is_linked_like_a_layer(self):
        digest = push(old := self.new_directory(), "v1")[0]
        old.remove(pretended.revision(digest))
        old.put(f"repositories/a/b/_layers/sha256/{digest}/link", f"sha256:{digest}")
        self.restore("--from", old.root)
        self.assertEqual(pullable_tags(self.store), {"v1": digest})

    def test_terminal_shows_progress(self):
        def pause_once(_, key):
            if key.startswith("blobs/") and next(pauses) == 0:
                time.sleep(1.1)  # The progress is due once per second.

        pauses, (terminal, device) = itertools.count(), pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, device)
        push(self.store, "v1", size=3 * MIB)
        environment = os.environ | self.intercept(pause_once)
        subprocess.run([PROGRAMS / "regha-admin", "backup"], stdout=device, stderr=device, env=environment, check=True)
        text = b""
        while b"copied" not in text:
            text += os.read(terminal, 4096)
        self.assertRegex(text.decode(), r"3\.\d MiB of 3\.\d MiB read, \d+ requests\r\033\[KSaved 1 tags")

    def test_schedule_waits_for_the_first_image(self):
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("24h", "8760h"))
        report = pathlib.Path("/run/regha/backup-registry.report")
        report.unlink(missing_ok=True)
        self.assertIn("no images yet", admin("backup", "--if-due")["output"])
        push(self.store, "v1")
        shutil.rmtree(self.store.tree / "repositories")
        self.assertIn("no images yet", admin("backup", "--if-due")["output"])
        self.assertEqual(admin("backup", "list")["snapshots"], [])
        self.assertFalse(report.exists(), "reghad would see a success or a failure")
        self.refuses("has no images", "backup", status=6)
        self.assertTrue(report.exists())

        push(self.store, "v1")
        self.redate(admin("backup", "--if-due")["snapshot"], "20200101T000000Z")
        shutil.rmtree(self.store.tree / "repositories")
        self.refuses("has no images", "backup", "--if-due", status=6)

    def test_schedule_writes_one_snapshot_per_interval(self):
        push(self.store, "v1")
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("24h", "8760h"))
        self.store.put(tag_key("v2"), "")
        incomplete = self.refuses("damaged", "backup", "--if-due")["snapshot"]
        self.store.remove(tag_key("v2"))
        name = admin("backup", "--if-due")["snapshot"]
        self.list_path(incomplete).unlink()
        self.assertFalse(admin("backup", "--if-due")["changed"])
        self.redate(name, "20200101T000000Z")
        self.assertTrue(admin("backup", "--if-due")["changed"])

    def preview_edit(self, old, new):
        """Makes the edit, and returns what `apply` would say. Only that command needs the shared configuration."""
        shell(f"{PROGRAMS}/reghactl key create /etc/regha/cluster.key >/dev/null || true; {PROGRAMS}/regha-admin init")
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace(old, new))
        output = admin("apply", "--dry-run", status=1)["output"]  # It ends where it needs reghad.
        shutil.rmtree(REGHA_CONF.parent / "shared")
        return output

    def test_short_interval_keeps_the_earlier_days(self):
        days = {}
        for day in ("20200114", "20200115", "20200116"):
            days[day] = {"latest": push(self.store, "latest")[0]}
            self.redate(admin("backup")["snapshot"], f"{day}T000000Z")
            delete(self.store, "latest")
        push(self.store, "latest")
        self.assertIn("will reach back about 90 days", self.preview_edit("24h", "5m"))
        self.assertTrue(any("pruned" in admin("backup") for _ in range(17)))
        for day, tags in days.items():
            self.assertEqual(pullable_tags(self.restore_elsewhere("--snapshot", day, "--force")), tags)
        self.configure_backup("keep = 15;")
        self.assertNotIn("pruned", admin("backup", "prune"))
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("keep = 15;", "keep_daily = 0;"))
        self.assertEqual(admin("backup", "prune")["pruned"][-2:], ["20200116T000000Z", "20200115T000000Z"])
        self.keep(15)
        self.assertIn("will reach back about 65 minutes", self.preview_edit("keep = 15", "keep = 14"))
        admin("backup", "prune")
        self.assertEqual(len(admin("backup", "list")["snapshots"]), 14)
        self.assertEqual(len(self.archive.keys()), 3)

    def test_snapshot_in_the_future_is_reported_and_keeps_the_schedule(self):
        push(self.store, "v1")
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("24h", "8760h"))
        self.redate(admin("backup")["snapshot"], "20990101T000000Z")
        self.assertIn("20990101T000001Z is dated in the future", admin("backup", "--if-due")["output"])
        self.assertFalse(admin("backup", "--if-due")["changed"])
        self.assertLessEqual(admin("backup", "list")["snapshots"][0]["written"], time.time())


class Guards(Case):
    def setUp(self):
        super().setUp()
        self.images = [push(self.store, f"v{number}") for number in range(3)]
        self.tags = pullable_tags(self.store)
        self.give_to_registry()
        self.keep(1)
        self.first = admin("backup")["snapshot"]

    def check_first_snapshot(self):
        self.assertEqual(pullable_tags(self.restore_elsewhere("--snapshot", self.first)), self.tags)

    def replace_first_image(self):
        self.store.remove(pretended.revision(self.images[0][0]))
        push(self.store, "v0")

    def restore_during_prune(self, *words, **options):
        def prune(_, key):
            if "restoring" in key and not results:
                results.append(admin("backup", "prune"))

        results = []
        self.replace_first_image()
        self.keep(2)
        admin("backup")
        self.keep(1)
        self.lose_store()
        return self.restore("--snapshot", self.first, *words, environment=self.intercept(prune), **options), results[0]

    def test_prune_spares_a_snapshot_that_is_being_restored(self):
        self.assertEqual(self.restore_during_prune()[1]["skipped"], [self.first])
        self.assertEqual(pullable_tags(self.store), self.tags)
        self.assertEqual(admin("backup", "prune")["pruned"], [self.first])

    def test_restore_from_a_read_only_backup_reports_a_prune(self):
        view = self.new_directory().root
        shell(f"mount --bind -o ro {self.location} {view}")
        self.assertIn("was pruned meanwhile", self.restore_during_prune("--from", view, status=1)[0]["error"])

    def test_late_pin_keeps_the_blobs_until_it_expires(self):
        pin, layer = self.list_path(f"{self.first}.pin-n2"), pretended.data(self.images[0][1])
        self.replace_first_image()
        admin("backup", environment=self.intercept(lambda _, key: pin.touch() if self.first in key else None))
        self.assertEqual(admin("backup", "prune")["skipped"], ["unused blobs"])
        self.assertIn(layer, self.archive.keys())
        os.utime(pin, (1000, 1000))
        admin("backup", "prune")
        self.assertNotIn(layer, self.archive.keys())
        self.assertFalse(pin.exists())

    def test_emptied_source(self):
        for tag in ("v0", "v1"):
            self.store.remove(tag_key(tag))
        self.refuses("has 1 tags, but the last snapshot has 3", "backup", status=6)
        shutil.rmtree(self.store.tree / "repositories")
        self.refuses("has no images", "backup", status=6)
        self.check_first_snapshot()
        self.assertEqual(admin("backup", "--confirm")["tags"], 0)
        self.refuses("is empty", "restore")

    def test_loss_of_untagged_images(self):
        pinned = [push(self.store, None)[0] for _ in range(6)]
        entries = [pretended.named(child) | {"mediaType": pretended.IMAGE} for child in pinned[:3]]
        pinned.append(self.store.manifest({"schemaVersion": 2, "mediaType": pretended.INDEX, "manifests": entries}))
        admin("backup")
        for digest in pinned:
            self.store.remove(pretended.revision(digest))
        self.assertIn("has 3 images, but the previous snapshot has 7", admin("backup", "--dry-run")["output"])
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("config =", 'gc = { untagged = "24h"; }; config ='))
        self.assertNotIn("previous snapshot", admin("backup")["output"])

    def test_loss_of_untagged_images_is_recorded_until_it_is_confirmed(self):
        def time_of_loss(*words):
            admin("backup", *words)
            return int(self.archive.get("regha/check").split()[6])

        pinned = [push(self.store, None)[0] for _ in range(6)]
        self.assertEqual(time_of_loss(), 0)
        for digest in pinned:
            self.store.remove(pretended.revision(digest))
        self.assertGreater(found := time_of_loss(), 0)
        self.assertEqual((time_of_loss(), time_of_loss("--confirm")), (found, 0))

    def test_tag_with_a_lost_link_stays_in_the_backup(self):
        self.store.remove(pretended.revision(self.images[0][0]))
        admin("backup")
        self.restore()
        self.assertEqual(pullable_tags(self.store), self.tags)

    def test_damaged_marker_prevents_only_writes(self):
        self.archive.put("regha/backup", "regha-ba")
        self.refuses("takes it over", "backup", status=6)
        self.check_first_snapshot()

    def test_failed_change_of_the_key_keeps_the_backup_working(self):
        pathlib.Path("/etc/regha/backup/registry.key.new").mkdir()
        self.refuses("cannot write", "backup", "init", self.location, "--force")
        admin("backup")

    def test_missing_mounts(self):
        for root in (self.archive.root, self.store.root):
            shell(f"mount -t tmpfs empty {root}")
            self.assertIn(str(root), self.refuses("is its file system mounted?", "backup")["error"])
            self.assertEqual(os.listdir(root), [])
            shell(f"umount {root}")
        self.check_first_snapshot()

    def test_full_disks(self):
        push(self.store, "large", size=3 * MIB)
        shell(f"mount -o remount,size=2m {self.archive.root}")
        self.refuses("the file system is full", "backup")
        status = os.statvfs(self.archive.root)
        shell(f"mount -o remount,size=1g,nr_inodes={status.f_files - status.f_ffree + 2} {self.archive.root}")
        self.refuses("No space left", "backup")
        self.check_first_snapshot()
        shell(f"mount -o remount,nr_inodes=1000 {self.archive.root}")
        admin("backup")
        self.lose_store("4m")
        self.refuses("below its reserve", "restore", "--force")
        self.assertEqual(content(self.store), {})
        push(self.store, "v1")
        self.refuses("a restore is not finished", "backup", status=6)
        admin("backup", "--confirm")
        admin("backup")

    def test_restore_checks_the_space_and_publishes_what_fits(self):
        for tag in ("large1", "large2"):
            push(self.store, tag, size=16 * MIB)
        saved = content(self.store)
        admin("backup")
        self.lose_store()
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("config =", "store = { reserve_mib = 1; }; config ="))
        shell(f"mount -o remount,size=30m {self.store.root}")
        for words in (("--dry-run",), ()):
            self.refuses("the images need 33 MiB", "restore", *words)
        self.assertEqual(content(self.store), {})
        self.assertFalse((self.store.tree / "regha/restoring").exists())
        self.refuses("below its reserve", "restore", "--force")
        self.assertEqual(len(pullable_tags(self.store).keys() & {"large1", "large2"}), 1)
        self.assertEqual(content(self.restore_elsewhere()), saved)

    def test_unsuitable_locations(self):
        (self.store.root / "backup").mkdir()
        self.refuses("on the store's own disk", "backup", "init", self.store.root / "backup", status=6)
        push(other := self.new_directory(), "v1")
        for path in (other.root, other.tree):
            self.refuses("holds a registry's storage", "backup", "init", path, "--force", status=6)
        self.refuses("nor a valid config.yml", "backup", "init", REGHA_CONF)
        admin("backup", "prun", status=2)

    def test_only_one_cluster_writes(self):
        pathlib.Path("/etc/regha/backup/registry.key").write_text("ab" * 32)
        for words in ((), ("prune",), ("init", self.location)):
            self.refuses("another cluster or key", "backup", *words, status=6)
        self.assertEqual(pullable_tags(self.restore_elsewhere("--snapshot", self.first, "--force")), self.tags)
        self.assertNotEqual(admin("backup", "init", self.location, "--force")["recovery_key"], self.recovery_key)
        admin("backup")

    def test_two_disks_rotate_after_a_change_of_the_key(self):
        other = self.new_directory().root
        key = admin("backup", "init", other, "--force")["recovery_key"]
        admin("backup")
        self.refuses("--keep-key", "backup", "init", self.location, status=6)
        for location, *words in ((self.location, "--keep-key"), (other,)):
            admin("backup", "init", location, *words)
            admin("backup")
            admin("backup", "check", "--key-stdin", stdin=key)
        pathlib.Path("/etc/regha/backup/registry.key").unlink()
        self.refuses("no key to keep", "backup", "init", other, "--keep-key", status=6)

    def test_directory_without_a_mount_is_refused(self):
        self.refuses("root file system", "backup", "init", "/opt", "--dry-run", status=6)
        shell("mount --bind /opt /opt")
        self.addCleanup(shell, "umount /opt")
        admin("backup", "init", "/opt", "--dry-run")

    def test_locks(self):
        brief = {"status": 5, "environment": {"REGHACTL_TIMEOUT": "10ms"}}
        self.restore()
        for store, words in ((self.archive, ("backup", "prune")), (self.store, ("restore",))):
            with open(store.tree / "regha/gc-lock", "w") as lock:
                fcntl.lockf(lock, fcntl.LOCK_EX)
                self.refuses("has the lock", *words, **brief)
        self.store.put(f"regha/gc-trash/{'a' * 64}", "")
        self.refuses("interrupted garbage collection", "restore", **brief)

    def test_damaged_list_stops_pruning(self):
        self.keep(2)
        path = self.list_path(admin("backup")["snapshot"])
        path.write_text(path.read_text().replace(" v1 ", " v7 "))
        self.refuses("is damaged", "restore")
        self.assertEqual(self.refuses("nothing was pruned", "backup")["tags"], 3)
        self.check_first_snapshot()

    def test_old_damaged_list_keeps_only_the_blobs(self):
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("keep_monthly = 0;", "keep_monthly = 1;"))
        self.list_path(self.first).rename(self.list_path("20200101T000000Z")).write_text("cut")
        self.replace_first_image()
        results = [admin("backup") for _ in range(3)]
        if results[0]["snapshot"][:6] != results[2]["snapshot"][:6]:  # A new month keeps another snapshot.
            results = [admin("backup") for _ in range(3)]
        self.assertEqual((results[2]["pruned"], results[2]["skipped"]), ([results[1]["snapshot"]], ["unused blobs"]))
        self.assertIn(pretended.data(self.images[0][1]), self.archive.keys())

    def test_unreadable_layer_is_not_deleted(self):
        (self.archive.tree / pretended.data(self.images[0][1])).chmod(0o1644)
        result = self.refuses("damaged", "backup", "check", environment=preload("bad_sectors"))
        self.assertIn("cannot be read", result["output"])
        self.check_first_snapshot()

    def test_invalid_names_in_a_snapshot(self):
        text = self.list_path(self.first).read_text().rpartition("end ")[0]
        self.lose_store()
        for old, new, cause in (
            ("tag a/b ", "tag a/../../../../../x ", "is damaged"),
            (" v1 ", " ../x ", "is damaged"),
            ("revision a/b", "revision /run/x", "is damaged"),
            ("layer sha256:", "layer ../:", "is damaged"),
            ("regha-snapshot 1", "regha-snapshot 2", "later release"),
        ):
            body = text.replace(old, new)
            self.list_path(self.first).write_text(f"{body}end {hashlib.sha256(body.encode()).hexdigest()}\n")
            self.refuses(cause, "restore")
        self.assertEqual(content(self.store), {})

    def test_symbolic_links_are_not_followed(self):
        foreign = self.new_directory()
        layer = foreign.tree / pretended.data(push(foreign, "linked")[1])
        layer.symlink_to(layer.rename(foreign.root / "outside"))
        (foreign.tree / "repositories/\033[2J").symlink_to(self.store.tree / "repositories/a")
        push(foreign, "in valid")
        result = self.restore("--from", foreign.root, status=1)
        self.assertLess({"a/b:linked", "repositories/?[2J"}, set(result["damaged"]))
        self.assertEqual(result["skipped"], [tag_key("in valid")])
        self.assertEqual(pullable_tags(self.store), self.tags)


def column(name):
    return [row[name] for row in admin("backup", "list")["snapshots"]]


class Retention(Case):
    """The snapshot has a busy day's builds."""

    def setUp(self):
        super().setUp()
        self.times = itertools.count(int(time.time()) - 1000)
        self.build(*range(12))
        admin("backup")

    def build(self, *numbers):
        for number, seconds in zip(numbers, self.times, strict=False):
            push(self.store, f"v{number}")
            os.utime(self.store.tree / tag_key(f"v{number}"), (seconds, seconds))

    def collect(self, **job):
        reghad = pretended.Reghad([PROGRAMS / "regha-gc", "serve", CONFIG_YML])
        self.assertEqual(reghad.run(grace=0, confirm=True, **job).reason, "")
        self.give_to_registry()

    def expire(self):
        self.collect(rules=[pretended.Rule("a/*", 3)])

    def test_expired_tags_and_their_images_are_no_loss(self):
        self.expire()
        result = admin("backup")
        self.assertEqual(result["tags"], 3)
        self.assertNotIn("Warning", result["output"])

    def test_tags_may_move_before_they_expire(self):
        self.build(*range(12))
        self.expire()
        admin("backup")

    def test_snapshot_of_a_former_key_is_compared_too(self):
        admin("backup", "init", self.location, "--force")
        self.expire()
        admin("backup")

    def test_rule_may_remove_every_image(self):
        self.collect(rules=[pretended.Rule("a/*", keep_tags=("stable",))])
        self.assertEqual(admin("backup")["tags"], 0)

    def test_deletion_of_the_kept_tags_is_a_loss(self):
        self.expire()
        for tag in ("v10", "v11"):
            delete(self.store, tag)
        self.expire()
        self.refuses("has 1 tags, but the last snapshot has 12; run reghactl restore", "backup", status=6)

    def test_deletion_on_request_is_a_loss(self):
        self.collect(delete="a/b", tags="v?")
        self.refuses("deleted them on request", "backup", status=6)

    def test_earlier_expiry_explains_no_loss(self):
        self.expire()
        for number in range(9):
            push(self.store, f"v{number}")
        admin("backup")
        for number in range(9):
            delete(self.store, f"v{number}")
        self.refuses("has 3 tags", "backup", status=6)

    def test_wipe_is_a_loss_although_all_saved_tags_have_expired(self):
        self.build(12, 13, 14)
        self.expire()
        shutil.rmtree(self.store.tree / "repositories")
        self.refuses("has no images", "backup", status=6)
        push(self.store, "probe", "regha/any")
        self.refuses("has 1 tags", "backup", status=6)
        self.expire()
        self.refuses("has 1 tags", "backup", status=6)


class Space(Case):
    def resize(self, mib):
        shell(f"mount -o remount,size={int(mib * MIB)} {self.archive.root}")

    def replace_image(self, mib=1):
        if (self.store.tree / tag_key("latest")).exists():
            delete(self.store, "latest")
        push(self.store, "latest", size=mib * MIB)

    def back_up_builds(self, count):
        results = []
        for _ in range(count):
            self.replace_image()
            results.append(admin("backup"))
        return results

    def snapshots(self):
        return sorted(os.listdir(self.list_path("")))

    def fill(self):
        self.resize(10)
        shell(f"! cat /dev/zero >{self.archive.root}/other 2>/dev/null")

    def check_backup(self):
        admin("backup", "check")
        self.assertEqual(pullable_tags(self.restore_elsewhere()), pullable_tags(self.store))

    @staticmethod
    def warns(result):
        return "file system has only" in result["output"]

    def test_warning_precedes_the_failure_and_outlasts_a_quiet_day(self):
        self.resize(5.5)
        self.assertEqual(list(map(self.warns, self.back_up_builds(5))), [False, False, False, True, True])
        self.assertTrue(self.warns(admin("backup")))
        self.replace_image()
        self.refuses("is full", "backup")
        self.resize(10)
        self.assertFalse(self.warns(admin("backup")))

    def test_level_backup_gets_no_warning(self):
        for count in (1, 2, 3):
            self.keep(count)
            self.resize(count + 1.4)
            self.assertFalse(any(map(self.warns, self.back_up_builds(4))), count)

    def test_large_first_snapshot_gets_no_warning(self):
        self.resize(5.5)
        for tag, size in (("base", 5 * MIB), ("v1", 32), ("v2", 32)):
            push(self.store, tag, size=size)
            self.assertFalse(self.warns(admin("backup")))

    def test_displaced_snapshot_makes_room(self):
        self.keep(3)
        self.resize(3.5)
        results = self.back_up_builds(5)
        self.assertEqual(self.snapshots(), [result["snapshot"] for result in results[2:]])
        self.check_backup()

    def test_history_stays_if_its_space_would_not_suffice(self):
        self.keep(3)
        self.resize(3.5)
        names = [result["snapshot"] for result in self.back_up_builds(3)]
        self.replace_image(mib=2)
        self.refuses("is full", "backup")
        self.assertEqual(self.snapshots(), names)

    def test_newest_complete_snapshot_stays(self):
        self.keep(1)
        self.resize(1.5)
        self.back_up_builds(1)
        for is_incomplete in (True, False):
            self.store.put(tag_key("damaged"), "")
            self.refuses("damaged" if is_incomplete else "is full", "backup")
            self.replace_image()
        self.assertEqual([row["state"] for row in admin("backup", "list")["snapshots"]], ["incomplete", "complete"])

    def test_manuals_settings_free_a_full_disk_and_keep_the_months(self):
        self.redate(self.back_up_builds(1)[0]["snapshot"], "20200101T000000Z")
        self.back_up_builds(7)
        self.fill()
        self.replace_image()
        self.assertNotIn("pruned", admin("backup", status=1))
        self.configure_backup(re.search(r"`(keep = .*?)`", RECOVER.read_text())[1])
        self.assertGreater(admin("backup")["freed_bytes"], 2 * MIB)
        self.assertIn("20200101T000000Z", self.snapshots())
        self.check_backup()

    def test_data_of_a_failed_backup_is_freed(self):
        self.resize(2.5)
        self.list_path(self.back_up_builds(2)[1]["snapshot"]).unlink()
        self.back_up_builds(1)
        self.check_backup()

    def test_emptied_source_frees_nothing(self):
        names = [result["snapshot"] for result in self.back_up_builds(3)]
        self.keep(2)
        self.fill()
        shutil.rmtree(self.store.tree / "repositories")
        self.refuses("has no images", "backup", status=6)
        self.assertEqual(self.snapshots(), names)


class Checks(Case):
    def setUp(self):
        super().setUp()
        self.images = [push(self.store, f"v{number}") for number in range(4)]
        self.layers = [self.archive.tree / pretended.data(layer) for _, layer in self.images]
        self.tags = pullable_tags(self.store)
        for tag in self.tags:  # Only an old link is not read again.
            os.utime(self.store.tree / tag_key(tag), (1000, 1000))
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("24h", "8760h"))
        self.first = admin("backup")["snapshot"]

    @staticmethod
    def flip_bit(path):
        data = path.read_bytes()
        path.write_bytes(bytes([data[0] ^ 1]) + data[1:])

    def swap_tag(self, text):
        return text.replace(f"v0 sha256:{self.tags['v0']}", f"v0 sha256:{self.tags['v1']}")

    def test_schedule_heals_each_kind_of_damage_within_one_period(self):
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("8760h", "24h"))
        self.flip_bit(self.layers[0])
        self.layers[1].chmod(0o1644)
        self.layers[2].unlink()
        self.layers[3].write_text("cut")
        healed, checked = [], []
        for _ in range(4):
            healed += admin("backup", "--if-due", environment=preload("bad_sectors")).get("healed", [])
            checked.append(admin("backup", "list")["checked"] > 0)
            fields = self.archive.get("regha/check").decode().split(" ")
            fields[3] = str(int(fields[3]) - 10 * 86400)
            self.archive.put("regha/check", " ".join(fields))
        self.assertEqual(checked, [False, False, False, True])
        self.assertCountEqual(healed, [f"sha256:{layer}" for _, layer in self.images])
        self.assertEqual(pullable_tags(self.restore_elsewhere(environment=preload("bad_sectors"))), self.tags)

    def test_without_the_schedule_only_known_damage_is_healed(self):
        self.configure_backup('check_every = "0s";')
        self.layers[0].chmod(0o1644)
        options = {"environment": preload("bad_sectors")}
        self.assertNotIn("healed", admin("backup", "--if-due", **options))
        self.refuses("damaged", "backup", "check", **options)
        self.assertEqual(column("state"), ["damaged"])
        self.layers[1].unlink()
        self.assertEqual(len(admin("backup", **options)["healed"]), 2)
        self.assertEqual(column("state"), ["complete"] * 2)
        admin("backup", "check", **options)

    def test_snapshots_are_named_if_the_registry_lacks_the_data(self):
        key, intact = pretended.data(self.images[0][1]), self.layers[0].read_bytes()
        delete(self.store, "v0")
        self.store.remove(key)
        admin("backup")
        self.flip_bit(self.layers[0])
        self.assertIn(f"{self.first} is damaged", admin("backup", "--if-due")["output"])
        self.assertEqual(column("state"), ["complete", "damaged"])
        self.assertTrue(self.layers[0].exists())
        self.store.put(key, intact)
        admin("backup")
        self.assertEqual(pullable_tags(self.restore_elsewhere("--snapshot", self.first)), self.tags)

    def test_unreadable_list_and_record_are_skipped(self):
        options = {"environment": preload("bad_sectors")}
        for path in (self.list_path(self.first), self.archive.tree / "regha/check"):
            path.chmod(0o1644)
        self.assertIn(f"{self.first} is damaged", admin("backup", "--if-due", **options)["output"])
        self.assertRegex(admin("backup", "list", **options)["output"], r"(?s) complete .* unreadable ")
        self.assertEqual(self.refuses("damaged", "backup", "check", **options)["damaged"], [self.first])

    def test_copy_and_key_are_checked_on_a_bare_machine(self):
        def files():
            return {path: path.stat().st_mtime_ns for path in self.archive.root.rglob("*")}

        words = ("backup", "check", "--from", self.location, "--key-stdin")
        one_node.erase()
        self.assertIn("was not tested", admin(*words[:-1])["output"])
        self.assertIn("key opens", admin(*words, stdin=f"\ufeff{self.recovery_key.upper()}\r\n")["output"])
        for key, cause in (("ab" * 32, "key is wrong"), (self.recovery_key[2:], "64 hex"), ("", "64 hex")):
            self.refuses(cause, *words, stdin=key)
        self.flip_bit(self.layers[2])
        self.rewrite_list(self.first, self.swap_tag)
        before = files()
        damaged = self.refuses("damaged", *words, stdin=self.recovery_key)["damaged"]
        self.assertLess({self.first, "a/b:v2"}, set(damaged))
        self.assertEqual(files(), before)

    def test_altered_list_is_neither_restored_nor_inherited(self):
        self.rewrite_list(self.first, self.swap_tag)
        self.assertIn("was altered", self.refuses("damaged", "backup", "check")["output"])
        self.assertEqual(content(self.restore_elsewhere(status=6)), {})
        self.assertEqual(pullable_tags(self.restore_elsewhere("--force"))["v0"], self.tags["v1"])
        admin("backup", "--if-due")
        self.assertEqual(column("authenticated"), ["yes", "altered"])
        self.assertEqual(pullable_tags(self.restore_elsewhere()), self.tags)

    def test_copied_list_displaces_no_snapshot(self):
        self.keep(1)
        shutil.copy(self.list_path(self.first), self.list_path("20990101T000000Z"))
        self.assertNotIn("pruned", admin("backup", "prune"))
        self.assertEqual(column("authenticated"), ["altered", "yes"])

    def test_list_without_a_mac_needs_force_and_is_reported_if_it_is_late(self):
        self.rewrite_list(self.first, self.swap_tag)
        self.redate(self.first, self.first)
        self.refuses("was altered", "restore", "--dry-run", status=6)
        self.assertIn("not authenticated", admin("restore", "a/b:v1", "--dry-run", "--force")["output"])
        self.assertNotIn("Warning", admin("backup")["output"])
        self.assertEqual(pullable_tags(self.restore_elsewhere()), self.tags)
        self.redate(late := admin("backup")["snapshot"], late)
        self.refuses("was altered", "restore", "--dry-run", status=6)
        self.assertIn(f"{late} is not authentic", admin("backup")["output"])
        self.assertEqual(column("authenticated"), ["yes", "no", "yes", "no"])

    def test_own_list_with_the_mac_of_another_key_needs_force(self):
        admin("backup", "init", "--force", self.location)
        self.assertEqual(column("authenticated"), ["unknown"])
        self.refuses("without this cluster's key", "restore", "--dry-run", status=6)
        admin("restore", "--dry-run", "--force")

    def test_first_list_has_a_mac_while_a_node_is_down(self):
        shell(f"{PROGRAMS}/reghactl key create /etc/regha/cluster.key >/dev/null")
        peer = '{ name = "n2"; address = "192.0.2.12"; },'
        text = REGHA_CONF.read_text().replace("config =", 'store = { kind = "directory"; }; config =')
        REGHA_CONF.write_text(text.replace("nodes = (", f"nodes = ( {peer}"))
        shutil.rmtree(self.list_path(""))
        admin("backup")
        self.assertEqual(column("authenticated"), ["yes"])


def without_rebuild_keys(files):
    """Also omits the node's own record of the chosen snapshot, and the program that the backup has named."""
    files = {path: data for path, data in files.items() if path != REGHA_CONF.parent / "local/rebuild-pending"}
    return files | {REGHA_CONF: re.sub(rb"\s*(rebuild_\w+|command) = [^;]*;", b"", files[REGHA_CONF])}


class SoftMounts(Case):
    """All reads of the backup fail, and so does statvfs()."""

    outage_s = 0

    def setUp(self):
        super().setUp()
        push(self.store, "v1")
        admin("backup")
        self.addCleanup(self.end_outage)

    def begin_outage(self, pattern):
        pathlib.Path("/run/mount-is-down").touch()
        shell(f"find {self.archive.root} -type f -name '{pattern}' -exec chmod +t {{}} +")

    def end_outage(self):
        shell(f"chmod -R -t {self.archive.root}; rm -f /run/mount-is-down")

    def run_through_outage(self, pattern, *words, meanwhile=lambda: None):
        self.begin_outage(pattern)
        argv, environment = [PROGRAMS / "regha-admin", *words], os.environ | preload("bad_sectors")
        with subprocess.Popen(argv, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            self.assertTrue(any(b"Waiting, because requests" in line for line in process.stdout))
            time.sleep(self.outage_s)
            meanwhile()
            self.end_outage()
            output = process.stdout.read()
        self.assertEqual(process.returncode, 0, output)

    def test_backup_and_restore_continue(self):
        push(self.store, "v2")
        tags = pullable_tags(self.store)
        self.run_through_outage("*", "backup")
        self.lose_store()
        self.run_through_outage("data", "restore")
        self.assertEqual(pullable_tags(self.store), tags)

    def test_outage_after_the_snapshot_adds_no_second_one(self):
        self.run_through_outage("check", "backup")
        self.assertEqual(column("state"), ["complete"] * 2)

    def test_restore_keeps_its_snapshot(self):
        tags = pullable_tags(self.store)
        push(self.store, "v1")
        newer = self.list_path(admin("backup")["snapshot"])
        hidden = newer.rename(self.archive.root / "hidden")
        self.lose_store()
        self.run_through_outage("data", "restore", meanwhile=lambda: hidden.rename(newer))
        self.assertEqual(pullable_tags(self.store), tags)

    def test_lasting_outage_is_no_damage(self):
        self.begin_outage("data")
        environment = preload("bad_sectors") | {"REGHACTL_TIMEOUT": "100ms"}
        self.assertNotIn("damaged", self.refuses("Input/output error", "backup", "check", environment=environment))


@pytest.mark.long
class LongOutagesOfMounts(SoftMounts):
    outage_s = 60


class Rebuild(Case):
    def test_configuration_needs_the_recovery_key(self):
        def files():
            paths = (*REGHA_CONF.parent.rglob("*"), *CONFIG_YML.parent.rglob("*"))
            return {path: path.read_bytes() for path in paths if path.is_file() and "shared" not in path.parts}

        def set_up(key, *words, **options):
            argv = [PROGRAMS / "regha-setup", "--yes", "--restore", self.location, *words]
            return one_node.run(*argv, stdin=key, **options)

        shell(f"{PROGRAMS}/reghactl key create /etc/regha/cluster.key >/dev/null")
        admin("certificate", "install", "--own-ca")
        admin("user", "add", "alice")
        push(self.store, "v1")
        saved, tags = files(), pullable_tags(self.store)
        self.assertNotIn("the-http-secret", self.list_path(admin("backup")["snapshot"]).read_text())
        self.assertNotIn(self.recovery_key.encode(), b"".join(saved.values()))
        one_node.erase()
        shutil.rmtree(self.store.root / "docker")
        self.assertEqual(len(admin("backup", "list", "--from", self.location)["snapshots"]), 1)
        for key, cause in (("ab" * 32, "key is wrong"), (self.recovery_key[2:], "64 hexadecimal"), ("", "is empty")):
            self.assertIn(cause, set_up(key, status=1)["error"])
        set_up(self.recovery_key, "--dry-run")
        self.assertEqual(files(), {})
        result = set_up(f"\ufeff{self.recovery_key.upper()}\r\n", "--folder", self.store.root)
        self.assertEqual(result["users"], ["alice"])
        del saved[pathlib.Path("/etc/regha/backup/registry.key")]
        self.assertEqual(without_rebuild_keys(files()), saved)
        self.assertIn("already set up", set_up(self.recovery_key, status=1)["error"])
        self.restore()
        self.assertEqual(pullable_tags(self.store), tags)
        admin("backup", "check")
        self.refuses("run reghactl backup init", "backup", status=6)


def move(*words, **options):
    return one_node.run(PROGRAMS / "regha-setup", "--yes", "--move", *words, **options)


def is_frozen():
    return "readonly" in CONFIG_YML.read_text()


class Moves(Case):
    def setUp(self):
        super().setUp()
        self.images = {tag: push(self.store, tag) for tag in ("kept", "moved", "deleted")}
        self.give_to_registry()
        self.target = self.new_directory()

    def check_refused(self, cause, *words, **options):
        self.assertIn(cause, move("--folder", *words, status=1, **options)["error"])
        self.assertIn(str(self.store.root), CONFIG_YML.read_text())
        self.assertFalse(is_frozen())

    def push_in_each_pass(self, on_frozen):
        """Each pass then has a tag to write."""

        def hook(_, key):
            if key.endswith("/moved/current/link"):
                if is_frozen():
                    on_frozen()
                else:
                    push(self.store, "moved")
            if key.endswith("/deleted/current/link") and tag_key("deleted") in self.store.objects():
                delete(self.store, "deleted")

        return self.intercept(hook)

    def test_changes_during_the_copy_arrive(self):
        def check_frozen():
            frozen.append(CONFIG_YML.read_text())
            for store in (self.store, self.target):
                with open(store.tree / "regha/gc-lock", "w") as lock, contextlib.suppress(BlockingIOError):
                    fcntl.lockf(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    frozen.append("unlocked")

        frozen = []
        move("--folder", self.target.root, "--dry-run")
        self.assertEqual(os.listdir(self.target.root), [])
        move("--folder", self.target.root, environment=self.push_in_each_pass(check_frozen))
        self.assertEqual({str(self.store.root) in text for text in frozen}, {True})
        self.assertEqual(pullable_tags(self.target), pullable_tags(self.store))
        self.assertNotRegex("".join(self.target.keys()), f"/deleted/|revisions/sha256/{self.images['deleted'][0]}")
        self.assertIn(str(self.target.root), CONFIG_YML.read_text())
        self.assertFalse(is_frozen() or (self.target.tree / "regha/mirror").exists())
        self.assertFalse(move("--folder", self.target.root)["changed"])

    def test_failure_of_the_last_copy_allows_pushes_again(self):
        environment = self.push_in_each_pass(lambda: (self.store.tree / "regha/gc-lock").unlink(missing_ok=True))
        self.check_refused("gc lock", self.target.root, environment=environment)

    def test_refusals(self):
        self.check_refused("only with the options for the storage", self.target.root, "--port", "5001")
        shell(f"chown -R docker-registry {self.location}")
        self.check_refused("must be empty", self.location)
        (self.target.root / "same").symlink_to(self.store.root)
        self.check_refused("must be empty", self.target.root / "same")
        push(self.store, "large", size=3 * MIB)
        self.check_refused("below its reserve", self.new_directory("4m").root)
        self.store.put(pretended.data(self.images["kept"][1]), "cut")
        self.check_refused("are damaged", self.target.root)
        shutil.rmtree(self.store.tree / "repositories")
        self.check_refused("has no images;", self.target.root)
        shutil.rmtree(self.store.root / "docker")
        self.check_refused("is its file system mounted?", self.target.root)

    def test_restore_to_the_old_store_is_no_success(self):
        admin("backup")
        environment = self.intercept(lambda _, key: "restoring" in key and one_node.use_storage(self.target.yaml))
        self.refuses("has moved to another store", "restore", environment=environment)

    def test_read_only_registry_stays_so(self):
        one_node.use_storage(self.store.yaml + "  maintenance: {readonly: {enabled: true}}\n")
        one_node.run(PROGRAMS / "regha-setup", "store", "move", "--yes", "--directory", self.target.root)
        self.assertIn(str(self.target.root), CONFIG_YML.read_text())
        self.assertTrue(is_frozen())


class SecondSite(Case):
    """This node is the second site, with the storage `mirror`, except during back_up()."""

    def setUp(self):
        super().setUp()
        self.images = {tag: push(self.store, tag) for tag in ("kept", "moved", "deleted")}
        admin("backup")
        self.main_files, self.mirror = self.read_files(), self.new_store()
        one_node.configure(self.mirror.yaml)
        admin("backup", "follow", self.location)

    @staticmethod
    def read_files():
        return {path: path.read_bytes() for path in (CONFIG_YML, *REGHA_CONF.parent.rglob("*")) if path.is_file()}

    @staticmethod
    def install(files):
        one_node.erase()
        for path, data in files.items():
            path.parent.mkdir(exist_ok=True)
            path.write_bytes(data)

    def back_up(self, **options):
        own_files = self.read_files()
        self.install(self.main_files)
        admin("backup", **options)
        self.install(own_files)

    def test_one_run_catches_up(self):
        self.assertTrue(is_frozen())
        self.assertEqual(content(self.mirror), content(self.store))
        push(self.store, "moved")
        self.back_up()
        push(self.store, "new")
        delete(self.store, "deleted")
        self.back_up()
        before = content(self.mirror)
        self.assertIn("a/b:deleted", admin("backup", "--dry-run")["deleted"])
        self.assertEqual(content(self.mirror), before)
        admin("backup", "--if-due")
        self.assertEqual(content(self.mirror), content(self.store))
        self.assertFalse(admin("backup")["changed"])
        self.assertEqual(admin("backup", "--if-due")["output"], "")

    def test_snapshot_in_the_future_does_not_hide_the_lag(self):
        self.redate(admin("backup")["snapshot"], "20990101T000000Z")
        for _ in ("copied", "current"):
            self.refuses("is dated in the future", "backup", "--if-due")
        self.back_up()
        for _ in ("copied", "current"):
            self.assertEqual(admin("backup", "--if-due")["snapshot"], "20990101T000001Z")

    def test_probe_image_is_no_content(self):
        one_node.use_storage((store := self.new_store()).yaml)
        push(store, "latest", "regha/any")
        if isinstance(store, real.Directory):
            shell(f"chown -R docker-registry {store.root}")
        admin("backup", "follow", self.location)
        self.assertLess({tag_key("kept"), tag_key("latest", "regha/any")}, store.keys())

    def test_older_or_foreign_backup_needs_confirmation(self):
        push(self.store, "new")
        self.back_up()
        self.archive.remove(f"regha/snapshots/{admin('backup')['snapshot']}")
        self.refuses("has lost snapshot", "backup", "--if-due", status=6)
        self.archive.put("regha/backup", f"regha-backup 1\n{'ab' * 32}\n")
        self.refuses("does not follow", "backup", "--if-due", status=6)
        self.refuses("--confirm", "backup", "follow", self.location, status=6)
        self.assertIn("a/b:new", admin("backup", "follow", self.location, "--confirm")["deleted"])
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("config =", 'gc = { untagged = "24h"; }; config ='))
        self.refuses("would delete images", "backup", status=6)

    def test_damage_deletes_nothing(self):
        before = pullable_tags(self.mirror)
        delete(self.store, "moved")
        layer = push(self.store, "moved")[1]
        self.back_up()
        self.archive.put(pretended.data(layer), "cut")
        self.refuses("is damaged", "backup", "--if-due")
        self.assertEqual(pullable_tags(self.mirror), before)
        self.back_up()
        admin("backup", "--if-due")
        self.assertEqual(pullable_tags(self.mirror), pullable_tags(self.store))

    def test_promotion_ends_the_following(self):
        following = self.read_files()
        for words in (("prune",), ("check",), ("init", "--force", self.location)):
            self.refuses("only reads the backup", "backup", *words, status=6)
        one_node.use_storage(self.mirror.yaml)
        self.refuses("allows pushes", "backup", status=6)
        self.refuses("must be empty", "backup", "follow", self.location, status=6)
        self.refuses("promote first", "restore", status=6)
        self.install(following)
        admin("backup", "promote")
        self.assertFalse(is_frozen() or admin("backup", "promote")["changed"])
        push(self.mirror, "own")
        self.refuses("must be empty", "backup", "follow", self.location, status=6)
        self.assertFalse(is_frozen())
        admin("backup", "init", "--force", self.location)
        self.back_up(status=6)
        self.install(following)  # as on a node that has missed the promotion
        self.refuses("does not follow", "backup", "--if-due", status=6)
        self.assertIn("own", pullable_tags(self.mirror))


def bucket_options(bucket, port=None):
    """Setup's options for a bucket."""
    server, path = bucket.minio, pathlib.Path("/run/secret")
    path.touch(0o600)
    path.write_text(server.secret_key)
    words = ("--s3", f"http://127.0.0.1:{port or server.port}", "--region", server.region, "--bucket", bucket.name)
    return *words, "--access-key", server.access_key, "--secret-file", path


class MovesFromBuckets:
    def test_move_to_another_server_and_on_to_a_directory(self):
        push(self.store, "v1")
        saved, bucket, directory = content(self.store), self.servers[1]("/a/prefix"), self.new_directory()
        self.assertNotIn("may lag", move(*bucket_options(bucket))["output"])
        self.assertIn(f":{bucket.minio.port}", CONFIG_YML.read_text())
        move("--folder", directory.root)
        self.assertEqual([content(store) for store in (self.store, bucket, directory)], [saved] * 3)
        self.assertNotRegex(CONFIG_YML.read_text() + REGHA_CONF.read_text(), "s3|garage|readonly")


class Buckets(MovesFromBuckets, InBuckets):
    test_every_kind_of_image_returns = Copies.test_every_kind_of_image_returns

    def back_up_to_garage(self):
        self.archive, self.store = self.store, self.new_directory()
        one_node.use_storage(self.store.yaml)
        pathlib.Path("/run/bucket.yml").write_text(one_node.with_version(self.archive.yaml))
        admin("backup", "init", "/run/bucket.yml")

    def set_quota(self, *options):
        garage = self.archive.minio
        buckets = json.loads(garage.run("json-api", "ListBuckets").stdout)
        identity = next(each["id"] for each in buckets if f'"{self.archive.name}"' in json.dumps(each))
        garage.run("bucket", "set-quotas", identity, *options).check_returncode()
        return identity

    def test_backup_makes_room_within_a_quota(self):
        """Garage counts a bucket's size with a delay, so the schedule's next attempt may be needed."""

        def get_used_bytes():
            """Garage can drop the counts of a new bucket's first writes. The next write corrects them."""
            self.archive.minio.request("PUT", f"/{self.archive.name}/empty")
            reply = self.archive.minio.run("json-api", "GetBucketInfo", json.dumps({"id": identity}))
            return json.loads(reply.stdout)["bytes"]

        self.back_up_to_garage()
        identity = self.set_quota("--max-size", "2500KiB")
        self.keep(2)
        push(self.store, "latest", size=MIB)
        for _ in range(2):
            admin("backup")
            delete(self.store, "latest")
            push(self.store, "latest", size=MIB)
        wait_for("a full bucket", lambda: get_used_bytes() > 2 * MIB)
        command = [PROGRAMS / "regha-admin", "backup"]
        wait_for("a backup", lambda: subprocess.run(command, capture_output=True, check=False).returncode == 0, 60)
        self.assertEqual(pullable_tags(self.restore_elsewhere()), pullable_tags(self.store))

    def test_prune_frees_a_full_bucket(self):
        self.back_up_to_garage()
        old, layer = push(self.store, "latest")
        admin("backup")
        self.store.remove(pretended.revision(old))
        push(self.store, "latest")
        admin("backup")
        garage = self.archive.minio
        self.set_quota("--max-objects", "1")
        paths = (f"/{self.archive.name}/{number}" for number in itertools.count())
        wait_for("the quota", lambda: garage.request("PUT", next(paths)).status == 403)
        self.refuses("quota", "backup")
        self.keep(1)
        admin("backup", "prune")
        self.assertNotIn(pretended.data(layer), self.archive.keys())
        self.assertEqual(pullable_tags(self.restore_elsewhere()), pullable_tags(self.store))

    def test_move_ends_the_management_of_garage(self):
        group = f'store = {{ kind = "garage"; consistent = true; managed_directory = "{self.new_directory().root}"; }};'
        push(self.store, "v1")
        bucket, directory = self.servers[1]("/a/prefix"), self.new_directory()
        for target, words in ((bucket, bucket_options(bucket)), (directory, ("--folder", directory.root))):
            one_node.configure(self.store.yaml)
            REGHA_CONF.write_text(REGHA_CONF.read_text().replace("config =", f"{group} config ="))
            move(*words)
            self.assertEqual(content(target), content(self.store))
            self.assertNotRegex(REGHA_CONF.read_text(), "garage|managed_directory")

    def test_copy_by_rclone_is_restored(self):
        copy, server = self.new_directory().root, self.store.minio
        digest, _ = push(self.store, "v1")
        self.store.put("regha/gc-tags", f"regha-tags 1\na/b\tv1\tsha256:{digest}\tC\t{10**12}\t0\t0\t1\t1\n")
        tree = f"store:{self.store.name}/{self.store.prefix.rstrip('/')}"
        pathlib.Path("/run/rclone.conf").write_text(
            f"[store]\ntype = s3\nprovider = Other\nendpoint = http://127.0.0.1:{server.port}\n"
            f"region = {server.region}\naccess_key_id = {server.access_key}\nsecret_access_key = {server.secret_key}\n"
        )
        # These were the commands of regha-operate(7) before `reghactl backup`.
        shell(f"""
            rclone() {{ env -i /usr/bin/rclone --quiet --config /run/rclone.conf "$@"; }}
            rclone copy --include /regha/gc-tags {tree} {copy}
            rclone sync --include '/regha/gc-deleted/*' {tree} {copy}
            rclone sync --exclude '_uploads/**' {tree}/repositories {copy}/repositories
            rclone sync {tree}/blobs {copy}/blobs""")
        saved = content(self.store)
        self.lose_store()
        self.restore("--from", copy)
        self.assertEqual(content(self.store), saved)
        self.assertIn(f"sha256:{digest}\tC\t{10**12}\t", self.store.get("regha/gc-tags-restored").decode())

    def test_keys_of_a_foreign_bucket_stay_in_their_tree(self):
        foreign = self.new_store()
        digest, _ = push(foreign, "v1")
        for key in (tag_key("v1", "a/../../../../x"), tag_key("v1", "../x"), tag_key(".."), tag_key("v1", "/x")):
            foreign.put(key, f"sha256:{digest}")
        self.assertEqual(sum(".." in key for key in foreign.objects()), 3)
        pathlib.Path("/run/foreign.yml").write_text(one_node.with_version(foreign.yaml))
        store = self.restore_elsewhere("--from", "/run/foreign.yml")
        self.assertEqual(pullable_tags(store), {"v1": digest})
        self.assertEqual(list(store.root.rglob("x")), [])

    def test_wrong_settings(self):
        push(self.store, "v1")
        one_node.use_storage(self.store.yaml.replace("/a/prefix", "/wrong"))
        self.refuses("/wrong has no images", "backup", status=6)
        self.refuses("the registry's own store", "backup", "init", self.describe(self.new_store()), status=6)
        path = pathlib.Path("/etc/regha/backup/registry.yml")
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        path.write_text(path.read_text() + "    rootdirectory: /wrong\n")
        self.refuses("/wrong has no backup", "backup")
        path.write_text(path.read_text().replace("secretkey: ", "secretkey: x"))
        self.refuses("403 SignatureDoesNotMatch", "backup")


@pytest.mark.long
class RemoteTarget(BehindProxy):
    def test_brief_outages(self):
        for fault in (unreliable.INTERNAL_ERROR, unreliable.CUT):
            self.check_outage_is_survived(fault, 0.5)
        self.check_outage_is_survived(unreliable.REQUEST_TIMEOUT, 0)

    def test_lost_responses(self):
        self.keep(1)
        push(self.store, "v1", size=11 * MIB)
        with self.outage(unreliable.LOST_RESPONSE, 0, "POST .*uploadId"):
            admin("backup")
        admin("backup")  # A backup prunes a bucket only once a day, so both snapshots remain.
        with self.outage(unreliable.LOST_RESPONSE, 0, "DELETE .*/snapshots/"):
            admin("backup", "prune")
        self.assertEqual(pullable_tags(self.restore_elsewhere()), pullable_tags(self.store))

    def test_only_an_object_that_fails_alone_is_damaged(self):
        brief = {"status": 1, "environment": {"REGHACTL_TIMEOUT": "300ms"}}
        intact, layer = push(self.store, "intact")[0], push(self.store, "damaged")[1]
        admin("backup")
        self.lose_store()
        with self.outage(unreliable.INTERNAL_ERROR, 3600, "GET .*/data"):
            self.assertNotIn("damaged", self.refuses("status 500", "restore", **brief))
        self.proxy.choose_fault = lambda _, target: unreliable.INTERNAL_ERROR if f"{layer}/data" in target else None
        self.assertIn("a/b:damaged", self.restore(**brief)["damaged"])
        self.assertEqual(pullable_tags(self.store), {"intact": intact})

    def test_denied_blob_stops_neither_healing_nor_a_restore(self):
        def deny(method, target):
            return unreliable.DENIED if method == "GET" and f"{denied}/data" in target else None

        (manifest, corrupt), denied = push(self.store, "corrupt"), push(self.store, "denied")[1]
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("24h", "8760h"))
        first = admin("backup")["snapshot"]
        self.archive.put(pretended.data(corrupt), bytes(32))
        self.proxy.choose_fault = deny
        self.assertIn(f"{first} is damaged", admin("backup", "--if-due")["output"])
        self.assertEqual(pullable_tags(self.restore_elsewhere(status=1)), {"corrupt": manifest})

    def test_brief_or_general_denial_is_no_damage(self):
        push(self.store, "v1")
        admin("backup")
        with self.outage(unreliable.DENIED, 0, "GET .*/data"):
            admin("backup", "check")
        with self.outage(unreliable.DENIED, 3600, "GET .*/data"):
            self.assertNotIn("damaged", self.refuses("status 403", "backup", "check"))

    def test_key_that_cannot_delete_is_refused(self):
        self.proxy.choose_fault = lambda method, _: unreliable.DENIED if method == "DELETE" else None
        for words in ((), ("--force",)):
            self.refuses("cannot be deleted: status 403", "backup", "init", self.location, *words)

    def test_archived_blobs_are_reported(self):
        push(self.store, "v1")
        admin("backup")
        self.proxy.choose_fault = lambda _, target: unreliable.ARCHIVED if "list-type" in target else None
        self.assertIn("archive storage class", admin("backup")["output"])
        self.refuses("archive storage class", "backup", "check")

    def test_check_of_a_copy_only_reads_and_tolerates_a_prune(self):
        def prune(method, target):
            methods.add(method)
            if "blobs" in target:
                self.archive.remove(f"regha/snapshots/{first}")
                self.archive.remove(pretended.data(layer))

        methods, layer = set(), push(self.store, "v1")[1]
        first = admin("backup")["snapshot"]
        delete(self.store, "v1")
        push(self.store, "v2")
        admin("backup")
        self.proxy.choose_fault = prune
        admin("backup", "check", "--from", self.location)
        self.assertEqual(methods - {"HEAD"}, {"GET"})

    def test_proxy_and_virtual_hosted_style(self):
        def deny(_, target):
            targets.append(target)
            return unreliable.DENIED

        address, targets = f"127.0.0.1:{self.proxy.server_address[1]}", []
        environment = {"HTTP_PROXY": f"http://{address}", "NO_PROXY": "other.invalid"}
        text, style = self.location.read_text(), "    forcepathstyle: false\n"
        self.location.write_text(text + style)  # An address has no virtual hosts.
        admin("backup", "list", "--from", self.location)
        self.location.write_text(text.replace(address, "s3.invalid"))
        admin("backup", "list", "--from", self.location, environment=environment)
        self.location.write_text(text.replace(address, "s3.invalid") + style)
        self.proxy.choose_fault = deny
        self.refuses("403", "backup", "list", "--from", self.location, environment=environment)
        self.assertEqual({target.split("/")[2] for target in targets}, {f"{self.archive.name}.s3.invalid"})

    def test_proxy_is_not_bypassed(self):
        shell("rm -f /etc/hosts /etc/resolv.conf; echo '127.0.0.1 localhost nas.test' >/etc/hosts")
        self.location.write_text(self.location.read_text().replace("127.0.0.1", "nas.test"))
        words, environment = ("backup", "list", "--from", self.location), {"http_proxy": "http://127.0.0.1:1"}
        self.refuses("with the proxy in HTTP_PROXY", *words, environment=environment)
        admin(*words, environment=environment | {"NO_PROXY": "nas.test"})


class ListDownloads(BehindProxy):
    kinds = ("garage",)
    new_store = Case.new_directory

    def setUp(self):
        self.servers = self.servers * 2
        super().setUp()
        self.configure_backup('check_every = "0s";')
        self.keep(4)
        _, self.old_layer = push(self.store, "old")
        push(self.store, "v1")
        self.names = [admin("backup")["snapshot"]]
        delete(self.store, "old")
        self.names += [admin("backup")["snapshot"] for _ in range(3)]

    def count_downloads(self, *words, **options):
        requests = []
        self.proxy.choose_fault = lambda method, target: requests.append(f"{method} {target}")
        admin(*words, **options)
        return sum(bool(re.fullmatch(r"GET .*/regha/snapshots/\w+", request)) for request in requests)

    def test_unchanged_store_costs_two_lists_until_the_prune(self):
        self.assertEqual([self.count_downloads("backup") for _ in range(2)], [2, 2])
        self.assertEqual(column("state"), ["complete"] * 6)
        self.assertIn(pretended.data(self.old_layer), self.archive.keys())
        self.assertCountEqual(admin("backup", "prune")["pruned"], self.names[:2])
        self.assertNotIn(pretended.data(self.old_layer), self.archive.keys())

    def test_due_snapshot_costs_two_lists(self):
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("24h", "1s"))
        wait_for("a later interval", lambda: time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()) > self.names[-1])
        self.assertEqual(self.count_downloads("backup", "--if-due"), 2)
        self.assertEqual(column("state"), ["complete"] * 5)

    def test_frequent_backups_read_back_once_a_day(self):
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("24h", "5m").replace('check_every = "0s";', ""))
        self.assertGreaterEqual(self.count_downloads("backup", "--if-due"), 4)
        self.assertEqual([self.count_downloads("backup", "--if-due") for _ in range(2)], [2, 2])

    def test_check_and_read_back_download_all_lists(self):
        self.assertEqual(self.count_downloads("backup", "check"), 4)
        admin("backup")
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace('check_every = "0s";', ""))
        self.assertGreaterEqual(self.count_downloads("backup", "--if-due"), 4)

    def check_altered_list_stays_reported(self, name):
        self.keep(9)
        self.rewrite_list(name, lambda text: text.replace(" v1 ", " v2 "))
        for _ in range(3):
            self.assertIn(f"{name} is not authentic", admin("backup")["output"])

    def test_altered_old_list_is_reported_at_once(self):
        self.check_altered_list_stays_reported(self.names[0])

    def test_altered_newest_list_is_reported_at_once(self):
        self.check_altered_list_stays_reported(self.names[-1])

    def test_archived_list_is_named_and_keeps_its_blobs(self):
        def archive_oldest(method, target):
            if method == "GET" and target.endswith(self.names[0]):
                return 403, "InvalidObjectState"
            return unreliable.ARCHIVED if "list-type" in target and "snapshots" in target else None

        self.proxy.choose_fault = archive_oldest
        self.refuses(f"{self.names[0]} is in an archive storage class", "backup", "prune")
        REGHA_CONF.write_text(REGHA_CONF.read_text().replace("keep_monthly = 0;", "keep_monthly = 1;"))
        result = admin("backup")
        self.assertIn("backup-archived", result["output"])
        self.assertNotIn("damaged", result["output"])
        self.assertIn(pretended.data(self.old_layer), self.archive.keys())
        self.refuses("archive storage class", "backup", "check")


@pytest.mark.long
class OldVersions(InBuckets):
    new_store = Case.new_directory

    def test_manual_recovers_a_deleted_backup(self):
        server, copy = self.archive.minio, self.new_directory().root
        pathlib.Path("/run/rclone.conf").write_text(
            f"[s3]\ntype = s3\nprovider = Minio\nendpoint = http://127.0.0.1:{server.port}\n"
            f"access_key_id = {server.access_key}\nsecret_access_key = {server.secret_key}\n"
        )
        pathlib.Path("/run/recovery.key").write_text(self.recovery_key)
        rclone = "env -i /usr/bin/rclone --quiet --config /run/rclone.conf"
        shell(f"{rclone} backend versioning s3:{self.archive.name} Enabled")
        push(self.store, "v1")
        admin("backup")
        intact_s = int(time.time()) + 1
        wait_for("a later time", lambda: time.time() > intact_s + 0.1)
        shell(f"{rclone} delete s3:{self.archive.name}")
        self.refuses("has no backup", "backup", "check")
        (script,) = guide.blocks("Recover a deleted backup", page=RECOVER)
        script = re.sub(r"\S+Z", time.strftime("%FT%TZ", time.gmtime(intact_s)), script)
        script = script.replace("s3:backup", f"s3:{self.archive.name}")
        script = script.replace("rclone", rclone).replace("reghactl", f"{PROGRAMS}/regha-admin")
        shell("cd /run\n" + script.replace("/srv/recovered", str(copy)))
        self.assertEqual(pullable_tags(self.restore_elsewhere("--from", copy)), pullable_tags(self.store))


@pytest.mark.long
class LongOutages(BehindProxy):
    def test_errors_for_a_minute(self):
        self.check_outage_is_survived(unreliable.UNAVAILABLE, 60, size=11 * MIB)

    def test_silence_for_a_minute(self):
        self.check_outage_is_survived(unreliable.STALL, 60, size=11 * MIB)


@pytest.mark.long
class BackupOnGarage(Copies, MovesFromBuckets, InBuckets):
    kinds = ("minio", "garage")


@pytest.mark.long
class SecondSiteInBuckets(InBuckets, SecondSite):
    pass


class Kills:
    """Each command is killed before its first write or deletion, then before its second, and so on."""

    layer_bytes = 32

    def kill_at_each_step(self, prepare, *words, program="regha-admin", stdin=""):
        """Yields after each kill, with the result of `prepare`."""
        state = {}

        def kill_when_due(_, key):
            if (not key.startswith("/") or key.startswith("/etc/")) and next(state["steps"]) == 0:
                wait_for("the process", lambda: state["process"]).kill()
                state["process"].wait()
                return intercept.DROP
            return None

        for step in itertools.count():
            expected = prepare()
            state.update(steps=itertools.count(-step), process=None)
            with self.intercepted(kill_when_due) as environment:
                pathlib.Path("/run/stdin").write_text(stdin)
                with open("/run/stdin") as source, open("/dev/null", "w") as null:
                    state["process"] = subprocess.Popen(
                        [PROGRAMS / program, *words], env=environment, stdin=source, stdout=null, stderr=null
                    )
                status = state["process"].wait()
            if status == 0:
                self.assertGreaterEqual(step, 5)
                return
            self.assertEqual(status, -9)
            yield expected

    @contextlib.contextmanager
    def intercepted(self, hook):
        yield os.environ | self.intercept(hook)

    def test_backup_and_prune(self):
        def replace_image():
            before = pullable_tags(self.store)
            push(self.store, "latest", size=self.layer_bytes)
            self.store.remove(pretended.revision(before["latest"]))
            return before, pullable_tags(self.store)

        self.keep(1)
        push(self.store, "latest")
        admin("backup")
        for before, after in self.kill_at_each_step(replace_image, "backup"):
            admin("backup", "check")
            self.assertIn(pullable_tags(self.restore_elsewhere()), (before, after))
            admin("backup")
            self.assertEqual(len(self.archive.keys()), 3)
            self.assertIn(pretended.data(after["latest"]), self.archive.keys())

    def test_restore(self):
        push(self.store, "v1", size=self.layer_bytes)
        saved, tags = content(self.store), pullable_tags(self.store)
        admin("backup")
        for _ in self.kill_at_each_step(self.lose_store, "restore"):
            self.assertIn(pullable_tags(self.store), ({}, tags))
            self.restore()
            self.assertEqual(content(self.store), saved)


class KillsInDirectories(Kills, Case):
    def test_backup_continues_where_it_was_killed(self):
        def empty_archive():
            for key in ("blobs", "regha/snapshots"):
                shutil.rmtree(self.archive.tree / key, ignore_errors=True)

        def blob_bytes(store):
            return sum(size for key, (_, size) in store.objects().items() if re.match("blobs/.*/data$", key))

        amounts = set()
        for tag in ("v1", "v2"):
            push(self.store, tag)
        for _ in self.kill_at_each_step(empty_archive, "backup"):
            amounts.add(missing_bytes := blob_bytes(self.store) - blob_bytes(self.archive))
            self.assertEqual(admin("backup")["copied_bytes"], missing_bytes)
        self.assertEqual(len(amounts), len(list(self.store.tree.glob("blobs/**/data"))) + 1)


@pytest.mark.long
class KillsWithLargeLayers(Kills, Case):
    layer_bytes = 11 * MIB

    def test_move(self):
        def start_over():
            one_node.configure(self.store.yaml)
            shutil.rmtree(target.root / "docker", ignore_errors=True)

        target, states = self.new_directory(), set()
        push(self.store, "v1", size=self.layer_bytes)
        self.give_to_registry()
        saved, words = content(self.store), ("--folder", target.root)
        for _ in self.kill_at_each_step(start_over, "--yes", "--move", *words, program="regha-setup"):
            is_switched = str(target.root) in CONFIG_YML.read_text()
            states.add((is_switched, is_frozen()))
            self.assertEqual(content(target if is_switched else self.store), saved)
            move(*words)
            self.assertEqual((content(self.store), content(target)), (saved, saved))
            self.assertTrue(str(target.root) in CONFIG_YML.read_text() and not is_frozen())
        self.assertLessEqual({(False, False), (False, True), (True, True)}, states)

    def test_second_site(self):
        def start_over():
            shell(f"rm -r {mirror.root}/docker; cp -a {former.root}/docker {mirror.root}")

        for tag in ("moved", "deleted"):
            push(self.store, tag)
        admin("backup")
        main_files, before = SecondSite.read_files(), pullable_tags(self.store)
        mirror, former = self.new_directory(), self.new_directory()
        one_node.configure(mirror.yaml)
        admin("backup", "follow", self.location)
        shell(f"cp -a {mirror.root}/docker {former.root}")
        own_files = SecondSite.read_files()
        SecondSite.install(main_files)
        push(self.store, "moved", size=self.layer_bytes)
        delete(self.store, "deleted")
        admin("backup")
        SecondSite.install(own_files)
        after = pullable_tags(self.store)
        for _ in self.kill_at_each_step(start_over, "backup", "--if-due"):
            self.assertIn(pullable_tags(mirror), (before, before | after, after))
            admin("backup", "--if-due")
            self.assertEqual(content(mirror), content(self.store))

    def test_rebuild(self):
        shell(f"{PROGRAMS}/reghactl key create /etc/regha/cluster.key >/dev/null")
        admin("certificate", "install", "--own-ca")
        push(self.store, "v1")
        self.give_to_registry()
        admin("backup")
        saved, words = SecondSite.read_files(), ("--yes", "--restore", self.location)
        del saved[pathlib.Path("/etc/regha/backup/registry.key")]
        for _ in self.kill_at_each_step(one_node.erase, *words, program="regha-setup", stdin=self.recovery_key):
            argv = [PROGRAMS / "regha-setup", *words]
            done = subprocess.run(argv, input=self.recovery_key, capture_output=True, text=True, check=False)
            if done.returncode != 0:
                self.assertIn("reghactl setup continues an interrupted setup", done.stderr)
                one_node.run(PROGRAMS / "regha-setup", "--yes")
            self.assertLessEqual(saved.items(), without_rebuild_keys(SecondSite.read_files()).items())
            self.assertFalse(one_node.run(PROGRAMS / "regha-setup", "--yes", "--shared-config")["changed"])


@pytest.mark.long
class KillsInBuckets(Kills, InBuckets):
    layer_bytes = 11 * MIB

    @contextlib.contextmanager
    def intercepted(self, hook):
        files = {CONFIG_YML: self.store, pathlib.Path("/etc/regha/backup/registry.yml"): self.archive}
        with contextlib.ExitStack() as stack:
            for path, bucket in files.items():
                proxy = intercept.Proxy(("127.0.0.1", 0), intercept.ProxyHandler)
                self.serve_hook(
                    proxy, lambda operation, key: operation != "LIST" and hook(operation, key)
                ).store = bucket
                stack.callback(path.write_text, path.read_text())
                stack.callback(wait_for, "the last requests", lambda proxy=proxy: not proxy.connections, 120)
                path.write_text(path.read_text().replace(f":{bucket.minio.port}", f":{proxy.server_address[1]}"))
            yield os.environ


@pytest.mark.long
class KillsOfMovesToBuckets(InBuckets):
    """The process is killed before each change of a file in /etc, and of the new bucket."""

    kinds = ("minio", "garage")
    kill_at_each_step = Kills.kill_at_each_step

    @contextlib.contextmanager
    def intercepted(self, hook):
        self.proxy.hook = lambda operation, key: operation != "LIST" and hook(operation, key)
        yield os.environ | self.intercept(hook)
        wait_for("the last requests", lambda: not self.proxy.connections, 120)
        self.proxy.hook = lambda *_: None

    def test_move(self):
        def start_over():
            one_node.configure(self.store.yaml)
            for key in (*target.keys(), "regha/mirror"):
                target.remove(key)

        push(self.store, "v1")
        saved, target = content(self.store), self.servers[1]("/a/prefix")
        self.proxy = self.serve_hook(intercept.Proxy(("127.0.0.1", 0), intercept.ProxyHandler), None)
        self.proxy.store, port = target, self.proxy.server_address[1]
        words = bucket_options(target, port)
        for _ in self.kill_at_each_step(start_over, "--yes", "--move", *words, program="regha-setup"):
            self.assertEqual(content(target if f":{port}" in CONFIG_YML.read_text() else self.store), saved)
            move(*words)
            self.assertEqual((content(self.store), content(target)), (saved, saved))
            self.assertTrue(f":{port}" in CONFIG_YML.read_text() and not is_frozen())
