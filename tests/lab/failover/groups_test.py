# SPDX-License-Identifier: GPL-2.0-or-later
"""
A group of two virtual routers on three nodes, of which only the second one requires anything: both are
judged, handed over and shown as one.

No storage and no registry. Times are printed, not judged.
"""
import json

import pytest

import kernel
from cluster import CLUSTER_KEY, Cluster
from lab import ADDRESSES, STORAGE_VIP, VIP
from scenario import require
from waiting import wait_for

NAMES = ("n1", "n2", "n3")
BOTH = {VIP, STORAGE_VIP}
WELL = "/run/well"
SECONDS = 30


def configuration():
    nodes = ", ".join(f'{{ name = "{name}"; address = "{ADDRESSES[name]}"; }}' for name in NAMES)
    return (f"nodes = ( {nodes} );\n"
            f'virtual_routers = ( {{ name = "web"; vrid = 51; group = "edge"; addresses = ( "{VIP}" ); interface = "eth0"; '
            f'advert_interval = "100ms"; }}, {{ name = "store"; vrid = 52; group = "edge"; addresses = ( "{STORAGE_VIP}" ); '
            f'interface = "eth0"; advert_interval = "100ms"; requires = ( "well" ); }} );\n'
            f'probes = ( {{ name = "well"; type = "file"; url = "file://{WELL}"; interval = "500ms"; timeout = "450ms"; '
            f'rise = 2; fall = 3; }} );\n')


def held(node):
    return {address for address in BOTH if node.is_running and node.has_address(address)}


def shown(node, *words):
    """Nothing, where reghad does not answer yet."""
    done = node.ctl("-j", *words, check=False)
    return json.loads(done.stdout) if done.returncode == 0 else []


def eligible(node):
    return [row["eligible"] for row in shown(node, "show", "routers")]


class Groups(Cluster):
    def __init__(self):
        super().__init__(storage=False, nodes=NAMES)

    def configure(self):
        self.write("/etc/regha/regha.conf", configuration())
        self.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600, owner="regha")

    def set_well(self, node, well):
        node.run("sh", "-c", f"touch {WELL}" if well else f"rm -f {WELL}")

    def wait_holder(self, other_than=None):
        """The one node that has both, while no other has any."""
        def one():
            holding = [node for node in self.nodes if held(node)]
            alone = len(holding) == 1 and held(holding[0]) == BOTH and holding[0] is not other_than
            return holding[0] if alone else None
        return wait_for("one holder of both addresses", one, SECONDS, every=0.005)

    def wait_eligible(self):
        for node in self.nodes:
            wait_for(f"{node.name} to be eligible for both and to hear all", lambda node=node: eligible(node) == [True, True] and
                     all(row["reachable"] for row in shown(node, "show", "nodes")), SECONDS)


pytestmark = pytest.mark.cluster(make=Groups, start=False)


def test_begin(cluster):
    for node in cluster.nodes:
        cluster.set_well(node, True)
    cluster.start()
    cluster.wait_eligible()
    rows = cluster.wait_holder().ctl_json("show", "routers")
    require([row["group"] for row in rows] == ["edge", "edge"], rows)
    return f"{cluster.wait_holder().name} has both"


def test_switchover(cluster):
    """Whichever of both is named."""
    said = []
    for name in ("store", "web"):
        cluster.wait_eligible()
        holder = cluster.wait_holder()
        target = next(node for node in cluster.nodes if node is not holder)
        holder.wait_can_hand_over(name, target)
        begun = kernel.now_ns()
        done = holder.ctl("-t", "60s", "switchover", name, "to", target.name, check=False, seconds=70)
        require(done.returncode == 0 and "with its group edge" in done.stdout, f"{done.returncode}: {done.stdout}{done.stderr}")
        require(cluster.wait_holder() is target, f"not at {target.name}: {done.stdout}")
        for row in holder.ctl_json("show", "routers"):
            require((row["handover"], row["handover_to"]) == ("done", target.name), row)
        said.append(f"{name} in {(kernel.now_ns() - begun) / 1e6:.0f} ms")
    return ", ".join(said)


def test_one_is_ill(cluster):
    """What one of them requires fails here only: both go, and neither may come."""
    cluster.wait_eligible()
    holder = cluster.wait_holder()
    cluster.set_well(holder, False)
    successor = cluster.wait_holder(other_than=holder)
    wait_for("neither to be eligible", lambda: eligible(holder) == [False, False], SECONDS)
    cluster.set_well(holder, True)
    cluster.wait_eligible()
    return f"both went from {holder.name} to {successor.name}"


def test_drained(cluster):
    cluster.wait_eligible()
    holder = cluster.wait_holder()
    done = holder.ctl("-t", "60s", "drain", check=False, seconds=70)
    require(done.returncode == 0, f"{done.returncode}: {done.stdout}{done.stderr}")
    successor = cluster.wait_holder(other_than=holder)
    holder.ctl("ready")
    cluster.wait_eligible()
    return f"both went from {holder.name} to {successor.name}"
