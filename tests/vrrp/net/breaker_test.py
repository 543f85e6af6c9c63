# SPDX-License-Identifier: GPL-2.0-or-later
"""The circuit breaker of regha-net on a real kernel, with real connections, local and forwarded."""
import errno, os, pathlib, signal, socket, threading, time

import pytest

from paths import PROGRAMS
from processes import run
from vrrp.net import stage
from vrrp.net.stage import LOG, Client, Net, breaker_goal, check, in_peer, nft
from waiting import wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.sanitized, pytest.mark.usefixtures("peer", "box", "on_stage")]
PEER, PORT, OTHER = "10.9.0.2", 9000, 9001
OPEN, CLOSED = breaker_goal((PEER, PORT, True)), breaker_goal((PEER, PORT, False))


def listen(address, port, family=socket.AF_INET):
    server = socket.socket(family, socket.SOCK_STREAM)
    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    server.bind((address, port))
    server.listen(4096)
    return server


@pytest.fixture(scope="module")
def peer(namespaces):
    """Somebody who listens on both ports, and accepts nothing: the kernel does that for him."""
    with in_peer(lambda: listen("0.0.0.0", PORT)), in_peer(lambda: listen("0.0.0.0", OTHER)):
        yield


@pytest.fixture(scope="module")
def box(namespaces):
    """A network behind this host, as containers have it."""
    run("ip", "netns", "add", "box")
    run("ip", "link", "add", "box0", "type", "veth", "peer", "name", "eth0", "netns", "box")
    for command in ("addr add 10.9.1.1/24 dev box0", "link set box0 up", "-n box addr add 10.9.1.2/24 dev eth0",
                    "-n box link set eth0 up", "-n box route add default via 10.9.1.1",
                    "-n peer route add 10.9.1.0/24 via 10.9.0.1"):
        run("ip", *command.split())
    pathlib.Path("/proc/sys/net/ipv4/ip_forward").write_text("1")


def in_box(make):
    return stage.in_namespace("box", make)


def connect(port=PORT, address=PEER, seconds=2):
    return socket.create_connection((address, port), timeout=seconds)


def attempt(port=PORT, seconds=2):
    """The errno of a connection, 0 if it succeeds, and the milliseconds it took."""
    at = time.monotonic()
    try:
        connect(port, seconds=seconds).close()
        code = 0
    except TimeoutError:
        code = errno.ETIMEDOUT
    except OSError as failed:
        code = failed.errno
    return code, 1000 * (time.monotonic() - at)


def end_of(connection, seconds=5):
    """What a read of it ends with: an errno, or None if it goes on."""
    connection.settimeout(seconds)
    try:
        return 0 if connection.recv(1) == b"" else None
    except TimeoutError:
        return None
    except OSError as failed:
        return failed.errno


def told(connection, words):
    """What saying something ends with; who was told already cannot even say it."""
    try:
        connection.send(words)
    except OSError as failed:
        return failed.errno
    return end_of(connection)


class Kept:
    """A goal that is said again and again, as reghad does: what is cut is so for less than a second after it was said."""

    def __init__(self, client, goal, every=0.2):
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.say, args=(client, goal, every), daemon=True)
        self.thread.start()

    def say(self, client, goal, every):
        while not self.over.is_set():
            client.want(goal)
            time.sleep(every)

    def end(self):
        self.over.set()
        self.thread.join()


def start():
    net = Net(PROGRAMS / "regha-net", LOG)
    return net, Client(user=stage.USERS["regha"])


def stop(net, client):
    client.close()
    net.kill(signal.SIGTERM)
    check("SIGTERM ends it with status 0", net.wait() == 0)
    check("and leaves no table", "regha_breaker" not in nft("list", "tables"))


def seen(client, key=(PEER, PORT)):
    return client.breaker["peers"].get(key, {})


def test_watched():
    net, client = start()
    check("reghad is told of it at once", client.breaker == {"supported": 0, "error": 0, "peers": {}}, client.breaker)
    check("with nothing to watch there is no table", "regha_breaker" not in nft("list", "tables"))
    held = [connect(), connect(), connect(OTHER)]
    client.want(CLOSED)
    check("it works here", client.until(lambda: client.breaker["supported"]), client.breaker)
    check("sockets are counted by port", seen(client) == {"open": 0, "sockets": 2, "forwarded": 0, "destroyed": 0}, seen(client))
    check("nothing is cut", attempt()[0] == 0)
    client.want()
    check("no peers any more: no table", client.until(lambda: not client.breaker["peers"]) and
          "regha_breaker" not in nft("list", "tables"))
    for one in held:
        one.close()
    stop(net, client)


