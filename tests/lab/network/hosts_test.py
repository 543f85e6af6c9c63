# SPDX-License-Identifier: GPL-2.0-or-later
"""Hosts whose interfaces, firewalls and neighbours are not as they should be, seen from outside the programs."""
import select
import signal
import socket
import subprocess
import time

import pytest

import packets
from lab import ADDRESSES, VIP
from pair import SECONDS, ip, shown, wait_router, wait_said
from scenario import require
from waiting import wait_for

ARP = 0x0806
# The monotonic clock of regha-vrrp, without as many milliseconds as /media/lost has bytes.
GUEST_CLOCK = """\
#define _GNU_SOURCE
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
static void shift(struct timespec *time, int sign)
{
    struct stat lost;
    if (strcmp(program_invocation_short_name, "regha-vrrp") != 0 || stat("/media/lost", &lost) < 0)
        return;
    const long long ns = time->tv_sec * 1000000000LL + time->tv_nsec + sign * lost.st_size * 1000000LL;
    *time = (struct timespec){ns / 1000000000, ns % 1000000000};
}
int clock_gettime(clockid_t clock, struct timespec *time)
{
    const int result = (int)syscall(SYS_clock_gettime, clock, time);
    if (clock == CLOCK_MONOTONIC)
        shift(time, -1);
    return result;
}
int timerfd_settime(int fd, int flags, const struct itimerspec *when, struct itimerspec *old)
{
    struct itimerspec real = *when;
    if (real.it_value.tv_sec != 0)
        shift(&real.it_value, 1);
    return (int)syscall(SYS_timerfd_settime, fd, flags, &real, old);
}
"""


@pytest.mark.long
def test_own_macvlan(pair):
    """The address is in no network of the host but that of regha's own device."""
    address = "198.51.100.100"
    node = pair.begin(1, keys="virtual_mac = true;", address=f"{address}/24")
    pair.wait_primary(address=address)
    node.ctl("reload")
    require('interface = "eth0"' in node.ctl("show", "config").stdout, "after a reload the interface is not eth0")
    pair.wait_primary(address=address)


@pytest.mark.long
def test_late_network(pair):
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


def test_renamed(pair):
    node = pair.begin(1)
    ip(node, "link set eth0 down", "link set eth0 name lan0", "link set lan0 up")
    wait_router(node, interface="lan0", state="active")


@pytest.mark.long
def test_nobody_holds(pair):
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


@pytest.mark.long
def test_announcements(pair):
    """The Backup's firewall drops adverts, so it advertises without end."""
    pair.begin(interval="100ms")
    deafen(pair.nodes[1])
    wait_router(pair.nodes[1], state="active")
    with pair.client.inside_network():
        listener = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ARP))
    with listener:
        wait_for("fewer than five announcements a second",
                 lambda: count(listener, 3, lambda packet: packet[14:18] == socket.inet_aton(VIP)) < 15, SECONDS)


@pytest.mark.long
def test_why_not(pair):
    pair.configure('interface = "eth9";')
    node = pair.nodes[0]
    pair.start([node])
    wait_router(node, why_not="interface eth9 does not exist")
    ip(node, "link add eth9 type veth peer name end9", "link set eth9 up", "link set end9 up")
    return wait_said(node, "show health", "VRRP source address")


@pytest.mark.long
def test_alternative_name(pair):
    ip(pair.nodes[0], "link property add dev eth0 altname enp0s3")
    pair.begin(1, keys='interface = "enp0s3";')


@pytest.mark.long
def test_cloned_holder(pair):
    first, second = pair.nodes
    ip(second, "address flush dev eth0", f"address add {first.address}/24 dev eth0")
    pair.start()
    wait_said(first, "show health", f"another host also has this node's VIP {VIP}")
    return wait_said(first, "show health", f"{first.address} is used by two machines")


@pytest.mark.long
def test_cloned_backup(pair):
    """The clone holds nothing; it only looks for a neighbour."""
    pair.begin()
    backup = pair.nodes[1]
    ip(pair.client, f"address add {backup.address}/32 dev eth0")
    pair.client.spawn("ping", "-q", "-I", backup.address, "192.0.2.77")
    return wait_said(backup, "show health", f"{backup.address} is used by two machines")


