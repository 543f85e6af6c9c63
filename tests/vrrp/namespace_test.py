# SPDX-License-Identifier: GPL-2.0-or-later
"""Real regha-vrrp and regha-net, among themselves and beside Debian's keepalived, in namespaces.

Spans are printed, not judged: only the order of things is.
"""
import signal, sys

import pytest

from vrrp import cases
from vrrp.cases import FOR_A_SLOW_START, has_moved, has_vip_only, link_local, pair_of, say, start_keepalived, start_pair
from vrrp.lan import MS, now_ns

pytestmark = [pytest.mark.root, pytest.mark.sanitized]
NODE_COUNT = 4

def test_kill_and_resume(lan):
    """kill -9 of the active's regha-vrrp, restarted at once: nobody else notices."""
    active, backup = start_pair(lan, **FOR_A_SLOW_START)
    before = list(backup.reghad.transitions)
    for _ in range(2):
        active.end("regha-vrrp")
        at = now_ns()
        active.start("regha-vrrp")
        lan.wait("resumed", lambda: active.state() == "active")
        assert active.last()[2] == "resumed", active.last()
        assert has_vip_only(active, backup)
        say("advertises again after", at, active.last()[3])
    lan.pump(cases.SLOW_TAKEOVER_S)
    assert backup.reghad.transitions == before, backup.reghad.transitions

def test_kill_both_and_resume(lan):
    """kill -9 of the active's regha-vrrp and regha-net, restarted at once: the address is never away."""
    active, backup = start_pair(lan, **FOR_A_SLOW_START)
    before = list(backup.reghad.transitions)
    watch = cases.AddressWatch(lan, active)
    for program in ("regha-vrrp", "regha-net"):
        active.end(program)
    for program in ("regha-net", "regha-vrrp"):
        active.start(program)
    lan.wait("resumed", lambda: active.state() == "active")
    assert active.last()[2] == "resumed", active.last()
    lan.pump(cases.SLOW_TAKEOVER_S)
    assert not watch.deleted(), watch.deleted()
    assert active.has_vip() and not backup.has_vip() and active.state() == "active"
    assert backup.reghad.transitions == before, backup.reghad.transitions

def test_killed_for_too_long(lan):
    """kill -9 and back too late: the other one stays active, the address leaves the first."""
    active, backup = start_pair(lan)
    at = now_ns()
    active.end("regha-vrrp")
    lan.wait("the backup takes over", lambda: backup.state() == "active")
    assert backup.last()[2] == "timeout"
    say("taken over after", at, backup.last()[3])
    active.start("regha-vrrp")
    lan.wait("the first one listens", lambda: active.state() == "backup" and has_moved(active, backup))
    lan.pump(0.5)
    assert backup.state() == "active" and active.last()[2] == "startup"

def test_resign(lan):
    """SIGTERM: priority 0, the address removed before it ends, the other one after its skew."""
    active, backup = start_pair(lan)
    said = lan.folder / f"regha-net-{active.number}.log"
    lan.wait("regha-net has reported the address", lambda: "the VIPs are assigned" in said.read_text())
    at = now_ns()
    status = active.end("regha-vrrp", signal.SIGTERM)
    assert status == 0, status
    assert not active.has_vip()
    lan.wait("moved", lambda: has_moved(active, backup))
    assert backup.last()[2] == "peer-resigned", backup.last()
    say("taken over after", at, backup.last()[3])

def test_resign_without_answer(lan):
    """SIGTERM while regha-net stands still: it ends all the same, and the address goes later."""
    active, backup = start_pair(lan)
    net = active.processes["regha-net"]
    net.send_signal(signal.SIGSTOP)
    at = now_ns()
    assert active.end("regha-vrrp", signal.SIGTERM) == 0
    say("ended after", at, now_ns())
    lan.wait("taken over", lambda: backup.state() == "active" and backup.has_vip())
    assert backup.last()[2] == "peer-resigned", backup.last()
    net.send_signal(signal.SIGCONT)
    lan.wait("moved", lambda: has_moved(active, backup))

def test_power_off(lan):
    """The active's cable and processes go at once; it comes back and stays backup."""
    active, backup = start_pair(lan)
    at = now_ns()
    active.plug(False)
    active.end("regha-vrrp"), active.end("regha-net")
    lan.wait("taken over", lambda: backup.state() == "active" and backup.has_vip())
    assert backup.last()[2] == "timeout", backup.last()
    say("taken over after", at, backup.last()[3])
    say("after the last advert heard", backup.last()[4], backup.last()[3])
    active.plug(True)
    active.start("regha-net")
    active.start("regha-vrrp")
    lan.wait("the first one listens", lambda: active.state() == "backup" and has_moved(active, backup))

