# SPDX-License-Identifier: GPL-2.0-or-later
"""Outlier detection with its time limits.

The faults run one after the other, each in a new cluster, for about 12 minutes.
The case `harmless` takes ten minutes.
"""
import collections
import contextlib
import os
import signal
import socket
import threading
import time

import pytest

from lab import CLIENT, VIP
from node import Sampler
from scenario import require
from share_routed import Repeat, Routed, burst, chain, health, open_socket, served, stream
from sharing import PORT, Connection, states, wait_states
from waiting import wait_for

EJECTION_LIMIT_S, RETURN_LIMIT_S = 15, 120
HARMLESS_S = int(os.environ.get("REGHA_LAB_SECONDS", "600"))


class Faulty(Routed):
    addresses = (VIP,)


def limit_link(node, rate):
    node.run(*f"tc qdisc replace dev eth0 root tbf rate {rate} burst 32kb latency 100ms".split())


def no_route(cluster, node):
    return cluster.switch_rule(f"iifname {node.name} oifname client drop")


def early_drop(cluster, node):
    return cluster.rules([node], "ip", chain("prerouting", -450, f"tcp dport {PORT} tcp flags & syn != 0 drop"))


def loss(cluster, node):
    return cluster.switch_rule(f"iifname {node.name} numgen random mod 100 < 30 drop")


def client_loss(cluster, node):
    return cluster.switch_rule(f"iifname {node.name} oifname client numgen random mod 100 < 30 drop")


@contextlib.contextmanager
def slow_link(_, node):
    limit_link(node, "1mbit")
    yield
    limit_link(node, "100mbit")


def eject_and_readmit(cluster, fault, name, request=b"?"):
    bad, observer = cluster.node(name), cluster.node("n3")
    for node in cluster.nodes:
        limit_link(node, "100mbit")
    with stream(cluster.remote, request=request) as results:
        wait_for("ten seconds of traffic", lambda: served(results) >= 200, 60)
        with fault(cluster, bad):
            started = time.monotonic()
            wait_for("the ejection", lambda: f"{name} gets no load-balanced" in health(observer) and
                     states(observer)[name] != {"serves"}, 60, every=0.4)
            ejected_s = time.monotonic() - started
            cause = health(observer).partition('"both": ')[2][:60]
            wait_for("another Active node", lambda: cluster.holders() not in ([], [bad]), 30, every=0.2)
            before = collections.Counter(results)
            wait_for("30 s with the fault", lambda: time.monotonic() - started > ejected_s + 30, 60, every=0.5)
            meanwhile = results - before
        started = time.monotonic()
        wait_for("the readmission", lambda: f"{name} gets" not in health(observer) and
                 states(observer)[name] == {"serves"}, 2 * RETURN_LIMIT_S, every=1)
        returned_s = time.monotonic() - started
    others = [line for line in observer.log_text().splitlines() if "ejected" in line and f" {name}" not in
              line.replace("=", " ").replace('"', " ")]
    text = (f"ejected after {ejected_s:.1f} s ({cause}...); in the next 30 s {meanwhile.total() - served(meanwhile)} of "
            f"{meanwhile.total()} failed; full share {returned_s:.0f} s after the repair")
    require(ejected_s <= EJECTION_LIMIT_S and returned_s <= RETURN_LIMIT_S and not others, f"{text} {others}")
    return text


def one_handover(cluster):
    """The Active node fails and hands over. Then its successor fails, and must keep the address."""
    with stream(cluster.remote):
        with no_route(cluster, cluster.node("n1")):
            successor = wait_for("the handover", lambda: cluster.holders() not in ([], cluster.nodes[:1]) and
                                 cluster.wait_primary(other_than=cluster.nodes[0]), 60, every=0.3)
        with cluster.switch_rule(f"iifname {successor.name} oifname client tcp sport {PORT} drop"):
            wait_for("the second ejection", lambda: f"{successor.name} gets only a trial" in health(successor), 90, every=0.5)
            require(cluster.holders() == [successor], "the address moved twice in ten minutes")
    return f"n1 handed over to {successor.name}, which was ejected too and kept the address"


def retry_after_suspension(cluster):
    with cluster.rules(cluster.nodes, "ip", chain("postrouting", 0, "ip protocol tcp ip ttl set 64")):
        for node in cluster.nodes:
            wait_for("the suspension", lambda: "regha_share" not in node.run("nft", "list tables").stdout, 30, every=0.3)
    started = time.monotonic()
    wait_states(cluster.nodes)
    return f"all nodes serve {time.monotonic() - started:.0f} s after the rule was removed"


def active_receives_nothing(cluster):
    with cluster.switch_rule("oifname n1 drop"):
        wait_for("the hint", lambda: "policy.gateway" in health(cluster.node("n3")), 60, every=0.5)
    for node in cluster.nodes:
        node.run("sysctl", "-q", "net.ipv4.ping_group_range=0 2147483647")
    cluster.reload(policy=f'policy = {{ gateway = "{CLIENT}"; }};')
    wait_states(cluster.nodes)
    cluster.move_to(cluster.node("n1"))
    with cluster.switch_rule("oifname n1 drop"):
        cluster.wait_primary(60, other_than=cluster.node("n1"))
        results = burst(cluster.remote)
    require(served(results) == results.total(), f"{results}")
    return "health names policy.gateway; with it another node takes over and all connections are served"


