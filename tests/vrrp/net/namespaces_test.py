# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-net on a real kernel: what is wanted is there, tagged, alive, announced; the rest is gone."""
import contextlib, pathlib, re, signal, socket, statistics, subprocess, time

import pytest

from paths import PROGRAMS
from processes import run
from vrrp.net import stage
from vrrp.net.stage import LOG, USERS, Client, Ear, Net, check, find, goal, mac_of, ours
from waiting import LabError, wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.sanitized, pytest.mark.usefixtures("on_stage")]
VIP, OTHER = "10.9.0.100", "10.9.0.101"
# A machine that is busy lets the sender of adverts stand still for longer than the shortest guards last.
GUARD_NS = 2_000_000_000


def start():
    net = Net(PROGRAMS / "regha-net", LOG)
    return net, Client()


def stop(net, client):
    client.close()
    net.kill(signal.SIGTERM)
    check("SIGTERM ends it with status 0", net.wait() == 0)
    check("SIGTERM removes every address of ours", not any(found["tagged"] for found in stage.dump()))


def heard(address, count):
    """Whether all but one in ten pings are answered, if late."""
    return stage.answers(address, count, 2) >= max(count * 9 // 10, 1)


def falls_silent(address):
    return wait_for(f"{address} to fall silent", lambda: stage.answers(address) == 0, every=0.002)


def seconds_until_gone(address):
    began = time.monotonic()
    wait_for(f"{address} to be removed", lambda: not find(address))
    return time.monotonic() - began


def arp(mac, address):
    quad = bytes(map(int, address.split(".")))
    return b"\xff" * 6 + mac + bytes.fromhex("08060001080006040001") + mac + quad + mac + quad


def test_hold_and_release():
    net, client = start()
    ear = Ear()
    check("the snapshot begins with the state of the process", client.snapshot_first == stage.PROCESS)
    held = {line.split()[0]: int(line.split()[1], 16)
            for line in pathlib.Path(f"/proc/{net.process.pid}/status").read_text().splitlines() if line.startswith("Cap")}
    check("it may change the network, and cannot hear it", held["CapEff:"] == held["CapPrm:"] == 1 << 12, held)
    sent = time.time()
    client.want(goal("registry", [VIP]))
    frames = ear.frames(2, lambda frames: frames)
    check("settled", client.settled("registry"))
    there = find(VIP)
    check("the address is there as /32 with our tag, a lifetime, no route of its own",
          there and there["tagged"] and there["bits"] == 32 and there["valid"] in (2, 3) and
          there["flags"] & 0x200, there)
    check("the first announcement", bool(frames), f"after {1000 * (frames[0][0] - sent):.2f} ms" if frames else "")
    check("is RFC 9568's gratuitous ARP request",
          frames and frames[0][1][:42] == arp(mac_of("eth0"), VIP), frames[0][1].hex() if frames else "")
    more = ear.frames(10, lambda more: len(frames) + len(more) >= 10)
    more += ear.frames(0.3)
    ours = [at for at, data in frames + more if data[28:32] == bytes(map(int, VIP.split(".")))]
    check("a burst of 5 at once, 5 after a second", len(ours) == 10, f"{[round(at - sent, 2) for at in ours]}")
    link = client.link["eth0"]
    check("the interface is reported up, with an address that is not the virtual one",
          link["up"] and link["ipv4"] == "10.9.0.1" and link["mac"] == mac_of("eth0"), link)
    check("the peer can reach it", run("ip", "netns", "exec", "peer", "ping", "-c1", "-W1", VIP, check=False).returncode == 0)

    client.want(goal("registry", [VIP], hold=False), partial=True)
    check("released", client.settled("registry", hold=False) and not find(VIP))
    ear.frames(0.05)
    check("nothing is announced any more", not [1 for _, data in ear.frames(4.5) if data[28:32] == bytes(map(int, VIP.split(".")))])
    check("no stray was counted", client.status["registry"]["removed_strays"] == 0)
    ear.close()
    stop(net, client)


SIX, SIX_OTHER = "fd00:9::100", "fd00:9::101"


def add_host(name, number):
    """Another host on the cable, beside the peer's own address."""
    run("ip", "netns", "add", name)
    run("ip", "-n", "peer", "link", "add", "link", "eth1", "name", "eth0", "netns", name, "type", "macvlan", "mode", "bridge")
    for command in (f"addr add 10.9.0.{number}/24 dev eth0", f"addr add fd00:9::{number}/64 dev eth0 nodad", "link set eth0 up"):
        run("ip", "-n", name, *command.split())


def mac_at(name):
    return run("ip", "netns", "exec", name, "cat", "/sys/class/net/eth0/address").stdout.strip()


def take_over(name, address):
    """What another regha would do: the address, and an announcement."""
    run("ip", "-n", name, "addr", "add", address, "dev", "eth0", *(["nodad"] if ":" in address else []))
    if ":" in address:
        run("ip", "netns", "exec", "client", "ip", "neigh", "flush", "dev", "eth0")
        return

    def announce():
        with socket.socket(socket.AF_PACKET, socket.SOCK_RAW) as wire:
            wire.bind(("eth0", 0))
            wire.send(arp(bytes.fromhex(mac_at(name).replace(":", "")), address))
    stage.in_namespace(name, announce)


def connect(address, server=None, client=None):
    """A connection that waits for an answer: both ends of it. In these namespaces, or here."""
    def make():
        return socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET)
    with stage.in_namespace(server, make) if server else make() as listener:
        listener.bind((address, 0))
        listener.listen()
        one = stage.in_namespace(client, make) if client else make()
        one.settimeout(10)
        one.connect(listener.getsockname()[:2])
        return one, listener.accept()[0]


def is_reset(client):
    """By whoever has the address now."""
    try:
        client.recv(1)
    except ConnectionResetError:
        return True
    except TimeoutError:
        pass
    return False


