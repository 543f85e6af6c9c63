# SPDX-License-Identifier: GPL-2.0-or-later
"""Shared ports on hosts with unusual settings. Each setting is run with and without sharing, and
sharing must serve at least as many connections. share_faults.py has the cases that take minutes.
"""
import collections
import contextlib
import pathlib

import pytest

from lab import ADDRESSES, CLIENT, VIP
from scenario import require
from share_routed import CLIENT_PORTS, REMOTE, Routed, ask_all, burst, chain, health, open_socket, served, stream
from sharing import PORT, VIP6, states, wait_states
from waiting import wait_for

BOUND_PORT = 7002


class Hosts(Routed):
    ports = (PORT, BOUND_PORT)
    listeners = (PORT, f"{VIP}:{BOUND_PORT}")
    interval = "500ms"

    def start_and_wait(self):
        """Measures every setting without sharing first."""
        self.configure(share=False)
        self.start()
        self.wait_primary(30)
        self.move_to(self.nodes[0])
        self.unshared = {}
        for setting in SETTINGS:
            with setting(self) as measure:
                self.unshared[setting] = measure()
        self.reload()
        wait_states(self.nodes)


pytestmark = pytest.mark.cluster(make=Hosts)


def both_families(cluster):
    return lambda: burst(cluster.remote) + burst(cluster.remote, address=VIP6)


@contextlib.contextmanager
def policy_routing(cluster):
    """Only a connection mark selects the route to the clients, and the reverse path filter is strict."""
    for node in cluster.nodes:
        cluster.ip(node, "link add admin up type veth peer name admin-peer", "link set admin-peer up",
                   "route replace default dev admin", f"route replace default via {CLIENT} table 7",
                   "route replace 192.0.2.0/24 dev eth0 table 7", "rule add pref 70 fwmark 2 lookup 7")
    marks = (chain("prerouting", -150, "iif eth0 ip protocol tcp meta mark set 2 ct mark set 2") +
             chain("output", -150, "ct mark 2 meta mark set 2", kind="route"))
    with cluster.rules(cluster.nodes, "ip", marks), cluster.sysctls(
            cluster.nodes, "net.ipv4.conf.all.rp_filter=1", "net.ipv4.conf.all.src_valid_mark=1"):
        yield lambda: burst(cluster.remote)
    for node in cluster.nodes:
        cluster.ip(node, "rule delete pref 70", f"route replace default via {CLIENT}", "link delete admin")


@contextlib.contextmanager
def untracked_syn_cookies(cluster):
    notrack = chain("prerouting", -300, f"tcp dport {PORT} notrack") + chain("output", -300, f"tcp sport {PORT} notrack")
    with cluster.rules(cluster.nodes, "inet", notrack), cluster.sysctls(cluster.nodes, "net.ipv4.tcp_syncookies=2"):
        yield both_families(cluster)


@contextlib.contextmanager
def synproxy(cluster):
    rules = (chain("prerouting", -300, f"iif eth0 tcp dport {PORT} tcp flags == syn notrack") +
             chain("input", 0, f"iif eth0 tcp dport {PORT} ct state untracked,invalid "
                   "synproxy mss 1440 wscale 7 sack-perm timestamp", "meta l4proto tcp ct state invalid drop"))
    with cluster.rules(cluster.nodes, "inet", rules), \
            cluster.sysctls(cluster.nodes, "net.netfilter.nf_conntrack_tcp_loose=0"):
        yield both_families(cluster)


@contextlib.contextmanager
def reused_client_ports(cluster):
    """The second connection from each port meets the conntrack entry of the first, which the client has reset."""
    def measure():
        endpoints = [(address, next(CLIENT_PORTS)) for address in (VIP, VIP6) for _ in range(30)]
        rounds = (ask_all([open_socket(cluster.remote, address, client_port=port) for address, port in endpoints])
                  for _ in range(2))
        return sum(rounds, collections.Counter())
    with cluster.rules(cluster.nodes, "inet", chain("input", 0, "meta l4proto tcp ct state invalid drop")):
        yield measure


