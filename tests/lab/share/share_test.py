# SPDX-License-Identifier: GPL-2.0-or-later
"""A port that every node serves, in both families: where connections go, and what becomes of them."""
import collections
import concurrent.futures
import contextlib
import re
import socket
import time

import pytest

from lab import ADDRESSES, CLIENT, VIP
from node import DAEMONS
from scenario import require
from sharing import OTHER_PORT, VIP6, Connection, Sharing, Talk, connect, ipv6_of, new_clients, wait_states
from waiting import LabError, wait_for

IP_MTU_DISCOVER = 10  # 0: routers may cut its packets into fragments
STRICT_NAT = """table inet strict {
    chain forward { type filter hook forward priority 0; ct state invalid drop; }
    chain nat { type nat hook postrouting priority 100; oifname eth0 masquerade; }
}
"""

pytestmark = pytest.mark.cluster(make=Sharing)


def count(cluster, address=VIP, times=200):
    return collections.Counter(Connection(cluster.client, address).node for _ in range(times))


def wait_spread(cluster, is_right, address=VIP):
    """A frame that is late takes a node's share away for a moment, and the hash is a die."""
    seen = []
    wait_for(f"the right shares at {address}", lambda: seen.append(count(cluster, address)) or is_right(seen[-1])
             or len(seen) == 20, 60)
    require(is_right(seen[-1]) and all(set(each) <= set(ADDRESSES) for each in seen), f"at {address}: {seen[-3:]}")
    return dict(sorted(seen[-1].items()))


def wait_only(cluster, *names):
    for address in (VIP, VIP6):
        wait_spread(cluster, lambda seen: set(seen) == set(names), address)


def reload(cluster, **options):
    cluster.configure(**options)
    for node in cluster.nodes:
        node.ctl("reload")


def tables(node):
    return node.run("nft", "list", "tables").stdout.count("regha_share")


def moves(cluster):
    return sum(node.metric("regha_vrrp_transitions_total") for node in cluster.nodes)


def test_spread(cluster):
    even = [wait_spread(cluster, lambda seen: all(seen[name] > 30 for name in ADDRESSES), address)
            for address in (VIP, VIP6)]
    for node in cluster.nodes:
        wait_for(f"the counters of {node.name}", lambda: node.metric("regha_share_connections_total", family="ipv6")
                 >= even[1][node.name] and node.metric("regha_share_sent_bytes_total") > 0, 30, every=0.2)
    reload(cluster, weights={"n1": 0, "n2": 100, "n3": 50, "n4": 50})
    weighted = wait_spread(cluster, lambda seen: seen["n1"] == 0 and 85 < seen["n2"] < 115 and len(seen) == 3)
    reload(cluster)
    wait_states(cluster.nodes)
    return f"{even[0]}; with weights 0, 100, 50, 50: {weighted}"


def test_others_stay(cluster):
    """Other ports are the holder's, for the nodes, too; and no other node answers ARP or solicitations."""
    cluster.move_to(cluster.node("n1"))
    before = moves(cluster)
    cluster.nft(cluster.switch, f"""table bridge count {{ chain in {{ type filter hook prerouting priority 0
        iifname != n1 arp saddr ip {VIP} counter
        iifname != n1 ip6 saddr {VIP6} meta l4proto ipv6-icmp counter; }}; }}\n""")
    for machine in (cluster.client, *cluster.nodes):
        cluster.ip(machine, "neigh flush all")
    connect(cluster.client)
    found = {Connection(machine, address, OTHER_PORT).node for machine in (cluster.client, *cluster.nodes)
             for address in (VIP, VIP6)}
    counted = cluster.switch.run("nft", "list table bridge count").stdout
    cluster.switch.run("nft", "delete table bridge count")
    if moves(cluster) != before:  # this machine stood still
        return test_others_stay(cluster)
    require(found == {"n1"}, f"another port is answered by {found}")
    require(counted.count("packets 0 ") == 2, f"other nodes speak in the name of the address: {counted}")
    return None