def test_cut():
    net, client = start()
    client.want(CLOSED)
    client.until(lambda: client.breaker["supported"])  # the first rules of a machine load modules
    there, other = connect(), connect(OTHER)
    server = listen("0.0.0.0", PORT)
    theirs = in_peer(lambda: socket.create_connection(("10.9.0.1", PORT), timeout=2))
    ours = server.accept()[0]
    os.seteuid(stage.USERS["regha"])
    probe = connect()
    os.seteuid(0)
    at = time.monotonic()
    keep = Kept(client, OPEN)
    ended = end_of(there)
    check("an established connection is reset", ended in (errno.ECONNABORTED, errno.ECONNRESET),
          f"{errno.errorcode.get(ended, ended)} after {1000 * (time.monotonic() - at):.1f} ms")
    check("so is one that the peer made to that port", end_of(ours) in (errno.ECONNABORTED, errno.ECONNRESET))
    check("and the peer is told", end_of(theirs) == errno.ECONNRESET)
    code, took = attempt()
    check("a new one is refused at once", code == errno.ECONNREFUSED, f"{code} after {took:.1f} ms")
    check("another port is another matter", end_of(other, 0.1) is None and attempt(OTHER)[0] == 0)
    check("reghad's connection goes on", end_of(probe, 0.1) is None)
    os.seteuid(stage.USERS["regha"])
    code, _ = attempt()
    os.seteuid(0)
    check("and its probe passes", code == 0)
    check("all of it is told", client.until(lambda: seen(client).get("open")) and seen(client)["sockets"] == 2 and
          seen(client)["destroyed"] == 2, seen(client))
    keep.end()
    client.want(CLOSED)
    check("closed: told", client.until(lambda: not seen(client).get("open")), seen(client))
    code, took = attempt()
    check("and connections pass", code == 0, f"{code} after {took:.1f} ms")
    for one in (there, other, theirs, ours, probe, server):
        one.close()
    stop(net, client)


def test_mapped():
    """A program that listens on IPv6 for both has IPv4 peers under mapped addresses."""
    net, client = start()
    server = listen("::", PORT, socket.AF_INET6)
    theirs = in_peer(lambda: socket.create_connection(("10.9.0.1", PORT), timeout=2))
    ours = server.accept()[0]
    client.want(OPEN)
    check("a mapped address is the same peer", end_of(ours) in (errno.ECONNABORTED, errno.ECONNRESET))
    for one in (theirs, ours, server):
        one.close()
    stop(net, client)


def test_ipv6():
    run("ip", "-n", "peer", "addr", "add", "fd00:9::2/64", "dev", "eth1", "nodad")
    run("ip", "addr", "add", "fd00:9::1/64", "dev", "eth0", "nodad")
    net, client = start()
    server = in_peer(lambda: listen("fd00:9::2", 9002, socket.AF_INET6))
    there = connect(9002, "fd00:9::2")
    keep = Kept(client, breaker_goal(("fd00:9::2", 9002, True)))
    check("IPv6: established is reset", end_of(there) in (errno.ECONNABORTED, errno.ECONNRESET))
    try:
        connect(9002, "fd00:9::2")
        code = 0
    except OSError as failed:
        code = failed.errno
    check("IPv6: new is refused", code == errno.ECONNREFUSED, code)
    keep.end()
    for one in (there, server):
        one.close()
    stop(net, client)


def test_forwarded():
    net, client = start()
    client.want(breaker_goal(("10.9.0.77", PORT, False), (PEER, PORT, False)))  # it is not the first one
    client.until(lambda: client.breaker["supported"])
    there = in_box(connect)
    keep = Kept(client, breaker_goal(("10.9.0.77", PORT, False), (PEER, PORT, True)))
    check("that others connect through here is known", client.until(lambda: seen(client).get("forwarded")), seen(client))
    check("which is no socket of ours", seen(client)["sockets"] == 0 and seen(client)["destroyed"] == 0)
    check("a forwarded connection is reset", told(there, b"x") == errno.ECONNRESET)
    code, took = in_box(attempt)
    check("a new one at once", code == errno.ECONNREFUSED, f"{code} after {took:.1f} ms")
    keep.end()
    client.want(CLOSED)
    client.until(lambda: not seen(client).get("open"))
    check("closed: it passes", in_box(attempt)[0] == 0)
    there.close()
    stop(net, client)


