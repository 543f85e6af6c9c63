# SPDX-License-Identifier: GPL-2.0-or-later
"""Which files etc/build-release writes, with a stand-in for etc/build-packages."""

import pathlib
import shutil
import subprocess
import tarfile
import tempfile
import unittest

import pytest

from paths import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.plain]

BUILD_PACKAGES = """#!/bin/sh -e
cd "$(dirname "$0")/.."
[ "$2" != broken ]
[ "$2:$5" != stale:--release ]
for file in "regha_$(etc/build-version).deb" "garage_$2.deb" "garage_$2.tar.gz"; do echo "$file" >"$file"; done
if [ "$3" = --self-contained ]; then echo "$2" >components_all.txt; fi
if [ "$4" = --manual ]; then touch manual_1.tar.gz; fi
"""
LIBRARY_SOURCES = """#!/bin/sh
grep -v outdated "$1" >"$2" && echo "$SOURCE_DATE_EPOCH" >>"$2"
"""
TRAILER = " -- Test <test@localhost>  Thu, 01 Jan 1970 00:01:00 +0000\n"
ENVIRONMENT = {"PATH": "/usr/bin:/bin", "GIT_CONFIG_NOSYSTEM": "1"}


class BuildRelease(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="regha release ")
        self.addCleanup(directory.cleanup)
        self.tree = pathlib.Path(directory.name)
        self.output = self.tree / "build-release"
        for name in ("etc", "debian"):
            (self.tree / name).mkdir()
        for name in ("build-release", "build-version"):
            shutil.copy(ROOT / "etc" / name, self.tree / "etc")
        for name, text in (("build-packages", BUILD_PACKAGES), ("library-sources", LIBRARY_SOURCES)):
            (self.tree / "etc" / name).write_text(text)
            (self.tree / "etc" / name).chmod(0o755)
        (self.tree / "README.md").touch()
        self.git("init")
        self.git("add", ".")
        self.commit("1.2.0")

    def git(self, *arguments):
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *arguments]
        subprocess.run(command, cwd=self.tree, env=ENVIRONMENT, capture_output=True, check=True)

    def commit(self, version):
        (self.tree / "debian/changelog").write_text(f"regha ({version}) stable; urgency=medium\n{TRAILER}")
        self.git("add", "debian")
        self.git("commit", "--allow-empty", "--message=change")

    def build(self, *arguments, status=0):
        """Returns the standard error."""
        command = [self.tree / "etc/build-release", *arguments]
        done = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        self.assertEqual(list(self.tree.glob("build-release.*")), [])
        return done.stderr

    def files(self):
        return {path.name for path in self.output.iterdir()}

    def test_release_has_the_archive_all_built_files_and_their_checksums(self):
        (self.tree / "garage_local.deb").touch()
        self.assertEqual(self.build(), "")
        expected = {"regha-1.2.0.tar.gz", "regha_1.2.0.deb", "garage_crate.deb", "garage_crate.tar.gz"}
        expected |= {"components_all.txt", "library-sources_all.tar", "manual_1.tar.gz"}
        self.assertEqual(self.files(), expected | {"SHA256SUMS"})
        verified = subprocess.check_output(["sha256sum", "--check", "SHA256SUMS"], cwd=self.output, text=True)
        self.assertEqual({line.partition(":")[0] for line in verified.splitlines()}, expected)
        self.assertEqual((self.output / "library-sources_all.tar").read_text(), "crate\n60\n")
        with tarfile.open(self.output / "regha-1.2.0.tar.gz") as archive:
            self.assertIn("regha-1.2.0/README.md", archive.getnames())
            self.assertNotIn("regha-1.2.0/garage_local.deb", archive.getnames())

    def test_only_a_successful_build_replaces_the_files(self):
        self.build()
        before = self.files()
        self.assertIn("cannot build the packages", self.build("--garage", "broken", status=1))
        self.assertEqual(self.files(), before)
        self.build("--garage", "other")
        self.assertEqual(self.files() - before, {"garage_other.deb", "garage_other.tar.gz"})
        self.assertNotIn("garage_crate.deb", self.files())

    def test_mirror_without_sources_gives_files_for_own_use(self):
        self.assertIn("require their sources", self.build("--garage", "outdated"))
        self.assertLess({"DO-NOT-PUBLISH", "regha_1.2.0.deb"}, self.files())

    def test_other_code_does_not_get_the_version_of_a_release(self):
        (self.tree / "README.md").write_text("edited")
        self.assertIn("uncommitted", self.build(status=1))
        self.git("commit", "--all", "--message=edit")
        self.assertIn("this commit is 1.2.0+1", self.build(status=1))
        self.git("clone", "--depth=1", self.tree.as_uri(), "shallow")
        self.tree /= "shallow"
        self.assertIn("shallow", self.build(status=1))

    def test_development_version_is_built_with_a_warning(self):
        for _ in range(2):
            self.commit("1.3.0~dev")
        self.assertIn("not a release", self.build())
        self.assertLessEqual({"regha-1.3.0~dev.tar.gz", "regha_1.3.0~dev.deb"}, self.files())

    def test_only_a_release_refuses_what_is_outdated(self):
        self.build("--garage", "stale", status=1)
        self.commit("1.3.0~dev")
        self.build("--garage", "stale")

    def test_release_without_garage_has_only_native_packages(self):
        self.build("--garage", "none")
        self.assertIn("regha_1.2.0.deb", self.files())
        self.assertNotIn("components_all.txt", self.files())

    def test_unknown_option_is_refused(self):
        self.assertIn("usage:", self.build("--garage", status=2))
