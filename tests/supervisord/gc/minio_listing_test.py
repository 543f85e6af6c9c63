# SPDX-License-Identifier: GPL-2.0-or-later
"""The store lists each object of a real MinIO exactly once, also where MinIO's recursive listing omits some.

REGHA_SEED sets the seed of the random tree.
"""

import os
import pathlib
import random
import tempfile

import pytest

from paths import PROGRAMS
from supervisord.gc import real, store_driver
from supervisord.gc.minio_drives import NO_HEALING, Drives, digest_of, image_keys, tag_keys
from supervisord.gc.pretended import Reghad, data, revision

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

DRIVE_LIMIT = 1100  # More objects than a drive reads for a page.
LIVE, DELETED = "models/live", "models/deleted"
any_versioning = pytest.mark.parametrize("versioning", [None, "Enabled"])


@pytest.fixture(scope="module")
def minio():
    real.require("minio")
    with (
        tempfile.TemporaryDirectory(dir="/dev/shm") as name,
        real.Minio(name, sets=1, drives_per_set=3, **NO_HEALING) as server,
    ):
        server.drives = sorted(pathlib.Path(name).glob("drive?"))
        yield server


class Tree:
    def __init__(self, minio, versioning):
        self.bucket, self.keys = minio.bucket(versioning, "/some/root"), set()
        self.drives = Drives(self.bucket, minio.drives)
        for key in (LIVE, LIVE, DELETED):
            self.bucket.put(key, "content")
        self.bucket.remove(DELETED)

    def add(self, keys, drives=None):
        self.drives.copy(LIVE, keys := set(keys) - self.keys, drives)
        self.keys |= keys

    def add_images(self, repository, count):
        self.add(key for number in range(count) for key in image_keys(repository, f"v{number}"))

    def miss_deletions(self, drive, keys):
        self.drives.copy(LIVE, keys, [drive])

    def list(self, operation, directory):
        result = store_driver.run(self.bucket.yaml, operation, directory)
        assert result.error == 0, result.message
        return sorted(result.lines[:-1]), int(result.lines[-1])

    def check(self, directory):
        """Returns the number of requests."""
        listed, request_count = self.list("list", directory)
        expected = {key for key in self.keys if key.startswith(directory)}
        assert expected and sorted(expected - set(listed))[:3] == [], "lost image"
        assert len(listed) == len(expected)
        return request_count


@any_versioning
def test_a_large_repository_hides_none_whose_name_is_its_prefix(minio, versioning):
    tree = Tree(minio, versioning)
    for repository, count in (("team/app-api", 300), ("team/app", 300), ("team/web", 50), ("zoo", 1)):
        tree.add_images(repository, count)
    assert tree.check("repositories/") < 100


def test_the_builds_of_a_branch_hide_no_tag(minio):
    tree, builds = Tree(minio, None), [digest_of(number) for number in range(DRIVE_LIMIT)]
    tree.add(tag_keys("app", "main", *builds))
    for number, digest in enumerate(builds[:600]):
        tree.add(tag_keys("app", f"main-{number}", digest) + tag_keys("app", f"v{number // 2}", digest))
    assert tree.check("repositories/") < 100
    tree.check("repositories/app/_manifests/tags/main/")


@any_versioning
@pytest.mark.parametrize("kind", ["tag", "revision", "blob"])
def test_deletions_that_a_drive_has_missed_hide_nothing(minio, versioning, kind):
    """Every other object lacks its copy on another drive, so MinIO omits those in the middle of a page."""
    key_of = {"tag": lambda name: tag_keys("a/b", name)[0], "revision": revision, "blob": data}[kind]
    tree, keys = Tree(minio, versioning), [key_of(f"ff{digest_of(number)[2:]}") for number in range(40)]
    tree.add(keys[0::2])
    tree.add(keys[1::2], drives=[0, 1])
    tree.miss_deletions(0, [key_of(f"{number:064x}") for number in range(DRIVE_LIMIT)])
    assert set(keys) - tree.bucket.keys(), "MinIO now lists all objects"
    tree.check(keys[0].partition("/")[0] + "/")


def test_deleted_objects_of_a_versioned_bucket_cost_no_requests(minio):
    tree = Tree(minio, "Enabled")
    tree.add_images("app", 5)
    uploads = [f"repositories/app/_uploads/{n}/{name}" for n in range(200) for name in ("data", "startedat")]
    tree.drives.copy(DELETED, uploads + [key for number in range(200) for key in image_keys("app", f"old{number}")])
    assert tree.check("repositories/") < 50


def test_versions_that_span_pages_are_listed_once(minio):
    tree = Tree(minio, "Enabled")
    tree.bucket.put(LIVE, "a third version, so that a page ends within a key")
    tree.add_images("app", 100)
    tree.add(f"regha/snapshots/{number}" for number in range(400))
    for operation, directory in (("versions", "repositories/"), ("versions", "regha/"), ("level", "regha/snapshots/")):
        expected = [key for key in tree.keys if key.startswith(directory)]
        assert tree.list(operation, directory)[0] == sorted(expected * 3)


@any_versioning
def test_gc_needs_every_server_only_in_a_versioned_bucket(minio, versioning, tmp_path):
    """Deletions that a server had missed came back in part, and left images without a manifest or a layer."""
    bucket, config = minio.bucket(versioning), tmp_path / "config.yml"
    bucket.image(bucket.layer("kept"), tag="v1")
    garbage = data(bucket.layer("garbage"))
    config.write_text("version: 0.1\n" + bucket.yaml.removeprefix("version: 0.1\n"))

    def collect(is_down):
        minio.wait_for_next_second()
        reghad = Reghad([PROGRAMS / "regha-gc", "serve", config])
        return reghad.run(grace=1e-9, on={"replicas": lambda: is_down() and "n3"}).reason

    if versioning:
        for is_down in (lambda: True, lambda: bucket.get(garbage) is None):
            assert "while a node of MinIO is down" in collect(is_down)
            assert bucket.get(garbage)
    assert collect(lambda: not versioning) == ""
    assert bucket.get(garbage) is None


def test_one_object_takes_one_request(minio):
    tree = Tree(minio, None)
    tree.add(keys := image_keys("app", "v1"))
    directories = [keys[0].removesuffix("current/link"), *(key[: key.rindex("/") + 1] for key in keys)]
    assert [tree.check(directory) for directory in directories] == [1] * 6


@pytest.mark.long
def test_a_random_tree_on_drives_that_differ(minio):
    seed = int(os.environ.get("REGHA_SEED", 0))
    rng, names = random.Random(seed), ["a"]
    tree = Tree(minio, [None, "Enabled"][seed % 2])
    while len(names) < 12:
        names.append(rng.choice(names) + rng.choice("-._/") + rng.choice("0az"))
    for name in sorted(set(names)):
        for number in range(rng.choice([1, 1, 5, 250])):
            tree.add(image_keys(name, rng.choice(["m", "m-", "m.", "n"]) + str(number)), rng.sample(range(3), 2))
    for drive in range(3):
        name = rng.choice(names)
        tree.miss_deletions(drive, [key for n in range(300) for key in image_keys(name, f"{drive}.{n}")])
    tree.check("repositories/")
    tree.check("blobs/")
