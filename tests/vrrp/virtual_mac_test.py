# SPDX-License-Identifier: GPL-2.0-or-later
"""Virtual MAC addresses from end to end: clients never learn another one, and nothing is left behind."""
import re, signal, socket, subprocess, time

import pytest

from vrrp import cases
from vrrp.cases import Prober, has_moved, link_local, mac_of, say, start_keepalived
from vrrp.lan import MS, die_with_parent, now_ns

pytestmark = [pytest.mark.root, pytest.mark.sanitized]
NODE_COUNT = 3
MAC, MAC_IPV6 = "00:00:5e:00:01:33", "00:00:5e:00:02:33"
GUARD_NS, PATIENCE_NS = 300 * MS, 1000 * MS
IPV6_VIPS = ["fe80::100", "fd00:db8::100"]


def start_pair(lan, **changes):
    return cases.start_pair(lan, **{"virtual_mac": True, **changes})


def devices(node):
    return re.findall(r"^\d+: (rg\d-[^@:]+)", node.run("ip", "-o", "link", "show").stdout, re.M)


def sysctls(node):
    return [node.run("cat", f"/proc/sys/net/ipv4/conf/eth0/{name}").stdout.strip()
            for name in ("arp_ignore", "arp_announce")]


def learnt(client, vip):
    found = re.search(r"lladdr (\S+)", client.run("ip", "neigh", "show", vip).stdout)
    return found and found[1]


def ping(client, vip, count=1):
    return client.run("ping", "-n", "-c", str(count), "-i", "0.05", "-W", "1", vip, check=False).returncode == 0


class Capture:
    """What a third host hears of VRRP and ARP, promiscuously: [(source MAC, line)]."""
    def __init__(self, lan, node, expression):
        self.path = lan.folder / f"capture-{time.monotonic_ns()}"
        self.lan = lan
        self.process = subprocess.Popen(
            ["nsenter", "-t", str(node.holder.pid), "-n", "tcpdump", "-l", "-n", "-e", "--immediate-mode", "-i", "eth0", expression],
            stdout=open(self.path, "wb"), stderr=subprocess.STDOUT, preexec_fn=die_with_parent)
        lan.helpers.append(self.process)
        lan.wait("tcpdump listens", lambda: "listening on" in self.path.read_text())

    def stop(self):
        """When two more adverts are written, and with them all that came before."""
        adverts = self.path.read_text().count("VRRPv")
        self.lan.wait("tcpdump writes adverts", lambda: self.path.read_text().count("VRRPv") >= adverts + 2)
        self.process.terminate()
        self.process.wait()
        return [(line.split()[1], line) for line in self.path.read_text().splitlines() if line[2:3] == ":"]


def test_failover(lan):
    """A client that has learnt the address keeps its MAC, whoever has it, and pings never stop for long."""
    active, backup = start_pair(lan)
    client = lan.nodes[2]
    capture = Capture(lan, client, "arp or proto 112")
    lan.wait("it answers", lambda: ping(client, lan.vip))
    assert learnt(client, lan.vip) == MAC, learnt(client, lan.vip)
    for _ in range(2):
        assert active.end("regha-vrrp", signal.SIGTERM) == 0
        lan.wait("moved", lambda: has_moved(active, backup))
        assert learnt(client, lan.vip) == MAC
        at = now_ns()
        lan.wait("it answers again", lambda: ping(client, lan.vip))
        say("answers, after that was seen, after", at, now_ns())
        client.run("ip", "neigh", "flush", "dev", "eth0")
        lan.wait("it answers who asks anew", lambda: ping(client, lan.vip))
        assert learnt(client, lan.vip) == MAC, learnt(client, lan.vip)
        active.start("regha-vrrp")
        lan.wait("it listens", lambda: active.state() == "backup")
        active, backup = backup, active
    # Nobody asks in the name of the address with another MAC.
    active.run("ping", "-c", "1", "-W", "1", "-I", lan.vip, client.address, check=False)
    active.run("ip", "neigh", "flush", "dev", "eth0")
    active.run("ping", "-c", "1", "-W", "1", "-I", lan.vip, client.address, check=False)
    heard = capture.stop()
    adverts = {mac for mac, line in heard if "VRRP" in line}
    assert adverts == {MAC}, adverts
    said = {mac for mac, line in heard if "Request who-has" in line and f"tell {lan.vip}" in line or f"Reply {lan.vip} " in line}
    assert said == {MAC}, said
    for node in (active, backup):
        other = [line for mac, line in heard if f"Reply {node.address} is-at {MAC}" in line]
        assert not other, other


