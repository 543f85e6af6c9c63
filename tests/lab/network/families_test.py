# SPDX-License-Identifier: GPL-2.0-or-later
"""
One virtual router of both families on three nodes: its addresses are where one node is, whatever ends.

No storage and no registry. Times are printed, not judged.
"""
import ipaddress
import json
import pathlib

import pytest

import kernel
from cluster import CLUSTER_KEY, Cluster
from lab import ADDRESSES, VIP
from scenario import require
from waiting import PATIENCE_S, wait_for

NAMES = ("n1", "n2", "n3")
VIP6 = "2001:db8::100"
BOTH = {VIP, VIP6}
NOTIFY = """\
#!/bin/sh
echo "begin $2 $3 $REGHA_ADDRESSES" >> /tmp/told
sleep 0.1
echo end >> /tmp/told
"""


def link_local(name):
    """Of the hardware address the lab gives that node."""
    return f"fe80::ff:fe00:2{int(ADDRESSES[name].rpartition('.')[2]):02x}"


BOTH_IN_ONE = (f'{{ name = "both"; vrid = 51; addresses = ( "{VIP}", "{VIP6}" ); interface = "eth0"; '
               'advert_interval = "100ms"; on_transition = ( "/etc/regha/notify" ); }')
# As keepalived has it by default: IPv4 in version 2, and the number is the same.
ONE_OF_EACH = (f'{{ name = "four"; vrid = 51; version = 2; addresses = ( "{VIP}" ); interface = "eth0"; }}, '
               f'{{ name = "six"; vrid = 51; addresses = ( "{VIP6}" ); interface = "eth0"; }}')


def configuration(routers=BOTH_IN_ONE):
    nodes = ", ".join(f'{{ name = "{name}"; address = "{ADDRESSES[name]}"; link_local = "{link_local(name)}"; }}'
                      for name in NAMES)
    return f'nodes = ( {nodes} );\nvirtual_routers = ( {routers} );\nhook_user = "nobody";\n'


def held(node):
    """Which of both the kernel of that node has."""
    if not node.is_running:
        return set()
    try:
        listed = {line.split()[0] for line in pathlib.Path(f"/proc/{node.pid}/net/if_inet6").read_text().splitlines()}
    except OSError:
        return set()
    found = {VIP6} if ipaddress.ip_address(VIP6).packed.hex() in listed else set()
    return found | ({VIP} if node.has_address(VIP) else set())


class Families(Cluster):
    def __init__(self):
        super().__init__(storage=False, nodes=NAMES)

    def configure(self):
        self.write("/etc/regha/regha.conf", configuration())
        self.write("/etc/regha/notify", NOTIFY, 0o755)
        self.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600, owner="regha")

    def wait_holder(self, other_than=None, seconds=PATIENCE_S):
        """The one node that has both, while no other has any."""
        def one():
            holding = {node.name: held(node) for node in self.nodes if held(node)}
            names = [name for name, addresses in holding.items() if addresses == BOTH]
            alone = len(holding) == 1 and len(names) == 1
            return self.node(names[0]) if alone and (other_than is None or names[0] != other_than.name) else None
        return wait_for("one holder of both addresses", one, seconds, every=0.002)


pytestmark = pytest.mark.cluster(make=Families, start=False)


def test_begin(cluster):
    cluster.start()
    holder = cluster.wait_holder()
    return f"{holder.name} has both"


def column(text, key, title):
    """One column of a table by another one of it; of a reghad that does not answer yet: nothing."""
    lines = [line.split() for line in text.splitlines()] or [[]]
    return {line[lines[0].index(key)]: line[lines[0].index(title)] for line in lines[1:]}


def says_all(node, state):
    """Whether everything it is asked for says so, of both elections."""
    holds = "yes" if state == "active" else "no"
    routers = column(node.ctl("show", "routers", check=False).stdout, "FAMILY", "STATE")
    vips = column(node.ctl("show", "vips", check=False).stdout, "ADDRESS", "PRESENT")
    metrics = [(node.metric("regha_vrrp_state", vrouter="both", family=family, state=state),
                node.metric("regha_vip_present", vrouter="both", family=family, vip=vip))
               for family, vip in (("ipv4", VIP), ("ipv6", VIP6))]
    return (routers == {"ipv4": state, "ipv6": state} and {vips.get(vip) for vip in BOTH} == {holds} and
            metrics == [(1, state == "active")] * 2)


def test_shown(cluster):
    """reghactl and the metrics tell of both elections, on every node."""
    def agreed():
        holder = cluster.wait_holder()
        return all(says_all(node, "active" if node is holder else "backup") for node in cluster.nodes) and holder
    holder = wait_for("the holder to show both as active, the others as backup", agreed, every=0.1)
    return f"{holder.name} shows both as active, the others as backup"


def test_hook(cluster):
    """Its program hears of both at once, and never runs beside itself."""
    holder = cluster.wait_holder()
    def lines():
        return holder.run("cat", "/tmp/told", check=False).stdout.splitlines()
    wait_for("the hook to hear of the Active role", lambda: any(" MASTER " in line for line in lines()) and
             lines()[-1] == "end" and lines().count("end") * 2 == len(lines()), every=0.1)
    seen = lines()
    require(all(line == "end" for line in seen[1::2]), f"two at a time: {seen}")
    masters = [line.split()[3:] for line in seen if " MASTER " in line]
    require(len(masters) == 1 and BOTH <= set(masters[0]), f"Active was told as {masters}")
    return f"{len(seen) // 2} changes, one after the other"


