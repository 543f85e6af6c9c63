#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The part of model.py that takes seconds: the protocol loses nothing, and it needs each of its safeguards."""

import unittest

import suite
from supervisord.gc.model import PUSHES, SAFEGUARDS, Scenario, explore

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


class Model(unittest.TestCase):
    def test_garbage_is_deleted_in_spite_of_a_crash(self):
        self.assertIsNone(explore(Scenario("index", (), crashes=1))[1])

    def test_no_push_is_lost(self):
        for scenario in {*NEEDED_IN.values(), *(Scenario("image", (push,), stops=1) for push in PUSHES)}:
            with self.subTest(str(scenario)):
                self.assertIsNone(explore(scenario)[1])

    def test_each_safeguard_is_needed(self):
        for safeguard, description in SAFEGUARDS.items():
            with self.subTest(description):
                self.assertIsNotNone(explore(NEEDED_IN[safeguard], without=safeguard)[1])


if __name__ == "__main__":
    suite.main()
