# SPDX-License-Identifier: GPL-2.0-or-later
"""A later commit gets a higher version: build_version_test.py TREE"""

import pathlib
import shutil
import subprocess
import sys
import tempfile


def run(tree, *argv):
    return subprocess.run(argv, cwd=tree, check=True, capture_output=True, text=True).stdout.strip()


def commit(tree, changelog):
    (tree / "debian/changelog").write_text(changelog)
    run(tree, "git", "add", ".")
    run(tree, "git", "-c", "user.name=test", "-c", "user.email=test@localhost", "commit", "--allow-empty", "-m", "test")
    return run(tree, "etc/build-version")


def check(tree):
    for name in ("etc", "debian"):
        (tree / name).mkdir()
    shutil.copy(pathlib.Path(sys.argv[1], "etc/build-version"), tree / "etc")
    run(tree, "git", "init")
    assert commit(tree, "regha (1.2.3) UNRELEASED\n") == "1.2.3"
    assert commit(tree, "regha (1.2.3) UNRELEASED\n") == "1.2.3+1"
    assert commit(tree, "regha (1.2.3) stable\n") == "1.2.3+2"
    assert commit(tree, "regha (1.3.0) UNRELEASED\nregha (1.2.3) stable\n") == "1.3.0"
    assert commit(tree, "regha (1.3.0) UNRELEASED\n") == "1.3.0+1"
    shutil.rmtree(tree / ".git")
    assert run(tree, "etc/build-version") == "1.3.0"


with tempfile.TemporaryDirectory() as directory:
    check(pathlib.Path(directory))
