# SPDX-License-Identifier: GPL-2.0-or-later
"""The patches apply to the real crates of Garage: garage_patches_test.py TREE [--unit-tests]

Only --unit-tests compiles anything. etc/garage-patches/README.md names the tests of a running Garage.
"""

import pathlib
import re
import subprocess
import sys
import tempfile

TREE = pathlib.Path(sys.argv[1]).resolve()
SCRIPT = TREE / "etc/garage-package"
SKIPPED = 77
UNIT_TESTS = "cargo test --locked --lib -p garage_table -p garage_api_s3"


def main():
    if "cargo" in subprocess.check_output([SCRIPT, "--build-depends", "--crate"], text=True):
        print("skipped: no recent Rust is installed")
        return SKIPPED
    with tempfile.TemporaryDirectory() as directory:
        name = subprocess.check_output([SCRIPT, "--unpack"], cwd=directory, text=True).strip()
        suffix = re.search(r'PATCHED_SUFFIX "(.*)"', (TREE / "supervisord/settings/managed_store.h").read_text())[1]
        assert suffix in name, f"reghad would not recognize {name} as patched"
        applied = {path.name for path in pathlib.Path(directory, name, "patched").glob("*.edits")}
        if "--unit-tests" in sys.argv:
            subprocess.run(UNIT_TESTS.split(), cwd=pathlib.Path(directory, name), check=True)
    assert applied == {path.name for path in (TREE / "etc/garage-patches").glob("*.edits")}, applied
    return 0


sys.exit(main())
