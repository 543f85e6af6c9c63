# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/distribution-package compiles only the pinned source with the pinned Go.

Go is a stand-in here. The lab's registry comes from a real run.
"""

import pathlib
import re
import subprocess
import tempfile
import unittest

import pytest

from paths import ROOT

pytestmark = pytest.mark.plain

SCRIPT = ROOT / "etc/distribution-package"
GO = """#!/bin/sh
case $1:$2 in
env:GOVERSION) echo "${FIXED_VERSION-$GOTOOLCHAIN}" ;;
mod:download)
    printf '\\t"Dir": "%s",\\n\\t"Sum": "%s",\\n\\t"Error": "%s"\\n' "${0%/bin/go}" "${SUM-h1:other}" "$ERROR"
    [ -z "$ERROR" ] ;;
mod:vendor) exit 1 ;;
esac
"""


class DistributionPackage(unittest.TestCase):
    def refusal(self, *options, dockerfile="", **environment):
        with tempfile.TemporaryDirectory() as name:
            directory = pathlib.Path(name)
            for path in ("go/bin", "go/pkg/tool", "output"):
                (directory / path).mkdir(parents=True)
            go, output = directory / "go/bin/go", directory / "output"
            go.write_text(GO)
            go.chmod(0o755)
            (directory / "go/cmd").mkdir()
            (directory / "go/Dockerfile").write_text(dockerfile)
            environment["PATH"] = f"{go.parent}:/usr/bin:/bin"
            done = subprocess.run(
                [SCRIPT, *options], cwd=output, env=environment, capture_output=True, text=True, check=False
            )
            self.assertEqual((done.returncode, list(output.iterdir())), (1, []), done.stderr)
            return done.stderr

    def test_other_source_is_refused(self):
        self.assertRegex(self.refusal(), "wrong checksum: .* has h1:other")

    def test_other_go_is_refused(self):
        self.assertRegex(self.refusal(FIXED_VERSION="go1.19.8"), "the downloaded go.* does not run")

    def test_go_older_than_upstreams_stops_only_a_release(self):
        """Each run that continues ends at the download of the modules."""
        pins = dict(re.findall(r"^(MODULE_SUM|TOOLCHAIN)=(.*)", SCRIPT.read_text(), re.M))

        def build(version, *options):
            return self.refusal(*options, dockerfile=f"ARG GO_VERSION={version}\n", SUM=pins["MODULE_SUM"])

        self.assertRegex(build("1.100.0"), "warning: .* is older than go1.100.0.*\n.*cannot download the modules")
        self.assertRegex(build("1.100.0", "--release"), "^distribution-package: go.* is older than go1.100.0.*\n$")
        self.assertRegex(build("", "--release"), "has no GO_VERSION.*\n$")
        for version in ("1.9.0", pins["TOOLCHAIN"].removeprefix("go")):
            self.assertRegex(build(version, "--release"), "^distribution-package: go cannot download the modules")

    def test_failed_download_names_the_cause(self):
        self.assertRegex(self.refusal(ERROR="no such host"), "cannot download .*: no such host")