def test_partition(lan):
    """Both active behind a cut cable; one of them once it is mended."""
    active, backup = start_pair(lan)
    active.plug(False)
    lan.wait("the other takes over", lambda: backup.state() == "active" and backup.has_vip())
    lan.wait("no link, no address", lambda: active.state() == "initialize" and not active.has_vip())
    assert active.last()[2] == "interface-down", active.last()
    active.plug(True)
    lan.wait("the first one listens", lambda: active.state() == "backup")
    assert backup.state() == "active"

def test_deaf(lan):
    """Adverts are lost one way: two are active; one is left when they arrive again."""
    active, backup = start_pair(lan)
    backup.run("nft", "table ip deaf { chain input { type filter hook input priority 0; "
               f"ip protocol 112 ip saddr {active.address} drop; }}; }}")
    lan.wait("the other one is active, too", lambda: backup.state() == "active")
    assert backup.last()[2] == "timeout", backup.last()
    backup.run("nft", "delete table ip deaf")
    lan.wait("one is left", lambda: sorted((active.state(), backup.state())) == ["active", "backup"])
    lan.wait("it has the address", lambda: active.has_vip() == (active.state() == "active") and
             backup.has_vip() == (backup.state() == "active"))

def test_without_ears(lan):
    """The socket for adverts cannot be had: a node that starts does not believe that nobody is there."""
    active, other = lan.nodes[:2]
    active.start_regha(140, [other.address])
    lan.wait("it serves", lambda: active.state() == "active" and active.has_vip())
    limit = "/proc/sys/net/ipv4/igmp_max_memberships"
    other.run("sh", "-c", f"echo 0 >{limit}")
    other.start_regha(150, [active.address])
    lan.wait("it has its goal", other.state)
    lan.pump(1.5)
    assert other.state() == "initialize" and has_vip_only(active, other), lan.describe()
    other.run("sh", "-c", f"echo 20 >{limit}")
    lan.wait("it listens", lambda: other.state() == "backup")

def test_blocked_port(lan):
    """A node starts behind a port that has a carrier and forwards nothing yet: it waits out link_delay, and moves nothing."""
    other, active = lan.nodes[:2]
    active.start_regha(140, [other.address])
    lan.wait("it serves", lambda: active.state() == "active" and active.has_vip())
    port = lambda state: lan.inside(lan.switch, "bridge", "link", "set", "dev", f"port{other.number}", "state", state)
    port("1")
    other.start_regha(150, [active.address], link_delay_ns=4000 * MS)
    lan.wait("it listens", lambda: other.state() == "backup")
    lan.pump(1)
    port("3")
    lan.wait("it hears the active", lambda: other.reghad.status["active"] == active.address)
    lan.pump(4)
    assert len(other.reghad.transitions) == 1 and has_vip_only(active, other), lan.describe()

def test_orphaned(lan):
    """Nobody tells the active what to do: it says priority 1, and a healthy one takes over."""
    active, backup = start_pair(lan, grace_ns=300 * MS)
    goal = active.reghad
    goal.forget()
    active.reghad = None
    lan.wait("moved", lambda: backup.state() == "active" and backup.has_vip() and not active.has_vip())
    assert backup.last()[2] == "peer-degraded", backup.last()
    active.reghad = goal
    lan.wait("it is told again", lambda: goal.ready and goal.status and not goal.status["orphaned"])
    assert active.state() == "backup"

def test_orphaned_alone(lan):
    """Nobody is told what to do any more: the address stays where it is."""
    active, backup = start_pair(lan, grace_ns=300 * MS)
    goals = [node.reghad for node in (active, backup)]
    for node in (backup, active):  # the other way round the backup would still be told, and relieve it
        node.reghad.close()
        node.reghad = None
        lan.pump(1.5)
    assert active.has_vip() and not backup.has_vip()
    active.reghad, backup.reghad = goals

def test_not_a_candidate(lan):
    """The candidacy is taken back: resign; given again: stay backup."""
    active, backup = start_pair(lan)
    active.reghad.want(candidate=False)
    lan.wait("moved", lambda: has_moved(active, backup))
    assert active.last()[2] == "not-candidate" and backup.last()[2] == "peer-resigned"
    active.reghad.want(candidate=True)
    lan.pump(0.5)
    assert has_moved(active, backup)

