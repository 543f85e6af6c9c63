# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/distribution-package compiles only the pinned source with the pinned Go.

Go is a stand-in here. The lab's registry comes from a real run.
"""

import pathlib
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
    printf '\\t"Dir": "%s",\\n\\t"Sum": "h1:other",\\n\\t"Error": "%s"\\n' "${0%/bin/go}" "$ERROR"
    [ -z "$ERROR" ] ;;
esac
"""


class DistributionPackage(unittest.TestCase):
    def refusal(self, **environment):
        with tempfile.TemporaryDirectory() as name:
            directory = pathlib.Path(name)
            for path in ("go/bin", "go/pkg/tool", "output"):
                (directory / path).mkdir(parents=True)
            go, output = directory / "go/bin/go", directory / "output"
            go.write_text(GO)
            go.chmod(0o755)
            environment["PATH"] = f"{go.parent}:/usr/bin:/bin"
            done = subprocess.run([SCRIPT], cwd=output, env=environment, capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, list(output.iterdir())), (1, []), done.stderr)
            return done.stderr

    def test_other_source_is_refused(self):
        self.assertRegex(self.refusal(), "wrong checksum: .* has h1:other")

    def test_other_go_is_refused(self):
        self.assertRegex(self.refusal(FIXED_VERSION="go1.19.8"), "the downloaded go.* does not run")

    def test_failed_download_names_the_cause(self):
        self.assertRegex(self.refusal(ERROR="no such host"), "cannot download .*: no such host")
