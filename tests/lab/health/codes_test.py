# SPDX-License-Identifier: GPL-2.0-or-later
"""A health code appears in every output of the node that has the problem, and reaches the other node."""
import pytest

from pair import SECONDS, Pair, wait_said
from waiting import wait_for

pytestmark = pytest.mark.cluster(make=Pair, start=False)


def test_code_is_shown_on_both_nodes_until_the_hint_is_followed(cluster):
    active, backup = cluster.begin(), cluster.nodes[1]
    wait_said(backup, "nagios", "REGHA OK")
    backup.ctl("pause")
    wait_for("the code on the other node", lambda: "node-paused" in active.health_codes(), SECONDS, every=0.2)

    assert "node-paused" in backup.health_codes(own=True)
    assert "node-paused" not in active.health_codes(own=True)
    assert [node.metric("regha_health_issues", code="node-paused") for node in (active, backup)] == [0, 1]
    wait_said(active, "nagios", " [node-paused]|")
    for path in ("/health", "/"):
        assert "[node-paused]" in backup.http("GET", 9651, path, SECONDS).body

    program, *words = wait_said(backup, "show health", "[node-paused]").partition("; look at: ")[2].split()
    assert program == "reghactl"
    backup.ctl(*words)
    wait_for("the code to go", lambda: "node-paused" not in active.health_codes(), SECONDS, every=0.2)
    assert backup.metric("regha_health_issues", code="node-paused") == 0
