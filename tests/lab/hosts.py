#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Hosts whose interfaces, firewalls and neighbours are not as they should be, seen from outside the programs."""
import select
import socket
import time

import packets
from lab import ADDRESSES, VIP
from machine import wait_for
from pair import SECONDS, ip, main, shown, wait_router, wait_said
from scenario import require

ARP = 0x0806


def own_macvlan(pair):
    """The address is in no network of the host but that of regha's own device."""
    address = "198.51.100.100"
    node = pair.begin(1, keys="virtual_mac = true;", address=f"{address}/24")
    pair.wait_primary(address=address)
    node.ctl("reload")
    require('interface = "eth0"' in node.ctl("show", "config").stdout, "after a reload the interface is not eth0")
    pair.wait_primary(address=address)


def late_network(pair):
    """The second node starts before it has an address in the service's network."""
    address, (first, second) = "198.51.100.100", pair.nodes
    pair._net(first, f"link add eth1 type veth peer name eth1 netns {second.pid}", "link set eth1 up",
              "address add 198.51.100.11/24 dev eth1")
    ip(second, "link set eth1 up")
    pair.begin(1, address=address)
    pair.start([second])
    wait_for("it to say why it waits", lambda: require(not second.holds_vip(address), "two nodes hold the address") or any(
        row["why_not"] and (row["state_seconds"] or 0) > 4 for row in shown(second, "routers")), SECONDS, every=0.2)
    ip(second, "address add 198.51.100.12/24 dev eth1")
    wait_router(second, interface="eth1", state="backup", eligible=True)


def renamed(pair):
    node = pair.begin(1)
    ip(node, "link set eth0 down", "link set eth0 name lan0", "link set lan0 up")
    wait_router(node, interface="lan0", state="active")


def nobody_holds(pair):
    pair.configure('interface = "eth9";')
    pair.start()
    return [wait_said(node, "nagios", "CRITICAL") for node in pair.nodes][0]


def deafen(node):
    node.run("nft", "add table ip deaf; add chain ip deaf input { type filter hook input priority 0; }; "
             "add rule ip deaf input ip protocol 112 drop")


def count(listener, seconds, is_meant):
    """How many of the packets that come within the span are meant."""
    end, found = time.monotonic() + seconds, 0
    while (left := end - time.monotonic()) > 0:
        if select.select([listener], [], [], left)[0]:
            found += is_meant(listener.recv(2048))
    return found


def announcements(pair):
    """The Backup's firewall drops adverts, so it advertises without end."""
    pair.begin(interval="100ms")
    deafen(pair.nodes[1])
    wait_router(pair.nodes[1], state="active")
    with pair.client.inside_network():
        listener = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ARP))
    with listener:
        wait_for("fewer than five announcements a second",
                 lambda: count(listener, 3, lambda packet: packet[14:18] == socket.inet_aton(VIP)) < 15, SECONDS)


def why_not(pair):
    pair.configure('interface = "eth9";')
    node = pair.nodes[0]
    pair.start([node])
    wait_router(node, why_not="there is no interface eth9")
    ip(node, "link add eth9 type veth peer name end9", "link set eth9 up", "link set end9 up")
    return wait_said(node, "show health", "which adverts come from")


def alternative_name(pair):
    ip(pair.nodes[0], "link property add dev eth0 altname enp0s3")
    pair.begin(1, keys='interface = "enp0s3";')


def clone(pair):
    first, second = pair.nodes
    ip(second, "address flush dev eth0", f"address add {first.address}/24 dev eth0")
    pair.start()
    wait_said(first, "show health", f"another host has {VIP}")
    return wait_said(first, "show health", f"{first.address} is used by two machines")


def other_password(pair):
    """keepalived on the second node has none, so both hold the address."""
    pair.write("/etc/keepalived/keepalived.conf",
               f"vrrp_instance web {{\ninterface eth0\nvirtual_router_id 51\nvirtual_ipaddress {{\n{VIP}\n}}\n}}\n")
    keepalived = pair.nodes[1].spawn("keepalived", "--dont-fork")
    pair.wait_primary()
    node = pair.begin(1, interval="1s", keys='version = 2; legacy_password = "a";')
    wait_said(node, "show health", "adverts for VRID 51 had another password")
    require("well: " not in node.ctl("show", "health", check=False).stdout, "health is well while two hold the address")
    keepalived.stop()
    wait_said(node, "show health", "well: ")


def dropped_mac(pair):
    first = pair.begin(keys="virtual_mac = true;")
    pair.nft(pair.switch, "add table bridge host; add chain bridge host ports { type filter hook forward priority 0; }; "
             "add rule bridge host ports ether saddr 00:00:5e:00:01:33 drop")
    return wait_said(first, "show health", "virtual_mac")


def age_of_state(pair):
    pair.configure('interface = "eth9";')
    begun = time.monotonic()
    pair.start(pair.nodes[:1])
    age_s = wait_for("an age", lambda: wait_router(pair.nodes[0], state="initialize")["state_seconds"], SECONDS)
    require(age_s <= time.monotonic() - begun, f"the state is {age_s:.0f} s old, older than regha")


def advertise(pair, *priorities):
    """From the second node, on which no regha runs."""
    source = ADDRESSES["n2"]
    with packets.sender(pair.nodes[1]) as raw:
        for priority in priorities:
            advert = packets.advert(source, priority=priority, interval_cs=600)
            raw.sendto(packets.ip_packet(source, packets.GROUP, advert), (packets.GROUP, 0))


def require_answers(pair, *priorities):
    """Each advert is answered within a second; all is over before half an interval is."""
    node = pair.begin(1, interval="6s")
    with pair.client.inside_network():
        listener = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x0800))

    def is_advert(packet):
        return packet[9] == packets.PROTOCOL and packet[12:16] == socket.inet_aton(node.address)

    with listener:
        wait_for("an advert", lambda: count(listener, 0.1, is_advert), SECONDS)
        for number, priority in enumerate(priorities, 1):
            advertise(pair, priority)
            require(count(listener, 1, is_advert), f"advert {number}, of priority {priority}, is not answered")


def resignation_answered(pair):
    require_answers(pair, 50, 0)


def loser_answered(pair):
    require_answers(pair, 50, 50)


def early_resignation(pair):
    """Skew_Time is 2.5 s, Active_Down_Interval 20.5 s."""
    pair.configure(interval="6s")
    pair.start(pair.nodes[:1])
    wait_router(pair.nodes[0], state="backup")
    begun = time.monotonic()
    advertise(pair, 0)
    pair.wait_primary()
    text = f"taken over after {time.monotonic() - begun:.1f} s"
    require(time.monotonic() - begun < 10, text)
    return text


if __name__ == "__main__":
    main("hosts", (own_macvlan, late_network, renamed, nobody_holds, announcements, why_not, alternative_name, clone,
                   other_password, dropped_mac, age_of_state, resignation_answered, loser_answered, early_resignation))
