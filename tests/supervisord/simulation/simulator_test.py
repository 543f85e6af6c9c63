# SPDX-License-Identifier: GPL-2.0-or-later
"""The simulator finds each bug of mutants.py, and no violation in a long run. ctest runs its first seeds."""

import subprocess

import pytest

from planting import mutate
from supervisord.simulation.mutants import MUTANTS, plant_and_find

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.computes]

SHORT = (
    "no base check in a vote",
    "half is a majority",
    "a stale survivor wins",
    "a vote is acknowledged before it is saved",
    "stability ignores newer votes",
    "a wiped node votes at once",
    "root takes a majority for stability",
    "the vote record's directory is not synced",
)
BY_NAME = {mutant.name: mutant for mutant in MUTANTS}
LONG = [pytest.param(name, marks=pytest.mark.long) for name in BY_NAME if name not in SHORT]


def test_each_bug_can_be_planted():
    for mutant in MUTANTS:
        mutate(mutant.edits)


@pytest.mark.needs("ninja")
@pytest.mark.parametrize("name", [*SHORT, *LONG])
def test_bug_is_found(build, name):
    is_found, report = plant_and_find(BY_NAME[name])
    assert is_found, f'{report}. Repeat it with: tests/python tests/supervisord/simulation/mutants.py "{name}"'
    return report


@pytest.mark.long
def test_each_fault_and_recovery_occurs_without_a_violation(build):
    """Takes about 9 minutes. After a violation, the output has the trace and the command that repeats it."""
    subprocess.run([build / "tests/simulator", "--changes", "100000", "--complete"], check=True)
