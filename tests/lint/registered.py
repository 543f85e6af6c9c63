#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fails if nothing runs a test file, or its long cases. Usage: registered.py ROOT BUILD"""

import configparser
import pathlib
import re
import sys

# pytest discovers the first, and the second needs another preset.
OTHER_DIRECTORIES = ("tests/boot/", "tests/fuzz/")


def read_pytest_directories(root):
    settings = configparser.ConfigParser()
    settings.read(root / "pytest.ini")
    return tuple(f"{path}/" for path in settings["pytest"]["testpaths"].split())


def read_ctest_files(directory):
    text = (directory / "CTestTestfile.cmake").read_text()
    return text + "".join(read_ctest_files(directory / name) for name in re.findall(r'subdirs\("(.*)"\)', text))


def check(root, build):
    ctest, long = read_ctest_files(build / "tests"), (root / "tests/lab/long").read_text()
    registrations = {".py": ctest + long, ".c": (build / "compile_commands.json").read_text()}
    pytest_directories = read_pytest_directories(root)
    for path in sorted((root / "tests").rglob("*_test.*")):
        name = str(path.relative_to(root))
        if path.suffix not in registrations or name.startswith(OTHER_DIRECTORIES):
            continue
        if path.suffix == ".py" and name.startswith(pytest_directories):
            continue
        if name not in registrations[path.suffix]:
            yield f"{name}: nothing runs this file; add it to CMakeLists.txt or tests/lab/long"
        elif re.search(rf'{re.escape(name)}".*"--short"', ctest) and name not in long:
            yield f"{name}: nothing runs its long cases; add the file to tests/lab/long"


if __name__ == "__main__":
    sys.exit("\n".join(check(*map(pathlib.Path, sys.argv[1:]))) or None)
