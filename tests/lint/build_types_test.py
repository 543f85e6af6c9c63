# SPDX-License-Identifier: GPL-2.0-or-later
"""base/ as somebody builds it who installs regha: with each CMAKE_BUILD_TYPE, no option, no test library.

Asserts must be in every object, whatever flags a type or a packager brings, and a warning ends no build.
tests/boot/other_debians_test.py builds all of it, on other releases of Debian, too.
"""
import pathlib
import subprocess
import tempfile

import pytest

from paths import ROOT
from processes import run

# None is what Debian's packages say; RPM's macros define NDEBUG for Release.
TYPES = {"": (), "Release": ("-DCMAKE_C_FLAGS_RELEASE=-DNDEBUG",), "RelWithDebInfo": (), "Debug": (), "None": ()}


def check(root, compiler, kind, options):
    with tempfile.TemporaryDirectory(prefix="regha-type-") as build:
        words = [f"-DCMAKE_BUILD_TYPE={kind}"] if kind else []
        run("cmake", "-G", "Ninja", "-S", root, "-B", build, f"-DCMAKE_C_COMPILER={compiler}", *words, *options, seconds=None)
        output = run("cmake", "--build", build, "--target", "base", stderr=subprocess.STDOUT, seconds=None)
        cache = (pathlib.Path(build) / "CMakeCache.txt").read_text()
        commands = (pathlib.Path(build) / "compile_commands.json").read_text()
        heap = run("nm", next(pathlib.Path(build).rglob("heap.c.o")))
    problems = [text for text, wrong in (
        ("a warning: " + output[-2000:], "warning:" in output), ("-Werror is set", "-Werror" in commands),
        ("a test library is looked for", "CMOCKA" in cache), ("assert is gone", "__assert_fail" not in heap)) if wrong]
    return [f"{kind or 'no type'}: {problem}" for problem in problems]


@pytest.mark.long
@pytest.mark.needs("cmake", "ninja", "gcc")
@pytest.mark.parametrize("kind", TYPES)
def test_build_type(kind):
    assert not check(ROOT, "gcc", kind, TYPES[kind])
