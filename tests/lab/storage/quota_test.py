# SPDX-License-Identifier: GPL-2.0-or-later
"""Three Garage nodes whose bucket is far above its quota. tests/supervisord/gc/full_test.py has the other stores."""
import concurrent.futures

import pytest

import garage
import gc_cluster
from gc_clients import Client
from scenario import require
from waiting import wait_for

CODE = "storage-quota-reached"


class Cluster(garage.GarageCluster):
    def configure(self):
        super().configure(registry_extra=f"gc = {{ {gc_cluster.Collected.gc} {gc_cluster.NO_UNDO} }}; ")


pytestmark = [pytest.mark.long, pytest.mark.cluster(make=Cluster)]


def test_two_collectors_free_space_under_each_quota(cluster):
    """The object quota comes first, so that the bucket has none of gc's objects and no room for its lock."""
    client, first = Client(cluster), cluster.nodes[0]

    def set_quota(*words):
        first.run(cluster.minio.program, "bucket", "set-quotas", garage.BUCKET, *words)

    def is_freed(image):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            results = list(pool.map(gc_cluster.gc, cluster.nodes[:2]))
        gc_cluster.patiently("a pull", lambda: client.pull(client.images[0]))
        return any(status == 0 for status, _ in results) and not gc_cluster.is_offered(client, image)

    for option in ("--max-objects", "--max-size"):
        _, gone = (gc_cluster.patiently("a push", client.push) for _ in range(2))
        client.delete(gone)
        set_quota(option, "1")
        wait_for("health to name the quota", lambda: all(CODE in node.health_codes() for node in cluster.nodes),
                 gc_cluster.SECONDS, every=0.5)
        wait_for("the layer to be freed", lambda: is_freed(gone), gc_cluster.SECONDS, every=1)
        set_quota(option, "none")
        gc_cluster.is_swept(cluster, client, gone)
        wait_for("health to recover", lambda: CODE not in first.health_codes(), gc_cluster.SECONDS, every=0.5)
    require(first.ctl("verify", "--deep", check=False).returncode == 0, "verify has found damage")
