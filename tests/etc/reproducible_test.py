# SPDX-License-Identifier: GPL-2.0-or-later
"""Two builds of the last commit give identical files, although they share no directory, cache, umask or time zone."""

import hashlib
import os
import re

import pytest

from paths import ROOT
from processes import run

pytestmark = [pytest.mark.long, pytest.mark.root, pytest.mark.plain]

BUILD_LIMIT_S = 4 * 3600
CACHE_VARIABLE = re.compile("CCACHE|COMPILER_LAUNCHER|CARGO_TARGET_DIR")
BUILT = ("regha_", "regha-native_", "regha-distribution_", "garage_", "inventory_", "manual_")


def build_release(tree, commit, umask, **variables):
    """Returns the checksum of each file. etc/build-release runs this command, but may refuse this machine."""
    run("git", "clone", "--quiet", ROOT, tree, umask=umask)
    run("git", "checkout", "--quiet", commit, cwd=tree, umask=umask)
    environment = {name: value for name, value in os.environ.items() if not CACHE_VARIABLE.search(name)}
    environment |= {"GOCACHE": str(tree / "build-go"), **variables}
    command = ("etc/build-packages", "--self-contained", "--manual")
    run(*command, cwd=tree, env=environment, umask=umask, seconds=BUILD_LIMIT_S)
    files = (tree / name for name in run("git", "ls-files", "--others", "--directory", cwd=tree).split())
    return {file.name: hashlib.sha256(file.read_bytes()).hexdigest() for file in files if file.is_file()}


def test_two_builds_are_identical(tmp_path):
    commit = run("git", "rev-parse", "HEAD", cwd=ROOT).strip()
    first = build_release(tmp_path / "first", commit, 0o022, TZ="UTC", LC_ALL="C")
    second = build_release(tmp_path / "another/place", commit, 0o002, TZ="Asia/Tokyo", LC_ALL="C.UTF-8")
    assert all(any(name.startswith(prefix) for name in first) for prefix in BUILT), first
    assert any(name.endswith(".rpm") for name in first)
    assert first == second
    return f"{len(first)} files"
