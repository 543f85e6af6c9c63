# SPDX-License-Identifier: GPL-2.0-or-later
"""An ordinary user runs README's commands for a build from source, on a fresh Debian 12."""

import pytest

from boot import toolchain
from boot.built_root import make_clone_root, run_in_clone
from boot.first_pull import readme
from boot.nspawn_machine import in_root

pytestmark = pytest.mark.long


def test_plain_build_passes_its_tests_and_installs(work):
    root = work / "plain-build"
    make_clone_root(root, "bookworm")
    (root / "usr/local/bin/cmake").symlink_to(f"{toolchain.PATH}/cmake")  # for sudo
    (root / "etc/apt/apt.conf.d/90yes").write_text('APT::Get::Assume-Yes "true";\n')
    in_root(root, "apt-get", "update", "-q")
    output = run_in_clone(root, "\n".join(["exec 2>&1; set -e", *readme("Build from source")]))
    assert "100% tests passed" in output
    in_root(root, "reghad", "--version")
    in_root(root, "id", "regha")
    assert (root / "usr/share/man/man7/regha-migrate.7").exists()
