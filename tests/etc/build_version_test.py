# SPDX-License-Identifier: GPL-2.0-or-later
"""A later commit gets a higher version: build_version_test.py TREE"""

import itertools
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


def archive_version(tree):
    with tempfile.TemporaryDirectory() as copy:
        run(tree, "git", "archive", "-o", f"{copy}/source.tar", "HEAD")
        run(copy, "tar", "-xf", "source.tar")
        return run(copy, "etc/build-version")


def clone_version(tree, *options):
    with tempfile.TemporaryDirectory() as copy:
        run(tree, "git", "clone", "--no-tags", *options, tree.as_uri(), copy)
        return run(copy, "etc/build-version")


def check(tree):
    for name in ("etc", "debian"):
        (tree / name).mkdir()
    shutil.copy(pathlib.Path(sys.argv[1], "etc/build-version"), tree / "etc")
    run(tree, "git", "init")
    previous = "regha (1.2.3) stable\n"
    opened, released = "regha (1.3.0~dev) UNRELEASED\n" + previous, "regha (1.3.0) stable\n" + previous
    versions = [commit(tree, changelog) for changelog in (previous, previous, opened, opened + "  * Edited.\n")]
    assert archive_version(tree) == "1.3.0~dev"
    versions.append(commit(tree, released))
    assert archive_version(tree) == clone_version(tree) == clone_version(tree, "--depth=1") == "1.3.0"
    versions.append(commit(tree, released))
    assert versions == ["1.2.3", "1.2.3+1", "1.3.0~dev", "1.3.0~dev+1", "1.3.0", "1.3.0+1"], versions
    if shutil.which("dpkg"):
        for earlier, later in itertools.pairwise(versions):
            run(tree, "dpkg", "--compare-versions", earlier, "lt", later)


with tempfile.TemporaryDirectory() as directory:
    check(pathlib.Path(directory))
