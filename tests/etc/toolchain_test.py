# SPDX-License-Identifier: GPL-2.0-or-later
"""What etc/toolchain accepts and installs, with stand-ins for the tools. boot/plain_build_test.py uses real ones."""

import subprocess

import pytest

from paths import ROOT

pytestmark = pytest.mark.plain

PYTHON = f"python{(ROOT / '.python-version').read_text().strip()}"
CURRENT = {"gcc": "echo 16.2.0", "cc": "echo 16", "cmake": "echo cmake version 4.4.0", PYTHON: ""}
UTILITIES = ("cat", "chmod", "dirname", "find", "ln", "mkdir", "mktemp", "rm", "sed", "sort", "touch", "uname")
COMPILER_TIME = 1_700_000_000
MICROMAMBA = f"""while [ "$1" != --prefix ]; do shift; done
compiler=$2/bin/$(uname -m)-conda-linux-gnu-gcc
mkdir -p "$2/bin" "$2/lib/gcc"
printf '#!/bin/sh\\necho 16\\n' >"$compiler"
chmod 755 "$compiler"
touch --date=@{COMPILER_TIME} "$compiler"
"""


def check(directory, stand_ins, *words):
    """The copy of the script has another prefix, because this machine may have an installation."""
    (directory / "etc").mkdir()
    (directory / ".python-version").symlink_to(ROOT / ".python-version")
    script = directory / "etc/toolchain"
    script.write_text((ROOT / "etc/toolchain").read_text().replace("/opt/regha-toolchain", str(directory / "opt")))
    for name, body in (CURRENT | stand_ins).items():
        (directory / name).write_text(f"#!/bin/sh\n{body}\n")
        (directory / name).chmod(0o755)
    for name in UTILITIES:
        (directory / name).symlink_to(f"/usr/bin/{name}")
    done = subprocess.run(["/bin/sh", script, *words], env={"PATH": directory}, capture_output=True, check=False)
    return done.returncode, done.stderr.decode()


@pytest.mark.parametrize("stand_ins", [{}, {"gcc": "echo 100", "cmake": "echo cmake version 4.10.1"}], ids=str)
def test_current_and_later_versions_are_accepted(tmp_path, stand_ins):
    assert check(tmp_path, stand_ins) == (0, "")


@pytest.mark.parametrize(
    ("name", "body", "title"),
    [
        ("gcc", "echo 9", "GCC"),
        ("cc", "echo 12", "GCC"),
        ("cmake", "echo cmake version 4.3.4", "CMake"),
        ("cmake", "exit 127", "CMake"),
        (PYTHON, "exit 127", "Python"),
    ],
)
def test_old_or_missing_tool_is_named(tmp_path, name, body, title):
    status, errors = check(tmp_path, {name: body})
    assert status == 1 and errors.startswith(f"toolchain: {title} ")


def test_only_the_named_tools_are_checked(tmp_path):
    assert check(tmp_path, {PYTHON: "exit 127"}, "gcc", "cmake") == (0, "")


def test_installation_without_micromamba_names_it(tmp_path):
    status, errors = check(tmp_path, {"gcc": "echo 12"}, "--install")
    assert status == 1 and "micromamba" in errors and not (tmp_path / "opt").exists()


def test_installed_gcc_has_the_time_of_its_package(tmp_path):
    """ccache recognizes a compiler by its time, and each hosted job installs the compiler again."""
    assert check(tmp_path, {"gcc": "echo 12", "id": "echo 0", "micromamba": MICROMAMBA}, "--install") == (0, "")
    assert (tmp_path / "opt/bin/gcc").stat().st_mtime == COMPILER_TIME
