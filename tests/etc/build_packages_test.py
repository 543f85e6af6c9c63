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
GARAGE = {"garage_9_all.deb", "garage_9.tar.gz"}
STAND_INS = {
    "apt-get": "exit 100",
    "dpkg-checkbuilddeps": "",
    "toolchain": "[ ! -e old-compiler ]",
    "dpkg-parsechangelog": "echo 1000000000",
    "self-contained/outdated.py": '[ -f "$1" ] && [ ! -e outdated ]',
    "dpkg-buildpackage": "version=$(cat version)$REGHA_BUILD_REVISION &&"
    " touch ../regha_$version.deb ../regha-dbgsym_$version.deb",
    "garage-package": """case $1 in --version) echo 9 ;; --build-depends) ;;
        --crate) touch garage_9_all.deb garage_9.tar.gz ;; *) exit 2 ;; esac""",
    "distribution-package": """version=$(cat "${0%/*}/../pin")
        case $1 in --version) echo "$version" ;; --build-depends) ;;
        *) echo "options: $*" >&2; [ -n "$version" ] && touch "regha-distribution_${version}_all.deb" ;; esac""",
    "self-contained-package": """[ "$1" = --build-depends ] ||
        { ls "$@" >"regha_${1#*_}" && touch regha-1.x86_64.rpm components_all.txt inventory_all.cdx.json; }""",
}


class BuildPackages(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="regha build ")
        self.addCleanup(directory.cleanup)
        self.tree = pathlib.Path(directory.name)
        self.etc = self.tree / "etc"
        (self.etc / "self-contained").mkdir(parents=True)
        shutil.copy(SCRIPT, self.etc)
        shutil.copy(SCRIPT.with_name("make-archive"), self.etc)
        for name, body in STAND_INS.items():
            (self.etc / name).write_text(f"#!/bin/sh\n{body}\n")
            (self.etc / name).chmod(0o755)
        (self.tree / "version").write_text("1")
        (self.tree / "pin").touch()

    def build(self, *arguments, status=0):
        """Returns all packages and source archives in the tree."""
        environment = {"PATH": f"{self.etc}:/usr/bin:/bin"}
        done = subprocess.run([self.etc / SCRIPT.name, *arguments], env=environment, capture_output=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        self.errors = done.stderr.decode()
        return {str(path.relative_to(self.tree)) for path in self.tree.rglob("*_*.*")}

    def test_second_build_moves_regha_aside_and_keeps_garage(self):
        self.assertEqual(self.build(), {"regha_1.deb", *GARAGE})
        (self.tree / "version").write_text("2")
        self.assertEqual(self.build(), {"regha_2.deb", *GARAGE, "old-packages/regha_1.deb"})

    def test_old_compiler_is_refused_before_garage_is_built(self):
        (self.tree / "old-compiler").touch()
        self.assertEqual(self.build(status=1), set())

    def test_outdated_garage_is_replaced_with_its_source_archive(self):
        outdated = {"garage_8_all.deb", "garage_8.tar.gz"}
        for name in outdated:
            (self.tree / name).touch()
        self.assertEqual(self.build(), {"regha_1.deb", *GARAGE, *(f"old-packages/{name}" for name in outdated)})

    def test_outdated_garage_is_never_bundled(self):
        (self.tree / "garage_8_all.deb").touch()
        self.build("--self-contained", "--garage", "none", status=1)
        self.assertIn("needs Garage 9", self.errors)
        self.build("--garage", "none")
        self.assertIn("keeping garage_8_all.deb", self.errors)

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
        extras = {"regha-native_1.deb", "regha-1.x86_64.rpm", "components_all.txt", "inventory_all.cdx.json"}
        self.assertLess(extras, self.build("--self-contained"))
        (package,) = self.tree.glob("regha_*.deb")
        self.assertIn("regha-native_1.deb", package.read_text())
        self.assertLess(extras, self.build())
        self.assertFalse(extras & self.build("--native"))

    def test_outdated_library_stops_only_a_release(self):
        (self.tree / "pin").write_text("3")
        self.build("--self-contained", "--release")
        self.assertEqual(self.errors, "options: --release\n")
        (self.tree / "outdated").touch()
        self.assertNotIn("regha_12.deb", self.build("--release", "--revision", "2", status=1))
        self.assertIn("must not bundle outdated libraries", self.errors)
        self.assertIn("regha_12.deb", self.build("--revision", "2"))
        self.assertIn("warning: the package may lack security fixes", self.errors)

    def test_release_bundles_no_existing_package(self):
        (self.tree / "pin").write_text("3")
        self.build("--self-contained")
        set_aside = {"old-packages/garage_9_all.deb", "old-packages/regha-distribution_3_all.deb"}
        self.assertLess(set_aside, self.build("--release"))
        for option in ("--garage", "--distribution"):
            self.build("--release", option, "none", status=1)
            self.assertIn("cannot bundle an existing", self.errors)
        (self.tree / "pin").write_text("4")
        self.build("--distribution", "none")
        self.assertIn("keeping regha-distribution_3_all.deb", self.errors)

    def test_revision_must_be_a_small_number(self):
        for revision in ("", "0", "1a", "1000"):
            self.assertEqual(self.build("--revision", revision, status=2), set())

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
        self.assertEqual(self.build("--garage", "prebuilt", status=2), set())
