# SPDX-License-Identifier: GPL-2.0-or-later
"""Version 2 with a password, and version 3 over IPv6, beside Debian's keepalived, in namespaces.

Spans are printed, not judged: only the order of things is.
"""
import socket

import pytest

from vrrp.cases import link_local, say, start_keepalived
from vrrp.lan import MS, now_ns

pytestmark = [pytest.mark.root, pytest.mark.sanitized]
NODE_COUNT = 2
PASSWORD = "authentication {{\n        auth_type PASS\n        auth_pass {}\n    }}"
IPV6_VIPS = ["fe80::100", "2001:db8::100"]

def has(node, vip):
    return f" {vip}/" in node.run("ip", "address", "show", "dev", "eth0").stdout

def change_hands(lan, ours, theirs, vip):
    """Each of both gives it to the other, and never both have it for good."""
    lan.wait("ours is active", lambda: ours.state() == "active" and has(ours, vip) and not has(theirs, vip))
    lan.pump(2)
    lan.wait("keepalived believes our adverts", lambda: ours.state() == "active" and not has(theirs, vip))
    at = now_ns()
    ours.reghad.want(candidate=False)
    lan.wait("keepalived has it", lambda: has(theirs, vip) and not has(ours, vip))
    say("keepalived took what we gave up, and it was seen, after", at, now_ns())
    lan.wait("its adverts are heard", lambda: ours.reghad.status["active"] is not None)
    ours.reghad.want(candidate=True, preempt=True)
    lan.wait("it is ours again", lambda: has(ours, vip) and not has(theirs, vip))
    ours.end("regha-vrrp")
    ours.end("regha-net")
    at = now_ns()
    lan.wait("keepalived took it from a dead one", lambda: has(theirs, vip))
    say("and from a dead one after", at, now_ns())

@pytest.mark.needs("keepalived")
def test_version_2_with_a_password(lan):
    """Who has the same password is heard by keepalived, and hears it."""
    ours, theirs = lan.nodes[:2]
    start_keepalived(lan, theirs, 100, PASSWORD.format("1111"), version=2, seconds=1)
    ours.start_regha(150, [], foreign=[theirs.address], version=2, password=b"1111", interval_ns=1000 * MS,
                     guard_ns=3000 * MS)
    change_hands(lan, ours, theirs, "192.0.2.100")

@pytest.mark.needs("keepalived")
def test_version_2_with_another_password(lan):
    """Each drops what the other says: both are active, and we say why."""
    ours, theirs = lan.nodes[:2]
    start_keepalived(lan, theirs, 100, PASSWORD.format("2222"), version=2, seconds=1)
    ours.start_regha(150, [], foreign=[theirs.address], version=2, password=b"Kq7wZx4J", interval_ns=1000 * MS,
                     guard_ns=3000 * MS)
    lan.wait("both are active", lambda: ours.state() == "active" and has(theirs, "192.0.2.100"))
    lan.wait("it is in the log", lambda: "reason=authentication" in lan.logs())
    assert "Kq7wZx4J" not in lan.logs(), "the password is in a log"

@pytest.mark.needs("keepalived")
def test_over_ipv6(lan):
    """The link-local address first, and all of them change hands; who is not listed is not heard."""
    ours, theirs = lan.nodes[:2]
    own, foreign = link_local(lan, ours), link_local(lan, theirs)
    start_keepalived(lan, theirs, 100, instances=[[f"{vip}/128" for vip in IPV6_VIPS]])
    ours.start_regha(150, [], family=socket.AF_INET6, source=own, foreign=[foreign],
                     addresses=IPV6_VIPS, preempt=True)
    change_hands(lan, ours, theirs, "2001:db8::100")

@pytest.mark.needs("keepalived")
def test_over_ipv6_without_link_local(lan):
    """keepalived was given a global address alone, and drops adverts that name more: ours name no more than its own."""
    ours, theirs = lan.nodes[:2]
    start_keepalived(lan, theirs, 100, instances=[["2001:db8::100/128"]])
    ours.start_regha(150, [], family=socket.AF_INET6, source=link_local(lan, ours), foreign=[link_local(lan, theirs)],
                     addresses=["fe80::200:5eff:fe00:233", "2001:db8::100"], preempt=True)
    change_hands(lan, ours, theirs, "2001:db8::100")

@pytest.mark.needs("keepalived")
def test_resumed_without_link_local(lan):
    """A regha-vrrp that is killed and back goes on in the form that keepalived believes."""
    ours, theirs = lan.nodes[:2]
    def times():
        return (lan.folder / f"keepalived-{theirs.number}.log").read_text().count("Entering MASTER STATE")
    start_keepalived(lan, theirs, 100, instances=[["2001:db8::100/128"]], seconds=1)
    lan.wait("keepalived has it", lambda: has(theirs, "2001:db8::100"))
    ours.start_regha(150, [], family=socket.AF_INET6, source=link_local(lan, ours), foreign=[link_local(lan, theirs)],
                     addresses=["fe80::200:5eff:fe00:233", "2001:db8::100"], preempt=True, interval_ns=1000 * MS, guard_ns=3000 * MS)
    lan.wait("ours is active", lambda: ours.state() == "active" and not has(theirs, "2001:db8::100"))
    before = times()
    ours.end("regha-vrrp")
    ours.start("regha-vrrp")
    lan.wait("resumed", lambda: ours.state() == "active")
    assert ours.last()[2] == "resumed", ours.last()
    lan.pump(6)
    assert times() == before and not has(theirs, "2001:db8::100"), "keepalived took it"

def test_over_ipv6_from_the_named_address(lan):
    """Of two link-local addresses adverts come from the one that others know us by."""
    ours, theirs = lan.nodes[:2]
    named, other = link_local(lan, ours), link_local(lan, theirs)
    rest = {"family": socket.AF_INET6, "addresses": IPV6_VIPS, "preempt": True}
    ours.run("ip", "address", "add", "fe80::beef/64", "dev", "eth0", "nodad")
    try:
        theirs.start_regha(100, [named], source=other, **rest)
        lan.wait("the lesser one is active", lambda: theirs.state() == "active")
        ours.start_regha(150, [other], source=named, **rest)
        lan.wait("the better one is heard", lambda: (ours.state(), theirs.state()) == ("active", "backup"))
        lan.wait("it is known", lambda: theirs.reghad.status["active"] == named)
    finally:
        ours.run("ip", "address", "del", "fe80::beef/64", "dev", "eth0")
