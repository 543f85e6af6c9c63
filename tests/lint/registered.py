# SPDX-License-Identifier: GPL-2.0-or-later
"""Fails if a C test is in no build. Usage: registered.py ROOT BUILD"""

import pathlib
import sys
from collections.abc import Iterator


def check(root: pathlib.Path, build: pathlib.Path) -> Iterator[str]:
    compiled = (build / "compile_commands.json").read_text()
    for path in sorted((root / "tests").rglob("*_test.c")):
        if (name := str(path.relative_to(root))) not in compiled:
            yield f"{name}: nothing runs this file; add it to CMakeLists.txt"


if __name__ == "__main__":
    sys.exit("\n".join(check(*map(pathlib.Path, sys.argv[1:]))) or None)
