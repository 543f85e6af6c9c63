# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-net on a kernel that refuses one thing: it does all the rest, and says once what is missing.

The preloaded library of refusing.c does the refusing.
"""
import collections, errno, os, re, signal, socket, subprocess
from unittest import mock

import pytest

from paths import BUILD, PROGRAMS
from processes import run
from vrrp.net import stage
from vrrp.net.stage import LOG, Client, Net, breaker_goal, check, find, goal, in_peer, ours
from waiting import wait_for

pytestmark = [pytest.mark.isolated("net", "pid"), pytest.mark.plain, pytest.mark.usefixtures("plain_build", "on_stage")]
VIP, PEER, PORT = "10.9.0.100", "10.9.0.2", 9000
PROGRAM, LIBRARY = PROGRAMS / "regha-net", BUILD / "tests/vrrp/net/librefusing.so"


def start(refused):
    with mock.patch.dict(os.environ, LD_PRELOAD=str(LIBRARY), REGHA_REFUSE=refused):
        return Net(PROGRAM, LOG)


def stop(net, *clients):
    for client in clients:
        client.close()
    net.kill(signal.SIGTERM)
    check("SIGTERM ends it with status 0", net.wait() == 0 and not find(VIP))


def complaints():
    """How often each sentence was said that is more than information, but for the cuts that were asked for."""
    said = re.findall(r"^(?:warning|err) regha-net: (.*?)(?: \w+=|$)", LOG.read_text(), re.M)
    return collections.Counter(words for words in said if not words.startswith(("circuit breaker open", "circuit breaker closed")))


def test_kernel_check():
    def missing(refused, *prefix):
        words = [*prefix, "env", f"LD_PRELOAD={LIBRARY}", f"REGHA_REFUSE={refused}", PROGRAM, "--check-kernel"]
        return subprocess.check_output(words, text=True).splitlines()

    check("nothing is missing", not (lines := missing("")), lines)
    for lines, text in ((missing("egress"), "boot Linux 5.16"), (missing("dup"), "no load balancing"),
                        (missing("", "setpriv", "--bounding-set=-net_admin"), "lacks nftables"),
                        (missing("", "setarch", "--uname-2.6"), "needs 4.18")):
        check(text, len(lines) == 1 and text in lines[0], lines)
    check("no table is left", "regha_check" not in subprocess.check_output(["nft", "list", "tables"], text=True))


def test_egress():
    net = start("egress")
    client = Client()
    client.want(goal("registry", [VIP], guard_ns=300_000_000))
    check("the address is held", client.settled("registry") and ours(VIP))
    wait_for("it answers, though nobody advertises", lambda: stage.answers(VIP))
    check("it is not guarded, and that is told", not client.status["registry"]["guarded"])
    check("so that it has a short lifetime", find(VIP)["valid"] in (2, 3), find(VIP))
    for at in range(3):
        run("ip", "link", "add", f"more{at}", "type", "veth", "peer", "name", f"peer{at}")
        client.want(goal("registry", [VIP], guard_ns=300_000_000 + at))
        client.until(lambda: False, 1)
    check("it stays", ours(VIP) and not client.status["registry"]["restored"])
    client.want(goal("registry", [VIP], hold=False, guard_ns=300_000_000))
    check("released", client.settled("registry", hold=False) and not find(VIP))
    check("said once", list(complaints().values()) == [1], complaints())
    stop(net, client)


def test_dup():
    net = start("dup")
    client, reghad = Client(), Client(stage.USERS["regha"])
    client.want(goal("registry", [VIP]))
    for here in (True, False, True):
        reghad.shares.clear()
        reghad.want(stage.share_goal(VIP, PORT, PEER, here))
        check("that is told", reghad.until(lambda: reghad.shares == {4: stage.SHARE_NO_RULES}), reghad.shares)
    with socket.create_server(("", PORT)):
        check("the holder serves alone", client.settled("registry") and in_peer(
            lambda: socket.create_connection((VIP, PORT), timeout=30)))
    check("said once for each table", list(complaints().values()) == [1, 1], complaints())
    stop(net, client, reghad)


def test_destroy():
    def connect():
        try:
            return socket.create_connection((PEER, PORT), timeout=5)
        except (ConnectionRefusedError, ConnectionResetError):  # the cut may begin within the handshake
            return None

    def is_reset():
        try:
            there.send(b"x")
            return there.recv(1) is None
        except TimeoutError:
            return False
        except OSError as failed:
            return failed.errno == errno.ECONNRESET

    def while_cut(what, condition):
        """A cut lasts less than a second after its goal."""
        wait_for(what, lambda: reghad.want(breaker_goal((PEER, PORT, True))) or condition(), 5)

    server = in_peer(lambda: socket.create_server((PEER, PORT), backlog=4096))
    net = start("destroy")
    client, reghad = Client(), Client(user=stage.USERS["regha"])
    client.want(goal("registry", [VIP]))
    check("the address is held", client.settled("registry") and ours(VIP))
    for _ in range(3):
        reghad.want(breaker_goal((PEER, PORT, False)))
        check("the circuit breaker works", reghad.until(lambda: reghad.breaker["supported"]), reghad.breaker)
        there = wait_for("the end of the last cut", connect)
        while_cut("a new connection is refused", lambda: connect() is None)
        while_cut("one that was there is reset when it is used", is_reset)
        there.close()
    check("said once", list(complaints().values()) == [1], complaints())
    server.close()
    stop(net, client, reghad)