def masquerade():
    """As for a published port: the peer knows those behind this host by this host's address."""
    nft("add table ip published")
    nft("add chain ip published out { type nat hook postrouting priority 100; }")
    nft('add rule ip published out ip saddr 10.9.1.2 oifname "eth0" masquerade')
    nft("add chain ip published in { type nat hook prerouting priority -100; }")
    nft("add rule ip published in ip daddr 10.9.0.1 tcp dport 9000 dnat to 10.9.1.2")


def test_forwarded_idle():
    """Who waits for an answer, and sends nothing, is told at once: routed, masqueraded, and connected to by the peer."""
    for published in (False, True):
        if published:
            masquerade()
        net, client = start()
        client.want(CLOSED)
        client.until(lambda: client.breaker["supported"])
        server = in_box(lambda: listen("10.9.1.2", PORT))
        waiting, other = in_box(connect), in_box(lambda: connect(OTHER))
        theirs = in_peer(lambda: connect(address="10.9.0.1" if published else "10.9.1.2"))
        accepted = server.accept()[0]
        accepted.send(b"x")
        check("works", end_of(theirs) is None)
        run("ip", "-n", "peer", "link", "set", "eth1", "down")
        client.want(OPEN)
        at = time.monotonic()
        for who, one in (("who asked the peer", waiting), ("whom the peer asked", accepted)):
            ended = end_of(one, 5)
            check(f"{who} is reset while it waits, {'published' if published else 'routed'}", ended == errno.ECONNRESET,
                  f"{errno.errorcode.get(ended, ended)} after {1000 * (time.monotonic() - at):.1f} ms")
        check("another port is another matter", end_of(other, 0.1) is None)
        run("ip", "-n", "peer", "link", "set", "eth1", "up")
        run("ip", "-n", "peer", "route", "add", "10.9.1.0/24", "via", "10.9.0.1")  # went with the link
        for one in (waiting, other, theirs, accepted, server):
            one.close()
        stop(net, client)
    nft("delete table ip published")


def test_forwarded_idle_ipv6():
    for command in ("-n peer addr add fd00:9::2/64 dev eth1 nodad", "addr add fd00:9::1/64 dev eth0 nodad",
                    "addr add fd00:91::1/64 dev box0 nodad", "-n box addr add fd00:91::2/64 dev eth0 nodad",
                    "-n box route add default via fd00:91::1", "-n peer route add fd00:91::/64 via fd00:9::1"):
        run("ip", *command.replace(" add ", " replace ").split())
    pathlib.Path("/proc/sys/net/ipv6/conf/all/forwarding").write_text("1")
    # Whoever has no link-local address yet asks for no neighbour on behalf of others.
    wait_for("no address is tentative", lambda: not any(run("ip", *where, "-6", "addr", "show", "tentative").stdout
                                                        for where in ((), ("-n", "peer"), ("-n", "box"))))
    net, client = start()
    client.want(breaker_goal(("fd00:9::2", 9003, False)))
    client.until(lambda: client.breaker["supported"])
    server = in_peer(lambda: listen("fd00:9::2", 9003, socket.AF_INET6))
    waiting = in_box(lambda: connect(9003, "fd00:9::2", 20))
    client.want(breaker_goal(("fd00:9::2", 9003, True)))
    check("IPv6: who waits is reset", end_of(waiting, 5) == errno.ECONNRESET)
    for one in (waiting, server):
        one.close()
    stop(net, client)


def test_forwarded_older():
    """A connection of the peer's that was there before the table was, and idle since, is reset when it is used."""
    server = in_box(lambda: listen("10.9.1.2", PORT))
    theirs = in_peer(lambda: connect(address="10.9.1.2"))
    ours = server.accept()[0]
    net, client = start()
    client.want(CLOSED)
    client.until(lambda: client.breaker["supported"])
    run("ip", "-n", "peer", "link", "set", "eth1", "down")
    keep = Kept(client, OPEN)
    client.until(lambda: seen(client).get("open"))
    ours.send(b"y")
    check("older than the table: made by the peer", end_of(ours, 4) == errno.ECONNRESET)
    keep.end()
    run("ip", "-n", "peer", "link", "set", "eth1", "up")
    run("ip", "-n", "peer", "route", "add", "10.9.1.0/24", "via", "10.9.0.1")
    for one in (server, theirs, ours):
        one.close()
    stop(net, client)


