# SPDX-License-Identifier: GPL-2.0-or-later
"""Which files etc/build-packages leaves, with stand-ins for the builds.

tests/boot/three_commands_test.py runs the real builds on fresh systems.
"""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

import pytest

from paths import ROOT

pytestmark = pytest.mark.plain

SCRIPT = ROOT / "etc/build-packages"
STAND_INS = {
    "apt-get": "exit 100",
    "dpkg-checkbuilddeps": "",
    "dpkg-buildpackage": "version=$(cat version) && touch ../regha_$version.deb ../regha-dbgsym_$version.deb",
    "garage-package": """case $1 in --choose) echo default ;; --build-depends) ;;
        *crate) touch "garage_${1#--}.deb" "garage_${1#--}.tar.gz" ;; *) touch "garage_${1#--}.deb" ;; esac""",
    "distribution-package": """version=$(cat "${0%/*}/../pin")
        case $1 in --version) echo "$version" ;; --build-depends) ;;
        *) [ -n "$version" ] && touch "regha-distribution_${version}_all.deb" ;; esac""",
    "self-contained-package": """[ "$1" = --build-depends ] ||
        { ls "$@" >"regha_${1#*_}" && touch regha-1.x86_64.rpm components_all.txt; }""",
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
        self.errors = done.stderr.decode()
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

    def test_distribution_is_rebuilt_only_for_another_pin(self):
        first, second = (f"regha-distribution_{pin}_all.deb" for pin in "34")
        for pin, expected in (("3", {first}), ("3", {first}), ("4", {second, f"old-packages/{first}"})):
            (self.tree / "pin").write_text(pin)
            self.assertEqual({name for name in self.build() if "distribution" in name}, expected)

    def test_failure_of_distribution_is_an_error_only_if_it_was_requested(self):
        self.assertNotIn("regha_1.deb", self.build("--distribution", "source", status=1))
        self.assertNotIn("regha_1.deb", self.build("--self-contained", status=1))
        self.assertIn("regha_1.deb", self.build())
        self.assertIn("warning: cannot package Distribution 3", self.errors)

    def test_self_contained_package_takes_the_name_of_the_native_one(self):
        (self.tree / "pin").write_text("3")
        extras = {"regha-native_1.deb", "regha-1.x86_64.rpm", "components_all.txt"}
        self.assertLess(extras, self.build("--self-contained"))
        (package,) = self.tree.glob("regha_*.deb")
        self.assertIn("regha-native_1.deb", package.read_text())
        self.assertLess(extras, self.build())
        self.assertFalse(extras & self.build("--native"))

    def test_self_contained_package_needs_garage(self):
        self.assertEqual(self.build("--self-contained", "--garage", "none", status=1), set())
        self.assertIn("needs exactly one garage_*.deb", self.errors)

    def test_manual_is_packed_on_request(self):
        (self.tree / "man/site").mkdir(parents=True)
        for name, body in (("man/site/build.py", 'mkdir "$2"'), ("etc/build-version", "echo 1")):
            (self.tree / name).write_text(f"#!/bin/sh\n{body}\n")
            (self.tree / name).chmod(0o755)
        self.assertEqual(self.build("--garage", "none", "--manual"), {"regha_1.deb", "manual_1.tar.gz"})

    def test_unknown_source_is_refused(self):
        self.assertEqual(self.build("--garage", "newest", status=2), set())
