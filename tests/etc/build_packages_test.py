# SPDX-License-Identifier: GPL-2.0-or-later
"""Which files etc/build-packages leaves, with stand-ins for the builds: build_packages_test.py TREE

tests/boot/three_commands_test.py runs the real builds on fresh systems.
"""

import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

SCRIPT = pathlib.Path(sys.argv.pop(1), "etc/build-packages")
STAND_INS = {
    "apt-get": "exit 100",
    "dpkg-checkbuilddeps": "",
    "dpkg-buildpackage": "version=$(cat version) && touch ../regha_$version.deb ../regha-dbgsym_$version.deb",
    "garage-package": """case $1 in --choose) echo default ;; --build-depends) ;;
        *crate) touch "garage_${1#--}.deb" "garage_${1#--}.tar.gz" ;; *) touch "garage_${1#--}.deb" ;; esac""",
}


class BuildPackages(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="regha build ")
        self.addCleanup(directory.cleanup)
        self.tree = pathlib.Path(directory.name)
        self.etc = self.tree / "etc"
        self.etc.mkdir()
        shutil.copy(SCRIPT, self.etc)
        for name, body in STAND_INS.items():
            (self.etc / name).write_text(f"#!/bin/sh\n{body}\n")
            (self.etc / name).chmod(0o755)
        (self.tree / "version").write_text("1")

    def build(self, *arguments, status=0):
        """Returns all packages and source archives in the tree."""
        environment = {"PATH": f"{self.etc}:/usr/bin:/bin"}
        done = subprocess.run([self.etc / SCRIPT.name, *arguments], env=environment, capture_output=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return {str(path.relative_to(self.tree)) for path in self.tree.rglob("*_*.*")}

    def test_second_build_moves_regha_aside_and_keeps_garage(self):
        self.assertEqual(self.build(), {"regha_1.deb", "garage_default.deb"})
        (self.tree / "version").write_text("2")
        self.assertEqual(self.build(), {"regha_2.deb", "garage_default.deb", "old-packages/regha_1.deb"})

    def test_named_source_replaces_garage(self):
        (self.tree / "garage_own.deb").touch()
        expected = {"regha_1.deb", "garage_crate.deb", "garage_crate.tar.gz", "old-packages/garage_own.deb"}
        self.assertEqual(self.build("--garage", "crate"), expected)

    def test_source_archive_moves_aside_with_its_package(self):
        self.build("--garage", "plain-crate")
        expected = {"garage_prebuilt.deb", *(f"old-packages/garage_plain-crate.{kind}" for kind in ("deb", "tar.gz"))}
        self.assertEqual({name for name in self.build("--garage", "prebuilt") if "garage" in name}, expected)

    def test_failed_build_keeps_the_previous_package(self):
        self.assertEqual(self.build("--garage", "none"), {"regha_1.deb"})
        (self.tree / "version").unlink()
        self.assertEqual(self.build("--garage", "none", status=1), {"regha_1.deb"})

    def test_unknown_source_is_refused(self):
        self.assertEqual(self.build("--garage", "newest", status=2), set())


unittest.main()
