# SPDX-License-Identifier: GPL-2.0-or-later
"""
Virtual routers of one VRID on two networks, the nodes' addresses being in one of them: each address has one
holder, among regha's own and beside keepalived, and a stranger moves neither.

The kernel refuses what comes from a network that is elsewhere (rp_filter). No storage and no registry.
"""
import signal
import time

import pytest

import kernel
from cluster import CLUSTER_KEY, Cluster
from lab import ADDRESSES, VIP
from scenario import require
from waiting import wait_for

NAMES = ("n1", "n2", "n3")
WAN_VIP = "198.51.100.100"
BOTH = (VIP, WAN_VIP)
SECONDS = 30
STEADY_S = 2  # twenty adverts: whoever is not heard has taken over long before

KEEPALIVED = """\
global_defs {{
    vrrp_version 3
}}
vrrp_instance lan {{
    interface eth0
    virtual_router_id 51
    priority {priority}
    advert_int 0.1
    virtual_ipaddress {{
        {lan}/32
    }}
}}
vrrp_instance wan {{
    interface eth1
    virtual_router_id 51
    priority {priority}
    advert_int 0.1
    virtual_ipaddress {{
        {wan}/32
    }}
}}
"""


def wan_address(name):
    return "198.51.100." + ADDRESSES[name].rpartition(".")[2]


def configuration(lan="", wan="", both=False):
    more = {name: f'addresses = ( "{wan_address(name)}" ); ' if both else "" for name in NAMES}
    nodes = ", ".join(f'{{ name = "{name}"; address = "{ADDRESSES[name]}"; {more[name]}}}' for name in NAMES)
    return (f"nodes = ( {nodes} );\n"
            f'virtual_routers = ( {{ name = "lan"; vrid = 51; addresses = ( "{VIP}" ); interface = "eth0"; {lan}}},\n'
            f'                    {{ name = "wan"; vrid = 51; addresses = ( "{WAN_VIP}" ); interface = "eth1"; {wan}}} );\n')


class Networks(Cluster):
    def __init__(self):
        super().__init__(storage=False, nodes=NAMES)

    def configure(self, **options):
        self.write("/etc/regha/regha.conf", configuration(**options))
        self.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600, owner="regha")

    def switch_on(self, machine, address):
        """A second cable, to another network."""
        super().switch_on(machine, address)
        if not self.has_wan():
            self._net(self.switch, "link add br1 type bridge mcast_snooping 0 forward_delay 0", "link set br1 up")
        self._net(self.switch, f"link add w{machine.name} type veth peer name eth1 netns {machine.pid}",
                  f"link set w{machine.name} master br1", f"link set w{machine.name} up")
        self._net(machine, f"address add 198.51.100.{address.rpartition('.')[2]}/24 brd + dev eth1", "link set eth1 up")
        machine.run("sh", "-c", "for at in all eth0 eth1; do echo 1 >/proc/sys/net/ipv4/conf/$at/rp_filter; done")
        self.links.refresh()

    def has_wan(self):
        return self.switch.run("ip", "link", "show", "br1", check=False).returncode == 0

    def restore(self):
        for node in self.nodes:
            if node.init is not None:
                node.stop()
        wait_for("the addresses to be gone", lambda: not any(self.holders(address) for address in BOTH), SECONDS)

    def spawn_keepalived(self, machine, priority):
        path = self.shared / f"keepalived-{machine.name}.conf"
        path.write_text(KEEPALIVED.format(priority=priority, lan=VIP, wan=WAN_VIP))
        seen = f"/media/{path.name}" if machine in self.nodes else path
        return machine.spawn("keepalived", "--dont-fork", "--log-console", "--vrrp", "-f", seen, "-p",
                             f"/tmp/{machine.name}.pid", "-r", f"/tmp/{machine.name}-vrrp.pid",
                             log=self.logs / f"{machine.name}-keepalived.log")


pytestmark = pytest.mark.cluster(make=Networks, start=False)


def keep_one_holder(cluster, holder=None):
    """One of each address, and for a while every look at the kernels finds the same; anew if a busy machine moved one."""
    def stay():
        chosen = {address: holder or cluster.wait_primary(SECONDS, address=address) for address in BOTH}
        end = time.monotonic() + STEADY_S
        while time.monotonic() < end:
            if any(cluster.holders(address) != [node] for address, node in chosen.items()):
                return None
            time.sleep(0.01)
        return chosen
    return wait_for("each address to stay with one holder", stay, SECONDS)


