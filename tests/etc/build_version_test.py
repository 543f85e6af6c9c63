# SPDX-License-Identifier: GPL-2.0-or-later
"""A later commit gets a higher version."""

import itertools
import shutil
import tempfile

import pytest

from paths import ROOT
from processes import run

pytestmark = pytest.mark.plain


def version(tree):
    return run("etc/build-version", cwd=tree).strip()


def rebuilt_version(tree, revision):
    return run("env", f"REGHA_BUILD_REVISION={revision}", "etc/build-version", cwd=tree).strip()


def commit(tree, changelog):
    (tree / "debian/changelog").write_text(changelog)
    run("git", "add", ".", cwd=tree)
    author = ("-c", "user.name=test", "-c", "user.email=test@localhost")
    run("git", *author, "commit", "--allow-empty", "-m", "test", cwd=tree)
    return version(tree)


def archive_version(tree):
    with tempfile.TemporaryDirectory() as copy:
        run("git", "archive", "-o", f"{copy}/source.tar", "HEAD", cwd=tree)
        run("tar", "-xf", "source.tar", cwd=copy)
        return version(copy)


def clone_version(tree, *options):
    with tempfile.TemporaryDirectory() as copy:
        run("git", "clone", "--no-tags", *options, tree.as_uri(), copy, cwd=tree)
        return version(copy)


def test_versions_increase(tmp_path):
    tree = tmp_path
    for name in ("etc", "debian"):
        (tree / name).mkdir()
    shutil.copy(ROOT / "etc/build-version", tree / "etc")
    run("git", "init", cwd=tree)
    previous = "regha (1.2.3) stable\n"
    opened, released = "regha (1.3.0~dev) UNRELEASED\n" + previous, "regha (1.3.0) stable\n" + previous
    versions = [commit(tree, changelog) for changelog in (previous, previous, opened, opened + "  * Edited.\n")]
    assert archive_version(tree) == "1.3.0~dev"
    versions.append(commit(tree, released))
    assert archive_version(tree) == clone_version(tree) == clone_version(tree, "--depth=1") == "1.3.0"
    versions += [rebuilt_version(tree, 2), rebuilt_version(tree, 10), commit(tree, released), rebuilt_version(tree, 1)]
    assert versions[:5] == ["1.2.3", "1.2.3+1", "1.3.0~dev", "1.3.0~dev+1", "1.3.0"], versions
    assert versions[5:] == ["1.3.0+0.2", "1.3.0+0.10", "1.3.0+1", "1.3.0+1.1"], versions
    if shutil.which("dpkg"):
        for earlier, later in itertools.pairwise(versions):
            run("dpkg", "--compare-versions", earlier, "lt", later)
