# SPDX-License-Identifier: GPL-2.0-or-later
"""On the recommended cluster, one fault is one cause in `reghactl show health`."""

import re

import pytest

from boot import distribution, faults
from boot.recommended import FIRST_NODES, RecommendedCluster, find_join_line
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.steps]


@pytest.fixture(scope="module")
def cluster():
    with RecommendedCluster() as cluster:
        cluster.boot(*FIRST_NODES)
        cluster.members = list(cluster.nodes.values())
        yield cluster


def wait_for_outline(node, causes, consequences):
    """Returns the text once it has exactly these causes, and at least these consequences."""
    text = ""

    def matches():
        nonlocal text
        text = node.output("reghactl", "show", "health")[1]
        line = r"(?:down|degraded): .* \[([a-z-]+)\]"
        found = [code for code in re.findall(f"(?m)^{line}", text) if code != "vip-not-served"]
        return found == causes and consequences <= set(re.findall(f"(?m)^  {line}", text))

    try:
        wait_for(f"the causes {causes}", matches, 60, 1)
    finally:
        print(text)
    return text


def test_missing_join(cluster):
    n1, n2, n3 = cluster.members
    join = find_join_line(n1.shell(cluster.setup_command()))
    n2.shell(join)
    text = wait_for_outline(n1, ["store-unfinished"], {"storage-unreadable", "peer-unreachable"})
    assert "missing: n3 (also on n2)" in text
    n3.shell(join)
    cluster.wait_healthy()


def test_lost_node(cluster):
    n1, _, n3 = cluster.members
    n1.shell("reghactl user add bob --role admin")
    with faults.power_off(n3):
        wait_for_outline(n1, ["peer-unreachable"], {"breaker-open"})
        assert "until 120 s after every node has the change" in n1.shell("reghactl user remove bob")
    cluster.wait_healthy()


def test_two_failed_registries(cluster):
    n1, *others = cluster.members
    for node in others:
        node.shell(f"mount --bind /bin/false {distribution.SELECTED.path}; systemctl kill -s KILL 'regha-registry@*'")
    text = wait_for_outline(n1, ["registry-not-running"], {"router-ineligible"})
    assert "n2, n3 report: " in text and "journalctl -t regha-registry-registry" in text
