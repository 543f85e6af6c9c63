# SPDX-License-Identifier: GPL-2.0-or-later
"""Other hosts that have a virtual address: which are told, and that the address is defended."""
import select
import sys

import pytest

from vrrp import cases
from vrrp.cases import mac_of, start_ipv6_pair, start_pair
from vrrp.lan import MS

pytestmark = [pytest.mark.root, pytest.mark.sanitized]
NODE_COUNT = 3
FOREIGN = "02:00:00:00:00:07"
# Prints the sender's MAC address, its address and the target of each ARP packet that comes to eth0.
LISTEN = """
import socket
heard = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x0806))
heard.bind(("eth0", 0x0806))
print("ready", flush=True)
while True:
    data = heard.recv(64)
    print(data[8:14].hex(":"), socket.inet_ntoa(data[14:18]), socket.inet_ntoa(data[24:28]), flush=True)
"""
# Says in an ARP request to everybody that the address is at this MAC address.
CLAIM = """
import socket, sys
mac, address = bytes.fromhex(sys.argv[1].replace(":", "")), socket.inet_aton(sys.argv[2])
out = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
out.bind(("eth0", 0))
out.send(bytes.fromhex("ffffffffffff") + mac + bytes.fromhex("08060001080006040001") + mac + address + mac + address)
"""


def claim(node, mac, address):
    node.run(sys.executable, "-c", CLAIM, mac, address)


def listen(lan, node):
    ear = node.spawn(sys.executable, "-c", LISTEN)
    lan.helpers.append(ear)
    lan.wait("the listener is ready", lambda: select.select([ear.stdout], [], [], 0)[0])
    return ear


def rival_of(node, address):
    return node.reghad.rivals.get(address, {})


def test_met(lan):
    """A host that has the address, and says so only when it is asked."""
    active, backup = start_pair(lan)
    other = lan.nodes[2]
    ear = listen(lan, other)
    other.run("ip", "address", "add", f"{lan.vip}/32", "dev", "eth0")
    lan.wait("it is told", lambda: rival_of(active, lan.vip))
    rival = rival_of(active, lan.vip)
    assert rival == {"name": "registry", "interface": "eth0", "held": True, "mac": mac_of(other), "source": None,
                     "count": 1}, rival
    lan.wait("again, as long as it stays", lambda: rival_of(active, lan.vip)["count"] > 1)
    ear.kill()
    heard = [line.split() for line in ear.communicate()[0].splitlines()[1:]]
    probes = [1 for mac, sender, target in heard if (mac, sender, target) == (mac_of(active), "0.0.0.0", lan.vip)]
    announced = [1 for mac, sender, target in heard if mac == mac_of(active) and sender == target == lan.vip]
    # The first announcement of each address is repeated for 5 s; the first conflict is found before that.
    assert len(probes) >= 2 and announced, heard
    assert not backup.reghad.rivals, backup.reghad.rivals
    active.reghad.close()
    active.reghad.rivals = {}
    lan.wait("a reghad that comes later is told, too", lambda: rival_of(active, lan.vip))
    assert "address conflict: another host is using a VIP" in (lan.folder / f"regha-vrrp-{active.number}.log").read_text()
    other.run("ip", "address", "del", f"{lan.vip}/32", "dev", "eth0")


def test_defended(lan):
    """One announcement for each conflict, long after those of the takeover."""
    active, _ = start_pair(lan)
    other = lan.nodes[2]
    lan.pump(7)
    ear = listen(lan, other)
    claim(other, FOREIGN, lan.vip)
    lan.wait("it is told", lambda: rival_of(active, lan.vip))
    lan.pump(2)
    ear.kill()
    heard = [line.split() for line in ear.communicate()[0].splitlines()]
    assert heard.count([mac_of(active), lan.vip, lan.vip]) == 1, heard


def test_met_over_ipv6(lan):
    six = "fd00:db8::100"
    active, _ = start_ipv6_pair(lan, ["fe80::100", six])
    other = lan.nodes[2]
    other.run("ip", "address", "add", f"{six}/128", "dev", "eth0", "nodad")
    lan.wait("it is told", lambda: rival_of(active, six))
    rival = rival_of(active, six)
    assert rival["mac"] == mac_of(other) and rival["source"] == six and rival["held"], rival
    other.run("ip", "address", "del", f"{six}/128", "dev", "eth0")


def test_none(lan):
    """What belongs to a change of the Active, or was sent by this host, is no conflict."""
    # An address is settled a guard after it moved: so long may a busy machine take for a claim.
    active, backup = start_pair(lan, guard_ns=5000 * MS)
    claim(lan.nodes[2], FOREIGN, lan.vip)
    lan.pump(8)
    assert not active.reghad.rivals, "the former Active's last word"
    active.run("ip", "link", "add", "spare", "address", "02:00:00:00:00:08", "type", "bridge")
    for mac in ("00:00:5e:00:01:33", mac_of(active), "02:00:00:00:00:08"):
        claim(lan.nodes[2], mac, lan.vip)
    lan.pump(7)
    assert not active.reghad.rivals, active.reghad.rivals
    claim(lan.nodes[2], FOREIGN, lan.vip)
    active.reghad.want(candidate=False)
    lan.wait("moved", lambda: cases.has_moved(active, backup))
    lan.pump(7)
    assert not active.reghad.rivals and not backup.reghad.rivals, "the next Active's first word"
    active.run("ip", "link", "del", "spare")


def test_held_by_nobody(lan):
    """An address that no node of ours holds is watched, too."""
    node = lan.nodes[0]
    node.start_regha(150, [], candidate=False)
    lan.wait("it listens", lambda: node.state() == "backup")
    lan.pump(4)
    claim(lan.nodes[2], FOREIGN, lan.vip)
    lan.wait("it is told", lambda: rival_of(node, lan.vip))
    assert rival_of(node, lan.vip)["mac"] == FOREIGN and not rival_of(node, lan.vip)["held"]
