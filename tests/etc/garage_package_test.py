# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/garage-package packages a program only if it has the expected checksum: garage_package_test.py TREE

The programs here are stand-ins. tests/boot/first_pull_garage_test.py packages and installs the real Garage.
"""

import hashlib
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

SCRIPT = pathlib.Path(sys.argv.pop(1), "etc/garage-package").resolve()
GARAGE = """#!/bin/sh
touch "$HAS_RUN"
printf '{\\n  "info": {\\n    "version": "v2.3.1"\\n  }\\n}\\n'
"""
MICROMAMBA = """#!/bin/sh
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin" "$2/conda-meta"
touch "$2/conda-meta/garage-2.json"
cp "$(dirname "$0")/download" "$2/bin/garage"
"""


def sha256(text):
    return hashlib.sha256(text.encode()).hexdigest()


class GaragePackage(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="regha garage ")
        self.addCleanup(directory.cleanup)
        self.inputs = pathlib.Path(directory.name)
        self.output, self.program, self.has_run = (self.inputs / name for name in ("output", "download", "has-run"))
        self.output.mkdir()
        self.program.write_text(GARAGE)
        (self.inputs / "micromamba").write_text(MICROMAMBA)
        (self.inputs / "micromamba").chmod(0o755)

    def run_script(self, *arguments):
        environment = {"PATH": f"{self.inputs}:{os.environ['PATH']}", "HAS_RUN": self.has_run}
        return subprocess.run(
            [SCRIPT, *arguments],
            cwd=self.output,
            env=environment,
            umask=0o077,
            capture_output=True,
            text=True,
            check=False,
        )

    def assert_refused(self, arguments, message):
        done = self.run_script(*arguments)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stderr, message)
        self.assertEqual(list(self.output.iterdir()), [])
        self.assertFalse(self.has_run.exists(), "an unverified program has run")

    def test_package_has_only_the_program_and_its_license_notice(self):
        done = self.run_script(self.program, sha256(GARAGE).upper())
        self.assertEqual(done.returncode, 0, done.stderr)
        (package,) = self.output.iterdir()
        self.assertRegex(package.name, r"^garage_2\.3\.1_\w+\.deb$")
        self.assertEqual(done.stdout, package.name + "\n")
        root = self.inputs / "root"
        subprocess.run(["dpkg-deb", "--raw-extract", package, root], check=True)
        files = {str(path.relative_to(root)) for path in root.rglob("*") if path.is_file()}
        self.assertEqual(
            files, {"DEBIAN/control", "DEBIAN/md5sums", "usr/bin/garage", "usr/share/doc/garage/copyright"}
        )
        self.assertEqual((root / "usr/bin/garage").read_text(), GARAGE)
        self.assertIn("Affero", (root / "usr/share/doc/garage/copyright").read_text())
        listing = subprocess.check_output(["dpkg-deb", "--contents", package], text=True)
        self.assertRegex(listing, r"-rwxr-xr-x root/root .* \./usr/bin/garage\n")

    def test_wrong_checksum_is_refused(self):
        self.assert_refused([self.program, sha256("other")], f"wrong checksum: .*{sha256(GARAGE)}")

    def test_program_without_a_checksum_must_be_the_pinned_one(self):
        self.assert_refused([self.program], "wrong checksum")

    def test_fetched_program_must_be_the_pinned_one(self):
        self.assert_refused([], "wrong checksum|no checksum is pinned")

    def test_malformed_arguments_are_refused(self):
        self.assert_refused([self.program, ""], "64 hexadecimal digits")
        self.assert_refused([self.program, sha256(GARAGE)[:12]], "64 hexadecimal digits")
        self.assert_refused([self.inputs / "missing", sha256(GARAGE)], "is not a file")
        self.assert_refused(["--force"], "usage")

    def test_other_program_is_refused(self):
        self.program.write_text("#!/bin/sh\n")
        self.assert_refused([self.program, sha256("#!/bin/sh\n")], "not Garage 2")


unittest.main()
