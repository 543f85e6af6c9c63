# SPDX-License-Identifier: GPL-2.0-or-later
"""Two virtual routers: the registry's storage is itself a virtual address, as in deployments of today."""
import pytest

from cluster import Cluster
from lab import STORAGE_VIP, VIP
from scenario import require
from waiting import wait_for


def configured():
    return Cluster(configuration={"endpoint": f"http://{STORAGE_VIP}:9000", "storage_router": True})


pytestmark = pytest.mark.cluster(make=configured)


def test_serves(cluster):
    image = cluster.make_images({"two": [2_000_000]})[0]
    wait_for("one holder of the storage address", lambda: len(cluster.holders(STORAGE_VIP)) == 1)
    cluster.push(image)
    cluster.pull(image)
    return f"{VIP} on {cluster.primary().name}, {STORAGE_VIP} on {cluster.primary(STORAGE_VIP).name}; push and pull right"


def test_storage_node_stops(cluster):
    """MinIO of the holder of the storage address is gone: that address moves, the registry's need not."""
    holder = cluster.wait_primary(address=STORAGE_VIP)
    registry = cluster.primary()
    cluster.minio.server(holder).send(9)
    successor = cluster.wait_primary(30, other_than=holder, address=STORAGE_VIP)
    image = cluster.make_images({"three": [1_000_000]})[0]
    cluster.push(image)
    cluster.pull(image)
    moved = "stayed" if cluster.holders() == [registry] else f"went to {cluster.primary().name}"
    cluster.minio.start(holder)
    cluster.wait_whole()  # or the next part would take a second one away
    return f"{STORAGE_VIP} went from {holder.name} to {successor.name}, {VIP} {moved}; push and pull right"


def test_power_off(cluster):
    primary = cluster.wait_primary()
    storage = cluster.wait_primary(address=STORAGE_VIP)
    api = cluster.meter_api()
    api.wait_good(0, count=50)
    fault = primary.power_off()
    successor = cluster.wait_primary(other_than=primary)
    wait_for("one holder of the storage address",
             lambda: [node for node in cluster.holders(STORAGE_VIP) if node is not primary])
    api.wait_good(fault, count=50)
    seen = api.outage(fault)
    api.stop()
    image = cluster.make_images({"four": [1_000_000]})[0]
    cluster.push(image)
    cluster.pull(image)
    require(len(cluster.holders(STORAGE_VIP)) == 1, "the storage address has not one holder")
    together = "held both" if storage is primary else "held only the registry's address"
    return f"{primary.name} {together}; {successor.name} took over, /v2/ back after {seen.back_ms:.0f} ms, push and pull right"