def test_stale_clients():
    """A client that only waits for an answer would wait until its keepalive asks, half a minute in most."""
    run("ip", "addr", "replace", "fd00:9::1/64", "dev", "eth0", "nodad")
    add_host("client", 21)
    add_host("next", 22)
    run("ip", "netns", "exec", "client", "nft", "add table inet strict; add chain inet strict in { type filter hook input "
        "priority 0; }; add rule inet strict in ct state invalid drop")
    net, client = start()
    wanted = {"four": [VIP], "six": [SIX], "stays": [OTHER], "ends": [SIX_OTHER]}
    client.want(*(goal(name, addresses) for name, addresses in wanted.items()))
    check("held", all(client.settled(name) for name in wanted))
    waiting = {name: connect(addresses[0], client="client") for name, addresses in wanted.items()}
    local = {name: connect(addresses[0]) for name, addresses in wanted.items()}
    client.want(*(goal(name, wanted[name], hold=False) for name in ("four", "six")), partial=True)
    check("released", client.settled("four", hold=False) and client.settled("six", hold=False))
    take_over("next", VIP)
    take_over("next", SIX)
    check("IPv4: its client is told", is_reset(waiting["four"][0]))
    check("IPv6: its client is told", is_reset(waiting["six"][0]))
    waiting["stays"][1].send(b"x")
    check("one to another address goes on", waiting["stays"][0].recv(1) == b"x")
    for name in ("four", "six"):
        with pytest.raises((ConnectionAbortedError, ConnectionResetError)):
            local[name][0].recv(1)
    local["stays"][1].send(b"x")
    check("a local one to another address goes on", local["stays"][0].recv(1) == b"x")
    own, _ = connect(VIP, server="next")
    client.want(goal("stays", [OTHER]), goal("four", [VIP]))
    wait_for("no goal names it any more", lambda: not find(SIX_OTHER))
    take_over("next", SIX_OTHER)
    check("its client is told, too", is_reset(waiting["ends"][0]))
    check("a client of the former holder, on this host, is told", is_reset(own))
    waiting["stays"][1].send(b"x")
    check("the one to another address goes on", waiting["stays"][0].recv(1) == b"x")
    # The process ends a moment later: who is to be found by then is there before.
    run("ip", "netns", "exec", "client", "ip", "neigh", "replace", OTHER, "lladdr", mac_at("next"), "dev", "eth0", "nud", "permanent")
    run("ip", "-n", "next", "addr", "add", OTHER, "dev", "eth0")
    stop(net, client)
    check("an orderly end tells the others", is_reset(waiting["stays"][0]))


def test_latency():
    net, client = start()
    ear = Ear()
    client.want(goal("registry", [VIP], hold=False))
    client.settled("registry", hold=False)
    took = []
    for _ in range(20):
        ear.frames(0.03)
        sent = time.time()
        client.want(goal("registry", [VIP]), partial=True)
        frames = ear.frames(1, lambda frames: frames)
        took.append(1000 * (frames[0][0] - sent) if frames else 1000)
        client.settled("registry")
        client.want(goal("registry", [VIP], hold=False), partial=True)
        client.settled("registry", hold=False)
    check("goal to first announcement on the wire", statistics.median(took) < 500,
          f"median {statistics.median(took):.2f} ms, max {max(took):.2f} ms")
    ear.close()
    stop(net, client)


def test_restored():
    net, client = start()
    client.want(goal("registry", [VIP]))
    client.settled("registry")
    ear = Ear()
    took = []
    for round_ in range(5):
        ear.frames(0.05)
        run("ip", "addr", "del", f"{VIP}/32", "dev", "eth0")
        at = time.time()
        restored = client.until(lambda: client.status["registry"]["restored"] == round_ + 1)
        took.append(1000 * (time.time() - at))
        check("somebody removes it: put back, counted", restored and ours(VIP))
    check("at once", statistics.median(took) < 1000, f"{[round(t, 1) for t in took]} ms")
    check("and announced again", len(ear.frames(10, lambda frames: len(frames) >= 3)) >= 3)
    ear.close()
    stop(net, client)


def test_leftovers():
    net, client = start()
    run("ip", "link", "add", "other0", "type", "veth")
    client.want(goal("registry", [VIP]), goal("storage", [OTHER], vrid=52), goal("gone", ["10.9.7.7"], interface="other0", vrid=53))
    for name in ("registry", "storage", "gone"):
        check(f"{name} is held", client.settled(name))
    net.kill(signal.SIGKILL)
    net.wait()
    client.close()
    check("kill -9 leaves the addresses", ours(VIP) and ours(OTHER))
    net, client = start()
    check("without goals nothing is removed", ours(VIP) and ours("10.9.7.7"))
    time.sleep(1.5)
    check("and they are kept alive", find(VIP).get("valid", 0) >= 2, find(VIP))
    client.want(goal("registry", [VIP]), goal("storage", [OTHER], hold=False, vrid=52))
    check("held: adopted, it was never away", client.settled("registry") and client.status["registry"]["restored"] == 0)
    check("not held: the leftover is removed and counted", client.settled("storage", hold=False) and
          client.status["storage"]["removed_strays"] == 1)
    wait_for("named by no goal: removed on whatever interface", lambda: not find("10.9.7.7"))
    run("ip", "link", "del", "other0")
    stop(net, client)


def test_foreign():
    net, client = start()
    run("ip", "addr", "add", f"{VIP}/32", "dev", "eth0")
    run("ip", "addr", "add", f"{OTHER}/24", "dev", "eth0")
    client.want(goal("registry", [VIP], hold=False), goal("storage", [OTHER], vrid=52))
    client.until(lambda: "registry" in client.status)
    check("another's address is reported, not touched", client.status["registry"]["present"] == [True] and
          not client.status["registry"]["settled"] and find(VIP) and not ours(VIP))
    check("beside another prefix length ours is added", client.settled("storage") and ours(OTHER))
    check("neither is taken for the interface's own", client.link["eth0"]["ipv4"] == "10.9.0.1")
    client.want(goal("registry", [VIP]), goal("storage", [OTHER], hold=False, vrid=52))
    check("wanted: it becomes ours, tag and lifetime", client.settled("registry") and ours(VIP) and
          find(VIP)["valid"], find(VIP))
    wait_for("ours goes", lambda: not find(OTHER, 32))
    check("of two prefix lengths only ours goes", find(OTHER, 24) and not find(OTHER, 24)["tagged"])
    run("ip", "addr", "del", f"{OTHER}/24", "dev", "eth0")
    stop(net, client)


