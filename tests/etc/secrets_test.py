# SPDX-License-Identifier: GPL-2.0-or-later
"""Each program that uses libsodium first disables core dumps and initializes it."""

import re
import subprocess

import pytest

from paths import PROGRAMS

pytestmark = pytest.mark.plain

BUILD_TOOLS = {"regha-manual"}


def uses_libsodium(program):
    symbols = subprocess.run(["nm", "--dynamic", program], check=True, capture_output=True, text=True).stdout
    return re.search(r" U (sodium|crypto|randombytes)_", symbols)


def test_programs_initialize_libsodium_first(plain_build):
    preload = plain_build / "tests/etc/libfailing_sodium.so"
    programs = [path for path in PROGRAMS.glob("regha*") if path.name not in BUILD_TOOLS]
    programs = sorted(filter(uses_libsodium, programs))
    assert {"reghad", "regha-admin", "regha-setup", "regha-import"} <= {path.name for path in programs}
    for program in programs:
        done = subprocess.run(
            [program, "--version"], env={"LD_PRELOAD": preload}, check=False, capture_output=True, text=True
        )
        expected = (1, "dumpable 0\n", f"{program.name}: cannot initialize libsodium\n")
        assert (done.returncode, done.stdout, done.stderr) == expected, f"main() must call secrets_init() first: {done}"
