#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs ruff on the files that ruff.toml covers. Debian 12 has no ruff, so it comes from conda-forge or from PATH.

Further arguments, such as --fix, are passed to ruff. Without ruff the exit status is 77, or 1 with CI=true.
"""
import os
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/lab/kit"))
import conda_forge  # noqa: E402
from garage import SKIPPED  # noqa: E402


def main():
    ruff = conda_forge.find("ruff", "ruff")
    if not ruff:
        print("ruff is not in PATH, and micromamba could not install it from conda-forge")
        return 1 if os.environ.get("CI") == "true" else SKIPPED
    return subprocess.run([ruff, "check", "--no-cache", *sys.argv[1:]], cwd=ROOT, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