def test_links():
    net, client = start()
    client.want(goal("registry", [VIP]))
    client.settled("registry")
    ear = Ear()
    run("ip", "-n", "peer", "link", "set", "eth1", "down")
    check("a lost carrier is reported", client.until(lambda: not client.link["eth0"]["up"]))
    run("ip", "-n", "peer", "link", "set", "eth1", "up")
    check("a carrier that is back, too", client.until(lambda: client.link["eth0"]["up"]))
    check("and the address is announced anew", len(ear.frames(10, lambda frames: len(frames) >= 5)) >= 5)
    ear.close()
    run("ip", "link", "del", "eth0")
    check("a device that is gone", client.until(lambda: client.link["eth0"]["index"] == 0))
    check("is an error of the goal", client.until(lambda: client.status["registry"]["error"] == 19), client.status["registry"])
    before = client.status["registry"]["restored"]
    stage.cable()
    check("made again: the address is there again", client.settled("registry") and ours(VIP))
    check("which restores nothing", client.status["registry"]["restored"] == before and not client.status["registry"]["error"])
    check("its own address is told", client.until(lambda: client.link["eth0"]["ipv4"] == "10.9.0.1"))
    stop(net, client)


def test_lifetime():
    net, client = start()
    client.want(goal("registry", [VIP]))
    client.settled("registry")
    lowest, end = 99, time.time() + 10
    while time.time() < end:
        lowest = min(lowest, find(VIP).get("valid", 0))
        client.until(lambda: False, 0.1)
    check("renewed over 10 s", lowest >= 1, f"lowest {lowest} s")
    check("without a restore", client.status["registry"]["restored"] == 0)
    net.kill(signal.SIGSTOP)
    gone = seconds_until_gone(VIP)
    check("one that stands still loses the address", gone < 10, f"after {gone} s")
    net.kill(signal.SIGCONT)
    check("and puts it back when it goes on", client.until(lambda: ours(VIP)))
    stop(net, client)


def test_frozen_client():
    """regha-vrrp stands still, and its connection with it: no address stays for good, guard or none."""
    net, client = start()
    client.want(goal("registry", [VIP]))
    client.settled("registry")
    gone = seconds_until_gone(VIP)  # not a word from us
    check("who says nothing counts as gone", 4 < gone < 20, f"after {gone} s")
    client.want(partial=True)
    check("until he speaks again", client.settled("registry") and client.until(lambda: ours(VIP)))
    stop(net, client)


def test_shorter_prefix():
    """The interface's own address comes back while ours is there, and is a secondary one then: it stays."""
    net, client = start()
    run("sysctl", "-w", "net.ipv4.conf.eth0.promote_secondaries=0")
    client.want(goal("registry", [VIP + "/24"]))
    client.settled("registry")
    run("ip", "addr", "del", "10.9.0.1/24", "dev", "eth0")
    run("ip", "addr", "add", "10.9.0.1/24", "dev", "eth0")
    client.want(goal("registry", [VIP + "/24"], hold=False))
    check("ours goes", client.settled("registry", hold=False) and not find(VIP))
    check("and the interface keeps its own", find("10.9.0.1"))
    stop(net, client)


def test_orphan():
    net, client = start()
    client.want(goal("registry", [VIP]))
    client.settled("registry")
    client.close()
    time.sleep(2)
    client = Client()
    check("who comes back within the time finds it", ours(VIP) and client.status["registry"]["settled"] == 1)
    client.want(goal("registry", [VIP]))
    client.until(lambda: False, 4)
    check("and keeps it", ours(VIP) and client.status["registry"]["restored"] == 0)
    client.close()
    kept = seconds_until_gone(VIP)
    check("without anybody it ends", 4 < kept < 20, f"after {kept} s")
    time.sleep(1)
    check("and stays away", not find(VIP))
    client = Client()
    client.want(goal("registry", [VIP]))
    check("until somebody wants it", client.settled("registry") and ours(VIP))
    stop(net, client)


def test_who_may_want():
    net, client = start()
    listener = Client(user=stage.USERS["regha"])
    listener.want(goal("registry", [VIP]))
    time.sleep(0.2)
    check("reghad only listens", not find(VIP))
    vrrp = Client(user=stage.USERS["regha-vrrp"])
    vrrp.want(goal("registry", [VIP]))
    check("regha-vrrp wants", vrrp.settled("registry"))
    check("and reghad is told", listener.settled("registry"))
    try:
        stranger = Client(user=7777, seconds=0.3)
        check("a stranger is refused", not stranger.ready)
    except PermissionError:
        check("a stranger is refused", True)
    vrrp.want(goal("registry", [VIP]), goal("registry", [OTHER]))
    time.sleep(0.2)
    check("a set that contradicts itself changes nothing", ours(VIP) and not find(OTHER))
    for one in (listener, vrrp):
        one.close()
    stop(net, client)


def test_ipv6():
    net, client = start()
    ear = Ear(0x86dd)
    client.want(goal("six", ["fd00:9::100"]))
    check("an IPv6 address is held", client.settled("six") and ours("fd00:9::100"), find("fd00:9::100"))
    told = [data for _, data in ear.frames(10, lambda frames: advertisements(frames, "fd00:9::100"))
            if data[54:55] == b"\x88" and data[22:38] == data[62:78]]
    check("and announced by an unsolicited advertisement", bool(told))
    check("the link-local address is told", client.until(lambda: (client.link["eth0"]["ipv6"] or "").startswith("fe80")))
    ear.close()
    stop(net, client)


def advertisements(frames, address):
    """Unsolicited ones of this target: their bytes."""
    target = socket.inet_pton(socket.AF_INET6, address)
    return [data for _, data in frames if data[54:55] == b"\x88" and data[62:78] == target]


