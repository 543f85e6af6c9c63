# SPDX-License-Identifier: GPL-2.0-or-later
"""
MinIO as in a container whose port is mapped: in a network of its own on each node, behind a destination NAT there.

What its connections go through is the node's forward path, where no socket of theirs is seen.
"""
import pytest

import breaker_faults
import minio
from breaker_harmless import blinks, minio_restarted
from cluster import Cluster
from lab import ADDRESSES
from scenario import require
from waiting import wait_for

INNER, GATEWAY = "10.88.0.2", "10.88.0.1"


class MappedMinio(minio.Minio):
    host = INNER

    def start(self, node):
        if node.run("test", "-e", "/run/netns/store", check=False).returncode != 0:
            self._map(node)
        argv = ["ip", "netns", "exec", "store", self._binary, "server", "--quiet", "--address", ":9000",
                "http://n{1...4}:9000/srv/d1"]
        self._servers[node.name] = node.spawn(*argv, log=self._lab.logs / f"{node.name}-minio.log",
                                              environment=minio.ENVIRONMENT)

    def _map(self, node):
        """What a container runtime does for a published port."""
        names = {**ADDRESSES, node.name: INNER}
        node.write("/etc/netns/store/hosts", "127.0.0.1 localhost\n" +
                   "".join(f"{address} {name}\n" for name, address in names.items()))
        node.run("sysctl", "-qw", "net.ipv4.ip_forward=1")
        node.run("ip", "netns", "add", "store")
        node.run("ip", "-batch", "-", text_in=f"""\
link add store type veth peer name eth0 netns store
address add {GATEWAY}/24 dev store
link set store up
""")
        node.run("ip", "-netns", "store", "-batch", "-", text_in=f"""\
link set lo up
address add {INNER}/24 dev eth0
link set eth0 up
route add default via {GATEWAY}
""")
        node.run("nft", "-f", "-", text_in=f"""\
table ip mapped {{
    chain in {{
        type nat hook prerouting priority dstnat
        ip daddr {node.address} tcp dport 9000 dnat to {INNER}:9000
    }}
    chain out {{
        type nat hook postrouting priority srcnat
        ip saddr {INNER} oifname "eth0" masquerade
    }}
}}
""")


class MappedCluster(Cluster):
    make_minio = MappedMinio

    def __init__(self):
        peers = ", ".join(f'"{address}:9000"' for address in ADDRESSES.values())
        super().__init__(configuration={"endpoint": f"http://{INNER}:9000",
                                        "extra": f"breaker = {{ peers = ( {peers} ); }};\n"})


pytestmark = [pytest.mark.long, pytest.mark.cluster(make=MappedCluster), pytest.mark.default_repeat(3)]


def test_effective(cluster):
    """regha sees that it can do something here: what it would cut passes through."""
    breaker_faults.image_of(cluster)  # stores talk to each other when there is something to store

    def all_seen():
        return all(node.metric("regha_breaker_effective") == 3 for node in cluster.nodes)
    wait_for("forwarded connections to be seen", all_seen, 60, every=0.5)
    sockets = sum(row.get("sockets", 0) for node in cluster.nodes for row in node.ctl_json("show", "breakers"))
    require(sockets == 0, f"{sockets} connections are the node's own")
    return "three peers at each of four nodes, forwarded connections only"


def test_power_off(cluster, repeat):
    return breaker_faults.power_off(cluster, repeat, target_ms=1500)


def test_other_node(cluster, repeat):
    return breaker_faults.other_node(cluster, repeat)


def test_frozen_minio(cluster, repeat):
    return breaker_faults.frozen_minio(cluster, repeat)


def test_cuts(cluster):
    return blinks(cluster, 2)


def test_minio_restarted(cluster):
    return minio_restarted(cluster)
