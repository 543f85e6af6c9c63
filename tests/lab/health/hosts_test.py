# SPDX-License-Identifier: GPL-2.0-or-later
"""Health names faults of a host or of the network, on two nodes without a registry."""
import time

import pytest

from lab import VIP
from pair import ip, wait_said
from scenario import require
from waiting import wait_for

NO_ANSWER = f'VIP {VIP} of virtual router "web" does not answer pings'


def filter_at_switch(pair, rules):
    pair.nft(pair.switch, "table bridge faults\ndelete table bridge faults\ntable bridge faults {\n"
             f"chain forward {{\ntype filter hook forward priority 0\n{rules}\n}}\n}}\n")


def wait_vip_pings(pair, count):
    """Waits until the first rule at the switch has counted so many packets."""
    def counted():
        words = pair.switch.run("nft", "list", "table", "bridge", "faults").stdout.split()
        return int(words[words.index("packets") + 1]) >= count
    wait_for(f"{count} pings of the VIP", counted, 60, every=0.2)


def begin_with_pings(pair, rules):
    filter_at_switch(pair, rules)
    for node in pair.nodes:
        node.run("sysctl", "-w", "net.ipv4.ping_group_range=0 2147483647")
    pair.begin()
    return pair.nodes


def test_vip_dropped(pair):
    active, backup = begin_with_pings(pair, f"ip saddr {VIP} icmp type echo-reply counter")
    wait_vip_pings(pair, 1)
    filter_at_switch(pair, f"ip daddr {VIP} drop")
    begun = time.monotonic()
    wait_said(backup, "show health", f"degraded: {NO_ANSWER}")
    noticed_s = time.monotonic() - begun
    wait_said(active, "show health", f"degraded: n2 reports: {NO_ANSWER}")
    require(pair.holders() == [active], "the VIP moved")
    filter_at_switch(pair, "")
    wait_said(active, "nagios", "REGHA OK")
    return f"noticed after {noticed_s:.0f} s"


@pytest.mark.long
def test_icmp_filtered(pair):
    _, backup = begin_with_pings(pair, f"ip saddr {VIP} icmp type echo-reply counter")
    wait_vip_pings(pair, 1)
    filter_at_switch(pair, f"ip daddr {VIP} icmp type echo-request counter\nip protocol icmp drop")
    wait_vip_pings(pair, 5)
    health = backup.ctl("show", "health").stdout
    require(NO_ANSWER not in health, health)


@pytest.mark.long
def test_last_node_after_reboot(pair):
    node = pair.begin(1)
    wait_said(node, "nagios", "REGHA WARNING - active: node n2")


@pytest.mark.long
def test_address_replaced(pair):
    pair.begin()
    node = pair.nodes[1]
    ip(node, f"address del {node.address}/24 dev eth0", "address add 192.0.2.77/24 dev eth0")
    return wait_said(node, "show health", f"VRRP source address {node.address}")