@pytest.mark.long
def test_other_password(pair):
    """keepalived on the second node has none, so both hold the address."""
    pair.write("/etc/keepalived/keepalived.conf",
               f"vrrp_instance web {{\ninterface eth0\nvirtual_router_id 51\nvirtual_ipaddress {{\n{VIP}\n}}\n}}\n")
    keepalived = pair.nodes[1].spawn("keepalived", "--dont-fork")
    pair.wait_primary()
    node = pair.begin(1, interval="1s", keys='version = 2; legacy_password = "a";')
    wait_said(node, "show health", "for VRID 51: the password differs")
    require("well: " not in node.ctl("show", "health", check=False).stdout, "health is well while two hold the address")
    keepalived.stop()
    wait_for("the split brain to end", lambda: "advertisements are rejected" not in node.ctl("show", "health").stdout, SECONDS)


@pytest.mark.long
def test_dropped_mac(pair):
    first = pair.begin(keys="virtual_mac = true;")
    pair.nft(pair.switch, "add table bridge host; add chain bridge host ports { type filter hook forward priority 0; }; "
             "add rule bridge host ports ether saddr 00:00:5e:00:01:33 drop")
    return wait_said(first, "show health", "virtual_mac")


@pytest.mark.long
def test_age_of_state(pair):
    pair.configure('interface = "eth9";')
    begun = time.monotonic()
    pair.start(pair.nodes[:1])
    age_s = wait_for("an age", lambda: wait_router(pair.nodes[0], state="initialize")["state_seconds"], SECONDS)
    require(age_s <= time.monotonic() - begun, f"the state is {age_s:.0f} s old, older than regha")


def begin_with_guest(pair):
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", pair.shared / "clock.so"], input=GUEST_CLOCK, text=True, check=True)
    (pair.shared / "lost").touch()
    pair.write("/etc/ld.so.preload", "/media/clock.so\n", nodes=pair.nodes[:1])
    guest = pair.begin(keys="preempt = false;")
    wait_lasting(pair.nodes[1], 3)
    return guest, pair.nodes[1]


def wait_lasting(node, seconds):
    """The state in which it has been for so long."""
    return wait_for(f"a state of {node.name} that lasts", lambda: next(
        (row["state"] for row in shown(node, "routers") if row["state_seconds"] >= seconds), None), SECONDS, every=0.2)


def pause_until_replaced(pair, guest, other):
    guest.kill("regha-vrrp", signal.SIGSTOP)
    begun = time.monotonic()
    wait_router(other, state="active")
    wait_lasting(other, 0.5)
    (pair.shared / "lost").write_bytes(bytes(int(1000 * (time.monotonic() - begun))))
    guest.kill("regha-vrrp", signal.SIGCONT)


def require_named(guest, other):
    said = wait_said(guest, "show health", "this machine may have been paused")
    require("this machine was paused and its clock stopped" in guest.log_text(), "the journal does not name the standstill")
    require("this machine was paused and its clock stopped" not in other.log_text(), "the other node takes the standstill for its own")
    return said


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


@pytest.mark.long
def test_resignation_answered(pair):
    require_answers(pair, 50, 0)


@pytest.mark.long
def test_loser_answered(pair):
    require_answers(pair, 50, 50)


@pytest.mark.long
def test_early_resignation(pair):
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


@pytest.mark.long
def test_paused_guest(pair):
    """The holder has the higher priority, and its clock stands still with it. Packets wait for it."""
    guest, other = begin_with_guest(pair)
    pause_until_replaced(pair, guest, other)
    require(wait_lasting(other, 5) == "active" and pair.holders() == [other], "the guest took the address back")
    return require_named(guest, other)


@pytest.mark.long
def test_deaf_guest(pair):
    """No packet reaches it before it has advertised, and the higher priority wins."""
    guest, other = begin_with_guest(pair)
    guest.run("nft", "add table ip deaf; add chain ip deaf input { type filter hook input priority 0; policy drop; }; "
              "add chain ip deaf output { type filter hook output priority 0; }; add rule ip deaf output ip protocol udp drop")
    pause_until_replaced(pair, guest, other)
    wait_router(other, state="backup")
    guest.run("nft", "delete table ip deaf")
    said = require_named(guest, other)
    require("overslept" not in guest.log_text() and pair.wait_primary() is guest, "both gave the address up")
    return said
