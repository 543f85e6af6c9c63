# SPDX-License-Identifier: GPL-2.0-or-later
"""Each script of this directory finds its fault in the plain Garage, and not in the patched one."""

import os
import pathlib
import shutil
import subprocess
import sys

import pytest

import garage
from paths import ROOT
from supervisord.gc.garage_trio import find_faketime

# Only root can compile Garage.
pytestmark = [pytest.mark.long, pytest.mark.root, pytest.mark.plain]

PATCHES = sorted((ROOT / "etc/garage-patches").glob("*-fix-*.edits"))
FIXES = [patch.stem.partition("-fix-")[2].replace("-", "_") for patch in PATCHES]
PROGRAMS = {"durable_rows": ("strace", "mkfs.ext4")}


@pytest.mark.parametrize(("garage_build", "status"), [("plain-crate", 1), ("crate", 0)], ids=["plain", "patched"])
@pytest.mark.parametrize("fix", [pytest.param(fix, marks=pytest.mark.needs(*PROGRAMS.get(fix, ()))) for fix in FIXES])
def test_only_the_plain_garage_has_the_fault(fix: str, garage_build: str, status: int, tmp_path: pathlib.Path) -> None:
    for name in f"{fix}.py", "harness.py":  # The copies cannot import anything else of the repository.
        shutil.copy(pathlib.Path(__file__).with_name(name), tmp_path)
    environment = {"PATH": os.environ["PATH"], "LIBFAKETIME": str(find_faketime() or "")}
    argv = [sys.executable, f"{fix}.py", garage.require(garage_build)]
    done = subprocess.run(argv, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    print(done.stdout, done.stderr)
    assert done.returncode == status
    assert done.stdout.splitlines()[-1:] == ["FAULT PRESENT" if status else "FAULT ABSENT"]