def test_stay(cluster):
    n1, n2, n3, _ = cluster.nodes
    connections = connect(cluster.client) + connect(cluster.behind(n2, "inner", 3), ["n2"], 1)
    for node in cluster.nodes:
        connections += connect(node, [node.name], 1)
    with Talk(connections) as talk:
        for node in (*cluster.nodes[1:], n1):
            cluster.move_to(node)
            talk.goes_on(f"a move to {node.name}")
        n1.run("rm", "/tmp/serves")
        wait_states(cluster.nodes, n1="rests")
        wait_only(cluster, "n2", "n3", "n4")
        connections += connect(cluster.client, ["n2", "n3", "n4"]) + connect(n1, ["n2"], 1)
        talk.goes_on("a holder that does not serve")
        n1.run("sh", "-c", "echo 0 >/tmp/serves")
        wait_states(cluster.nodes)
        talk.goes_on("a node that joins")
        for node in (n1, n3):
            node.run("nft", "flush ruleset")
            node.ctl("reload")
            wait_for("the tables", lambda: tables(node) == 4, 30)
            talk.goes_on(f"a flush of the ruleset of {node.name}")
        for daemon in DAEMONS:
            for node, (_, pid) in [(node, node.kill(daemon)) for node in cluster.nodes]:
                node.wait_pid(daemon, other_than=pid)
            wait_for("the tables", lambda: all(tables(node) == 4 for node in cluster.nodes), 30)
            wait_states(cluster.nodes)
            talk.goes_on(f"kill -9 of {daemon} on all nodes")
    return f"{len(connections)} connections, each asked {talk.rounds} times"


def test_from_a_resting_node(cluster):
    """Its programs and containers are served by other nodes. The address moves to it, away, and back again."""
    n1, n2, n3, n4 = cluster.nodes
    for node, number in ((n2, 4), (n4, 5)):
        others = [name for name in ADDRESSES if name != node.name]
        box = cluster.behind(node, f"guest{number}", number)
        cluster.nft(node, STRICT_NAT.replace("oifname eth0 masquerade", f"iifname {box.name} masquerade random"))
        cluster.move_to(n1)
        node.run("rm", "/tmp/serves")
        wait_states(cluster.nodes, **{node.name: "rests"})
        pushes, pulls, talkers = (connect(node, names, 1) + connect(box, names, 1) for names in (["n1"], ["n3"], others))
        with Talk(talkers) as talk:
            for at, holder in enumerate((node, n1, node)):
                cluster.move_to(holder)
                talk.goes_on(f"a move to {holder.name}")
                for push in pushes:
                    push.socket.sendall(bytes(1_000_000))
                    require(push.ask() == "n1", f"an upload of {push.what} was cut")
                if at == 0:
                    node.run("sh", "-c", "echo 0 >/tmp/serves")
                    wait_states(cluster.nodes)
        if node is n4:
            n3.power_off()
            ends = [(pull.what, end) for pull in pulls if (end := pull.read(1)) != "FIN"]
            cluster.revive(n3)
            wait_states(cluster.nodes)
            require(not ends, f"when n3 lost power: {ends}")
        node.run("nft", "delete table inet strict")


def test_flooded(cluster):
    """A switch that has forgotten where the nodes are shows each frame to all of them, also to the bridge of n3."""
    def is_quiet():
        cluster.move_to(cluster.node("n1"))
        at_switch(cluster, f"iifname n3 ip saddr {CLIENT} ip ttl < 180 counter")
        require(set(count(cluster, times=40)) <= set(ADDRESSES), "connections were cut")
        return "packets 0 " in cluster.switch.run("nft", "list table bridge partition").stdout

    cluster.ip(cluster.switch, "link set br0 type bridge ageing_time 0")
    try:
        wait_for("n3 to pass on nothing that is for others", is_quiet, 30, every=0.5)
    finally:
        cluster.ip(cluster.switch, "link set br0 type bridge ageing_time 30000")


def test_no_listener(cluster):
    """A service that restarts is gone before any probe can tell."""
    node = cluster.node("n2")
    cluster.services["n2"].stop()
    wait_only(cluster, "n1", "n3", "n4")
    cluster.serve(node, node)


def wait_counted(cluster, node):
    """Until reghad has judged the counters of all connections so far."""
    for _ in range(2):
        before = node.metric("regha_share_connections_total", family="ipv6")
        wait_for("the counters", lambda: count(cluster, VIP6, 4) and node.metric("regha_share_connections_total", family="ipv6") > before, 30, every=0.2)


