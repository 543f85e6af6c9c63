# SPDX-License-Identifier: GPL-2.0-or-later
"""The rules of a shared port on one regha-net, packet by packet; the peer is the client, and the other node."""
import select, signal, socket, struct

import pytest

from paths import PROGRAMS
from processes import run
from vrrp.net import stage
from vrrp.net.stage import LOG, Client, Ear, Net, find, in_peer, nft, share_goal
from waiting import wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.sanitized, pytest.mark.steps,
              pytest.mark.usefixtures("on_stage")]
PORT = 7000
# Virtual address: this node's, the peer's, the type of its frames, and where a frame has its TTL.
FAMILIES = {"10.9.0.100": ("10.9.0.1", "10.9.0.2", 0x0800, 22), "fd09::100": ("fd09::1", "fd09::2", 0x86dd, 21)}


def want(reghad, here):
    reghad.shares.clear()
    reghad.want(*(share_goal(vip, PORT, peer, here) for vip, (_, peer, _, _) in FAMILIES.items()))
    assert reghad.until(lambda: list(reghad.shares.values()) == [stage.SHARE_IN_FORCE] * 2), reghad.shares
    wait_for("the flags", lambda: ("0x00000040" in nft("list set ip6 regha_share flags_00000006")) == here)


def talk(pairs):
    for client, server in pairs:
        client.sendall(b"?")
        server.sendall(server.recv(1))
        assert client.recv(1) == b"?"


def connect(listener, vip, where=in_peer):
    client = where(lambda: socket.create_connection((vip, PORT)))
    while (accepted := listener.accept())[1][1] != client.getsockname()[1]:
        accepted[0].close()
    return client, accepted[0]


def comes_back(vip, send, ttl):
    """The packet that `send` makes at the peer is handed to the peer, with this TTL."""
    _, _, kind, at = FAMILIES[vip]
    ear, has = Ear(kind), lambda frames: any(frame[at] == ttl for _, frame in frames)
    with in_peer(lambda: send(socket.AF_INET6 if ":" in vip else socket.AF_INET, vip)):
        assert has(ear.frames(30, has)), f"{vip}: nothing with a TTL of {ttl}"
    ear.close()


def send_syn(family, vip):
    client = socket.socket(family)
    client.setblocking(False)
    client.connect_ex((vip, PORT))
    return client


def send_forwarded_syn(vip):
    client = socket.socket(socket.AF_INET6 if ":" in vip else socket.AF_INET)
    client.setsockopt(*((socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS) if ":" in vip else (socket.IPPROTO_IP, socket.IP_TTL)), 151)
    client.setblocking(False)
    client.connect_ex((vip, PORT))
    return client


def send_stray(family, vip):
    raw = socket.socket(family, socket.SOCK_RAW, socket.IPPROTO_TCP)
    raw.sendto(struct.pack("!HHIIBBHHH", 1234, PORT, 1, 1, 5 << 4, 0x10, 100, 0, 0), (vip, 0))
    return raw


@pytest.fixture(scope="module")
def listener(namespaces):
    socket.setdefaulttimeout(30)
    run(*"ip address add fd09::1/64 dev eth0 nodad".split())
    run(*"ip -n peer address add fd09::2/64 dev eth1 nodad".split())
    for vip, (own, *_) in FAMILIES.items():
        run("ip", "-n", "peer", "route", "add", vip, "via", own)
    return socket.create_server(("", PORT), family=socket.AF_INET6, dualstack_ipv6=True)


@pytest.fixture(scope="module")
def net(listener):
    return Net(PROGRAMS / "regha-net", LOG)


@pytest.fixture(scope="module")
def reghad(net):
    return Client(stage.USERS["regha"])


@pytest.fixture(scope="module")
def pairs(listener, reghad):
    """Makes this node serve, and connects to each address from the peer and from this host."""
    want(reghad, here=True)
    return [connect(listener, vip, where) for vip in FAMILIES for where in (in_peer, lambda make: make())]


def test_connection_is_handed_to_the_serving_node_at_ingress(reghad):
    want(reghad, here=False)
    nft("table inet early { chain in { type filter hook prerouting priority -500; tcp dport 7000 drop; }; }")
    for vip in FAMILIES:
        comes_back(vip, send_syn, 151)
    nft("delete table inet early")


def test_only_the_port_is_served_without_the_address(pairs):
    talk(pairs)
    assert not stage.answers("10.9.0.100")


def test_stray_packets_and_copies_of_syns_go_to_the_next_node(pairs):
    for vip in FAMILIES:
        comes_back(vip, send_stray, 151)
        comes_back(vip, send_syn, 189)


def test_syn_cookie_is_accepted_during_a_flood(listener):
    """More untracked SYNs than the rules can record, and then a connection with a SYN cookie."""
    vip = "10.9.0.100"
    nft("table ip cookies { chain in { type filter hook prerouting priority -300; tcp dport 7000 notrack; }; }")
    run("sysctl", "-q", "net.ipv4.tcp_syncookies=2")
    with in_peer(lambda: socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP)) as raw:
        for port in range(1024, 20000):
            raw.sendto(struct.pack("!HHIIBBHHH", port, PORT, 1, 0, 5 << 4, 0x02, 100, 0, 0), (vip, 0))
    assert vip in nft("list set ip regha_share_owned flooded")
    talk([connect(listener, vip)])
    nft("delete table ip cookies")


def test_each_copy_of_the_table_works_alone(net, pairs):
    net.kill(signal.SIGSTOP)
    nft("flush ruleset")
    assert "regha_share\n" not in nft("list tables")
    talk(pairs)
    net.kill(signal.SIGCONT)
    wait_for("all four tables", lambda: nft("list tables").count("regha_share") == 4)
    net.kill(signal.SIGKILL)
    net.wait()
    assert "owned" not in nft("list tables")
    talk(pairs)


def test_rules_and_address_expire():
    wait_for("the expiry", lambda: not find("10.9.0.100") and "10.9" not in nft("list set ip regha_share addresses") and
             "fd09" not in nft("list set ip6 regha_share addresses"), 60)
    for vip in FAMILIES:
        with in_peer(lambda: send_forwarded_syn(vip)) as client:
            assert not select.select([], [client], [], 0.5)[1], f"{vip}: a forwarded packet reached TCP"


def test_next_process_removes_what_is_no_longer_wanted():
    net, reghad = Net(PROGRAMS / "regha-net", LOG), Client(stage.USERS["regha"])
    reghad.want(share_goal("10.9.0.100", 0, "10.9.0.2", True))
    wait_for("the removal", lambda: not nft("list tables") and not find("10.9.0.100") and
             "lookup 19" not in run("ip", "rule").stdout + run("ip", "-6", "rule").stdout)
    net.kill(signal.SIGTERM)
    assert net.wait() == 0