def test_degraded(lan):
    """A degraded active is relieved although nobody preempts."""
    active, backup = start_pair(lan)
    active.reghad.want(priority=5)
    lan.wait("moved", lambda: has_moved(active, backup))
    assert backup.last()[2] == "peer-degraded" and active.last()[2] == "preempted"

def test_without_net(lan):
    """regha-net dies under the active: adverts go on, and it gets the address again; it stays away: the other one serves."""
    active, backup = start_pair(lan)
    active.end("regha-net")
    lan.pump(0.6)
    assert active.state() == "active" and backup.state() == "backup"
    active.start("regha-net")
    lan.wait("the address is there", active.has_vip)
    lan.pump(0.3)
    assert active.state() == "active" and backup.state() == "backup"
    at = now_ns()
    active.end("regha-net")
    lan.wait("taken over", lambda: active.state() == "backup" and backup.state() == "active" and backup.has_vip())
    assert active.last()[2] == "no-kernel" and backup.last()[2] == "peer-resigned", lan.describe()
    say("without regha-net: taken over after", at, backup.last()[3])

def test_slow_net(lan):
    """A node keeps the VIP if its regha-net is busy for seconds at the takeover."""
    active, backup = start_pair(lan)
    backup.processes["regha-net"].send_signal(signal.SIGSTOP)
    active.plug(False)
    lan.wait("taken over", lambda: backup.state() == "active")
    lan.pump(5)
    backup.processes["regha-net"].send_signal(signal.SIGCONT)
    assert backup.last()[2] != "no-kernel", lan.describe()
    lan.wait("the address is there", backup.has_vip)

def test_backup_without_net(lan):
    """A backup without regha-net does not become active; with it again it does."""
    active, backup = start_pair(lan)
    backup.end("regha-net")
    active.plug(False)
    lan.pump(0.8)
    assert backup.state() == "backup", backup.state()
    backup.start("regha-net")
    lan.wait("taken over", lambda: backup.state() == "active" and backup.has_vip())

def test_frozen(lan):
    """The active stands still for longer than its peer waits: awake, it yields without a quarrel."""
    active, backup = start_pair(lan)
    process = active.processes["regha-vrrp"]
    process.send_signal(signal.SIGSTOP)
    lan.wait("taken over", lambda: backup.state() == "active")
    process.send_signal(signal.SIGCONT)
    lan.wait("yields", lambda: active.state() == "backup" and has_moved(active, backup))
    assert active.last()[2] == "overslept", active.last()
    assert len([t for t in backup.reghad.transitions if t[0] == "active"]) == 0

def test_frozen_backup(lan):
    """The backup stands still for longer than it would wait: it hears what it missed before it judges."""
    active, backup = start_pair(lan)
    before = list(backup.reghad.transitions)
    for _ in range(3):
        backup.processes["regha-vrrp"].send_signal(signal.SIGSTOP)
        lan.pump(0.7)
        backup.processes["regha-vrrp"].send_signal(signal.SIGCONT)
        lan.pump(0.4)
    assert backup.reghad.transitions == before and active.state() == "active", backup.last()

def test_unicast(lan):
    """The same without multicast."""
    active, backup = start_pair(lan, transport=1)
    at = now_ns()
    assert active.end("regha-vrrp", signal.SIGTERM) == 0
    lan.wait("moved", lambda: has_moved(active, backup))
    say("taken over after", at, backup.last()[3])

IPV6 = {"addresses": ["fe80::100", "fd00:db8::100"], "guard_ns": 0}

def move_ipv6(lan, one, two):
    before = len(two.reghad.transitions)
    lan.pump(0.5)
    assert len(two.reghad.transitions) == before and one.state() == "active", two.last()
    at = now_ns()
    assert one.end("regha-vrrp", signal.SIGTERM) == 0
    lan.wait("moved", lambda: two.state() == "active")
    assert two.last()[2] == "peer-resigned", two.last()
    say("taken over after", at, two.last()[3])

def test_ipv6(lan):
    """IPv6, multicast: from the interface's link-local address, once that is not tentative."""
    one, two = cases.start_ipv6_pair(lan, **IPV6)
    assert two.reghad.status["active"] == link_local(lan, one), (two.reghad.status, link_local(lan, one))
    move_ipv6(lan, one, two)