def test_no_firewall(cluster):
    """n2 answers by a second interface, and the container of n4 refuses: neither is a firewall's silence."""
    n2, n4 = cluster.node("n2"), cluster.node("n4")
    n2.run("sysctl", "-q", "net.ipv4.conf.all.rp_filter=2", "net.ipv4.conf.default.arp_ignore=1",
           "net.ipv4.conf.default.arp_announce=2")
    cluster.ip(n2, "link add side link eth0 up type macvlan", "address add 192.0.2.52/32 dev side", f"route add {CLIENT} dev side")
    cluster.nft(n4, "table ip closed { chain in { type nat hook prerouting priority -101; fib daddr type local tcp dport 7000 dnat to 198.51.100.2:1; }; }\n")
    seen = collections.Counter()

    def have_both_answered():
        try:
            seen[Connection(cluster.client, VIP).node] += 1
        except LabError as error:
            seen["refused"] += "refused" in str(error)
        return min(seen["n2"], seen["refused"]) > 5
    for node in (n2, n4):
        wait_counted(cluster, node)
    wait_for("answers of both", have_both_answered, 30, every=0.002)
    n4.run("nft", "delete table ip closed")
    cluster.ip(n2, "link delete side")
    n2.run("sysctl", "-q", "net.ipv4.conf.all.rp_filter=1")
    for node in (n2, n4):
        wait_counted(cluster, node)
        require("a firewall may be dropping" not in node.log_text(), f"{node.name} blames its firewall")


def test_drained(cluster):
    """It waits for a client that is slow, and not for one that is gone."""
    node = cluster.node("n2")
    pull, gone = connect(cluster.client, ["n2"], 1)
    at_switch(cluster, f"oifname client ip6 nexthdr tcp tcp dport {gone.socket.getsockname()[1]} drop")
    gone.socket.sendall(b"!")
    pull.socket.sendall(b"!")
    drain = node.spawn("reghactl", "drain")
    wait_states(cluster.nodes, n2="rests")
    wait_only(cluster, "n1", "n3", "n4")
    wait_for("more than a quiet node takes", lambda: all(
        row["state_seconds"] > 4 for row in node.ctl_json("show", "shares") if row["node"] == "n2"), 30, every=0.2)
    require(drain.poll() is None, "drain did not wait for the connection")
    require(pull.read(20_000_000) is None, "the connection was cut")
    pull.socket.close()
    require(drain.wait(60) == 0, "drain failed")
    cluster.heal()
    node.ctl("ready")
    wait_states(cluster.nodes)


def far_client(cluster):
    """Behind NAT, a firewall that drops what is invalid, and a link with an MTU of 1300 that it does not know of."""
    if not hasattr(cluster, "far"):
        cluster.far = cluster.behind(cluster.client, "far", 2, mtu=1300)
        cluster.nft(cluster.client, STRICT_NAT)
    return cluster.far


def test_small_mtu(cluster):
    for pull in connect(far_client(cluster), each=1):
        pull.socket.sendall(b"!")
        require((end := pull.read(1_000_000)) is None, f"{pull.what} at {pull.node}: {end}")
    for name in ("n1", "n2", "n3"):
        require("mtu 1300" in cluster.node(name).run("ip", "route", "get", CLIENT).stdout, f"{name} was not told")
    cluster.ip(cluster.client, f"route add {VIP} dev eth0 mtu lock 700")
    for push in connect(far_client(cluster), each=1)[:len(ADDRESSES)]:
        push.socket.setsockopt(socket.IPPROTO_IP, IP_MTU_DISCOVER, 0)
        push.socket.sendall(bytes(1200))
        require(push.ask() == push.node, f"fragments do not reach {push.node}")
    cluster.ip(cluster.client, f"route delete {VIP}")


