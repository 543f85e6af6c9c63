# SPDX-License-Identifier: GPL-2.0-or-later
"""The programs and the RPM have the version that debian/changelog sets."""
import re
import subprocess

import pytest

from paths import PROGRAMS, ROOT

pytestmark = pytest.mark.plain

REGHACTL = PROGRAMS / "reghactl"


def find_version(path, pattern):
    return re.search(pattern, (ROOT / path).read_text(), re.MULTILINE)[1]


@pytest.mark.usefixtures("build")
def test_versions_agree():
    versions = {"debian/changelog": find_version("debian/changelog", r"^regha \(([^)]+)"),
                "rpm/regha.spec": find_version("rpm/regha.spec", r"^Version: +(\S+)"),
                "reghactl": subprocess.check_output([REGHACTL, "--version"], text=True).split()[1].partition("+")[0]}
    assert len(set(versions.values())) == 1, f"the versions differ: {versions}"


def test_only_an_unreleased_version_ends_in_dev():
    is_unreleased = find_version("debian/changelog", r"^regha \S+ (\w+)") == "UNRELEASED"
    assert is_unreleased == find_version("debian/changelog", r"^regha \(([^)]+)").endswith("~dev")