def test_ipv6_announced():
    """RFC 4861 7.2.6 and 4.4, field by field; a link-local first address as RFC 9568 5.2.9 has it."""
    net, client = start()
    local, wide = "fe80::100", "fd00:9::100"
    run("sysctl", "-qw", "net.ipv6.conf.eth0.forwarding=0")
    ear = Ear(0x86dd)
    at = time.time()
    client.want(goal("six", [local, wide]))
    seen = ear.frames(3, lambda frames: advertisements(frames, local) and advertisements(frames, wide))
    check("settled, link-local one first", client.settled("six") and ours(local) and ours(wide))
    check("usable at once: neither tentative nor optimistic, 128 bits, a lifetime",
          all(not find(one)["flags"] & 0x4c and find(one)["flags"] & 2 and find(one)["bits"] == 128 and
              find(one)["valid"] in (2, 3) for one in (local, wide)), [find(local), find(wide)])
    for one in (local, wide):
        frame = (advertisements(seen, one) or [bytes(86)])[0]
        source = socket.inet_pton(socket.AF_INET6, one)
        check(f"{one}: to all nodes, from itself, hop limit 255",
              frame[:6].hex() == "333300000001" and frame[6:12] == mac_of("eth0") and frame[21] == 255 and
              frame[22:38] == source and frame[38:54] == socket.inet_pton(socket.AF_INET6, "ff02::1"), frame.hex())
        check(f"{one}: Override alone, target link-layer address", frame[58] == 0x20 and
              frame[78:86] == b"\x02\x01" + mac_of("eth0"))
        check(f"{one}: its solicited-node group is joined",  # by a work queue of the kernel
              client.until(lambda: "ff02::1:ff00:100" in run("ip", "-6", "maddr", "show", "dev", "eth0").stdout))
    check("the link-local address of its own is told, not the virtual one",
          client.until(lambda: (client.link["eth0"]["ipv6"] or "").startswith("fe80")) and
          client.link["eth0"]["ipv6"] != local)
    print(f"       last of both after {1000 * (max(at for at, _ in seen) - at):.1f} ms", flush=True)
    wait_for("a neighbour reaches it", lambda: stage.answers(f"{local}%eth1") == 1)

    ear.frames(0.2)
    run("sysctl", "-qw", "net.ipv6.conf.eth0.forwarding=1")
    seen = ear.frames(3, lambda frames: [1 for data in advertisements(frames, wide) if data[58] == 0xa0])
    check("a router says so, at once when it becomes one",
          [1 for data in advertisements(seen, wide) if data[58] == 0xa0] != [])
    run("sysctl", "-qw", "net.ipv6.conf.eth0.forwarding=0")
    client.want(goal("six", [local, wide], hold=False))
    check("released, and the groups left", client.settled("six", hold=False) and not find(wide) and
          "ff02::1:ff00:100" not in run("ip", "-6", "maddr", "show", "dev", "eth0").stdout)
    ear.close()
    stop(net, client)


def test_ipv6_reconciled():
    net, client = start()
    vip, other = "fd00:9::100", "fd00:9::101"
    client.want(goal("six", [vip]), goal("other", [other], vrid=52))
    check("held", client.settled("six") and client.settled("other"))
    run("ip", "addr", "del", f"{vip}/128", "dev", "eth0")
    check("somebody removes it: put back, counted", client.until(lambda: client.status["six"]["restored"] == 1) and ours(vip))
    net.kill(signal.SIGKILL)
    net.wait()
    client.close()
    check("kill -9 leaves the addresses", ours(vip) and ours(other))
    net, client = start()
    client.want(goal("six", [vip], hold=False), goal("seven", ["fd00:9::102"], hold=False, vrid=53))
    check("a Backup removes the leftover and counts it", client.settled("six", hold=False) and not find(vip) and
          client.status["six"]["removed_strays"] == 1)
    wait_for("named by no goal: removed", lambda: not find(other))
    run("ip", "addr", "add", "fd00:9::102/128", "dev", "eth0", "nodad")
    check("another's is told, not touched", client.until(lambda: client.status.get("seven", {}).get("present") == [True]) and
          find("fd00:9::102") and not ours("fd00:9::102"))
    run("ip", "addr", "del", "fd00:9::102/128", "dev", "eth0")
    stop(net, client)


def test_ipv6_unfit():
    """What people put there, of another prefix length or found twice, must not keep ours from answering."""
    wide, twice = "fd00:9::103", "fd00:9::104"
    for address in ("fd00:9::2", twice):
        run("ip", "-n", "peer", "addr", "add", f"{address}/64", "dev", "eth1", "nodad")
    for address in ("fd00:9::1", wide):
        run("ip", "addr", "add", f"{address}/64", "dev", "eth0", "nodad")
    run("ip", "addr", "add", f"{twice}/64", "dev", "eth0")
    failed = lambda: "dadfailed" in run("ip", "-6", "addr", "show", "dev", "eth0", "to", twice).stdout
    wait_for("the kernel has found somebody else", failed)
    run("ip", "-n", "peer", "addr", "del", f"{twice}/64", "dev", "eth1")
    net, client = start()
    client.want(goal("wide", [wide]), goal("twice", [twice], vrid=52))
    check("both are ours", client.settled("wide") and client.settled("twice"))
    check("as /128, and sound", ours(wide) and ours(twice) and not failed() and
          [find(address)["bits"] for address in (wide, twice)] == [128, 128])
    check("the peer reaches both", client.until(lambda: stage.answers(wide) and stage.answers(twice)))
    check("nobody is taken to have removed one", not any(client.status[name]["restored"] for name in ("wide", "twice")))
    stop(net, client)
    run("ip", "-n", "peer", "addr", "del", "fd00:9::2/64", "dev", "eth1")
    run("ip", "addr", "del", "fd00:9::1/64", "dev", "eth0")


def test_defence():
    """One announcement more of one address, on demand; and what regha-vrrp has to know of this host's MAC addresses."""
    net, client = start()
    ear = Ear()
    client.want(goal("registry", [VIP, OTHER], repeat=1))
    check("held", client.settled("registry"))

    def announced(count):
        """So many, and all that come in a moment after them."""
        found = []

        def is_enough(seconds=0.01):
            found.extend(socket.inet_ntoa(data[28:32]) for _, data in ear.frames(seconds) if data[28:32] == data[38:42])
            return len(found) >= count
        client.until(is_enough)
        is_enough(1)
        return found

    heard = announced(6)
    check("announced at once, after 1 s and after 5 s", heard == 3 * [VIP, OTHER], heard)
    client.want(goal("registry", [VIP, OTHER], repeat=1, defences=[0, 1]), partial=True)
    heard = announced(1)
    check("once more, it alone", heard == [OTHER], heard)
    run("ip", "link", "add", "spare", "address", "02:00:00:00:00:07", "type", "bridge")
    check("the MAC addresses of this host are told", client.until(lambda: bytes.fromhex("020000000007") in client.macs and
                                                                  mac_of("eth0") in client.macs))
    run("ip", "link", "del", "spare")
    check("and that one is gone", client.until(lambda: bytes.fromhex("020000000007") not in client.macs))
    ear.close()
    stop(net, client)


def test_lost_events():
    net, client = start()
    client.want(goal("registry", [VIP]))
    client.settled("registry")
    run("ip", "link", "add", "storm0", "type", "veth")
    run("ip", "link", "add", "after0", "type", "veth")
    net.kill(signal.SIGSTOP)
    storm = "".join(f"link set storm0 mtu {1400 + at % 2}\n" for at in range(16000))
    subprocess.run(["ip", "-batch", "-"], input=storm, text=True, check=True)
    run("ip", "addr", "del", f"{VIP}/32", "dev", "eth0", check=False)
    run("ip", "link", "del", "after0")
    net.kill(signal.SIGCONT)
    check("events were lost, and the address is put back all the same",
          client.until(lambda: ours(VIP)))
    check("the loss was noticed", "netlink events were lost" in LOG.read_text())
    run("ip", "link", "del", "storm0")
    stop(net, client)


