# SPDX-License-Identifier: GPL-2.0-or-later
"""gc frees all garbage beside continuous pulls and pushes, restarts no registry and cuts no transfer."""

import contextlib
import os
import statistics
import time

import pytest

from default_cluster import DefaultCluster, DefaultGarageCluster
from oci import CONFIG_TYPE, manifest_of
from shared_config import REGHA_CONF, edit, run
from slow_clients import LAYER_BYTES, LongTransfers, Repeating, push_layer
from waiting import wait_for

TRANSFER_S = 60
GARBAGE_IMAGES = 10
RULE = 'retention = ( { repositories = "ci"; keep_last = 1; } );'


def push_manifest(cluster, repository, tag, digest, size):
    body = manifest_of({"mediaType": CONFIG_TYPE, "digest": digest, "size": size}, [])
    cluster.api.command(repository).put_manifest(tag, body)
    return body


def prepare(cluster, settings):
    """Returns the digest of the layer for the pulls, its manifest, and the digests of the layers that are garbage."""
    edit(cluster.nodes[0], REGHA_CONF, "gc = {", f'gc = {{ keep_deleted = "0s"; {settings} {RULE}')
    run(cluster.nodes[0], "apply")
    cluster.wait_all_serve()
    # One blob gets no manifest. It is older than the last tag, for whose grace period collect() waits.
    garbage = [cluster.api.command("ci").upload(os.urandom(2000)) for _ in range(GARBAGE_IMAGES + 1)]
    for i, digest in enumerate(garbage[:GARBAGE_IMAGES]):
        push_manifest(cluster, "ci", f"build-{i}", digest, 2000)
    layer = push_layer(cluster)
    manifest = push_manifest(cluster, "app", "latest", layer, LAYER_BYTES)
    push_manifest(cluster, "ci", "newest", cluster.api.command("ci").upload(b"{}"), 2)
    return layer, manifest, garbage


@contextlib.contextmanager
def manifest_latencies(cluster, manifest):
    """Reads and writes a manifest in turn, on one connection, and collects the seconds that each request takes."""
    latencies = []

    def send():
        started_at = time.monotonic()
        if len(latencies) % 2:
            command.put_manifest("latest", manifest)
        else:
            command.read("manifests", "latest")
        latencies.append(time.monotonic() - started_at)
        assert command.connection.sock, "the registry has closed the connection"

    with cluster.api.using(reuses_connection=True).command("app") as command:
        requests = Repeating(send, 0.03)
        yield latencies
        wait_for("a few requests", lambda: len(latencies) >= 10, 60)
        requests.finish()


def p99(latencies):
    return f"{1000 * statistics.quantiles(latencies, n=100, method='inclusive')[98]:.0f} ms of {len(latencies)}"


def registry_pids(cluster):
    return [node.ctl_json("show", "registries")[0]["pid"] for node in cluster.nodes]


def collect(cluster, garbage):
    node = cluster.nodes[1]
    wait_for(
        "the grace period to end",
        lambda: f"ci:build-{GARBAGE_IMAGES - 1}@" in run(node, "gc", "--dry-run"),
        120,
        every=0.5,
    )
    done = node.ctl("-t", "600s", "gc", "--confirm", check=False, seconds=600)
    assert done.returncode == 0, done.stdout + done.stderr
    assert node.ctl_json("show", "gc")[0]["deleted_blobs"] >= len(garbage) + GARBAGE_IMAGES, done.stdout
    for digest in garbage:
        cluster.api.request("HEAD", f"/v2/ci/blobs/{digest}", 404)
    assert cluster.api.tags("ci") == ["newest"]


@pytest.mark.cluster(make=DefaultCluster, fresh=True)
def test_transfers_outlast_a_collection(cluster):
    layer, manifest, garbage = prepare(cluster, 'grace = "1s"; settle = "1s";')
    pids, transfers = registry_pids(cluster), LongTransfers(cluster, layer)
    with manifest_latencies(cluster, manifest) as latencies:
        collect(cluster, garbage)
    transfers.finish()
    assert registry_pids(cluster) == pids
    return f"6 transfers of {transfers.seconds:.0f} s, and {len(latencies)} manifest requests"


@pytest.mark.cluster(make=DefaultCluster, fresh=True)
def test_collection_with_a_node_powered_off(cluster):
    _, _, garbage = prepare(cluster, 'grace = "1s"; settle = "1s";')
    cluster.nodes[2].power_off()
    for node in cluster.nodes[:2]:
        wait_for("the loss to be noticed", lambda n=node: "peer-unreachable" in n.health_codes(own=True), 60, every=0.2)

    def is_served():
        with contextlib.suppress(OSError):
            return cluster.api.request("GET", "/v2/ci/tags/list").status == 200

    wait_for("the VIP to be served", is_served, 60, every=0.2)
    collect(cluster, garbage)


def check_continuous_transfers(cluster):
    """Six transfers begin every 30 s. The waits have their default length."""
    layer, manifest, garbage = prepare(cluster, 'grace = "30s";')
    pids, running, finished = registry_pids(cluster), [LongTransfers(cluster, layer)], []

    def renew():
        if running[-1].seconds >= TRANSFER_S / 2:
            running.append(LongTransfers(cluster, layer))
        if running[0].seconds >= TRANSFER_S:
            running[0].finish()
            finished.append(running.pop(0))

    renewal = Repeating(renew, 0.5)
    with manifest_latencies(cluster, manifest) as without_gc:
        wait_for("the first transfers to end", lambda: finished, 3 * TRANSFER_S, every=0.5)
    with manifest_latencies(cluster, manifest) as with_gc:
        collect(cluster, garbage)
    renewal.finish()
    for transfers in running:
        transfers.finish()
    assert registry_pids(cluster) == pids
    count = 6 * (len(finished) + len(running))
    return f"{count} transfers; p99 of manifest requests with gc {p99(with_gc)}, without {p99(without_gc)}"


@pytest.mark.long
@pytest.mark.cluster(make=DefaultCluster, fresh=True)
def test_continuous_transfers_on_a_directory(cluster):
    return check_continuous_transfers(cluster)


@pytest.mark.long
@pytest.mark.cluster(make=DefaultGarageCluster, fresh=True)
def test_continuous_transfers_on_garage(cluster):
    return check_continuous_transfers(cluster)
