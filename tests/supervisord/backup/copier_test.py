# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests supervisord/tools/backup on directories, without root."""

import collections
import hashlib
import os
import unittest

import pytest

from paths import BUILD
from processes import run
from supervisord.backup.contents import content, delete, pullable_tags, push, tag_key
from supervisord.gc import pretended, real

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("build")]

DRIVER = BUILD / "tests/copier_driver"
MIB = 1 << 20


def copier(operation, store, backup, fails_with=None, **options):
    """Returns the subjects of the driver's lines, by their kind."""
    argv = [DRIVER, operation, store.tree.parents[2], backup.tree.parents[2]]
    environment = os.environ | {name: str(value) for name, value in options.items()}
    done = run(*argv, env=environment, check=False)
    assert done.returncode == bool(fails_with) and not done.stderr, vars(done)
    lines = collections.defaultdict(list)
    for line in done.stdout.splitlines():
        kind, subject = line.split(" ", 1)
        lines[kind].append(subject)
    assert not fails_with or fails_with in lines["error"][0], lines
    return lines


class Case(unittest.TestCase):
    """`store` has the tags "one" and "two", which `backup` has as the snapshot `first`. `other` is empty."""

    def setUp(self):
        self.new_store = self.enterContext(real.stores_of("directory"))
        self.store, self.backup, self.other = self.new_store(), self.new_store(), self.new_store()
        self.one, self.layer = push(self.store, "one")
        self.two, _ = push(self.store, "two")
        self.maintain("init")
        (self.first,) = self.maintain("save")["snapshot"]

    def maintain(self, operation, **options):
        return copier(operation, self.store, self.backup, **options)

    def restore(self, **options):
        return copier("restore", self.other, self.backup, **options)

    def follow(self, **options):
        return copier("follow", self.other, self.backup, **options)


class Copies(Case):
    @pytest.mark.needs("docker-registry")
    def test_a_registry_serves_the_restored_images(self):
        directory = self.new_store().tree.parents[2]
        with real.Registry(2, self.store.yaml, directory) as registry:
            registry.index("app", [registry.index("app", [registry.image("app")])], "nested")
            registry.manifest("app", registry.image_body("app", "sha512"), "sha512")
        self.maintain("save")
        self.restore()
        with real.Registry(2, self.other.yaml, directory) as registry:
            self.assertEqual(registry.missing("app", "nested") + registry.missing("app", "sha512"), [])

    def test_each_byte_returns_and_is_copied_once(self):
        push(self.store, "large", size=17 * MIB)
        self.store.index(self.one, self.store.image(self.store.layer("")), tag="index")
        self.maintain("save")
        self.assertEqual(self.maintain("save")["copied"], ["0"])
        self.restore()
        self.assertEqual(content(self.other), content(self.store))
        self.assertEqual(self.restore(), {"copied": ["0"]})

    def test_dry_run_and_full_target_write_nothing(self):
        self.assertCountEqual(self.restore(dry_run=True)["restored"], ["a/b:one", "a/b:two"])
        self.restore(full=True, fails_with="the images need 1 MiB")
        self.assertEqual(content(self.other), {})

    def test_one_image_returns_with_its_signature_and_referrer(self):
        signature = f"sha256-{self.one}.sig"
        push(self.store, signature)
        referrer = self.store.image(self.layer, subject=pretended.named(self.one))
        self.maintain("save")
        self.restore(image="a/b:three", fails_with="has no image a/b:three")
        self.restore(image="a/*:one")
        self.assertCountEqual(pullable_tags(self.other), ["one", signature])
        self.assertIn(pretended.revision(referrer), content(self.other))

    def test_moved_tag_goes_back_only_with_confirmation(self):
        moved, _ = push(self.store, "one")
        self.maintain("save")
        self.restore()
        self.assertEqual(self.restore(snapshot=self.first)["kept"], ["a/b:one"])
        self.assertEqual(pullable_tags(self.other)["one"], moved)
        self.restore(snapshot=self.first, confirm=True)
        self.assertEqual(pullable_tags(self.other)["one"], self.one)

    def test_import_only_adds(self):
        own, _ = push(self.other, "one")
        copier("restore", self.other, self.store)
        self.assertEqual(pullable_tags(self.other), {"one": own, "two": self.two})

    def test_wrong_places_are_refused(self):
        copier("init", self.other, self.store, fails_with="needs a place of its own")
        copier("save", self.store, self.other, fails_with="has no backup")
        copier("save", self.other, self.backup, fails_with="has no images")
        (self.other.tree.parents[2] / "oci-layout").touch()
        copier("restore", self.store, self.other, fails_with="with skopeo")


