# SPDX-License-Identifier: GPL-2.0-or-later
"""Many virtual routers over a reload, those that move as one, and a link that is lost, in namespaces.

Spans are printed, not judged.
"""
import socket

import pytest

from vrrp import cases
from vrrp.cases import say
from vrrp.lan import MS, now_ns

pytestmark = [pytest.mark.root, pytest.mark.sanitized]
NODE_COUNT = 2
ROUTERS = 250
OTHERS = 5  # removed, changed, added
KEY = bytes(range(32))

def wan_address(node):
    return f"198.51.100.{node.number}"

@pytest.fixture(scope="module", autouse=True)
def wan(lan):
    """A second link between the nodes, eth1."""
    lan.inside(lan.switch, "ip", "link", "add", "wan", "type", "bridge", "mcast_snooping", "0")
    lan.inside(lan.switch, "ip", "link", "set", "wan", "up")
    for node in lan.nodes:
        lan.inside(lan.switch, "ip", "link", "add", f"wan{node.number}", "type", "veth", "peer", "name", "eth1",
                   "netns", node.holder.pid)
        lan.inside(lan.switch, "ip", "link", "set", f"wan{node.number}", "master", "wan", "up")
        node.run("ip", "address", "add", f"{wan_address(node)}/24", "dev", "eth1")
        node.run("ip", "link", "set", "eth1", "up")

def start_pair(lan, more=lambda goal, node: [], **changes):
    """A holder, then another one, of all virtual routers: the goal's own and those that `more` makes of it."""
    one, two = lan.nodes[:2]
    for node, other, priority, state in ((one, two, 150, "active"), (two, one, 140, "backup")):
        node.start_regha(priority, [other.address], **changes)
        node.reghad.more = more(node.reghad.goal, node)
        count = len(node.reghad.more) + 1
        lan.wait(f"all are {state}, and know whom they follow", lambda: all_in(node, state, count) and
                 all(node.reghad.followed.values()))
    return one, two

def all_in(node, state, count):
    return list(node.reghad.states.values()) == [state] * count

def addresses_of(node):
    words = node.run("ip", "-4", "-oneline", "address").stdout.split()
    return {word.split("/")[0] for word in words if "/32" in word}

def edge(goal, node):
    return [dict(goal, name="wan", vrid=52, interface="eth1", source=wan_address(node), addresses=["198.51.100.100"],
                 peers=[f"198.51.100.{3 - node.number}"])]

def start_edge(lan):
    return start_pair(lan, edge, group="edge")

def test_two_interfaces(lan):
    """A group of LAN and WAN: the link of one is lost, and both move; it is back, and nothing does."""
    active, backup = start_edge(lan)
    both = {lan.vip, "198.51.100.100"}
    lan.wait("both addresses", lambda: addresses_of(active) == both and not addresses_of(backup))
    at = now_ns()
    active.plug(False)
    lan.wait("both have moved", lambda: all_in(backup, "active", 2) and addresses_of(backup) == both and
             all_in(active, "initialize", 2) and not addresses_of(active))
    assert backup.last()[2] == "peer-resigned", backup.last()
    say("both taken over after", at, max(moves[-1][3] for moves in backup.reghad.moves.values()))
    moves = {vrid: list(one) for vrid, one in backup.reghad.moves.items()}
    active.plug(True)
    lan.wait("it listens", lambda: all_in(active, "backup", 2))
    lan.pump(1)
    assert backup.reghad.moves == moves and addresses_of(backup) == both

def test_families(lan):
    """The two families of one virtual router move as one."""
    ipv6 = lambda goal, node: [dict(goal, family=socket.AF_INET6, addresses=["fe80::100"], source="", peers=[])]
    active, backup = start_pair(lan, ipv6, guard_ns=0)
    for goals in (lambda reghad: [reghad.goal], lambda reghad: reghad.more):
        for goal in goals(active.reghad):
            goal["candidate"] = False
        at = now_ns()
        active.reghad.want()
        lan.wait("both have moved", lambda: all_in(backup, "active", 2) and all_in(active, "backup", 2))
        say("both taken over after", at, max(moves[-1][3] for moves in backup.reghad.moves.values()))
        for goal in goals(active.reghad):
            goal["candidate"] = True
        active.reghad.want()
        lan.pump(0.5)
        active, backup = backup, active