def test_stops_clean(lan):
    """An orderly end leaves neither device nor sysctl; nor does a kill, once a start wants neither."""
    active, backup = start_pair(lan)
    assert sysctls(active) == sysctls(backup) == ["1", "2"], (sysctls(active), sysctls(backup))
    assert len(devices(active)) == len(devices(backup)) == 1
    for program in ("regha-vrrp", "regha-net"):
        assert backup.end(program, signal.SIGTERM) == 0
    assert sysctls(backup) == ["0", "0"] and not devices(backup), (sysctls(backup), devices(backup))
    for program in ("regha-vrrp", "regha-net"):
        active.end(program)
    assert sysctls(active) == ["1", "2"] and devices(active)
    active.reghad.goal["virtual_mac"] = False
    for program in ("regha-net", "regha-vrrp"):
        active.start(program)
    lan.wait("as they were", lambda: sysctls(active) == ["0", "0"] and not devices(active))
    lan.wait("active without", lambda: active.state() == "active" and active.has_vip())
    assert active.run("ls", "/run/regha/net").stdout.split() == ["goals.sock"]


def test_killed_and_kept(lan):
    """kill -9 of all, at once back: the device stays the same one, and nobody else notices."""
    active, backup = start_pair(lan, **cases.FOR_A_SLOW_START)
    before, number = list(backup.reghad.transitions), active.run("ip", "-o", "link").stdout.split(devices(active)[0])[0][-4:]
    for program in ("regha-vrrp", "regha-net"):
        active.end(program)
    for program in ("regha-net", "regha-vrrp"):
        active.start(program)
    lan.wait("resumed", lambda: active.state() == "active")
    assert active.last()[2] == "resumed", active.last()
    lan.pump(cases.SLOW_TAKEOVER_S)
    assert active.run("ip", "-o", "link").stdout.split(devices(active)[0])[0][-4:] == number
    assert backup.reghad.transitions == before, backup.reghad.transitions


def test_removed_by_hand(lan):
    """The device is removed, or down, or loses its sysctls: it is made again, with the address."""
    active, backup = start_pair(lan)
    client = lan.nodes[2]
    device = devices(active)[0]
    active.run("ip", "link", "del", device)
    lan.wait("it is back", lambda: active.has_vip() and active.state() == "active" and ping(client, lan.vip))
    assert devices(active) == [device]
    active.run("ip", "link", "set", device, "down")
    lan.wait("it is up", lambda: active.has_vip() and ping(client, lan.vip))
    assert learnt(client, lan.vip) == MAC


def test_switched(lan):
    """A reload turns it off and on; a leftover goes; what is left is what is wanted."""
    active, backup = start_pair(lan, virtual_mac=False)
    client = lan.nodes[2]
    for on in (True, False):
        for node in (active, backup):
            node.reghad.want(virtual_mac=on)
        lan.wait("switched", lambda: (len(devices(active)), len(devices(backup))) == (on, on) and
                 active.has_vip() + backup.has_vip() == 1)
        holder = active if active.state() == "active" else backup
        lan.wait("it answers", lambda: ping(client, lan.vip) and
                 learnt(client, lan.vip) == (MAC if on else mac_of(holder)))
    lan.wait("the sysctls are as they were", lambda: sysctls(active) == sysctls(backup) == ["0", "0"])


def test_unicast(lan):
    """Adverts to neighbours are from the interface; the address is not."""
    capture = Capture(lan, lan.nodes[0], "proto 112")
    active, backup = start_pair(lan, transport=1)
    client = lan.nodes[2]
    lan.wait("it answers", lambda: ping(client, lan.vip))
    assert learnt(client, lan.vip) == MAC
    assert MAC not in {mac for mac, _ in capture.stop()}
    active.end("regha-vrrp", signal.SIGTERM)
    lan.wait("moved", lambda: backup.state() == "active" and backup.has_vip() and ping(client, lan.vip))


def test_ipv6(lan):
    """IPv6: from the link-local address of the interface and the virtual MAC; the address moves with it."""
    active, backup = cases.start_ipv6_pair(lan, IPV6_VIPS, virtual_mac=True)
    client = lan.nodes[2]
    client.run("ip", "address", "add", "fd00:db8::3/64", "dev", "eth0", "nodad", check=False)
    capture = Capture(lan, client, "ip6 proto 112")
    lan.wait("it answers", lambda: ping(client, "fd00:db8::100"))
    assert learnt(client, "fd00:db8::100") == MAC_IPV6, learnt(client, "fd00:db8::100")
    active.end("regha-vrrp", signal.SIGTERM)
    lan.wait("moved", lambda: backup.state() == "active" and ping(client, "fd00:db8::100"))
    assert learnt(client, "fd00:db8::100") == MAC_IPV6
    adverts = capture.stop()
    assert {mac for mac, _ in adverts} == {MAC_IPV6}, adverts
    shown = backup.run("ip", "-6", "-o", "address", "show", "dev", devices(backup)[0]).stdout
    assert len(shown.splitlines()) == 2, shown
    answers_link_local(lan, backup, client)