class Starved(Routed):
    ports = (PORT, PORT + 1)
    interval = None


def starved(cluster):
    """regha-net of the Active node gets 3 % of a processor while a Backup loses packets."""
    active = cluster.nodes[0]
    pid, checks = active.pid_of("regha-net"), collections.Counter()
    meter = Sampler([pid])
    last = [meter.cpu_s(), time.monotonic()]

    def throttle():
        debt_s = (meter.cpu_s() - last[0]) / 0.03 - (time.monotonic() - last[1])
        last[:] = meter.cpu_s(), time.monotonic() + max(debt_s, 0)
        if debt_s > 0:
            os.kill(pid, signal.SIGSTOP)
            threading.Event().wait(min(debt_s, 0.4))
            os.kill(pid, signal.SIGCONT)
    with Repeat(50, throttle), loss(cluster, cluster.node("n4")):
        started, used_s = time.monotonic(), meter.cpu_s()
        wait_for("40 s", lambda: checks.update([bool(cluster.holders())]) or time.monotonic() - started > 40, 60, every=0.1)
    require(not checks[False], f"no node had the address in {checks[False]} of {checks.total()} checks")
    return f"the address was present in all {checks.total()} checks; regha-net used {meter.cpu_s() - used_s:.2f} s"


class Harmless(Faulty):
    """One port for each situation; the last one stays idle."""

    ports = listeners = (PORT, PORT + 1, PORT + 2, PORT + 3)


def slow_clients(cluster, stack):
    """Two clients with a slow link, and clients that read slowly, beside ordinary ones."""
    for number in (3, 4):
        machine = cluster.behind(cluster.client, f"slow{number}", number)
        cluster.client.run(*f"tc qdisc add dev slow{number} root tbf rate 500kbit burst 8kb latency 200ms".split())
        stack.enter_context(stream(machine, 1, request=b"#"))
    readers = collections.deque(maxlen=20)

    def read_slowly():
        readers.append(Connection(cluster.remote, VIP).socket)
        readers[-1].setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
        readers[-1].sendall(b"!")
        for reader in readers:
            reader.recv(4096)
    stack.enter_context(Repeat(1, read_slowly))


def large_client(cluster, stack):
    """One connection that fills its node's link."""
    for node in cluster.nodes:
        limit_link(node, "100mbit")
    connection = Connection(cluster.remote, VIP, PORT + 1)
    connection.socket.sendall(b"!")
    stack.enter_context(Repeat(1000, lambda: connection.read(1 << 20)))


def abandoned_handshakes(cluster, stack):
    machine, clients = cluster.behind(cluster.client, "mute", 5), collections.deque(maxlen=30)
    cluster.nft(machine, "table ip mute {\n" + chain("input", 0, "tcp flags == syn | ack drop") + "}\n")
    stack.enter_context(Repeat(20, lambda: clients.append(open_socket(machine, port=PORT + 2))))


def harmless(cluster):
    with contextlib.ExitStack() as stack:
        for situation in (slow_clients, large_client, abandoned_handshakes):
            situation(cluster, stack)
        results = [stack.enter_context(stream(cluster.remote, 10, port)) for port in cluster.ports[:3]]
        threading.Event().wait(HARMLESS_S)
    events = [line for node in cluster.nodes for line in node.log_text().splitlines()
              if "ejected" in line or "is suspended" in line]
    total = sum(results, collections.Counter())
    require(not events and served(total) > 0.99 * total.total(), f"{events[:3]} {total}")
    return f"no ejection in {HARMLESS_S} s; {served(total)} of {total.total()} ordinary connections were served"


CASES = {
    "no-route-back": (Faulty, eject_and_readmit, no_route, "n2"),
    "drop-before-conntrack": (Faulty, eject_and_readmit, early_drop, "n2"),
    "loss": (Faulty, eject_and_readmit, loss, "n2"),
    "loss-to-clients": (Faulty, eject_and_readmit, client_loss, "n2"),
    "loss-on-active": (Faulty, eject_and_readmit, loss, "n1"),
    "slow-link": (Faulty, eject_and_readmit, slow_link, "n2", b"#"),
    "one-handover": (Faulty, one_handover),
    "retry": (Faulty, retry_after_suspension),
    "active-receives-nothing": (Faulty, active_receives_nothing),
    "starved": (Starved, starved),
    "harmless": (Harmless, harmless),
}


@pytest.mark.long
@pytest.mark.parametrize("name", [pytest.param(name, marks=pytest.mark.cluster(make=make, fresh=True)) for name, (make, *_) in CASES.items()])
def test_case(cluster, name):
    _, function, *arguments = CASES[name]
    return function(cluster, *arguments)
