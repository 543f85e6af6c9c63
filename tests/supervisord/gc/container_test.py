# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-gc with podman as the registry's command, starting from etc/regha-container.conf."""
import pathlib
import re
import tempfile
import unittest

import pytest

from paths import PROGRAMS, ROOT
from supervisord.gc.pretended import Bucket, Folder, Reghad, data

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

PROGRAM = PROGRAMS / "regha-gc"
EXAMPLE = (ROOT / "etc/regha-container.conf").read_text()
PODMAN, *ARGUMENTS = re.findall(r'"([^"]*)"', re.search(r"command = \((.*?)\);", EXAMPLE, re.DOTALL)[1])
ROOT_VARIABLE = "REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY"


class Container(unittest.TestCase):
    def setUp(self):
        temporary = tempfile.TemporaryDirectory()
        self.addCleanup(temporary.cleanup)
        self.directory = pathlib.Path(temporary.name).resolve()
        self.bundle, self.root = self.directory / "bundle", self.directory / "images"
        self.bundle.mkdir()
        self.root.mkdir()
        self.mount = ["--volume", f"{self.root}:{self.root}"]
        self.fill(Folder(self.root))

    def fill(self, store):
        self.store = store
        store.image(store.layer("config"), store.layer("layer"), tag="latest")
        self.garbage = data(store.layer("garbage"))
        (self.bundle / "registry.yml").write_text(store.yaml)

    def collect(self, options=(), replace=("", ""), environment=None, engine=PODMAN):
        """Returns the reason of the refusal, or "" after checking that the garbage is gone."""
        line = " ".join(ARGUMENTS).replace(*replace).replace("localhost/", " ".join([*options, "localhost/"]))
        arguments = line.replace("{bundle}", str(self.bundle)).split()
        before = self.store.keys()
        reason = Reghad([PROGRAM, *arguments], {"REGHA_REGISTRY_PROGRAM": engine, **(environment or {})}).run().reason
        deleted = before - self.store.keys()
        self.assertEqual({key for key in deleted if key.startswith("blobs/")}, set() if reason else {self.garbage})
        return reason

    def test_bucket(self):
        self.fill(Bucket())
        self.addCleanup(self.store.server_close)
        self.addCleanup(self.store.shutdown)
        self.assertEqual(self.collect(), "")

    def test_mounted_directory(self):
        self.assertEqual(self.collect(self.mount), "")

    def test_mounted_parent_directory(self):
        self.assertEqual(self.collect(["-v", f"{self.directory}/:{self.directory}:z"]), "")

    def test_variable_that_stays_outside_is_ignored(self):
        self.assertEqual(self.collect(self.mount, environment={ROOT_VARIABLE: "/nonexistent"}), "")

    def test_variable_that_reaches_the_container_counts(self):
        self.assertIn("/nonexistent", self.collect([*self.mount, f"--env={ROOT_VARIABLE}=/nonexistent"]))
        self.assertIn("/nonexistent", self.collect([*self.mount, "-e", ROOT_VARIABLE], environment={ROOT_VARIABLE: "/nonexistent"}))

    def test_options_that_leave_doubt(self):
        root = self.root
        for options, cause in (
                ([], "no --volume mounts"),
                (["-v", f"{root}-other:{root}-other"], "no --volume mounts"),
                (["-v", f"{root}/docker:{root}/docker"], "no --volume mounts"),
                (["-v", f"named:{root}"], "mounts different files"),
                (["-v", f"{root}:{root}:O"], "mounts different files"),
                ([*self.mount, "-v", f"/other:{root}/docker"], "mounts different files"),
                ([*self.mount, "-v", f"/other:{self.bundle}/registry.yml"], "mounts different files"),
                ([*self.mount, "-v", "/other:/etc/hosts"], "resolve differently"),
                ([*self.mount, "-v", "/other:/etc/:ro"], "resolve differently"),
                ([*self.mount, "-v", f"/other:/x/..{root}"], "plain target"),
                ([*self.mount, "-v", f"{root}/docker"], "plain target"),
                ([*self.mount, "--env", "REGISTRY_*"], "plain name"),
                ([*self.mount, "--env", "REGISTRY_STORAGE_MAINTENANCE_READONLY=x"], "reserved"),
                ([*self.mount, "--env", "REGISTRY_STORAGE_CACHE_BLOBDESCRIPTOR=inmemory"], "in-memory cache"),
                ([*self.mount, "--env-file", "/x"], "effect of --env-file"),
                ([*self.mount, "--unsetenv-all=false"], "effect of --unsetenv-all"),
                ([*self.mount, "--network", "bridge"], "--network must be host")):
            print(options)
            self.assertIn(cause, self.collect(options))

    def test_cache_that_regha_cannot_turn_off(self):
        (self.bundle / "registry.yml").write_text(self.store.yaml + "  cache:\n    blobdescriptor: inmemory\n")
        self.assertIn("in-memory cache", self.collect(self.mount, ("--env=REGISTRY_STORAGE_CACHE", "")))
        self.assertEqual(self.collect(self.mount), "")

    def test_missing_options(self):
        for option in ("--network host", "--unsetenv-all", "--image-volume ignore", "--env=REGISTRY_STORAGE_MAINTENANCE_READONLY"):
            print(option)
            self.assertIn(f"{option.replace('=', ' ')} is missing", self.collect(self.mount, (option, "")))
        self.assertIn("no --volume mounts", self.collect(self.mount, ("--volume {bundle}:{bundle}:ro", "")))

    def test_other_commands(self):
        self.assertIn('must be "run"', self.collect(self.mount, (" run ", " start ")))
        self.assertIn("serve FILE", self.collect(self.mount, (" serve ", " ")))
        self.assertIn("another machine", self.collect(self.mount, environment={"CONTAINER_HOST": "unix:///nonexistent"}))
        self.assertIn("nor podman", self.collect(self.mount, engine="/usr/bin/docker"))

    def test_symbolic_link(self):
        link = self.directory / "link"
        link.symlink_to(self.root)
        self.assertIn("symbolic link", self.collect(["-v", f"{self.directory}:{self.directory}", "-e", f"{ROOT_VARIABLE}={link}"]))