def count_tagged(client):
    client.want(partial=True)  # A keepalive, because the dump is slow.
    return sum(found["tagged"] for found in stage.dump())


def test_many():
    for routers, each in ((255, 1), (255, 20)):
        net, client = start()
        ear = Ear()
        names = [f"r{at}" for at in range(routers)]
        vips = [[f"10.10.{at // 250}.{at % 250 + 1}" for at in range(r * each, (r + 1) * each)] for r in range(routers)]
        client.want(*(goal(name, vips[at], hold=False, vrid=at + 1) for at, name in enumerate(names)))
        for name in names:
            client.settled(name, hold=False)
        sent = time.time()
        client.want(*(goal(name, vips[at], vrid=at + 1) for at, name in enumerate(names)))
        first, wanted = {}, {socket.inet_aton(vip) for each_vips in vips for vip in each_vips}
        while len(first) < len(wanted) and time.time() < sent + 60:
            for at, data in ear.frames(0.2):
                if data[28:32] in wanted:  # a neighbour may ask for whatever it likes
                    first.setdefault(data[28:32], at)
            client.until(lambda: False, 0.05)  # Without keepalives, regha-net stops adding addresses after 3 s.
        times = sorted(at - sent for at in first.values())
        check(f"{routers} x {each}: every address announced", len(first) == routers * each,
              f"{len(first)}; first {1000 * times[0]:.2f} ms, last {1000 * times[-1]:.1f} ms")
        check("every router settled", all(client.settled(name) for name in names))
        client.until(lambda: False, 4)
        check("all are present after their first lifetime", client.until(lambda: count_tagged(client) == routers * each, 120))
        check("no route is left in their place", client.until(lambda: early_routes() == 0, 120), early_routes())
        # Whether thousands of addresses are renewed in time depends on the speed of the machine.
        restored = sum(client.status[name]["restored"] for name in names)
        check("all renewed", each > 1 or not restored, f"{restored} were restored")
        ear.close()
        stop(net, client)


def routed():
    """What a route of ours stands in for."""
    lines = run("ip", "route", "show", "table", "local", "proto", str(stage.TAG)).stdout.splitlines()
    return [line.split()[1] for line in lines]


def early_routes():
    return len(routed())


def kill_early():
    """Kill a regha-net that is given many addresses: the last one that only a route stands in for, or None."""
    net, client = start()
    vips = [[f"10.10.{at // 250}.{at % 250 + 1}" for at in range(r * 20, (r + 1) * 20)] for r in range(255)]
    client.want(*(goal(f"r{at}", each, vrid=at + 1) for at, each in enumerate(vips)))
    came = False
    with contextlib.suppress(LabError):
        came = wait_for("routes", lambda: early_routes() > 2000, 10, every=0.002)
    net.kill(signal.SIGKILL)
    net.wait()
    client.close()
    there = {found["address"] for found in stage.dump()}
    return next((vip for vip in reversed(routed()) if came and vip not in there), None)


def test_many_killed():
    """Amid many that move: what answers by a route alone has no lifetime, and goes when regha-net is back."""
    run("ip", "-n", "peer", "route", "replace", "10.10.0.0/16", "dev", "eth1")
    for _ in range(5):  # on a busy machine all may be there before it is killed
        late = kill_early()
        if late:
            break
        stop(*start())
    check("routes come first, and it is killed before all are there", late is not None, early_routes())
    check("a route answers for the address", heard(late, 1))
    net, client = start()
    wait_for("the next one removes them", lambda: early_routes() == 0)
    check("and nobody answers", falls_silent(late))
    client.want(goal("registry", [VIP]))
    wait_for("strays go, too", lambda: count_tagged(client) == 1)
    stop(net, client)


def test_guard():
    net, client = start()
    client.want(goal("registry", [VIP], guard_ns=GUARD_NS))
    check("settled", client.settled("registry"))
    check("guarded", client.until(lambda: client.status["registry"]["guarded"]), client.status["registry"])
    wait_for("with a long lifetime", lambda: find(VIP).get("valid", 0) > 5)
    check("without adverts nothing leaves with the address", falls_silent(VIP) and stage.answers(VIP, 20) == 0)
    check("all else does", heard("10.9.0.1", 5))
    run("ip", "-n", "peer", "neigh", "flush", "dev", "eth1")
    ear = Ear()
    stage.answers(VIP)
    check("nor does ARP answer for it", not [1 for _, data in ear.frames(0.3) if data[28:32] == bytes([10, 9, 0, 100])])
    adverts = stage.Adverts()
    check("with adverts it is audible", heard(VIP, 20))
    check("and announced", [1 for _, data in ear.frames(1, lambda frames: frames) if data[28:32] == bytes([10, 9, 0, 100])] != [])
    adverts.process.send_signal(signal.SIGSTOP)
    at = time.time()
    check("a sender that stands still is silenced", falls_silent(VIP), f"within {time.time() - at:.2f} s")
    adverts.stop()
    ear.close()
    for what, wrong in (("of priority 0", {"priority": 0}), ("of another router", {"vrid": 52})):
        adverts = stage.Adverts(**wrong)
        check(f"adverts {what} do not count", stage.answers(VIP, 10) == 0)
        adverts.stop()
    stop(net, client)
    check("an orderly end leaves no rules", "regha" not in stage.nft("list", "tables"))


def test_guard_marks():
    """Somebody's rule changes marks on output: whoever advertises is heard, and it is said."""
    net, client = start()
    client.want(goal("registry", [VIP], guard_ns=GUARD_NS))
    check("guarded", client.until(lambda: client.status.get("registry", {}).get("guarded")))
    run("nft", "-f", "-", text_in="table ip other { chain o { type route hook output priority 0; meta mark set 7; }; }\n")
    adverts = stage.Adverts()
    check("adverts whose mark was taken away count", heard(VIP, 20))
    wait_for("and it is said", lambda: "a firewall rule overwrites the fwmark" in LOG.read_text())
    adverts.stop()
    check("silent without adverts", falls_silent(VIP) and stage.answers(VIP, 10) == 0)
    for what, wrong in (("of priority 0", {"priority": 0}), ("of another router", {"vrid": 52})):
        adverts = stage.Adverts(**wrong)
        check(f"adverts {what} do not count", stage.answers(VIP, 10) == 0)
        adverts.stop()
    stage.nft("delete", "table", "ip", "other")
    stop(net, client)


