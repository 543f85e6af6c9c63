# SPDX-License-Identifier: GPL-2.0-or-later
"""Both sides of a partition are asked to publish: at most one does, and the other says why not."""
import pytest

from bundles import CONFIGURATION, SECONDS, STORE, bundle, is_current, runs, stored
from scenario import require
from waiting import wait_for

pytestmark = pytest.mark.long


def edit(cluster, node, text):
    """Files of one node alone: until that is seen there."""
    path = node.etc / CONFIGURATION
    path.write_text(f"{path.read_text()}# {text}\n")
    before = bundle(node)["files"]
    wait_for(f"{node.name} to read its files", lambda: bundle(node)["files"] != before, SECONDS)


def publish(node):
    answer = node.ctl("bundle", "publish", check=False, seconds=40)
    return answer.returncode, (answer.stdout + answer.stderr).strip()


def wait_heard(nodes, count):
    wait_for(f"{count} nodes to be heard", lambda: all(bundle(node)["heard"] == count for node in nodes), SECONDS)


def all_have(cluster, digest):
    """In the store of each node by SHA-256, and in /proc of the registry."""
    primary = cluster.wait_primary(30)
    wait_for("it to be everywhere and run", lambda: is_current(cluster, primary, digest), SECONDS)
    name = bundle(cluster.nodes[0])["registry"]
    for node in cluster.nodes:
        require(stored(node, f"{STORE}/{name}/{digest}.bundle") == digest, f"{node.name} has another one on its disk")
        require(runs(node) in (None, digest), f"{node.name} runs another one")


def settle(cluster):
    cluster.restore()
    primary = cluster.wait_primary(30)
    wait_heard(cluster.nodes, 4)
    wait_for("a bundle to run", lambda: runs(primary) and is_current(cluster, primary, bundle(primary)["digest"]), SECONDS)
    return bundle(primary)


def test_two_and_two(cluster):
    before = settle(cluster)
    a, b = cluster.nodes[0], cluster.nodes[2]
    edit(cluster, a, "of the first side")
    edit(cluster, b, "of the second side")
    cluster.partition("n1", "n2")
    wait_heard(cluster.nodes, 2)
    answers = [publish(a), publish(b)]
    require(all(code == 6 and "2 of 4 nodes are reachable" in text for code, text in answers), f"published: {answers}")
    cluster.heal()
    wait_heard(cluster.nodes, 4)
    cluster.wait_serving(30)
    require(bundle(a)["generation"] == before["generation"], "there is a new generation")
    all_have(cluster, before["digest"])
    return f"neither: {answers[0][1]}"


def test_three_and_one(cluster):
    before = settle(cluster)
    one, three = cluster.nodes[0], cluster.nodes[1]
    edit(cluster, one, "of the one")
    edit(cluster, three, "of the three")
    cluster.partition("n1")
    wait_heard(cluster.nodes[1:], 3)
    wait_heard([one], 1)
    refused, published = publish(one), publish(three)
    require(refused[0] == 6 and "1 of 4 nodes are reachable" in refused[1], f"the one published: {refused}")
    require(published[0] == 0, f"the three did not publish: {published}")
    digest = bundle(three)["digest"]
    require(bundle(one)["digest"] == before["digest"], "the one runs what it cannot know")
    cluster.heal()
    wait_heard(cluster.nodes, 4)
    cluster.wait_serving(30)
    all_have(cluster, digest)
    return f"three: {published[1]}; one: {refused[1]}; after it all four have {digest[:12]}"
