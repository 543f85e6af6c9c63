# SPDX-License-Identifier: GPL-2.0-or-later
"""The patches apply to Garage's real crates, and survive etc/garage-branch.

Only the long case compiles anything. etc/garage-patches/README.md names the tests of a running Garage.
"""

import pathlib
import re
import shutil
import subprocess
import tempfile

import pytest

from paths import ROOT

pytestmark = [pytest.mark.slow, pytest.mark.plain]

SCRIPT = ROOT / "etc/garage-package"
TESTED_CRATES = ("garage_api_s3", "garage_block", "garage_net", "garage_rpc", "garage_table")


@pytest.fixture(scope="module")
def source():
    """The patched crates."""
    if "cargo" in subprocess.check_output([SCRIPT, "--build-depends", "--crate"], text=True):
        pytest.skip("needs a recent Rust")
    with tempfile.TemporaryDirectory() as directory:
        name = subprocess.check_output([SCRIPT, "--unpack"], cwd=directory, text=True).strip()
        yield pathlib.Path(directory, name)


def read_patches(directory):
    return {path.name: path.read_text() for path in directory.glob("*.edits")}


def test_source_names_and_includes_its_patches(source):
    suffix = re.search(r'PATCHED_SUFFIX "(.*)"', (ROOT / "supervisord/settings/managed_store.h").read_text())[1]
    assert suffix in source.name, f"reghad would not recognize {source.name} as patched"
    assert read_patches(source / "patched") == read_patches(ROOT / "etc/garage-patches")


def test_patches_return_unchanged_from_the_branch(source):
    etc, repository = shutil.copytree(ROOT / "etc", source.parent / "etc"), source.parent / "branch"
    patches = read_patches(etc / "garage-patches")

    def save():
        return subprocess.run([etc / "garage-branch", "save", repository], capture_output=True, text=True, check=False)

    def commit(*options):
        git = "git -c user.name=test -c user.email=root@localhost -c commit.gpgSign=false commit -qa"
        subprocess.run([*git.split(), *options], cwd=repository, check=True)

    subprocess.run([etc / "garage-branch", "create", repository], check=True)
    for crate in source.glob("patched/garage_*"):
        subprocess.run(["diff", "-r", crate, repository / "patched" / crate.name], check=True)
    (etc / "garage-patches" / min(patches)).rename(etc / "garage-patches/outdated.edits")
    save().check_returncode()
    (repository / "main.rs").write_text("\n")
    assert "uncommitted" in save().stderr
    commit("-m", "Subject")
    assert "Patch: fix-NAME" in save().stderr
    commit("--amend", "-m", "Subject\n\nPatch: fix-name")
    assert "before those for speed" in save().stderr
    commit("--amend", "-m", "Subject\n\nPatch: speed-name")
    assert "changes main.rs" in save().stderr
    assert read_patches(etc / "garage-patches") == patches


def test_shown_fixes_are_ordinary_diffs_for_the_plain_crates(source, tmp_path):
    show = [ROOT / "etc/garage-branch", "show"]
    diffs = subprocess.check_output([*show, "fix"])
    assert diffs.count(b"\nSubject: ") == len(list(source.glob("patched/*-fix-*.edits")))
    plain = subprocess.check_output([SCRIPT, "--unpack-plain"], cwd=tmp_path, text=True).strip()
    subprocess.run(["patch", "-p1", "--fuzz=0"], input=diffs, cwd=tmp_path / plain / "patched", check=True)
    assert subprocess.run([*show, "missing"], capture_output=True, check=False).returncode == 1


@pytest.mark.long
def test_unit_tests_of_the_patched_crates(source):
    """Cargo resolves the tests' dependencies only for the members of a workspace."""
    with open(source / "Cargo.toml", "a") as manifest:
        manifest.write('\n[workspace]\nmembers = ["patched/garage_*"]\n')
    subprocess.run(["cargo", "test", "--lib", *(f"--package={name}" for name in TESTED_CRATES)], cwd=source, check=True)