def test_guard_grace():
    """Whoever is silent does not come to life by new rules, whoever is alive stays so."""
    net, client = start()
    one = goal("registry", [VIP], guard_ns=GUARD_NS)
    client.want(one)
    client.until(lambda: client.status.get("registry", {}).get("guarded"))
    check("silent without adverts", falls_silent(VIP))
    client.want(one, goal("other", [OTHER], guard_ns=GUARD_NS, vrid=52))
    check("another router, another table", client.settled("other"))
    check("and still silent", stage.answers(VIP, 20) == 0)
    for _ in range(4):
        before = client.status["registry"]["guard_rebuilt"]
        stage.nft("flush", "ruleset")
        client.until(lambda: client.status["registry"]["guard_rebuilt"] > before)
    check("which ends each time", falls_silent(VIP))
    stage.nft("flush", "ruleset")
    client.until(lambda: client.status["registry"]["guard_rebuilt"] > before + 1)
    check("flushed again and again: believed a few times, then not", stage.answers(VIP, 20) == 0)
    adverts = stage.Adverts()
    check("adverts bring it back", heard(VIP, 20))
    client.want(one)
    check("who is alive stays so over a new table", heard(VIP, 30))
    adverts.stop()
    stop(net, client)


def dated(seconds):
    """Whether the router counts as alive for nearly so long."""
    words = stage.nft("list", "set", "netdev", "regha", "alive_4_51").partition("expires ")[2]
    return words[:2].isdigit() and seconds - 5 <= int(words[:2]) <= seconds and words[2] == "s"


def test_guard_longer():
    """Adverts become slower: the last one counts for as long as the new rules say, from when it left."""
    net, client = start()
    done = False
    for _ in range(5):  # a busy machine may take longer for it than the shorter guard
        client.want(goal("registry", [VIP], guard_ns=GUARD_NS))
        client.until(lambda: client.status.get("registry", {}).get("guarded"))
        adverts = stage.Adverts()
        heard(VIP, 1)
        adverts.stop()
        client.want(goal("registry", [VIP], guard_ns=20_000_000_000))
        with contextlib.suppress(LabError):
            done = wait_for("the longer guard", lambda: dated(20), 1)
        if done:
            break
    check("the last advert counts for the longer guard", done, stage.nft("list", "set", "netdev", "regha", "alive_4_51"))
    client.want(goal("registry", [VIP], guard_ns=60_000_000_000))
    wait_for("and once more", lambda: dated(60), 5)
    time.sleep(1)
    client.want(goal("registry", [VIP], guard_ns=800_000_000))
    check("not for a shorter one it is older than", falls_silent(VIP) and stage.answers(VIP, 20) == 0)
    stop(net, client)


def nft_listeners():
    """The kernel's rows of the sockets that get events of nf_tables (NETLINK_NETFILTER)."""
    head, *lines = (line.split() for line in pathlib.Path("/proc/net/netlink").read_text().splitlines())
    return [row for row in (dict(zip(head, line)) for line in lines) if row["Eth"] == "12" and int(row["Groups"], 16)]


def flood_with_nft_events():
    """Until all listeners have lost some. Small sets: a big one holds a processor, and the tests on it, for seconds."""
    elements = ", ".join(f"10.200.{at // 256}.{at % 256}" for at in range(4000))
    for at in range(100):
        run("nft", "-f", "-", text_in=f"table ip big {{ set s{at} {{ type ipv4_addr; elements = {{ {elements} }}; }}; }}\n")
        if nft_listeners() and all(int(row["Drops"]) for row in nft_listeners()):
            return True
    return False


def test_guard_lost():
    net, client = start()
    client.want(goal("registry", [VIP], guard_ns=GUARD_NS))
    client.until(lambda: client.status.get("registry", {}).get("guarded"))
    net.kill(signal.SIGSTOP)
    check("events of the packet filter are lost", flood_with_nft_events())
    net.kill(signal.SIGCONT)
    check("the rest is read", client.until(lambda: not any(int(row["Rmem"]) for row in nft_listeners())))
    client.until(lambda: False, 0.3)
    check("news lost to a big ruleset count for nothing", client.status["registry"]["guarded"] and
          client.status["registry"]["guard_rebuilt"] == 0, client.status["registry"])
    stage.nft("delete", "table", "ip", "big")
    adverts = stage.Adverts()
    # Graces are counted until adverts have proved that somebody lives, and the big ruleset may have cost one.
    client.until(lambda: False, 2.5 * GUARD_NS / 1e9)
    for what, command in (("the ruleset is flushed", ("flush", "ruleset")),
                          ("one chain is flushed", ("flush", "chain", "netdev", "regha", "local_4")),
                          ("the table is deleted", ("delete", "table", "netdev", "regha"))):
        before = client.status["registry"]["guard_rebuilt"]
        stage.nft(*command)
        check(f"{what}: put back and counted", client.until(lambda: client.status["registry"]["guard_rebuilt"] == before + 1))
        check("and in force", client.status["registry"]["guarded"] and "ip saddr vmap" in stage.nft("list", "ruleset"))
        check("nothing was silenced", heard(VIP, 10))
    adverts.stop()
    check("and silent without adverts", falls_silent(VIP) and stage.answers(VIP, 10) == 0)
    adverts = stage.Adverts()
    net.kill(signal.SIGKILL)
    net.wait()
    client.close()
    check("the rules outlive regha-net", "ip saddr vmap" in stage.nft("list", "ruleset") and heard(VIP, 10))
    net, client = start()
    client.want(goal("registry", [VIP], guard_ns=GUARD_NS))
    check("which takes them over", client.until(lambda: client.status.get("registry", {}).get("guarded")) and heard(VIP, 10))
    adverts.stop()
    run("ip", "link", "del", "eth0")
    client.until(lambda: client.link["eth0"]["index"] == 0)
    check("no interface, no guard", client.until(lambda: not client.status["registry"]["guarded"]))
    stage.cable()
    check("made again: guarded again", client.until(lambda: client.status["registry"]["guarded"]) and client.settled("registry"))
    check("and silent without adverts", falls_silent(VIP) and heard("10.9.0.1", 1))
    client.want(goal("registry", [VIP]))
    check("a goal without guard ends it", client.until(lambda: not client.status["registry"]["guarded"]) and heard(VIP, 10))
    wait_for("and shortens the lifetime", lambda: find(VIP).get("valid", 99) <= 3)
    stop(net, client)


