# SPDX-License-Identifier: GPL-2.0-or-later
"""A misspelt name of a case is an error, in each script that selects its cases itself."""

import subprocess

import pytest

from paths import ROOT

# Each script rejects the name before it uses its other arguments.
COMMANDS = """
bench/guard_silence.py BIN --only typo
bench/share.py typo
bench/vrrp_heal.py BIN 1 cut typo
""".strip().splitlines()


@pytest.mark.parametrize("command", COMMANDS, ids=lambda command: command.split()[0])
def test_script_rejects_an_unknown_name(command):
    argv = ["./python", *command.split()]
    done = subprocess.run(argv, cwd=ROOT / "tests", capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 1 and "no case " in done.stderr, done


def test_ctest_presets_reject_an_empty_selection(tmp_path):
    (tmp_path / "CMakePresets.json").symlink_to(ROOT / "CMakePresets.json")
    (tmp_path / "build").mkdir()
    (tmp_path / "build/CTestTestfile.cmake").write_text("add_test(toy true)")
    for name, is_accepted in (("toy", True), ("typo", False)):
        done = subprocess.run(["ctest", "--preset", "gcc", "-R", name], cwd=tmp_path, capture_output=True, check=False)
        assert (done.returncode == 0) == is_accepted, done
