# SPDX-License-Identifier: GPL-2.0-or-later
"""The hostile load finds a loss in each collector of property_mutants.py, which lacks a safeguard."""

import pytest

from supervisord.gc import real
from supervisord.gc.property_mutants import MUTANTS, find_loss_without, mutate

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.parametrize("safeguard", MUTANTS)]


def test_change_applies(safeguard):
    mutate(safeguard)


@pytest.mark.long
@pytest.mark.needs("ninja", "redis-server")
@pytest.mark.usefixtures("build")
def test_loss_is_found(safeguard):
    real.require(versions=[2])
    assert find_loss_without(safeguard), "no push was lost"