def power_off(cluster, node):
    others = [each for each in cluster.nodes if each is not node]
    pulls = connect(cluster.client, [node.name], 2) + connect(far_client(cluster), [node.name], 2)
    pushes = connect(cluster.client, [node.name], 1)
    with Talk(connect(cluster.client, [each.name for each in others])) as talk:
        begun = time.monotonic()
        node.power_off()
        for push in pushes:
            push.socket.sendall(bytes(5000))
        ends = collections.Counter(pull.read(1) for pull in pulls)
        seconds = time.monotonic() - begun
        require(set(ends) == {"FIN"}, f"clients that wait for {node.name} saw {ends}")
        require(Connection(cluster.client, VIP).node in ADDRESSES, "no node takes a connection after the FIN")
        wait_for("resets for clients that send", lambda: all(
            push.ask() in ("ConnectionResetError", "BrokenPipeError") for push in pushes), 30)
        talk.goes_on(f"the end of {node.name}")
        wait_states(others, **{node.name: "lost"})
        wait_for("the cost in the metrics", lambda: others[0].metric("regha_share_lost_connections", node=node.name)
                 >= len(pulls), 30, every=0.2)
        cluster.revive(node)
        wait_states(cluster.nodes)
        talk.goes_on(f"the return of {node.name}")
    return seconds


def test_lost(cluster):
    cluster.move_to(cluster.node("n1"))
    other, holder = power_off(cluster, cluster.node("n2")), power_off(cluster, cluster.node("n1"))
    return f"its clients had their FIN after {other:.1f} s; those of the holder after {holder:.1f} s"


def at_switch(cluster, rules):
    cluster.nft(cluster.switch, "table bridge partition\ndelete table bridge partition\n"
                f"table bridge partition {{ chain forward {{ type filter hook forward priority 0\n{rules}\n}}; }}\n")


def direct_client(cluster, address, node):
    """Sets the client's neighbour entry for the address."""
    mac = node.run("ip", "-br", "link", "show", "br0" if node.name == "n3" else "eth0").stdout.split()[2]
    cluster.ip(cluster.client, f"neigh replace {address} lladdr {mac} dev eth0")


def test_backup_serves_while_no_node_has_a_share(cluster):
    """The client still sends to a Backup, as after a failover. n4 serves through its port mapping."""
    cluster.move_to(cluster.node("n1"))
    for node in cluster.nodes:
        node.run("rm", "/tmp/serves")
    wait_states(cluster.nodes, **dict.fromkeys(ADDRESSES, "rests"))
    try:
        for name in ("n2", "n3", "n4"):
            for address in (VIP, VIP6):
                direct_client(cluster, address, cluster.node(name))
                wait_for(f"{name} alone at {address}", lambda: count(cluster, address, 20) == {name: 20}, 30)
    finally:
        cluster.ip(cluster.client, "neigh flush dev eth0 nud all")
        for node in cluster.nodes:
            node.run("sh", "-c", "echo 0 >/tmp/serves")
    wait_states(cluster.nodes)


def test_two_holders(cluster):
    """The client reaches both sides."""
    at_switch(cluster, "iifname { n1, n2 } oifname { n3, n4 } drop\niifname { n3, n4 } oifname { n1, n2 } drop\n"
              "iifname != client tcp dport 7000 tcp flags == syn jump handed\n}\n"
              f"chain handed {{\nip saddr != {CLIENT} return\nip6 saddr != {ipv6_of(CLIENT)} return\ncounter")
    wait_states(cluster.nodes[:2], n3="lost", n4="lost")
    wait_states(cluster.nodes[2:], n1="lost", n2="lost")
    wait_for("two holders", lambda: len(cluster.holders()) == 2, 30)
    asked = 0
    for side in (cluster.nodes[:2], cluster.nodes[2:]):
        # A holder solicits from the virtual address, and an entry set by hand would not follow it.
        for address, node in ((VIP, side[1]), (VIP6, next(each for each in side if each.holds_vip()))):
            direct_client(cluster, address, node)
        seen = count(cluster, VIP, 100) + count(cluster, VIP6, 100)
        asked += seen.total()
        require(set(seen) <= {node.name for node in side}, f"on the side of {side[1].name}: {seen}")
    handed = int(cluster.switch.run("nft", "list table bridge partition").stdout.partition("packets ")[2].split()[0])
    cluster.ip(cluster.client, *(f"neigh delete {address} dev eth0" for address in (VIP, VIP6)))
    cluster.heal()
    wait_states(cluster.nodes)
    require(0 < handed < asked, f"{asked} SYNs were handed on {handed} times")
    return f"{asked} connections, all answered; {handed} were handed on"


