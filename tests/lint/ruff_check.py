#!/usr/bin/env tests/python
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs ruff on the files that ruff.toml covers. Debian 12 has no ruff, so it comes from pip or from PATH.

Further arguments, such as --fix, are passed to ruff. Without ruff the exit status is 77, or 1 with CI=true.
"""
import os
import shutil
import subprocess
import sys

from paths import ROOT
from unpacked import CACHE

SKIPPED = 77
VERSION = "0.16.9"


def find_ruff():
    prefix = CACHE / f"ruff-{VERSION}"
    if not (prefix / "bin/ruff").exists() and os.geteuid() == 0:
        options = ["--quiet", "--no-cache-dir", "--only-binary=:all:", "--upgrade", f"--target={prefix}"]
        subprocess.run([sys.executable, "-m", "pip", "install", *options, f"ruff=={VERSION}"], check=False)
    return shutil.which("ruff", path=prefix / "bin") or shutil.which("ruff")


def main():
    ruff = find_ruff()
    if not ruff:
        print("ruff is not in PATH, and installing it needs root and pip")
        return 1 if os.environ.get("CI") == "true" else SKIPPED
    return subprocess.run([ruff, "check", "--no-cache", *sys.argv[1:]], cwd=ROOT, check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