def test_ipv6_advert_missing(lan):
    """Of whom an advert from a link-local address is missing, the node is told, long before a frame is."""
    one, two = cases.start_ipv6_pair(lan, **IPV6)
    pair = lan.nodes[:2]
    for at, node in enumerate(pair):
        node.reghad.cluster = {"self": at, "nodes": [peer.address for peer in pair], "heartbeat_ns": 10_000 * MS,
                               "keys": (KEY,), "blob": b"", "link_locals": {at: link_local(lan, pair[at]) for at in (0, 1)}}
        node.reghad.want()
    number = pair.index(one)
    lan.wait("they see each other", lambda: sees(two, number, reachable=True, missed_ns=0))
    lan.wait("counters", lambda: one.reghad.counters)
    sent = one.reghad.counters[0]
    lan.wait("adverts since", lambda: one.reghad.counters[0] > sent + 2)
    at = now_ns()
    one.end("regha-vrrp")
    # The missing advert may have been due just before the kill.
    lan.wait("it is missed", lambda: sees(two, number, silent=True) and two.reghad.peers[number]["missed_ns"] > at - 300 * MS)
    assert sees(two, number, reachable=True), "a frame was due already"
    say("an advert was due that did not come after", at, two.reghad.peers[number]["missed_ns"])

def test_ipv6_unicast(lan):
    """IPv6, unicast: from and to the nodes' own addresses."""
    one, two = cases.start_ipv6_pair(lan, **IPV6, transport=1)
    assert two.reghad.status["active"] == f"fd00:db8::{one.number}", two.reghad.status
    move_ipv6(lan, one, two)

def test_unicast_beside_the_dead(lan):
    """Adverts wait for a peer that does not answer ARP, and for nobody else."""
    lan.nodes[2].plug(False)
    pair = start_pair(lan, transport=1, interval_ns=10 * MS)
    lan.wait("counters", lambda: all(node.reghad.counters for node in pair))
    # Of both: a machine that stands still for 35 ms may make the other one active.
    heard = lambda: sum(node.reghad.counters[1] for node in pair)
    began, before = now_ns(), heard()
    lan.pump(5)  # longer than the kernel asks for a neighbour
    due = (now_ns() - began) / (10 * MS)
    print(f"    heard {heard() - before} of some {due:.0f}")
    assert heard() - before > due / 3

def test_fast(lan):
    """10 ms between adverts."""
    active, backup = start_pair(lan, interval_ns=10 * MS)
    lan.wait("counters", lambda: active.reghad.counters and backup.reghad.counters)
    heard = active.reghad.counters[1] + backup.reghad.counters[1]
    lan.wait("adverts are heard", lambda: active.reghad.counters[1] + backup.reghad.counters[1] > heard + 100)
    active, backup = pair_of(lan)  # a machine that stands still for 35 ms may have changed that
    at = now_ns()
    active.end("regha-vrrp")
    lan.wait("taken over", lambda: backup.state() == "active" and backup.has_vip())
    say("taken over after", at, backup.last()[3])

def test_reload(lan):
    """Another address for the same virtual router: nobody moves, the interval is kept."""
    active, backup = start_pair(lan)
    before = list(active.reghad.transitions)
    sent = active.reghad.counters[0] if active.reghad.counters else 0
    active.reghad.want(addresses=[lan.vip, "192.0.2.101"])
    backup.reghad.want(addresses=[lan.vip, "192.0.2.101"])
    lan.wait("both are there", lambda: "192.0.2.101/" in active.run("ip", "-4", "address").stdout)
    lan.wait("counters go on", lambda: active.reghad.counters and active.reghad.counters[0] > sent)
    assert active.reghad.transitions == before and active.has_vip()
    active.reghad.want(addresses=[lan.vip])
    lan.wait("it is gone", lambda: "192.0.2.101/" not in active.run("ip", "-4", "address").stdout)
    active.reghad.want(name="renamed")
    lan.pump(0.5)
    assert active.reghad.transitions == before and active.has_vip(), lan.describe()
    active.reghad.want(candidate=False)
    lan.wait("nothing is kept under the former name", lambda: backup.has_vip() and not active.has_vip())

def test_slower_and_unicast(lan):
    """One reload changes the transport and the interval: the advert that tells of it is heard."""
    active, backup = start_pair(lan)
    before = list(backup.reghad.transitions)
    active.reghad.want(transport=1, interval_ns=1000 * MS, guard_ns=3000 * MS)
    lan.pump(1.5)
    assert active.state() == "active" and backup.reghad.transitions == before, lan.describe()