def test_leftover_tables():
    """What a regha-net that was killed left in the packet filter goes, but for what is in use."""
    leftover = "table inet regha_hold { set held_4 { type ipv4_addr . inet_service; flags timeout; }; }\n"
    for both in (leftover + "table inet regha_breaker { chain out { }; }\n", leftover):
        run("nft", "-f", "-", text_in=both + "table inet mine { chain out { }; }\n")
        net, client = start()
        if "breaker" not in both:
            peer = Client(USERS["regha"])
            peer.want(stage.breaker_goal(("10.9.0.2", 9000, False)))
            wait_for("the circuit breaker is in use", lambda: "regha_breaker" in stage.nft("list", "tables"))
        wait_for("an empty table of hand-overs goes", lambda: "regha_hold" not in stage.nft("list", "tables"))
        if "breaker" in both:
            wait_for("that of the circuit breaker, too", lambda: "regha_breaker" not in stage.nft("list", "tables"))
        else:
            time.sleep(0.2)
            check("but not one in use", "regha_breaker" in stage.nft("list", "tables"))
            peer.close()
        check("other people's stay", "mine" in stage.nft("list", "tables"))
        stop(net, client)


def test_guard_leftover():
    """The guard is switched off while nobody runs: its rules go with the first whole set, or at an orderly end."""
    for orderly in (False, True):
        net, client = start()
        client.want(goal("registry", [VIP], guard_ns=GUARD_NS))
        client.until(lambda: client.status.get("registry", {}).get("guarded"))
        net.kill(signal.SIGKILL)
        net.wait()
        client.close()
        net, client = start()
        check("without goals the rules stay", "regha" in stage.nft("list", "tables"))
        if not orderly:
            client.want(goal("registry", [VIP]))
            check("held without a guard", client.settled("registry"))
            wait_for("the rules go at once", lambda: "regha" not in stage.nft("list", "tables"), 5)
            check("it answers", heard(VIP, 5))
        stop(net, client)
        check("no rules are left", "regha" not in stage.nft("list", "tables"))


def test_stopped_together():
    """regha-vrrp ends in the same moment, and is heard of last, or not: nothing is made anew after an orderly end."""
    left = []
    for _ in range(20):
        net, client = start()
        client.want(goal("registry", [VIP], guard_ns=GUARD_NS, virtual_mac=True))
        client.settled("registry")
        client.until(lambda: client.status["registry"]["guarded"])
        net.kill(signal.SIGSTOP)
        net.kill(signal.SIGTERM)
        client.close()
        net.kill(signal.SIGCONT)
        net.wait()
        there = run("ip", "address").stdout + stage.nft("list", "tables")
        left += [word for word in ("rg4-51", VIP, "regha") if word in there]
    check("neither device nor rules are left", not left, left)


def test_virtual_mac_taken():
    """A keepalived with use_vmac has the MAC address of VRID 51 here: nobody else waits for it, and 51 comes up when it can."""
    def is_up(vrid):
        return re.search(rf"rg4-{vrid}-[^:]*: <[^>]*\bUP\b", run("ip", "-o", "link").stdout) is not None
    run("ip", "link", "add", "link", "eth0", "name", "vrrp.51", "address", "00:00:5e:00:01:33", "type", "macvlan", "mode", "private")
    run("ip", "link", "set", "vrrp.51", "up")
    net, client = start()
    said = LOG.read_text().count("another device on the interface has the same MAC address")
    taken = goal("taken", [VIP], virtual_mac=True)
    client.want(taken, *(goal(f"r{vrid}", [f"10.9.0.{vrid}"], vrid=vrid, virtual_mac=True) for vrid in (52, 53)))
    check("the others are up", client.until(lambda: is_up(52) and is_up(53), 10) and not is_up(51))
    check("and answer", heard("10.9.0.52", 5) and heard("10.9.0.53", 5))
    client.want(taken, goal("r53", ["10.9.0.53"], vrid=53, virtual_mac=True))
    check("a leftover goes", client.until(lambda: "rg4-52" not in run("ip", "link").stdout, 10))
    count = LOG.read_text().count("another device on the interface has the same MAC address")
    check("it is said, once a second at most", said < count < said + 30, count - said)
    run("ip", "link", "del", "vrrp.51")
    check("it is tried again", client.until(lambda: is_up(51), 10) and heard(VIP, 5))
    stop(net, client)


def test_guard_refused():
    """A table of our name that another process owns stands for a kernel that cannot do it."""
    owner = subprocess.Popen(["nft", "-i"], stdin=subprocess.PIPE, text=True, stdout=subprocess.DEVNULL)
    owner.stdin.write("add table netdev regha { flags owner; }\n")
    owner.stdin.flush()
    wait_for("somebody owns the table", lambda: "regha" in stage.nft("list", "tables"))
    said = LOG.read_text().count("cannot load the self-fencing nftables rules")
    net, client = start()
    client.want(goal("registry", [VIP], guard_ns=GUARD_NS))
    check("refused: the address is held all the same", client.settled("registry") and ours(VIP))
    client.until(lambda: False, 2.5)
    check("unguarded, and told so", not client.status["registry"]["guarded"])
    check("with a short lifetime", find(VIP).get("valid", 99) <= 3, find(VIP))
    check("said once", LOG.read_text().count("cannot load the self-fencing nftables rules") == said + 1)
    owner.stdin.close()
    owner.wait()
    check("and in force when it can be had", client.until(lambda: client.status["registry"]["guarded"]))
    stop(net, client)


