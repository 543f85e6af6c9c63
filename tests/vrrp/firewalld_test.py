# SPDX-License-Identifier: GPL-2.0-or-later
"""The guard beside firewalld: neither removes what is the other's, and the address answers all the while.

firewalld runs at the holder, with a bus of its own and a copy of its settings in which VRRP is allowed (without that it
drops adverts, whoever sends them). It is reloaded and changed, regha-net is killed and started again, the whole ruleset is
flushed, while a third host asks.
"""
import pathlib, shutil

import pytest

from vrrp.cases import Prober
from vrrp.lan import MS, now_ns

pytestmark = [pytest.mark.root, pytest.mark.plain, pytest.mark.needs("firewalld", "dbus-daemon")]
NODE_COUNT = 3
BUS = """<busconfig><type>session</type><listen>unix:path=/run/dbus/system_bus_socket</listen><auth>EXTERNAL</auth>
<policy context="default"><allow send_destination="*"/><allow receive_sender="*"/><allow own="*"/></policy></busconfig>
"""
ZONE = '<?xml version="1.0" encoding="utf-8"?>\n<zone><short>Public</short><protocol value="vrrp"/></zone>\n'
# firewalld lets no advert out while it reloads, for half a second or, on a busy machine, some: once there is a holder its
# adverts are that slow. With fast ones the other node takes over for the time, as it does with every VRRP.
INTERVAL_NS, GUARD_NS = 3000 * MS, 9000 * MS


def command(node, *words, check=True):
    """A command of firewalld, which waits for its bus for long if nobody is there."""
    return node.run("timeout", "20", "firewall-cmd", *words, check=check)


def start_firewalld(lan, node):
    settings = lan.folder / "firewalld"
    shutil.copytree("/etc/firewalld", settings, dirs_exist_ok=True)
    (settings / "zones").mkdir(exist_ok=True)
    (settings / "zones" / "public.xml").write_text(ZONE)
    (lan.folder / "bus.conf").write_text(BUS)
    node.run("mkdir", "-p", "/run/dbus")
    node.start("dbus-daemon", "--config-file", str(lan.folder / "bus.conf"), "--nofork", "--nopidfile")
    socket = pathlib.Path(f"/proc/{node.holder.pid}/root/run/dbus/system_bus_socket")
    lan.wait("a bus", socket.exists)
    run_firewalld(lan, node)


def run_firewalld(lan, node):
    node.start("firewalld", "--nofork", "--nopid", "--system-config", str(lan.folder / "firewalld"), "--log-target", "console")
    lan.wait("firewalld has its rules", lambda: "inet firewalld" in node.run("nft", "list", "tables").stdout, 60)
    lan.wait("firewalld runs", lambda: command(node, "--state", check=False).returncode == 0, 60)


def restart_firewalld(lan, node):
    """It cannot be reloaded where somebody has removed its table."""
    node.end("firewalld")
    run_firewalld(lan, node)


def start_pair(lan, one, two):
    for node, peer, priority in ((one, two, 150), (two, one, 140)):
        node.start_regha(priority, [peer.address])
        lan.wait("an active and its backup", lambda: one.state() == "active" and node.state() in ("active", "backup"))
    for node in (one, two):
        node.reghad.want(interval_ns=INTERVAL_NS, guard_ns=GUARD_NS)
    lan.wait("the address is guarded", lambda: one.has_vip() and in_force(one) and "timeout 9s" in guard_of(one))


def guard_of(node):
    return node.run("nft", "list", "table", "netdev", "regha", check=False).stdout


def in_force(node):
    table = guard_of(node)
    return "@alive_4_51 accept" in table and "elements" in table.partition("set guarding")[2].partition("}\n\n")[0]


def own_rules(node):
    return node.run("nft", "list", "table", "inet", "firewalld").stdout


def rebuilt(lan):
    return (lan.folder / "regha-net-1.log").read_text().count("another program removed the self-fencing nftables rules")


class Asking(Prober):
    def __init__(self, lan, asker, asked):
        super().__init__(lan, asker, asked)
        self.lan = lan
        lan.wait("it answers", lambda: self.count("icmp") > 20)

    def through(self, what, act):
        """What is lost while something is done; it answers again afterwards."""
        at = now_ns()
        act()
        self.lan.pump(0.5)
        self.lan.wait(f"{what}: it answers again", lambda: self.count("icmp", now_ns() - 300 * MS))
        asked, answered = (self.count(kind, at) for kind in ("asked", "icmp"))
        print(f"  {what}: {(now_ns() - at) / MS:.0f} ms, {asked} asked, {max(0, asked - answered)} lost", flush=True)
        assert answered * 4 >= asked * 3, f"{what}: {asked} asked, {answered} answered"


def kill_net(lan, node):
    said = lan.folder / f"regha-net-{node.number}.log"
    node.end("regha-net")
    before = said.read_text().count("self-fencing is enabled")
    node.start("regha-net")
    lan.wait("the guard is in force again", lambda: said.read_text().count("self-fencing is enabled") > before)


def test_guard_beside_firewalld(lan):
    one, two, three = lan.nodes
    start_firewalld(lan, one)
    start_pair(lan, one, two)
    before = own_rules(one)
    asking = Asking(lan, three, one)
    asking.through("nothing", lambda: lan.pump(0.5))
    asking.through("firewall-cmd --reload", lambda: command(one, "--reload"))
    assert in_force(one) and rebuilt(lan) == 0, "firewalld's reload touched the guard"
    assert own_rules(one) == before, "firewalld's rules after its reload"
    asking.through("firewall-cmd --add-port", lambda: command(one, "--add-port=5000/tcp"))
    assert "5000" in own_rules(one) and in_force(one) and rebuilt(lan) == 0
    changed = own_rules(one)
    asking.through("regha-net killed and started", lambda: kill_net(lan, one))
    assert own_rules(one) == changed, "regha-net touched firewalld's rules"
    asking.through("nft flush ruleset", lambda: one.run("nft", "flush", "ruleset"))
    lan.wait("the guard is put back", lambda: in_force(one) and rebuilt(lan) == 1)
    asking.through("firewalld started again", lambda: restart_firewalld(lan, one))
    assert own_rules(one) == before and in_force(one) and rebuilt(lan) == 1
    asking.stop()
    assert one.state() == "active" and two.state() == "backup", lan.describe()
    assert [move[1] for move in two.reghad.transitions].count("active") == 0, two.reghad.transitions
