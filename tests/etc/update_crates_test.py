# SPDX-License-Identifier: GPL-2.0-or-later
"""etc/update-crates tells apart the versions of one crate. garage_package_test.py runs it with the real cargo."""

import shutil

import pytest

from paths import ROOT
from processes import run

pytestmark = [pytest.mark.plain, pytest.mark.needs("dpkg")]

BEFORE = ("0.13.3", "0.14.1")


def make_lock(versions):
    return "".join(f'name = "zstd"\nversion = "{version}"\nchecksum = "sum-{version}"\n' for version in versions)


@pytest.mark.parametrize(
    ("after", "error"),
    [(("0.13.4", "0.14.2"), ""), (("0.13.4", "0.14.0"), "would lower zstd from 0.14.1 to 0.14.0")],
)
def test_each_version_is_compared_with_its_successor(tmp_path, after, error):
    for name in ("update-crates", "list-updates"):
        shutil.copy(ROOT / "etc" / name, tmp_path)
    lines = (f"crate zstd@{old} {new} sum-{new}\n" for old, new in zip(BEFORE, after, strict=True))
    (tmp_path / "dependency-updates").write_text("".join(lines))
    (tmp_path / "Cargo.lock").write_text(make_lock(BEFORE))
    (tmp_path / "cargo").write_text(f"#!/bin/sh\necho '{make_lock(after)}' >Cargo.lock\n")
    (tmp_path / "cargo").chmod(0o755)
    done = run("./update-crates", "./cargo", ".", cwd=tmp_path, check=False)
    assert done.returncode == bool(error) and error in done.stderr, done.stderr