def test_guard_ipv6():
    """Of a device of its own the link-local address is one that `fib` does not take for local on the interface."""
    wide, local = "fd00:9::100", "fe80::200:5eff:fe00:233"
    run("ip", "-n", "peer", "addr", "replace", "fd00:9::2/64", "dev", "eth1", "nodad")
    run("ip", "addr", "replace", "fd00:9::1/64", "dev", "eth0", "nodad")

    def is_fenced(vip):
        """A lost ping alone is no proof, because the kernel joins a new address's multicast group asynchronously."""
        return "expires" not in stage.nft("list", "set", "netdev", "regha", "alive_6_51") and stage.answers(vip) == 0
    for virtual_mac in (False, True):
        net, client = start()
        client.want(goal("six", [local, wide], guard_ns=GUARD_NS, virtual_mac=virtual_mac))
        check("guarded", client.settled("six") and client.until(lambda: client.status["six"]["guarded"]))
        for vip in (wide, f"{local}%eth1"):
            check(f"{vip}: silent without adverts", client.until(lambda: is_fenced(vip)) and heard("fd00:9::1", 1))
            run("ip", "-n", "peer", "neigh", "flush", "dev", "eth1")
            check("nor are neighbours told of it", stage.answers(vip) == 0)
            adverts = stage.Adverts(family=10)
            check("audible with them", client.until(lambda: stage.answers(vip, 10, 2) >= 9))
            adverts.stop()
        stop(net, client)


def test_guard_two_interfaces():
    """One VRID on two interfaces is two virtual routers: each has a time of its own, and neither silences the other."""
    stage.cable("eth2", "eth3", "10.8.0")
    for where in ((), ("ip", "netns", "exec", "peer")):
        run(*where, "sh", "-c", "for one in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 >$one; done")
    net, client = start()
    front, back = goal("front", [VIP], guard_ns=GUARD_NS), goal("back", ["10.8.0.100"], interface="eth2", guard_ns=60_000_000_000)
    client.want(front, goal("back", ["10.8.0.100"], hold=False, interface="eth2", guard_ns=GUARD_NS))
    check("guarded", client.until(lambda: all(client.status.get(name, {}).get("guarded") for name in ("front", "back"))))
    check("silent without adverts", falls_silent(VIP))
    adverts = stage.Adverts()
    check("audible with them", heard(VIP, 10))
    check("an answer may leave by the interface of a Backup", stage.answers(VIP, 10, 2, "-I", "10.8.0.2") >= 9)
    client.want(front, back)
    client.settled("back")
    for one in (adverts, stage.Adverts(source="10.8.0.1")):
        one.stop()
    check("each falls silent at its own time", falls_silent(VIP) and heard("10.8.0.100", 10))
    stop(net, client)
    run("ip", "link", "del", "eth2")


def test_guard_elsewhere():
    """Asked through another interface of the host, which may be on the same switch, for an address of eth0."""
    stage.cable("eth2", "eth3", "10.8.0")
    net, client = start()
    client.want(goal("registry", [VIP], guard_ns=GUARD_NS))
    check("guarded", client.until(lambda: client.status.get("registry", {}).get("guarded")))

    def is_told():
        client.want(partial=True)  # A keepalive, because the test can outlast the address's lifetime.
        run("ip", "-n", "peer", "neigh", "flush", "all")
        return stage.answers(VIP) == 1
    for interface, cable in (("eth3", ()), ("eth5", ("eth4", "eth5", "10.7.0"))):
        if cable:
            stage.cable(*cable)
        run("ip", "-n", "peer", "route", "replace", f"{VIP}/32", "dev", interface)
        adverts = stage.Adverts()
        wait_for(f"{interface}: a healthy holder answers there, too", is_told)
        adverts.stop()
        wait_for("one who is silent does not", lambda: not is_told())
        check("nor later", not any(is_told() for _ in range(5)))
    adverts = stage.Adverts()
    for interface in ("eth2", "eth4"):
        run("ip", "link", "del", interface)
    client.until(lambda: False, 0.5)
    check("interfaces come and go: nobody removed anything", client.status["registry"]["guard_rebuilt"] == 0 and
          client.status["registry"]["guarded"] and heard(VIP, 10), client.status["registry"])
    adverts.stop()
    stop(net, client)


def send_from_peer(frame):
    def make():
        out = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
        out.bind(("eth1", 0))
        return out
    with stage.in_peer(make) as out:
        out.send(frame)


def test_guard_forwarding():
    """A Backup discards what is sent to the virtual MAC address, or it would be forwarded twice. RFC 9568 6.4.2."""
    nobody = bytes.fromhex("020000000099")
    run("ip", "addr", "replace", "fd00:9::1/64", "dev", "eth0", "nodad")
    run("ip", "neigh", "replace", "fd00:9::99", "lladdr", nobody.hex(":"), "dev", "eth0", "nud", "permanent")
    run("sysctl", "-qw", "net.ipv6.conf.all.forwarding=1")
    packet = (bytes.fromhex("00005e000233") + mac_of("eth0") + bytes.fromhex("86dd6000000000003b40") +
              socket.inet_pton(socket.AF_INET6, "fd00:9::2") + socket.inet_pton(socket.AF_INET6, "fd00:9::99"))
    net, client = start()
    ear = Ear(0x86dd)

    def is_forwarded():
        send_from_peer(packet)
        return any(data[:6] == nobody for _, data in ear.frames(0.2))
    six = {"guard_ns": GUARD_NS, "virtual_mac": True}
    client.want(goal("six", ["fd00:9::100"], hold=False, **six))
    check("guarded", client.settled("six", hold=False) and client.until(lambda: client.status["six"]["guarded"]))
    wait_for("a Backup forwards nothing", lambda: not is_forwarded())
    check("nor later", not is_forwarded())
    adverts = stage.Adverts(family=10)
    client.want(goal("six", ["fd00:9::100"], **six))
    check("the Active one does", client.settled("six") and is_forwarded())
    adverts.stop()
    wait_for("not for longer than it advertises", lambda: not is_forwarded())
    run("sysctl", "-qw", "net.ipv6.conf.all.forwarding=0")
    ear.close()
    stop(net, client)


def test_guard_many():
    """More rules than their removal's events have room: it is our own all the same."""
    net, client = start()

    def want(guard_ns):
        client.want(*(goal(f"r{at}", [f"10.10.{at}.{of + 1}" for of in range(20)], hold=False, vrid=at + 1, guard_ns=guard_ns)
                      for at in range(255)))
    want(300_000_000)
    check("255 x 20: guarded", client.until(lambda: client.status.get("r254", {}).get("guarded")))
    want(400_000_000)
    chain = f"advert_4_255_{socket.if_nametoindex('eth0')}"
    wait_for("made anew", lambda: "timeout 400ms" in stage.nft("list", "chain", "netdev", "regha", chain))
    client.until(lambda: client.status["r254"]["guard_rebuilt"] > 0, 2)
    check("once, by nobody else", client.status["r254"]["guard_rebuilt"] == 0, client.status["r254"]["guard_rebuilt"])
    stop(net, client)
