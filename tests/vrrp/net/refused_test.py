#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""regha-net on a kernel that refuses one thing: it does all the rest, and says once what is missing.

refused_test.py REGHA_NET LIBRARY [TEST...]. LIBRARY is refusing.c. Needs root; skips (77) without.
"""
import collections, errno, os, pathlib, re, signal, socket, subprocess, sys
sys.path.insert(0, str(pathlib.Path(__file__).parent))
import selection
import stage
from stage import Client, Net, breaker_goal, find, goal, in_peer, ours, run, wait_for

VIP, PEER, PORT = "10.9.0.100", "10.9.0.2", 9000
LOG = pathlib.Path("/run/stage/log")
program, library = sys.argv[1:3]
failures = []


def check(what, truth, seen=""):
    print(f"  {'ok  ' if truth else 'FAIL'} {what} {seen}", flush=True)
    if not truth:
        failures.append(what)


def start(refused):
    LOG.write_text("")
    os.environ.update(LD_PRELOAD=library, REGHA_REFUSE=refused)
    net = Net(program, LOG)
    del os.environ["LD_PRELOAD"]
    return net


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
        words = [*prefix, "env", f"LD_PRELOAD={library}", f"REGHA_REFUSE={refused}", program, "--check-kernel"]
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
    check("it answers, though nobody advertises", wait_for(lambda: stage.answers(VIP)) is not None)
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

    def while_cut(condition):
        """A cut lasts less than a second after its goal."""
        return wait_for(lambda: reghad.want(breaker_goal((PEER, PORT, True))) or condition(), 5) is not None

    server = in_peer(lambda: socket.create_server((PEER, PORT), backlog=4096))
    net = start("destroy")
    client, reghad = Client(), Client(user=stage.USERS["regha"])
    client.want(goal("registry", [VIP]))
    check("the address is held", client.settled("registry") and ours(VIP))
    for _ in range(3):
        reghad.want(breaker_goal((PEER, PORT, False)))
        check("the circuit breaker works", reghad.until(lambda: reghad.breaker["supported"]), reghad.breaker)
        while not (there := connect()):  # what was cut before is so for another moment
            pass
        check("a new connection is refused", while_cut(lambda: connect() is None))
        check("one that was there is reset when it is used", while_cut(is_reset))
        there.close()
    check("said once", list(complaints().values()) == [1], complaints())
    server.close()
    stop(net, client, reghad)


tests = selection.by_names([test for name, test in globals().items() if name.startswith("test_")], sys.argv[3:])
stage.enter_namespaces()
for test in tests:
    print(test.__name__.removeprefix("test_"), flush=True)
    test()
if failures:
    print(LOG.read_text()[-6000:], f"{len(failures)} failed: {failures}")
sys.exit(bool(failures))
