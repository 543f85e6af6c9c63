# SPDX-License-Identifier: GPL-2.0-or-later
"""Each program that uses libsodium first disables core dumps and initializes it: secrets_test.py PROGRAMS PRELOAD"""

import pathlib
import re
import subprocess
import sys

BUILD_TOOLS = {"regha-manual"}


def uses_libsodium(program):
    symbols = subprocess.run(["nm", "--dynamic", program], check=True, capture_output=True, text=True).stdout
    return re.search(r" U (sodium|crypto|randombytes)_", symbols)


def main(directory, preload):
    programs = [path for path in pathlib.Path(directory).glob("regha*") if path.name not in BUILD_TOOLS]
    programs = sorted(filter(uses_libsodium, programs))
    assert {"reghad", "regha-admin", "regha-setup", "regha-import"} <= {path.name for path in programs}
    for program in programs:
        done = subprocess.run(
            [program, "--version"], env={"LD_PRELOAD": preload}, check=False, capture_output=True, text=True
        )
        expected = (1, "dumpable 0\n", f"{program.name}: cannot initialize libsodium\n")
        assert (done.returncode, done.stdout, done.stderr) == expected, f"main() must call secrets_init() first: {done}"
        print("ok", program.name)


main(*sys.argv[1:])