def answers_link_local(lan, holder, client):
    """Neighbours with link-local addresses are answered, by a router if the interface is one, whatever was done to the device."""
    def answers():
        return ping(client, "fe80::100%eth0")
    def is_router():
        client.run("ip", "neigh", "flush", "dev", "eth0")
        return answers() and " router " in client.run("ip", "-6", "neigh", "show", "fe80::100").stdout
    lan.wait("the link-local address answers", answers)
    holder.run("ip", "link", "set", devices(holder)[0], "down")
    lan.wait("it answers again", answers)
    for forwards in (1, 0):
        holder.run("sh", "-c", f"echo {forwards} >/proc/sys/net/ipv6/conf/eth0/forwarding")
        lan.wait(f"forwarding is {forwards}", lambda: is_router() == bool(forwards))


def test_guarded(lan):
    """regha-vrrp stands still: neither device nor interface says anything in the address's name."""
    active, backup = start_pair(lan)
    prober = Prober(lan, lan.nodes[2], active, MAC)
    lan.wait("it is asked", lambda: prober.count("asked") > 20)
    backup.end("regha-vrrp")
    lan.wait("it answers and advertises", lambda: prober.count("icmp") > 20 and prober.count("advert"))
    active.processes["regha-vrrp"].send_signal(signal.SIGSTOP)
    at = now_ns()
    lan.wait("it is asked for long enough", lambda: prober.count("asked", at + 2 * PATIENCE_NS))
    seen = prober.stop()
    adverts = [when for kind, when in seen if kind == "advert"]
    said = [when for kind, when in seen if kind in ("arp", "icmp", "other")]
    assert adverts and said and active.has_vip()
    print(f"    last answer {(max(said) - max(adverts)) / MS:.0f} ms after the last advert", flush=True)
    assert max(said) - max(adverts) <= GUARD_NS + PATIENCE_NS
    active.processes["regha-vrrp"].send_signal(signal.SIGCONT)


def keepalived(lan, more, version=3, families=(4,)):
    """Both ways: it wins, it goes, it is back, in each family; clients follow."""
    us, them, client = lan.nodes[:3]
    interval_ns = (1000 if version == 2 else 100) * MS
    own, foreign = link_local(lan, us), link_local(lan, them)
    client.run("ip", "address", "add", "fd00:db8::3/64", "dev", "eth0", "nodad", check=False)
    for node in (us, them):
        node.run("ip", "address", "add", f"fd00:db8::{node.number}/64", "dev", "eth0", "nodad", check=False)
    def start():
        vips = {4: [f"{lan.vip}/32"], 6: [f"{vip}/128" for vip in IPV6_VIPS]}
        start_keepalived(lan, them, 200, more, [vips[family] for family in families], version, 1 if version == 2 else 0.1)
    start()
    us.start_regha(150, [], foreign=[them.address], virtual_mac=True, version=version, interval_ns=interval_ns, guard_ns=3 * interval_ns)
    if 6 in families:
        us.reghad.more = [dict(us.reghad.goal, name="registry6", family=socket.AF_INET6, source=own, foreign=[foreign],
                               addresses=IPV6_VIPS)]
    macs = {lan.vip: MAC, **({vip: MAC_IPV6 for vip in IPV6_VIPS} if 6 in families else {})}
    def has(node, vip):
        return f" {vip}/" in node.run("ip", "address", "show").stdout
    def goes_to(winner, loser):
        lan.wait("it has moved", lambda: set(us.reghad.states.values()) == {"active" if winner is us else "backup"} and
                 all(has(winner, vip) and not has(loser, vip) for vip in macs))
        for vip, mac in macs.items():
            zone = "%eth0" if vip.startswith("fe80") else ""
            lan.wait(f"{vip} answers", lambda: ping(client, vip + zone))
            # A keepalived that asks for the client does so from its interface, whatever MAC address its own is.
            assert winner is them or learnt(client, vip) == mac, (vip, learnt(client, vip))
    goes_to(them, us)
    lan.wait("it is followed", lambda: us.reghad.status["active"] == them.address)
    them.end("keepalived", signal.SIGTERM)
    goes_to(us, them)
    start()
    goes_to(them, us)
    assert us.last()[2] == "preempted", us.last()


@pytest.mark.needs("keepalived")
def test_keepalived_with(lan):
    keepalived(lan, "use_vmac", families=(4, 6))


@pytest.mark.needs("keepalived")
def test_keepalived_without(lan):
    keepalived(lan, "", families=(4, 6))


@pytest.mark.needs("keepalived")
def test_keepalived_2_with(lan):
    keepalived(lan, "use_vmac", version=2)