@contextlib.contextmanager
def jumbo_frames(cluster):
    """On all hosts but the Active node. The upload would fit into one jumbo frame."""
    def set_mtu(mtu):
        for machine in (cluster.client, *cluster.nodes[1:]):
            cluster.ip(machine, f"link set eth0 mtu {mtu}")
            cluster.ip(cluster.switch, f"link set {machine.name} mtu {mtu}")

    def measure():
        for node in cluster.nodes[1:]:
            wait_for(f"{node.name} to lower the MSS", lambda: "regha_share" not in (
                rules := node.run("nft", "list ruleset").stdout) or "maxseg size set 1460" in rules, 30, every=0.3)
        return burst(cluster.client, request=bytes(4000) + b"?")
    set_mtu(9000)
    yield measure
    set_mtu(1500)


@contextlib.contextmanager
def high_client_ttl(cluster):
    """The packets arrive with the TTL that marks a copy between nodes."""
    with cluster.sysctls([cluster.remote], "net.ipv4.ip_default_ttl=190", "net.ipv6.conf.eth0.hop_limit=190"):
        yield both_families(cluster)


@contextlib.contextmanager
def second_interface(cluster):
    """The router sends to another interface of the Active node in the same subnet."""
    node, mac = cluster.nodes[0], "02:00:00:00:09:01"
    cluster.ip(cluster.switch, f"link add extra up master br0 type veth peer name eth1 address {mac} netns {node.pid}")
    cluster.ip(node, "link set eth1 up", "address add 192.0.2.61/24 dev eth1 metric 500")
    cluster.ip(cluster.client, f"neighbour replace {VIP} lladdr {mac} dev eth0")
    yield lambda: burst(cluster.remote)
    cluster.ip(cluster.switch, "link delete extra")
    cluster.ip(cluster.client, "neighbour flush dev eth0", f"neighbour replace {VIP} dev eth0 nud none",
               f"neighbour delete {VIP} dev eth0")
    for other in cluster.nodes[1:]:
        cluster.ip(other, "neighbour flush dev eth0")


@contextlib.contextmanager
def listener_on_the_vip(cluster):
    yield lambda: burst(cluster.remote, port=BOUND_PORT) + burst(cluster.nodes[1], 4, port=BOUND_PORT)


@contextlib.contextmanager
def ttl_set_in_postrouting(cluster):
    with cluster.rules(cluster.nodes, "ip", chain("postrouting", -150, "ip protocol tcp ip ttl set 64")):
        yield lambda: burst(cluster.remote)


@contextlib.contextmanager
def only_local_addresses(cluster):
    """Like ufw without the documented rule, so all Backups drop their connections."""
    with cluster.rules(cluster.nodes, "ip", chain("input", 0, f"tcp dport {PORT} fib daddr type != local drop")):
        yield lambda: burst(cluster.remote)


@contextlib.contextmanager
def ttl_filter(cluster):
    """Drops every load-balanced packet, on the Active node too."""
    with cluster.rules(cluster.nodes, "ip", chain("input", 0, f"tcp dport {PORT} ip ttl > 128 drop")):
        yield lambda: burst(cluster.remote)


# For each setting, None if all nodes must serve, or the reason for which sharing must be suspended.
SETTINGS = {policy_routing: None, untracked_syn_cookies: None, synproxy: None, reused_client_ports: None,
            jumbo_frames: None, high_client_ttl: None, listener_on_the_vip: None, second_interface: None,
            ttl_set_in_postrouting: "changes the TTL", only_local_addresses: "fail on most nodes",
            ttl_filter: "only if they bypass"}


def wait_suspended(cluster, reason):
    active = cluster.nodes[0]
    with stream(cluster.remote, 100):
        wait_for(f"health to report '{reason}'", lambda: reason in health(active), 60, every=0.3)
    wait_for("the port's rules to go", lambda: f"dport {PORT}" not in active.run(
        "sh", "-c", "ip -4 rule; nft list table ip regha_share; nft list table ip regha_share_owned",
        check=False).stdout, 30, every=0.1)


def resume(cluster):
    """A reload ends suspensions and ejections. It is repeated for a node that counts the fault only afterwards."""
    def all_serve():
        cluster.reload()
        seen = []
        wait_for("two more samples", lambda: seen.append(states(cluster.nodes[0])) or len(seen) > 8, 30, every=0.25)
        return all(each == {"serves"} for each in seen[-1].values())
    wait_for("all nodes to serve", all_serve, 60)
    wait_states(cluster.nodes)