def test_link_lost(lan):
    """The Active's only link is lost, and it says so over another one: nobody waits for its adverts."""
    active, backup = start_pair(lan, interval_ns=1000 * MS)
    pair = lan.nodes[:2]
    for at, node in enumerate(pair):
        node.reghad.cluster = {"self": at, "nodes": [wan_address(peer) for peer in pair], "heartbeat_ns": 200 * MS,
                               "keys": (KEY,), "blob": b""}
        node.reghad.want()
    lan.wait("they see each other", lambda: all(any(peer["reachable"] and 51 in peer["routers"] for peer in
             node.reghad.peers.values()) for node in pair))
    active_at = pair.index(active)
    lan.wait("who is active is known", lambda: backup.reghad.peers[active_at]["routers"] == {51: "active"})
    at = now_ns()
    active.plug(False)
    lan.wait("taken over", lambda: backup.state() == "active" and backup.has_vip())
    say("at 1 s between adverts: taken over after", at, backup.last()[3])
    assert backup.last()[2] == "peer-resigned", backup.last()

def many(vrids):
    return lambda goal, node: [dict(goal, name=f"router{vrid}", vrid=vrid, addresses=[f"203.0.113.{vrid}"])
                               for vrid in vrids]

def test_reload(lan):
    """Of 250 some are changed, some go and some come; then all are wrong: nothing else moves."""
    active, backup = start_pair(lan, many(range(2, ROUTERS + 1)), name="router1", vrid=1, interval_ns=500 * MS,
                                guard_ns=0, addresses=["203.0.113.1"])
    lan.wait("all addresses", lambda: len(addresses_of(active)) == ROUTERS and not addresses_of(backup))
    removed = set(range(ROUTERS - OTHERS + 1, ROUTERS + 1))
    changed = set(range(2, 2 + OTHERS))
    added = set(range(ROUTERS + 1, ROUTERS + OTHERS + 1))
    lan.pump(0.5)
    before = [{vrid: list(moves) for vrid, moves in node.reghad.moves.items()} for node in (active, backup)]
    watches = [cases.AddressWatch(lan, node) for node in (active, backup)]
    at = now_ns()
    for node in (active, backup):
        goals = many(added)(node.reghad.goal, node)
        goals += [goal for goal in node.reghad.more if goal["vrid"] not in removed]
        for goal in goals:
            if goal["vrid"] in changed:
                goal["addresses"] = goal["addresses"] + [f"233.252.0.{goal['vrid']}"]
        node.reghad.more = goals
        node.reghad.want()
    expected = {f"203.0.113.{vrid}" for vrid in set(range(1, ROUTERS + 1)) - removed | added}
    expected |= {f"233.252.0.{vrid}" for vrid in changed}
    held = lambda: addresses_of(active) | addresses_of(backup)
    lan.wait("the new set is there", lambda: held() == expected and not addresses_of(active) & addresses_of(backup))
    say("250 virtual routers, 5 changed, 5 gone, 5 new: all there after", at, now_ns())
    wrong_at = now_ns()
    for node in (active, backup):
        good = node.reghad.goal, node.reghad.more
        node.reghad.goal = dict(good[0], addresses=[])
        node.reghad.more = [dict(goal, interval_ns=MS) if goal["vrid"] % 2 else dict(goal, priority=0)
                            for goal in good[1]]
        node.reghad.want()
        node.reghad.goal, node.reghad.more = good
    lan.pump(1.5)
    assert held() == expected, held() ^ expected
    told = [line for watch in watches for line in watch.deleted()]
    gone = {f"203.0.113.{vrid}" for vrid in removed}
    assert len(told) >= OTHERS and all(any(f" {one}/" in line for one in gone) for line in told), told
    for node, former in zip((active, backup), before):
        for (vrid, family), moves in node.reghad.moves.items():
            if vrid not in removed | added:
                assert moves == former[vrid, family], (vrid, moves)
            assert vrid in added or not [move for move in moves if move[3] > wrong_at], (vrid, moves)
