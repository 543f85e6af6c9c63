# SPDX-License-Identifier: GPL-2.0-or-later
"""The property tests of the policy find each bug of policy_mutants.py."""

import pytest

from supervisord.policy.policy_mutants import MUTANTS, try_one

pytestmark = [pytest.mark.long, pytest.mark.needs("gcc"), pytest.mark.usefixtures("plain_build")]


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """The mutants share the compiled tests."""
    return tmp_path_factory.mktemp("mutants")


@pytest.mark.parametrize("mutant", MUTANTS, ids=lambda mutant: mutant[0])
def test_bug_is_found(mutant, folder):
    assert try_one(mutant, folder) is None
