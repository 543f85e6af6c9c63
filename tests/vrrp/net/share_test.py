#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The rules of a shared port on one regha-net, packet by packet; the peer is the client, and the other node.

share_test.py REGHA_NET [lapse]. With lapse it also sends a SYN flood, and waits for the rules of a killed regha-net to end. Needs root.
"""
import pathlib, select, signal, socket, struct, sys
sys.path.insert(0, str(pathlib.Path(__file__).parent))
import stage
from stage import Client, Ear, Net, find, in_peer, nft, run, share_goal, wait_for

PORT, LOG = 7000, pathlib.Path("/run/stage/log")
# Virtual address: this node's, the peer's, the type of its frames, and where a frame has its TTL.
FAMILIES = {"10.9.0.100": ("10.9.0.1", "10.9.0.2", 0x0800, 22), "fd09::100": ("fd09::1", "fd09::2", 0x86dd, 21)}


def want(reghad, here):
    reghad.shares.clear()
    reghad.want(*(share_goal(vip, PORT, peer, here) for vip, (_, peer, _, _) in FAMILIES.items()))
    assert reghad.until(lambda: list(reghad.shares.values()) == [stage.SHARE_IN_FORCE] * 2), reghad.shares
    assert wait_for(lambda: ("0x00000040" in nft("list set ip6 regha_share flags_00000006")) == here) is not None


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


def survive_syn_flood(listener, vip):
    """More untracked SYNs than the rules can record, and then a connection with a SYN cookie."""
    nft("table ip cookies { chain in { type filter hook prerouting priority -300; tcp dport 7000 notrack; }; }")
    run("sysctl", "-q", "net.ipv4.tcp_syncookies=2")
    with in_peer(lambda: socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP)) as raw:
        for port in range(1024, 20000):
            raw.sendto(struct.pack("!HHIIBBHHH", port, PORT, 1, 0, 5 << 4, 0x02, 100, 0, 0), (vip, 0))
    assert vip in nft("list set ip regha_share_owned flooded")
    talk([connect(listener, vip)])
    nft("delete table ip cookies")


def main():
    socket.setdefaulttimeout(30)
    run(*"ip address add fd09::1/64 dev eth0 nodad".split())
    run(*"ip -n peer address add fd09::2/64 dev eth1 nodad".split())
    for vip, (own, *_) in FAMILIES.items():
        run("ip", "-n", "peer", "route", "add", vip, "via", own)
    listener = socket.create_server(("", PORT), family=socket.AF_INET6, dualstack_ipv6=True)
    net, reghad = Net(sys.argv[1], LOG), Client(stage.USERS["regha"])
    want(reghad, here=False)
    nft("table inet early { chain in { type filter hook prerouting priority -500; tcp dport 7000 drop; }; }")
    for vip in FAMILIES:
        comes_back(vip, send_syn, 151)
    nft("delete table inet early")
    print("  ok   a connection is handed to the node that serves, at ingress")
    want(reghad, here=True)
    pairs = [connect(listener, vip, where) for vip in FAMILIES for where in (in_peer, lambda make: make())]
    talk(pairs)
    assert not stage.answers("10.9.0.100")
    print("  ok   the port is served without the address, for this host too; a ping is not")
    for vip in FAMILIES:
        comes_back(vip, send_stray, 151)
        comes_back(vip, send_syn, 189)
    print("  ok   a stray packet goes to the next node, and so does a copy for each connection")
    if "lapse" in sys.argv:
        survive_syn_flood(listener, "10.9.0.100")
        print("  ok   a SYN cookie is accepted during a flood")
    net.kill(signal.SIGSTOP)
    nft("flush ruleset")
    assert "regha_share\n" not in nft("list tables")
    talk(pairs)
    net.kill(signal.SIGCONT)
    assert wait_for(lambda: nft("list tables").count("regha_share") == 4) is not None
    net.kill(signal.SIGKILL)
    net.wait()
    assert "owned" not in nft("list tables")
    talk(pairs)
    print("  ok   each copy of the table does alone")
    if "lapse" in sys.argv:
        assert wait_for(lambda: not find("10.9.0.100") and "10.9" not in nft("list set ip regha_share addresses") and
                        "fd09" not in nft("list set ip6 regha_share addresses"),
                        60) is not None
        for vip in FAMILIES:
            with in_peer(lambda: send_forwarded_syn(vip)) as client:
                assert not select.select([], [client], [], 0.5)[1], f"{vip}: a forwarded packet reached TCP"
        print("  ok   rules and address end by themselves")
    net, reghad = Net(sys.argv[1], LOG), Client(stage.USERS["regha"])
    reghad.want(share_goal("10.9.0.100", 0, "10.9.0.2", True))
    assert wait_for(lambda: not nft("list tables") and not find("10.9.0.100") and
                    "lookup 19" not in run("ip", "rule").stdout + run("ip", "-6", "rule").stdout) is not None
    print("  ok   the next regha-net removes what is no longer wanted")
    net.kill(signal.SIGTERM)
    assert net.wait() == 0


stage.enter_namespaces()
try:
    main()
except (AssertionError, OSError):
    print(LOG.read_text()[-3000:])
    raise
