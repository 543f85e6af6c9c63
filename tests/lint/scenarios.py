#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fails if a scenario cannot be collected, is outside a feature's directory, or is imported by another file.

usage: scenarios.py ROOT
"""
import pathlib
import re
import subprocess
import sys

PYTEST = ("/usr/bin/python3", "-B", "-m", "pytest")  # Debian's Python has pytest


def misplaced_or_imported(tests):
    for path in [*tests.glob("lab/*_test.py"), *tests.glob("kit/*_test.py")]:
        yield f"{path}: move it to the directory of a feature"
    for path in [*tests.glob("kit/*.py"), *tests.glob("lab/*/*.py"), *tests.glob("boot/*.py")]:
        for module in re.findall(r"^(?:from|import) (\w+_test)\b", path.read_text(), re.M):
            yield f"{path}: imports {module}; move the shared code to a library"


def main(root):
    findings = list(misplaced_or_imported(pathlib.Path(root, "tests")))
    for directory in ("tests/lab", "tests/boot"):
        # --setup-plan also resolves the fixtures, without running them.
        done = subprocess.run([*PYTEST, "--setup-plan", "--assert=plain", "-qq", directory], cwd=root,
                              capture_output=True, text=True, check=False)
        if done.returncode != 0:
            findings.append(done.stdout[-3000:] + done.stderr)
    print("\n".join(findings))
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
