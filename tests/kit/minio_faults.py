# SPDX-License-Identifier: GPL-2.0-or-later
"""Outages of MinIO servers, and how the nodes react to them."""
import signal

import kernel
from cluster import REGISTRY, Cluster
from waiting import wait_for

HOLD_S = 3  # readonly_hold, shorter than its default
SLACK_S = 15  # beyond what is promised, for a machine that does much else


def make():
    """Nothing may move for minutes: with slow adverts no node that stands still for a moment yields."""
    return Cluster(configuration={"interval": "1s",
                                  "extra": f'policy = {{ readonly_hold = "{HOLD_S}s"; forget = "1m"; }};\n'})


def registry_row(node):
    return next(row for row in node.ctl_json("show", "registries") if row["name"] == "registry")


def moves(cluster):
    """Every change of a virtual router's state that a node has counted."""
    return sum(node.metric("regha_vrrp_transitions_total") for node in cluster.nodes)


def push_status(cluster):
    done = cluster.client.run("curl", "-s", "-m", "20", "-o", "/dev/null", "-w", "%{http_code}", "-X", "POST",
                              f"http://{REGISTRY}/v2/lab/probe/blobs/uploads/", check=False, seconds=30)
    return done.stdout


def kill_minio(cluster, nodes):
    for node in nodes:
        cluster.minio.server(node).send(signal.SIGKILL)
    for node in nodes:
        cluster.minio.server(node).wait()
    return kernel.now_ns()


def start_minio(cluster, nodes):
    for node in nodes:
        cluster.minio.start(node)
    return kernel.now_ns()


def image_of(cluster):
    """On all four drives: of one that was written to three, which suffice, two losses may leave too little."""
    if not getattr(cluster, "test_image", None):
        cluster.wait_whole()
        cluster.test_image = cluster.make_images({"store": [400_000, 5_000]})[0]
        cluster.push(cluster.test_image)
    return cluster.test_image


def settle(cluster):
    primary = cluster.wait_primary()
    wait_for("all nodes to be eligible", lambda: all(
        row["eligible"] for node in cluster.nodes for row in node.ctl_json("show", "routers")), 60, every=0.2)
    return primary


def since_s(start_ns):
    return (kernel.now_ns() - start_ns) / 1e9