def one_more(cluster, end, back):
    holder = cluster.wait_holder()
    instant = end(holder)
    first = {}
    def moved():
        for node in cluster.nodes:
            if node is not holder:
                for address in held(node):
                    first.setdefault(address, (kernel.now_ns(), node.name))
        return len(first) == 2
    wait_for("both addresses elsewhere", moved, every=0.002)
    require(len({name for _, name in first.values()}) == 1, f"they are at two nodes: {first}")
    times = {address: (at - instant) / 1e6 for address, (at, _) in first.items()}
    back(holder)
    test_shown(cluster)
    return f"IPv4 after {times[VIP]:.0f} ms, IPv6 after {times[VIP6]:.0f} ms, at {first[VIP][1]}"


def test_killed(cluster):
    """regha-vrrp alone: its addresses stay while it starts again, or both move."""
    holder = cluster.wait_holder()
    restarts = holder.metric("regha_process_restarts_total", process="regha-vrrp")
    holder.kill("regha-vrrp")
    wait_for("reghad to hear the next regha-vrrp",
             lambda: holder.metric("regha_process_restarts_total", process="regha-vrrp") > restarts)
    test_shown(cluster)
    after = cluster.wait_holder()
    return f"{holder.name} had both, {after.name} has both"


def hears_all(node):
    done = node.ctl("-j", "show", "nodes", check=False)
    return done.returncode == 0 and all(row["reachable"] for row in json.loads(done.stdout))


def eligible(node):
    done = node.ctl("-j", "show", "routers", check=False)
    return done.returncode == 0 and all(row["eligible"] for row in json.loads(done.stdout))


def test_switchover(cluster):
    """One hand-over of both elections, which is told when it is done."""
    for node in cluster.nodes:
        wait_for(f"{node.name} to hear all and be eligible", lambda node=node: hears_all(node) and eligible(node), 30, every=0.1)
    holder = cluster.wait_holder()
    target = next(node for node in cluster.nodes if node is not holder)
    holder.wait_can_hand_over("both", target)
    begun = kernel.now_ns()
    done = holder.ctl("-t", "60s", "switchover", "both", "to", target.name, check=False, seconds=70)
    require(done.returncode == 0, f"{done.returncode}: {done.stdout}{done.stderr}")
    require(cluster.wait_holder() is target, f"not at {target.name}: {done.stdout}")
    return f"from {holder.name} to {target.name} in {(kernel.now_ns() - begun) / 1e6:.0f} ms"


def test_stopped(cluster):
    return one_more(cluster, lambda node: node.stop(), lambda node: cluster.start([node]))


def test_power_off(cluster):
    return one_more(cluster, lambda node: node.power_off(), lambda node: cluster.revive(node))


def test_apart(cluster):
    """An instance of each family on one VRID, by a reload: each address has one holder, also after a power-off."""
    cluster.write("/etc/regha/regha.conf", configuration(ONE_OF_EACH))
    for node in cluster.nodes:
        done = node.ctl("reload", check=False)
        require(done.returncode == 0, f"{node.name} did not take it: {done.stdout}{done.stderr}")

    def holders():
        """Of IPv4 and of IPv6, if each has one."""
        found = [[node for node in cluster.nodes if address in held(node)] for address in (VIP, VIP6)]
        return [nodes[0] for nodes in found] if all(len(nodes) == 1 for nodes in found) else None

    def settled():
        now = holders()
        states = [column(node.ctl("show", "routers", check=False).stdout, "NAME", "STATE") for node in cluster.nodes if node.is_running]
        wanted = [sorted(state.get(name, "") for state in states) for name in ("four", "six")]
        return now if wanted == [["active"] + ["backup"] * (len(states) - 1)] * 2 else None
    four, six = wait_for("one holder of each", settled, 30, every=0.1)
    four.power_off()
    after = wait_for("one holder of each among the others", settled, 30, every=0.1)
    cluster.revive(four)
    require(four not in after, f"{four.name} has no power, and an address")
    return f"IPv4 at {four.name}, IPv6 at {six.name}; without {four.name} at {after[0].name} and {after[1].name}"


def test_without_ipv6(cluster):
    """A hardening role has switched IPv6 off on every node: IPv4 is served all the same."""
    cluster.restore()
    for node in cluster.nodes:
        node.stop()
        node.run("sysctl", "-qw", "net.ipv6.conf.eth0.disable_ipv6=1")
    cluster.configure()
    cluster.start()
    holder = wait_for("one node to hold the IPv4 address", lambda: next(iter(cluster.holders()), None), 30)
    said = wait_for(f"{holder.name} to say what is left out", lambda: next(
        (line for line in holder.ctl("show", "health", check=False).stdout.splitlines() if "IPv6 address" in line), None))
    holder.stop()
    wait_for("another node to take over", lambda: cluster.holders() and cluster.holders() != [holder])
    for node in cluster.nodes:
        node.run("sysctl", "-qw", "net.ipv6.conf.eth0.disable_ipv6=0")
    cluster.start([holder])
    cluster.wait_holder()
    return f'"{said}"'
