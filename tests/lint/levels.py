#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fail if a test does not have exactly one of the level labels that tests/README.md defines.

usage: levels.py CTEST BUILD
"""
import json, pathlib, subprocess, sys, tempfile

LEVELS = {"unit", "slow", "root"}

def list_tests(ctest, build):
    """Runs ctest in another directory, because it would overwrite the log of the run that includes this test."""
    with tempfile.TemporaryDirectory(prefix="regha-levels-") as directory:
        pathlib.Path(directory, "CTestTestfile.cmake").write_text(f'subdirs("{build.resolve()}")\n')
        listing = subprocess.run([ctest, "--show-only=json-v1"], cwd=directory, capture_output=True, check=True)
    return json.loads(listing.stdout)["tests"]

def main(ctest, build):
    tests = list_tests(ctest, pathlib.Path(build))
    findings = [] if tests else [f"{build}: no tests found"]
    for test in tests:
        properties = {entry["name"]: entry["value"] for entry in test.get("properties", ())}
        levels = LEVELS.intersection(properties.get("LABELS", ()))
        if len(levels) != 1:
            findings.append(f"{test['name']}: has the levels {sorted(levels)}, must have one of {sorted(LEVELS)}")
    for finding in findings:
        print(finding)
    return 1 if findings else 0

sys.exit(main(*sys.argv[1:]))
