# SPDX-License-Identifier: GPL-2.0-or-later
"""The units on a machine with a real systemd. Every case needs it_is_installed, and most need all_start."""
import pytest

from boot import run


@pytest.fixture(scope="module")
def machine():
    with run.booted() as machine:
        yield machine


@pytest.mark.parametrize("case", run.CASES)
def test_units(machine, case):
    return run.run_case(case, machine)
