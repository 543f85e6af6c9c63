# SPDX-License-Identifier: GPL-2.0-or-later
"""`import` points to the manual's section on air gaps, whose skopeo commands work."""

import contextlib
import json
import os
import pathlib
import shutil
import unittest

import pytest

import guide
import images
import oci
from paths import PROGRAMS
from supervisord.backup import one_node
from supervisord.backup.one_node import shell
from supervisord.gc import real

pytestmark = [pytest.mark.isolated("pid"), pytest.mark.sanitized, pytest.mark.needs("skopeo")]

ADMIN = PROGRAMS / "regha-admin"
SECTION = '"Air gaps" in regha-install(7)'
DOCKER = "application/vnd.docker"


@pytest.fixture(scope="module", autouse=True)
def node(build):
    one_node.enter()


class Case(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(self.enterContext(one_node.disk())))
        images.make(".", "image", [1000])
        shell("skopeo copy -q oci:image docker-archive:saved.tar:app:v3")

    def new_store(self):
        root = self.enterContext(one_node.disk())
        shutil.chown(root, "docker-registry")
        return real.Directory(root)


class Import(Case):
    def setUp(self):
        super().setUp()
        one_node.configure(self.new_store().yaml)

    def refusal(self, *words):
        return one_node.run(ADMIN, *words, status=1)["error"]

    def test_saved_images_are_recognized(self):
        shell("""skopeo copy -q oci:image oci-archive:oci.tar; skopeo copy -q oci:image dir:directory
            skopeo copy -q --dest-compress-format zstd docker-archive:saved.tar oci:zstd
            cp "$(ls -S zstd/blobs/sha256/* | head -n 1)" layer.tar.zst
            gzip -k saved.tar; xz -k saved.tar; bzip2 -k saved.tar
            tar -cf huge.tar --format=gnu -C image .; truncate -s 1T huge.tar""")
        for path, kind in {
            "saved.tar": "a tar archive",
            "oci.tar": "a tar archive",
            "huge.tar": "a tar archive",
            "saved.tar.gz": "a gzip archive",
            "saved.tar.xz": "an xz archive",
            "saved.tar.bz2": "a bzip2 archive",
            "layer.tar.zst": "a zstd archive",
            "image": "an image directory",
            "directory": "an image directory",
        }.items():
            message = self.refusal("import", path)
            self.assertIn(f"{path} is {kind}", message)
            self.assertIn(SECTION, message)
            self.assertEqual(self.refusal("restore", "--from", path), message)

    def test_long_path_does_not_displace_the_advice(self):
        path = pathlib.Path("saved.tar").rename("x" * 250)
        self.assertIn(SECTION, self.refusal("import", path))

    def test_other_sources_keep_their_errors(self):
        shell("mkdir bare; mkfifo pipe; touch empty; echo 'storage: [' >bad.yml; head -c 260 saved.tar >cut")
        for path in ("bare", "pipe", "empty", "bad.yml", "cut", "missing"):
            self.assertNotIn(SECTION, self.refusal("import", path))

    def test_storage_beside_saved_images_is_imported(self):
        store = real.Directory("image")
        store.image(store.layer("{}"), store.layer("layer"), tag="v1")
        self.assertEqual(one_node.run(ADMIN, "import", "image")["restored"], ["a/b:v1"])


def push_docker_list(registry, repository, tag):
    """Only some of skopeo's formats can store Docker's media types without a conversion."""
    children = []
    for architecture in ("amd64", "arm64"):
        platform = {"os": "linux", "architecture": architecture}
        manifest = {
            "schemaVersion": 2,
            "mediaType": f"{DOCKER}.distribution.manifest.v2+json",
            "config": registry.blob(repository, json.dumps(platform).encode(), f"{DOCKER}.container.image.v1+json"),
            "layers": [registry.blob(repository, os.urandom(32), f"{DOCKER}.image.rootfs.diff.tar.gzip")],
        }
        children.append(registry.manifest(repository, manifest) | {"platform": platform})
    index = {"schemaVersion": 2, "mediaType": f"{DOCKER}.distribution.manifest.list.v2+json", "manifests": children}
    return registry.manifest(repository, index, tag)["digest"]


class Manual(Case):
    def start_registry(self):
        registry = self.enterContext(real.Registry(3 if real.find_registry(3) else 2, self.new_store().yaml, "."))
        registry.address = f"127.0.0.1:{registry.port}"
        with open("/etc/containers/registries.conf", "a") as config:
            config.write(f'[[registry]]\nlocation = "{registry.address}"\ninsecure = true\n')
        return registry

    def test_images_cross_the_gap(self):
        outside, inside = self.start_registry(), self.start_registry()
        debian = push_docker_list(outside, "library/debian", "13")
        app = outside.index("app", [outside.image("app"), outside.image("app")], "latest")["digest"]
        for target in ("oci-archive:app.tar", "oci:layout:v2"):
            shell(f"skopeo copy -q --all --preserve-digests docker://{outside.address}/app {target}")
        shell("gzip saved.tar")

        save, *others = guide.blocks("AIR GAPS")
        shell(save.replace("docker.io", outside.address))
        outside.stop()
        shell("".join(others).replace("registry.example.org:5000", inside.address))

        for repository, tag, digest in (("debian", "13", debian), ("app", "v1", app), ("app", "v2", app)):
            self.assertEqual(oci.digest(inside.request("GET", f"/v2/{repository}/manifests/{tag}").body), digest)
            self.assertEqual(inside.missing(repository, tag), [])
        self.assertEqual(inside.missing("app", "v3"), [])