def test_without_source(lan):
    """The active's own address is taken away: nobody would hear it, so it stops until the address is back."""
    active, backup = start_pair(lan)
    active.run("sysctl", "-w", "net.ipv4.ip_nonlocal_bind=1")
    active.run("ip", "address", "del", f"{active.address}/24", "dev", "eth0")
    lan.wait("the other one serves", lambda: backup.state() == "active" and backup.has_vip())
    lan.wait("it has stopped", lambda: active.state() == "initialize" and not active.has_vip())
    active.run("ip", "address", "add", f"{active.address}/24", "dev", "eth0")
    lan.wait("it listens", lambda: active.state() == "backup")
    assert backup.state() == "active" and not active.has_vip(), lan.describe()

def test_without_second_source(lan):
    """The same where it is not the interface's first address, of which alone regha-net tells."""
    node, first = lan.nodes[0], "198.51.100.77/24"
    own = ("ip", "address", "add", f"{node.address}/24", "dev", "eth0")
    node.run("ip", "address", "del", f"{node.address}/24", "dev", "eth0")
    node.run("ip", "address", "add", first, "dev", "eth0")
    node.run(*own)
    try:
        test_without_source(lan)
    finally:
        node.run("ip", "address", "del", first, "dev", "eth0")

KEY, OTHER_KEY = bytes(range(32)), bytes(32)

def start_cluster(lan, keys=((KEY,), (KEY,))):
    active, backup = start_pair(lan)
    pair = lan.nodes[:2]
    for at, node in enumerate(pair):
        node.reghad.cluster = {"self": at, "nodes": [peer.address for peer in pair], "heartbeat_ns": 100 * MS,
                               "keys": keys[at], "blob": f"blob {at}".encode()}
        node.reghad.want()
    return active, backup

def sees(node, number, **wanted):
    """What the node says of the one with that index."""
    peer = node.reghad.peers.get(number)
    return peer and all(peer[name] == value for name, value in wanted.items())

def test_peers(lan):
    """Nodes see each other: states, blobs, restarts, silence, departure."""
    one, two = lan.nodes[:2]
    start_cluster(lan)
    lan.wait("they see each other", lambda: sees(one, 1, reachable=True, blob=b"blob 1") and
             sees(two, 0, reachable=True, blob=b"blob 0"))
    states = {51: one.state()}
    lan.wait("and their routers", lambda: sees(two, 0, routers=states))
    one.reghad.cluster["blob"] = b"x" * 1024
    at = now_ns()
    one.reghad.want()
    lan.wait("news travel", lambda: sees(two, 0, blob=b"x" * 1024))
    say("a blob of 1 KB is known after", at, now_ns())
    former = one.reghad.peers[1]["incarnation"]
    two.end("regha-vrrp")
    two.start("regha-vrrp")
    lan.wait("a new life", lambda: one.reghad.peers[1]["incarnation"] not in (0, former))
    assert sees(one, 1, reachable=True)
    at = now_ns()
    two.end("regha-vrrp")
    lan.wait("silence", lambda: sees(one, 1, reachable=False, leaving=False))
    say("silent after", at, one.reghad.peers[1]["since_ns"])
    two.start("regha-vrrp")
    lan.wait("back", lambda: sees(one, 1, reachable=True))
    assert two.end("regha-vrrp", signal.SIGTERM) == 0
    lan.wait("departure", lambda: sees(one, 1, reachable=False, leaving=True))

def test_peers_of_another_key(lan):
    """Frames of another key are counted and believed by nobody; two keys bridge a change."""
    one, two = lan.nodes[:2]
    start_cluster(lan, ((KEY,), (OTHER_KEY,)))
    lan.wait("rejected", lambda: one.reghad.peers.get(1) and one.reghad.peers[1]["rejected"]["seal"] > 2)
    assert sees(one, 1, reachable=False, received=0)
    one.reghad.cluster["keys"] = (KEY, OTHER_KEY)
    two.reghad.cluster["keys"] = (OTHER_KEY, KEY)
    one.reghad.want(), two.reghad.want()
    lan.wait("both keys open", lambda: sees(one, 1, reachable=True) and sees(two, 0, reachable=True))

def test_peers_of_no_node(lan):
    """A host with the key that is missing in the list of nodes is named."""
    one, two = lan.nodes[:2]
    start_cluster(lan)
    lan.wait("they see each other", lambda: sees(one, 1, reachable=True))
    assert sees(one, 0, outsider=None)
    one.reghad.cluster["nodes"] = [one.address, one.address.rsplit(".", 1)[0] + ".99"]
    one.reghad.want()
    lan.wait("the missing one is named", lambda: sees(one, 0, outsider=two.address))

