# SPDX-License-Identifier: GPL-2.0-or-later
"""Load balancing on a node whose interface has several addresses."""

import pytest

from lab import VIP
from share_routed import Routed, burst, served


class OlderAddress(Routed):
    """n2's first address is in a network that the other nodes do not have."""

    addresses = (f"{VIP}/32",)

    def equip(self, node):
        if node.name == "n2":
            self.ip(
                node,
                "address add 203.0.113.12/24 dev eth0",
                f"address delete {node.address}/24 dev eth0",
                f"address add {node.address}/24 dev eth0",
            )
        super().equip(node)


@pytest.mark.cluster(make=OlderAddress)
def test_node_with_an_older_foreign_address_gets_connections(cluster):
    results = burst(cluster.remote)
    assert served(results) == results.total(), results
    assert results["n2"] > 0, results