def test_healed(cluster):
    """n1 is cut off for long, holds the address alone, and wins it back with an empty ring."""
    cluster.partition("n1")
    wait_states(cluster.nodes[1:], n1="lost")
    wait_for("n1 to test seldom", lambda: all(row["state"] == "lost" and row["state_seconds"] > 5 for row in
             cluster.node("n1").ctl_json("show", "shares") if row["node"] != "n1"), 60, every=0.3)
    with Talk(connect(cluster.client, ["n2", "n3", "n4"])) as talk:
        cluster.heal()
        wait_states(cluster.nodes)
        talk.goes_on("the end of a partition")


def test_firewall(cluster):
    """As ufw's does, on a Backup; and one that lets nothing through to the container."""
    cluster.move_to(cluster.node("n1"))
    closed = {"n2": "input priority 0; fib daddr type != local", "n4": "forward priority 0;"}
    before = moves(cluster)
    # Provokes a late report of answers, which voids the evidence from the first silent connections.
    connect(cluster.client, closed, 1)
    with contextlib.ExitStack() as stack:
        for name, rule in closed.items():
            node = cluster.node(name)
            cluster.nft(node, f"table inet wall {{ chain in {{ type filter hook {rule} tcp dport 7000 drop; }}; }}\n")
            stack.callback(node.run, "nft", "delete table inet wall")
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(100))
        waiting = [pool.submit(Connection, cluster.client, address, seconds=120) for address in [VIP, VIP6] * 50]
        stack.enter_context(new_clients(cluster.client))
        for node in map(cluster.node, closed):
            wait_for("health to say why", lambda: moves(cluster) != before or re.search(
                f"node {node.name} gets .*does not answer the connections", node.ctl("show", "health", check=False).stdout),
                120, every=0.2)
        seen = {connection.result().node for connection in waiting}
    has_stood_still = moves(cluster) != before  # n2 answers while it holds the address.
    wait_for("all to serve", lambda: reload(cluster) or all(
        set(count(cluster, address)) == set(ADDRESSES) for address in (VIP, VIP6)), 30)
    wait_states(cluster.nodes)
    if has_stood_still:
        return test_firewall(cluster)
    require(seen <= {"n1", "n3"}, f"answered by {seen}")
    return None


def test_source_check(cluster):
    """As a cloud's port does: n2 may send from its own addresses only."""
    holder = cluster.node("n1")
    cluster.move_to(holder)
    at_switch(cluster, f"iifname n2 ip saddr != {ADDRESSES['n2']} drop\n"
              "iifname n2 ip6 saddr != { 2001:db8::12, fe80::/10 } drop")
    wait_states([holder], n2="unreached")
    wait_only(cluster, "n1", "n3", "n4")
    wait_for("health to say why", lambda: 'n2 gets no load-balanced connections for port 7000 of virtual router "both": test packets'
             in holder.ctl("show", "health", check=False).stdout, 30, every=0.3)
    wait_states([cluster.node("n2")], n1="unreached", n3="unreached", n4="unreached")
    ask = f"exec 3<>/dev/tcp/{VIP}/7000; printf ? >&3; head -1 <&3"
    wait_for("the probes of n2 to ask another node", lambda: cluster.node("n2").run(
        "setpriv", "--reuid=regha", "bash", "-fc", ask).stdout.strip() in ("n1", "n3", "n4"), 30, every=0.1)
    cluster.heal()
    wait_states(cluster.nodes)


def test_virtual_mac(cluster):
    reload(cluster, router="virtual_mac = true;")
    wait_for("the client to learn it", lambda: connect(cluster.client, each=1) and
             cluster.client.run("ip", "neigh").stdout.count("00:00:5e") >= 2, 30)
    with Talk(connect(cluster.client)) as talk:
        for name in ("n3", "n2"):
            cluster.move_to(cluster.node(name))
            talk.goes_on(f"a move to {name}")
            wait_only(cluster, *ADDRESSES)


def test_nothing_left(cluster):
    node = cluster.node("n3")
    look = "nft list tables; ip address show dev lo; for f in 4 6; do ip -$f rule; ip -$f route show table all; done"
    words = ("regha", "fwmark", VIP, VIP6)
    require(all(word in node.run("sh", "-c", look).stdout for word in words), "there is nothing to leave")
    node.stop()
    left = [line for line in node.run("sh", "-c", look).stdout.splitlines() if any(word in line for word in words)]
    require(not left, f"left: {left}")