RECORD = """
import socket, sys
recorder = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x0800))
recorder.bind(("eth0", 0x0800))
recorder.settimeout(30)
left = 10
while left:
    packet = recorder.recv(65536)
    if packet[9] == 17 and packet[12:16] == socket.inet_aton(sys.argv[1]):
        # a veth leaves the UDP checksum to hardware there is none of; 0 says there is no checksum
        print((packet[:26] + bytes(2) + packet[28:]).hex())
        left -= 1
"""
REPEAT = """
import socket, sys, time
sender = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
for _ in range(20):
    for packet in sys.argv[2:]:
        sender.sendto(bytes.fromhex(packet), (sys.argv[1], 0))
    time.sleep(0.005)  # what a socket holds is less than all of them
"""

def test_peers_replayed(lan):
    """What a node said is recorded, and repeated by a third one when it is dead: it stays silent. A socket
    that nobody reads in time loses some of it."""
    one, two, third = lan.nodes[:3]
    start_cluster(lan)
    lan.wait("they see each other", lambda: sees(one, 1, reachable=True))
    frames = one.run(sys.executable, "-c", RECORD, two.address).stdout.split()
    lan.pump(0.1)
    two.end("regha-vrrp")
    lan.wait("silence", lambda: sees(one, 1, reachable=False))
    received = one.reghad.peers[1]["received"]
    third.run(sys.executable, "-c", REPEAT, one.address, *frames)
    lan.wait("they are counted", lambda: one.reghad.peers[1]["rejected"]["replay"] >= 20)
    assert sees(one, 1, reachable=False, received=received)

@pytest.mark.needs("keepalived")
def test_keepalived_wins(lan):
    """keepalived is better: we listen; it dies: we take over; it is back: we yield."""
    us, them = lan.nodes[:2]
    start_keepalived(lan, them, 200)
    us.start_regha(150, [them.address])
    lan.wait("they are active", them.has_vip)
    lan.wait("we listen", lambda: us.state() == "backup" and us.reghad.status["active"] == them.address)
    at = now_ns()
    them.plug(False)
    lan.wait("we take over", lambda: us.state() == "active" and us.has_vip())
    say("taken over after", at, us.last()[3])
    them.end("keepalived", signal.SIGTERM)
    them.plug(True)
    start_keepalived(lan, them, 200)
    lan.wait("they are back", lambda: us.state() == "backup" and has_vip_only(them, us))
    assert us.last()[2] == "preempted", us.last()
    at = now_ns()
    them.end("keepalived", signal.SIGTERM)
    lan.wait("they resign", lambda: us.state() == "active" and us.has_vip())
    assert us.last()[2] == "peer-resigned", us.last()
    say("taken over after they resigned", at, us.last()[3])

@pytest.mark.needs("keepalived")
def test_keepalived_loses(lan):
    """We are better: keepalived listens; we resign: it takes over; we are back: it stays or yields."""
    us, them = lan.nodes[:2]
    us.start_regha(150, [them.address])
    lan.wait("we are active", lambda: us.state() == "active" and us.has_vip())
    start_keepalived(lan, them, 100, "nopreempt")
    lan.pump(1.5)
    lan.wait("they listen", lambda: has_vip_only(us, them))
    assert us.state() == "active"
    at = now_ns()
    assert us.end("regha-vrrp", signal.SIGTERM) == 0
    lan.wait("they take over", lambda: has_vip_only(them, us))
    say("their address is seen after we resigned", at, now_ns())
    us.start("regha-vrrp")
    lan.wait("we listen", lambda: us.state() == "backup")
    us.reghad.want(preempt=True)
    lan.wait("we preempt", lambda: us.state() == "active" and has_vip_only(us, them))
    assert us.last()[2] == "preempt", us.last()
    at = now_ns()
    us.plug(False)
    us.end("regha-vrrp")
    lan.wait("they take over", them.has_vip)
    say("their address is seen after we died", at, now_ns())

@pytest.mark.needs("keepalived")
def test_keepalived_is_a_stranger(lan):
    """A keepalived that is no node must not depose anybody."""
    active, backup = start_pair(lan)
    stray = lan.nodes[3]
    start_keepalived(lan, stray, 250)
    lan.wait("the stray believes itself", stray.has_vip)
    lan.pump(1)
    assert active.state() == "active" and backup.state() == "backup"
