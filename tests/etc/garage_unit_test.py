# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/garage-unit, on the files that an earlier release's setup wrote."""

import os
import pathlib
import shutil
import subprocess
import tarfile
import tempfile
import unittest

import pytest

from paths import ROOT

pytestmark = pytest.mark.plain

UNIT, CONFIG = "etc/systemd/system/garage.service", "etc/regha/regha.conf"
PATHS = ("/usr/bin/garage", "/var/lib/garage")
CORRECTION = "# A later release's correction.\n"


class GarageUnit(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with tarfile.open(ROOT / "tests/kept/5e29ecbc/store/n1.tar.xz") as disk:
            cls.kept = {name: disk.extractfile(name).read().decode() for name in (CONFIG, UNIT)}

    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        for name, text in self.kept.items():
            (self.root / name).parent.mkdir(parents=True)
            (self.root / name).write_text(text)
        self.libexec = self.root / "usr/local/lib/regha"
        self.libexec.mkdir(parents=True)
        shutil.copy(ROOT / "etc/garage-unit", self.libexec)
        self.template = pathlib.Path(shutil.copy(ROOT / "etc/systemd/garage.service.in", self.libexec))
        self.unit = self.root / UNIT

    def run_script(self, *arguments, status=0):
        environment = os.environ | {"DPKG_ROOT": str(self.root)}
        command = ["sh", self.libexec / "../regha/garage-unit", *arguments]
        result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, status, result.stderr)
        return result.stderr

    def test_each_upgrade_corrects_the_unit(self):
        for count in (1, 2):
            self.template.write_text(self.template.read_text() + CORRECTION)
            self.run_script("check", *PATHS, status=1)
            self.assertEqual("saved the former unit" in self.run_script("upgrade"), count == 1)
            self.run_script("check", *PATHS)
            self.assertEqual(self.unit.read_text().count(CORRECTION), count)
        self.assertIn("\nExecStart=/usr/bin/garage --config", self.unit.read_text())
        self.assertIn("\nReadWritePaths=/var/lib/garage\n", self.unit.read_text())
        self.assertIn("=LD_PRELOAD=/usr/local/lib/regha/garage-nodelay.so\n", self.unit.read_text())

    def test_edits_of_the_former_unit_are_never_lost(self):
        edited = self.kept[UNIT].replace("[Service]\n", "[Service]\nMemoryMax=3G\n")
        self.unit.write_text(edited)
        self.assertIn("move any edits into a drop-in", self.run_script("upgrade"))
        self.run_script("check", *PATHS)
        self.run_script("check", PATHS[0], "/srv/other", status=1)
        self.run_script("check", "/opt/garage", PATHS[1], status=1)
        self.run_script("write", "/opt/garage", PATHS[1])
        self.assertEqual((self.root / f"{UNIT}.before-setup").read_text(), edited)

    def test_upgrade_leaves_a_garage_that_was_taken_over(self):
        (self.root / CONFIG).write_text(self.kept[CONFIG].replace("managed_directory", "# managed_directory"))
        self.run_script("upgrade")
        self.assertEqual(self.unit.read_text(), self.kept[UNIT])

    def test_upgrade_creates_no_unit_and_leaves_a_foreign_one(self):
        self.unit.unlink()
        self.run_script("upgrade")
        self.assertFalse(self.unit.exists())
        self.unit.write_text("[Service]\n")
        self.assertEqual(self.run_script("upgrade"), "")
        self.assertEqual(self.unit.read_text(), "[Service]\n")

    def test_only_the_created_garage_is_managed(self):
        self.run_script("is-managed")
        self.unit.write_text("[Service]\n")
        self.run_script("is-managed", status=1)
        self.unit.write_text(self.kept[UNIT])
        (self.root / CONFIG).write_text(self.kept[CONFIG].replace("managed_directory", "# managed_directory"))
        self.run_script("is-managed", status=1)

    def test_failure_keeps_the_unit(self):
        self.assertIn("not a valid path", self.run_script("write", "/a|b", PATHS[1], status=1))
        self.template.unlink()
        self.run_script("write", *PATHS, status=2)
        self.assertEqual(self.unit.read_text(), self.kept[UNIT])