@pytest.mark.parametrize("setting", SETTINGS)
def test_compare(cluster, setting):
    unshared, reason, results = cluster.unshared[setting], SETTINGS[setting], []
    require(served(unshared) == unshared.total(), f"the setting fails without sharing: {unshared}")

    def has_every_node_served():
        results.append(measure())
        require(served(results[-1]) >= served(unshared), f"with sharing {results[-1]}, without {unshared}")
        return reason or set(results[-1]) == set(ADDRESSES)
    with setting(cluster) as measure:
        if reason:
            wait_suspended(cluster, reason)
        wait_for("all nodes to serve", has_every_node_served, 30, every=0.3)
    if reason:
        require(set(results[-1]) == {"n1"}, f"the Active node does not serve alone: {results[-1]}")
        resume(cluster)
    return f"with sharing {dict(sorted(results[-1].items()))}, without {dict(unshared)}"


@contextlib.contextmanager
def resting(cluster, node):
    node.run("rm", "/tmp/serves")
    wait_states(cluster.nodes, **{node.name: "rests"})
    yield
    node.run("sh", "-c", "echo 0 >/tmp/serves")
    wait_states(cluster.nodes)


def require_same_nodes(clients, before):
    after = ask_all(clients)
    require(served(before) == len(clients) and after == before, f"first served by {before}, then by {after}")


def test_bound_listener_rests(cluster):
    clients = [open_socket(cluster.remote, port=BOUND_PORT) for _ in range(60)]
    before = ask_all(clients, keep_open=True)
    with resting(cluster, cluster.node("n2")):
        require_same_nodes(clients, before)


def test_banned_client(cluster):
    def count_ejections():
        return sum(node.log_text().count("ejected") + node.log_text().count("is suspended") for node in cluster.nodes)
    before, seen = count_ejections(), collections.Counter()
    with cluster.rules(cluster.nodes, "ip", chain("input", 0, f"ip saddr {REMOTE} drop")), \
            stream(cluster.remote, 40) as banned:
        wait_for("the banned client to time out", lambda: banned.total() >= 8, 30)
        wait_for("all nodes to serve", lambda: seen.update(burst(cluster.client)) or set(seen) >= set(ADDRESSES), 30)
    require(served(seen) == seen.total() and count_ejections() == before, f"{seen}; {health(cluster.nodes[0])}")


def test_half_open_sockets(cluster):
    """n2 keeps the request sockets of connections that other nodes have accepted, with unrelated sequence numbers."""
    n2 = cluster.node("n2")
    others = [node for node in cluster.nodes if node is not n2]
    with cluster.sysctls(others, "net.ipv4.tcp_syncookies=2"), \
            cluster.sysctls([n2], "net.netfilter.nf_conntrack_tcp_be_liberal=1"), \
            cluster.switch_rule(f"iifname n2 tcp sport {PORT} tcp flags == syn | ack drop"):
        clients = [open_socket(cluster.remote) for _ in range(28)]
        with resting(cluster, n2):
            before = ask_all(clients, keep_open=True)
        leftovers = len(n2.run("ss", "-Htn", "state", "syn-recv").stdout.splitlines())
        require_same_nodes(clients, before)
    return f"{leftovers} leftover sockets"


def test_no_loop(cluster):
    """The rule appears while all nodes are in the ring, and a closing connection is copied to the next node."""
    def count_packets():
        return sum(int(pathlib.Path(f"/proc/{node.pid}/net/dev").read_text().partition("eth0:")[2].split()[1])
                   for node in cluster.nodes)
    clients = [open_socket(cluster.remote) for _ in range(8)]
    ask_all(clients, keep_open=True)
    before = count_packets()
    with ttl_set_in_postrouting(cluster):
        for client in clients:
            client.close()
        wait_suspended(cluster, "changes the TTL")
    count = count_packets() - before
    resume(cluster)
    require(count < 40_000, f"{count} packets")
    return f"{count} packets until sharing was suspended"


def test_no_route_back(cluster):
    with cluster.switch_rule("iifname n2 oifname client drop"):
        with stream(cluster.remote, 60):
            for node in cluster.nodes:
                wait_for(f"{node.name} to name n2", lambda: 'n2 gets no load-balanced connections for port 7000 of virtual router "both": TCP handshakes'
                         in health(node), 60, every=0.3)
        results = burst(cluster.remote)
    require(served(results) == results.total(), f"{results}")