def states(node):
    done = node.ctl("-j", "show", "routers", check=False)
    return node.ctl_json("show", "routers") if done.returncode == 0 else []


def wait_all(cluster, nodes):
    for node in nodes:
        wait_for(f"{node.name} to take part in both", lambda node=node: [row["eligible"] for row in states(node)] == [True, True] and
                 all(row["state"] in ("active", "backup") for row in states(node)), SECONDS)


def test_among_regha(cluster):
    """Nothing is said of the nodes' addresses in the second network."""
    cluster.start()
    wait_all(cluster, cluster.nodes)
    chosen = keep_one_holder(cluster)
    return ", ".join(f"{address} at {node.name}" for address, node in chosen.items())


def test_stray(cluster):
    """Once the nodes have heard of each other, who is none of them is refused in either network."""
    chosen = keep_one_holder(cluster)
    process = cluster.spawn_keepalived(cluster.client, 250)
    try:
        for node in cluster.nodes:
            for name in ("lan", "wan"):
                wait_for(f"{node.name} to count what it refuses of {name}", lambda node=node, name=name: node.metric(
                         "regha_vrrp_packets_discarded_total", vrouter=name, reason="foreign-source") >= 5, SECONDS)
        require(keep_one_holder(cluster) == chosen, "a stray router moved an address")
    finally:
        process.send(signal.SIGTERM)
        process.wait()
    return "refused and counted by all nodes"


def test_switchover(cluster):
    """Asked of a node that does not hold it: the holder is known by an address that nobody has configured."""
    holder = cluster.wait_primary(address=WAN_VIP)
    asked, target = [node for node in cluster.nodes if node is not holder]
    wait_all(cluster, cluster.nodes)
    asked.wait_can_hand_over("wan", target)
    done = asked.ctl("-t", "60s", "switchover", "wan", "to", target.name, check=False, seconds=70)
    require(done.returncode == 0, f"{done.returncode}: {done.stdout}{done.stderr}")
    require(keep_one_holder(cluster)[WAN_VIP] is target, f"not at {target.name}: {done.stdout}")
    return f"{WAN_VIP} from {holder.name} to {target.name}"


def test_without_key(cluster):
    """The nodes hear of each other by adverts alone."""
    cluster.restore()
    for node in cluster.nodes:
        (node.etc / "regha" / "cluster.key").unlink()
    cluster.start()
    wait_all(cluster, cluster.nodes)
    chosen = keep_one_holder(cluster)
    cluster.restore()
    cluster.configure()
    return ", ".join(f"{address} at {node.name}" for address, node in chosen.items())


def test_unicast(cluster):
    """To each node, whose address is known in one of the networks alone; then in both."""
    said = []
    for known in (False, True):
        cluster.restore()
        cluster.configure(lan='transport = "unicast"; ', wan='transport = "unicast"; ', both=known)
        cluster.start()
        wait_all(cluster, cluster.nodes)
        chosen = keep_one_holder(cluster)
        said.append(", ".join(f"{address} at {node.name}" for address, node in chosen.items()))
    cluster.restore()
    cluster.configure()
    return "; ".join(said)


def test_beside_keepalived(cluster):
    """One node still runs keepalived, and holds both."""
    cluster.restore()
    first, *others = cluster.nodes
    process = cluster.spawn_keepalived(first, 200)
    try:
        for address in BOTH:
            wait_for(f"keepalived to hold {address}", lambda: cluster.holders(address) == [first], SECONDS)
        cluster.start(others)
        wait_all(cluster, others)
        keep_one_holder(cluster, first)
        begun = kernel.now_ns()
    finally:
        process.send(signal.SIGTERM)
        process.wait()
    chosen = {address: cluster.wait_primary(SECONDS, address=address) for address in BOTH}
    taken = (kernel.now_ns() - begun) / 1e6
    keep_one_holder(cluster)
    return f"taken over by {', '.join(node.name for node in chosen.values())} after {taken:.0f} ms"


