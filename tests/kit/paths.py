# SPDX-License-Identifier: GPL-2.0-or-later
"""The source tree and the build under test. REGHA_BUILD selects another build."""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[2]
TESTS = ROOT / "tests"
BUILD = pathlib.Path(os.environ.get("REGHA_BUILD") or ROOT / "build").resolve()
PROGRAMS = BUILD / "bin"