def test_forwarded_back():
    """What the peer itself connected to behind this host: the connections of before are reset, new ones are not."""
    net, client = start()
    client.want(CLOSED)
    client.until(lambda: client.breaker["supported"])
    server = in_box(lambda: listen("10.9.1.2", PORT))
    reach = lambda: in_peer(lambda: connect(address="10.9.1.2"))
    waiting, sending = reach(), reach()
    answering, quiet = server.accept()[0], server.accept()[0]
    for one in (answering, quiet):
        one.send(b"x")
    check("both work", end_of(waiting) is None and end_of(sending) is None)
    keep = Kept(client, OPEN)
    client.until(lambda: seen(client).get("open"))
    check("who answers the peer is told", told(answering, b"y") == errno.ECONNRESET)
    check("the peer is told when it sends", told(sending, b"z") == errno.ECONNRESET)
    new = reach()
    there = server.accept()[0]
    there.send(b"n")
    check("a new connection of the peer works while it is cut", end_of(new) is None)
    keep.end()
    for one in (waiting, sending, answering, quiet, new, there, server):
        one.close()
    stop(net, client)


def test_refreshed():
    """What is cut stays cut over hundreds of refreshments, and nothing gets through between."""
    net, client = start()
    client.want(OPEN)
    client.until(lambda: client.breaker["peers"] and seen(client).get("open"))
    keep = Kept(client, OPEN, 0.004)
    end, codes = time.monotonic() + 3, {}
    while time.monotonic() < end:
        code = attempt()[0]
        codes[code] = codes.get(code, 0) + 1
    keep.end()
    check("no gap", set(codes) == {errno.ECONNREFUSED}, codes)
    check("destroyed once, not again", client.until(lambda: seen(client).get("open")) and seen(client)["destroyed"] == 0)
    stop(net, client)


def test_ends_by_itself():
    net, client = start()
    for what, silence, revive in (
            ("regha-net stands still", lambda: net.kill(signal.SIGSTOP), lambda: net.kill(signal.SIGCONT)),
            ("reghad says nothing more", lambda: None, lambda: None),
            ("regha-net is killed", lambda: net.kill(signal.SIGKILL), lambda: None)):
        at = time.monotonic()
        client.want(OPEN)
        check(f"{what}: cut before", client.until(lambda: seen(client).get("open")) and attempt()[0] != 0)
        silence()
        wait_for(f"{what}: it ends by itself", lambda: attempt()[0] == 0)
        took = time.monotonic() - at
        check(f"{what}: not too early", took > 0.5, f"{took:.2f} s after the last goal")
        revive()
        if "kill" not in what:
            check(f"{what}: and that is told", client.until(lambda: not seen(client).get("open")))
    net.wait()
    client.close()
    net, client = start()
    client.want(OPEN)
    client.until(lambda: seen(client).get("open"))
    client.close()
    wait_for("reghad is gone: it ends by itself", lambda: attempt()[0] == 0)
    stop(net, client)


def test_flushed():
    net, client = start()
    client.want(OPEN)
    client.until(lambda: seen(client).get("open"))
    for what, command in (("the ruleset is flushed", ("flush", "ruleset")),
                          ("the table is deleted", ("delete", "table", "inet", "regha_breaker"))):
        client.want(OPEN)
        nft(*command)
        wait_for(f"{what}: put back", lambda: "@cut_4" in nft("list", "ruleset"))
        client.want(OPEN)
        wait_for("with what was cut", lambda: attempt()[0] == errno.ECONNREFUSED)
    nft("flush", "ruleset")
    wait_for("put back once more", lambda: "@cut_4" in nft("list", "ruleset"))
    wait_for("and is not prolonged by that", lambda: attempt()[0] == 0)
    stop(net, client)


def test_limits():
    net, client = start()
    server = listen("127.0.0.1", PORT)
    own = listen("10.9.0.1", PORT)
    client.want(breaker_goal(("127.0.0.1", PORT, True), ("10.9.0.1", PORT, True), ("::1", PORT, True)))
    check("told", client.until(lambda: len(client.breaker["peers"]) == 3), client.breaker)
    check("loopback never", not seen(client, ("127.0.0.1", PORT)).get("open") and not seen(client, ("::1", PORT))["open"])
    connect(PORT, "127.0.0.1").close()
    connect(PORT, "10.9.0.1").close()
    check("nor an address of this host", True)
    client.close()
    vrrp = Client(user=stage.USERS["regha-vrrp"])
    check("regha-vrrp is not told", vrrp.breaker is None)
    vrrp.want(OPEN)
    time.sleep(0.3)
    check("and may not want it", attempt()[0] == 0)
    vrrp.close()
    client = Client(user=stage.USERS["regha"])
    client.want(OPEN, stage.goal("registry", ["10.9.0.100"]))
    time.sleep(0.3)
    check("a set of two kinds changes nothing", attempt()[0] == 0 and not stage.find("10.9.0.100"))
    for one in (server, own):
        one.close()
    stop(net, client)
