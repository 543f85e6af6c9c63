# SPDX-License-Identifier: GPL-2.0-or-later
"""Two of four hosts stand still, MinIO and all: what is left can be read, and not written."""
import pytest

from breaker_faults import freeze, thaw
from cluster import Cluster
from minio_faults import HOLD_S, SLACK_S, image_of, push_status, registry_row, settle, since_s
from scenario import require
from waiting import wait_for

DRIVES = "breaker = { max_open = 2; drives_per_node = 1; drives_per_set = 4; };\n"


def make():
    return Cluster(configuration={"extra": f'policy = {{ readonly_hold = "{HOLD_S}s"; forget = "1m"; }};\n' + DRIVES})


pytestmark = [pytest.mark.long, pytest.mark.cluster(make=make)]


def test_silent(cluster):
    image, primary = image_of(cluster), settle(cluster)
    victims = [node for node in cluster.nodes if node is not primary][:2]
    before = [moves_of(node) for node in cluster.nodes if node not in victims]
    fault = min(freeze(node) for node in victims)
    try:
        wait_for("a pull to go on", lambda: cluster.pull(image, tries=1) is not None, 60, every=0.1)
        pulled = since_s(fault)
        wait_for("the registry to be read-only", lambda: registry_row(primary)["readonly"], 60 + SLACK_S, every=0.1)
        turned = since_s(fault)
        cluster.wait_serving()
        wait_for("a push to be refused", lambda: push_status(cluster) == "405", every=0.2)
        cluster.pull(image)
        after = [moves_of(node) for node in cluster.nodes if node not in victims]
        require(cluster.holders() == [primary], f"the address is held by {[node.name for node in cluster.holders()]}")
    finally:
        for node in victims:
            thaw(node)
    cluster.wait_whole()
    wait_for("the registry to take pushes", lambda: not registry_row(primary)["readonly"], 90, every=0.1)
    back = since_s(fault)
    require(before == after, f"a virtual router changed its state: {before}, {after}")
    return (f"two hosts frozen: a pull had gone through after {pulled:.1f} s, read-only after {turned:.1f} s (readonly_hold {HOLD_S} s), "
            f"pushes 405, nothing moved; writable again {back:.1f} s after the fault")


def moves_of(node):
    return node.metric("regha_vrrp_transitions_total")
