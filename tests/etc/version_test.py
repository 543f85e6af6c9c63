# SPDX-License-Identifier: GPL-2.0-or-later
"""The programs and the RPM have the version that debian/changelog sets: version_test.py REGHACTL TREE"""
import pathlib
import re
import subprocess
import sys

REGHACTL, TREE = sys.argv[1:3]


def find_version(path, pattern):
    return re.search(pattern, pathlib.Path(TREE, path).read_text(), re.MULTILINE)[1]


def main():
    versions = {"debian/changelog": find_version("debian/changelog", r"^regha \(([^)]+)"),
                "rpm/regha.spec": find_version("rpm/regha.spec", r"^Version: +(\S+)"),
                "reghactl": subprocess.check_output([REGHACTL, "--version"], text=True).split()[1].partition("+")[0]}
    if len(set(versions.values())) != 1:
        sys.exit(f"the versions differ: {versions}")
    is_unreleased = find_version("debian/changelog", r"^regha \S+ (\w+)") == "UNRELEASED"
    if is_unreleased != versions["debian/changelog"].endswith("~dev"):
        sys.exit("in debian/changelog, the version must end in ~dev if and only if the entry is UNRELEASED")


main()