def test_shared_out(cluster):
    """Each address has a node of its own that is to have it, and gets back to it."""
    first, *_, last = cluster.nodes
    cluster.restore()
    cluster.configure(lan="preempt = true; ", wan="preempt = true; priorities = ( "
                      f'{{ node = "{first.name}"; priority = 100; }}, {{ node = "{last.name}"; priority = 200; }} ); ')
    cluster.start()
    for address, node in ((VIP, first), (WAN_VIP, last)):
        wait_for(f"{node.name} alone to hold {address}", lambda: cluster.holders(address) == [node], SECONDS)
    first.stop()
    for address in BOTH:
        wait_for(f"{address} at another one", lambda: len(cluster.holders(address)) == 1 and not first.holds_vip(address), SECONDS)
    require(cluster.holders(WAN_VIP) == [last], "an address moved whose node is well")
    cluster.start([first])
    wait_for(f"{VIP} to be back", lambda: cluster.holders(VIP) == [first] and cluster.holders(WAN_VIP) == [last], SECONDS)
    return f"{VIP} at {first.name}, {WAN_VIP} at {last.name}"


def test_late_network(cluster):
    """A node's second network comes long after the node: it holds nothing elsewhere meanwhile, and then takes part."""
    first, *others = cluster.nodes
    cluster.restore()
    text = configuration().replace(' interface = "eth1";', "").replace("priority = 0; ", "")
    for node in cluster.nodes:
        cluster.write("/etc/regha/regha.conf", text, nodes=[node])
    number = wan_address(first.name)
    first.run("ip", "address", "del", f"{number}/24", "dev", "eth1")
    cluster.start(others)
    holder = cluster.wait_primary(SECONDS, address=WAN_VIP)
    cluster.start([first])
    said = wait_for(f"{first.name} to say why it waits", lambda: next(
        (row["why_not"] for row in states(first) if row["name"] == "wan" and row["why_not"]), None), SECONDS)
    end = time.monotonic() + STEADY_S
    wait_for("the time to pass", lambda: time.monotonic() >= end or not require(
        cluster.holders(WAN_VIP) == [holder], f"{[node.name for node in cluster.holders(WAN_VIP)]} hold it"), SECONDS, every=0.02)
    begun = kernel.now_ns()
    first.run("ip", "address", "add", f"{number}/24", "brd", "+", "dev", "eth1")
    wait_for(f"{first.name} to take part in the new network", lambda: any(
        row["name"] == "wan" and row["interface"] == "eth1" and row["state"] == "backup" for row in states(first)), SECONDS)
    taken = (kernel.now_ns() - begun) / 1e6
    for node in others:
        node.stop()
    wait_for(f"{first.name} to take over there", lambda: first.holds_vip(WAN_VIP), SECONDS)
    require("eth1" in first.run("ip", "-o", "address", "show", "to", WAN_VIP).stdout, "it is on another interface")
    cluster.restore()
    cluster.configure()
    return f'"{said}"; {taken:.0f} ms after the address came it is a Backup on eth1'


def test_bridge(cluster):
    """A node's interface becomes the port of a bridge, which gets its address: as virtual machines want it."""
    first, *others = cluster.nodes
    cluster.restore()
    text = configuration().replace(' interface = "eth0";', "").replace(' interface = "eth1";', "")
    for node in cluster.nodes:
        cluster.write("/etc/regha/regha.conf", text, nodes=[node])
    cluster.start()
    wait_all(cluster, cluster.nodes)
    holder = cluster.wait_primary(SECONDS)
    number = f"{ADDRESSES[first.name]}/24"
    for words in (["link", "add", "br0", "type", "bridge", "forward_delay", "0", "mcast_snooping", "0"], ["link", "set", "br0", "up"],
                  ["link", "set", "eth0", "master", "br0"], ["address", "del", number, "dev", "eth0"],
                  ["address", "add", number, "brd", "+", "dev", "br0"]):
        first.run("ip", *words)
    wait_for(f"{first.name} to take part on the bridge", lambda: any(
        row["name"] == "lan" and row["interface"] == "br0" and row["state"] != "initialize" for row in states(first)), SECONDS)
    keep_one_holder(cluster)
    for node in others:
        node.stop()
    wait_for(f"{first.name} to hold it there", lambda: "br0" in first.run("ip", "-o", "address", "show", "to", VIP).stdout, SECONDS)
    cluster.restore()
    for words in (["link", "del", "br0"], ["address", "add", number, "brd", "+", "dev", "eth0"]):
        first.run("ip", *words)
    cluster.configure()
    return f"{holder.name} held the address, then {first.name} on br0"
