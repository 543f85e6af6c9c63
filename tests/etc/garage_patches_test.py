# SPDX-License-Identifier: GPL-2.0-or-later
"""The patches apply to Garage's real crates, and survive etc/garage-branch: garage_patches_test.py TREE [--unit-tests]

Only --unit-tests compiles anything. etc/garage-patches/README.md names the tests of a running Garage.
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

TREE = pathlib.Path(sys.argv[1]).resolve()
SCRIPT = TREE / "etc/garage-package"
SKIPPED = 77
TESTED_CRATES = ("garage_api_s3", "garage_block", "garage_net", "garage_rpc", "garage_table")


def read_patches(directory):
    return {path.name: path.read_text() for path in directory.glob("*.edits")}


def check_branch(directory, source):
    etc, repository = shutil.copytree(TREE / "etc", directory / "etc"), directory / "branch"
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
    assert "Patch: short-name" in save().stderr
    commit("--amend", "-m", "Subject\n\nPatch: name")
    assert "changes main.rs" in save().stderr
    assert read_patches(etc / "garage-patches") == patches


def run_unit_tests(source):
    """Cargo resolves the tests' dependencies only for the members of a workspace."""
    with open(source / "Cargo.toml", "a") as manifest:
        manifest.write('\n[workspace]\nmembers = ["patched/garage_*"]\n')
    subprocess.run(["cargo", "test", "--lib", *(f"--package={name}" for name in TESTED_CRATES)], cwd=source, check=True)


def main():
    if "cargo" in subprocess.check_output([SCRIPT, "--build-depends", "--crate"], text=True):
        print("skipped: no recent Rust is installed")
        return SKIPPED
    with tempfile.TemporaryDirectory() as directory:
        name = subprocess.check_output([SCRIPT, "--unpack"], cwd=directory, text=True).strip()
        suffix = re.search(r'PATCHED_SUFFIX "(.*)"', (TREE / "supervisord/settings/managed_store.h").read_text())[1]
        assert suffix in name, f"reghad would not recognize {name} as patched"
        source = pathlib.Path(directory, name)
        assert read_patches(source / "patched") == read_patches(TREE / "etc/garage-patches")
        check_branch(pathlib.Path(directory), source)
        if "--unit-tests" in sys.argv:
            run_unit_tests(source)
    return 0


sys.exit(main())
