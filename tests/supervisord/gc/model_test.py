# SPDX-License-Identifier: GPL-2.0-or-later
"""In model.py, no interleaving with pushes, crashes and a cache loses an image, and each safeguard is needed."""

import pytest

from supervisord.gc.model import PUSHES, SAFEGUARDS, Scenario, explore, main

pytestmark = [pytest.mark.slow, pytest.mark.plain, pytest.mark.computes]

# For each safeguard, a scenario that loses something without it.
NEEDED_IN = {
    "copy": Scenario("image", ("upload",)),
    "rescan": Scenario("image", ("upload",)),
    "order": Scenario("image", ("digest",)),
    "waits": Scenario("image", ("retag",)),
    "witnesses": Scenario("image", ("digest",)),
    "rewriting": Scenario("image", ("upload",), crashes=1),
    "heights": Scenario("repository-kept-index", ("index-digest",)),
    "link-witnesses": Scenario("repository-kept-image", ("digest",)),
    "spared-tags": Scenario("image", ("move-back",), crashes=1),
    "referrers": Scenario("signed", ("retag",)),
    "second-eviction": Scenario("image", ("digest", "pull"), cache="2.8"),
    "data-eviction": Scenario("unlinked", ("digest",), cache="2.8"),
    "late-rewriting": Scenario("image", ("upload",), crashes=1),
    "shared-data": Scenario("undo-shared", ("purge",)),
}
SMALL_SCENARIOS = {*NEEDED_IN.values(), *(Scenario("image", (push,), stops=1) for push in PUSHES)}


def test_garbage_is_deleted_in_spite_of_a_crash():
    assert explore(Scenario("index", (), crashes=1))[1] is None


@pytest.mark.parametrize("scenario", sorted(SMALL_SCENARIOS, key=str), ids=str)
def test_no_push_is_lost(scenario):
    assert explore(scenario)[1] is None


@pytest.mark.parametrize("safeguard", SAFEGUARDS)
def test_safeguard_is_needed(safeguard):
    assert explore(NEEDED_IN[safeguard], without=safeguard)[1] is not None, SAFEGUARDS[safeguard]


@pytest.mark.long
def test_no_scenario_has_a_loss():
    assert main([]) == 0