class Damage(Case):
    def test_damaged_pushes_keep_the_previous_images(self):
        self.store.put(pretended.data(push(self.store, "one")[1]), "x" * 32)
        self.store.put(tag_key("two"), "no digest")
        self.store.manifest("no JSON", tag="three")
        self.assertLessEqual({"a/b:one", "a/b:two", "a/b:three"}, set(self.maintain("save")["damaged"]))
        self.restore()
        self.assertEqual(pullable_tags(self.other), {"one": self.one, "two": self.two})

    def test_corrupt_blob_is_not_restored_until_it_is_healed(self):
        self.backup.put(pretended.data(self.layer), "x" * 32)
        self.assertIn("a/b:one", self.restore()["damaged"])
        self.assertEqual(pullable_tags(self.other), {"two": self.two})
        self.assertIn("a/b:one", self.maintain("check")["damaged"])
        self.assertEqual(len(self.maintain("heal")["healed"]), 1)
        self.assertEqual(self.maintain("check")["damaged"], [])
        self.restore()
        self.assertEqual(content(self.other), content(self.store))

    def test_edited_list_is_refused_even_with_a_correct_checksum(self):
        key = f"regha/snapshots/{self.first}"
        edited = self.backup.get(key).replace(b" one ", b" new ")
        self.backup.put(key, edited)
        self.restore(fails_with="damaged")
        body = edited.rpartition(b"end ")[0]
        self.backup.put(key, body + f"end {hashlib.sha256(body).hexdigest()}\n".encode())
        self.restore(fails_with="was altered")
        self.assertEqual(content(self.other), {})

    def test_emptied_storage_needs_confirmation(self):
        delete(self.store, "one")
        delete(self.store, "two")
        self.maintain("save", fails_with="has no images")
        self.maintain("save", confirm=True)
        self.restore(fails_with="is empty")


class Prunes(Case):
    def setUp(self):
        super().setUp()
        delete(self.store, "one")
        push(self.store, "three")
        self.maintain("save")

    def test_only_unused_blobs_are_deleted(self):
        before = self.backup.keys()
        self.assertEqual(self.maintain("prune")["pruned"], [self.first])
        self.assertEqual(before - self.backup.keys(), {pretended.data(self.one), pretended.data(self.layer)})

    def test_pin_protects_a_snapshot_until_it_expires(self):
        pin = self.backup.tree / f"regha/snapshots/{self.first}.pin-reader"
        pin.touch()
        self.maintain("prune")
        self.restore(snapshot=self.first)
        self.assertEqual(pullable_tags(self.other), {"one": self.one, "two": self.two})
        os.utime(pin, (1, 1))
        self.assertEqual(self.maintain("prune")["pruned"], [self.first])


class Sites(Case):
    def test_second_site_adds_moves_and_deletes_tags(self):
        self.follow()
        delete(self.store, "one")
        push(self.store, "two")
        push(self.store, "three")
        self.maintain("save")
        self.assertIn("a/b:one", self.follow()["deleted"])
        self.assertEqual(pullable_tags(self.other), pullable_tags(self.store))
        self.assertEqual(self.follow(), {"copied": ["0"]})

    def test_site_with_images_follows_only_with_confirmation(self):
        own, _ = push(self.other, "own")
        self.follow(fails_with="--confirm deletes")
        self.assertEqual(pullable_tags(self.other), {"own": own})
        self.follow(confirm=True)
        self.assertEqual(pullable_tags(self.other), pullable_tags(self.store))

    def test_merge_keeps_the_pushes_of_both_sites(self):
        self.follow()
        expected = {tag: push(self.other, tag)[0] for tag in ("one", "two", "theirs")}
        expected |= {tag: push(self.store, tag)[0] for tag in ("two", "ours")}
        their_backup = self.new_store()
        copier("init", self.other, their_backup)
        copier("demote", self.other, their_backup)
        copier("save", self.other, their_backup, fails_with="belongs to another cluster")
        self.assertEqual(copier("restore", self.store, their_backup, merge=True)["conflict"], ["a/b:two"])
        self.assertEqual(pullable_tags(self.store), expected)
