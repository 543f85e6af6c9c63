# SPDX-License-Identifier: GPL-2.0-or-later
"""What becomes of addresses and registries when the storage, which all nodes share, fails; and maintenance."""
import pytest

import kernel
from minio_faults import (HOLD_S, image_of, kill_minio, make, moves, push_status, registry_row, settle, since_s,
                          start_minio)
from scenario import require
from waiting import PATIENCE_S, wait_for

pytestmark = [pytest.mark.cluster(make=make), pytest.mark.default_repeat(8)]


def test_readonly(cluster):
    """Two of four: what is left can be read, and not written."""
    image, primary = image_of(cluster), settle(cluster)
    victims = [node for node in cluster.nodes if node is not primary][:2]
    before, held = moves(cluster), primary
    fault = kill_minio(cluster, victims)
    wait_for("the registry to be read-only", lambda: registry_row(primary)["readonly"], every=0.1)
    turned = since_s(fault)
    cluster.wait_serving()
    wait_for("a push to be refused", lambda: push_status(cluster) == "405", every=0.2)
    cluster.pull(image)
    require(cluster.holders() == [held], f"the address is held by {[node.name for node in cluster.holders()]}")
    require("read-only" in primary.ctl("show", "health", check=False).stdout, "show health does not say read-only")
    healed = start_minio(cluster, victims)
    cluster.wait_whole()
    wait_for("the registry to take pushes", lambda: not registry_row(primary)["readonly"], 60, every=0.1)
    back = since_s(healed)
    cluster.wait_serving()
    wait_for("a push to be accepted", lambda: push_status(cluster) == "202", every=0.2)
    require(moves(cluster) == before, "a virtual router changed its state")
    return (f"read-only {turned:.1f} s after the fault (readonly_hold {HOLD_S} s), pushes 405, pulls went on; "
            f"back {back:.1f} s after MinIO was started; nothing moved")


def readable(node):
    """The values of its probes of the storage, each for itself."""
    return {value for series, value in node.metrics().items() if series.startswith("regha_store_readable{")}


def test_down(cluster, repeat):
    """All of it, for so many seconds (--repeat): to move would help nobody, again and again."""
    image, primary = image_of(cluster), settle(cluster)
    before = moves(cluster)
    kill_minio(cluster, cluster.nodes)
    until = kernel.now_ns() + repeat * 1_000_000_000
    wait_for("every node to see that the storage is down", lambda: all(
        readable(node) == {0} for node in cluster.nodes), 60, every=0.2)
    wait_for("every node to say so", lambda: all("down: no reachable node has been able to read the storage" in node.ctl(
        "show", "health", check=False).stdout for node in cluster.nodes), every=0.2)
    wait_for("the time of the outage to be over", lambda: kernel.now_ns() > until, repeat + PATIENCE_S, every=0.2)
    require(cluster.holders() == [primary], f"the address is held by {[node.name for node in cluster.holders()]}")
    pid = primary.registry_pid()
    start_minio(cluster, cluster.nodes)
    cluster.wait_whole()
    wait_for("the storage to be seen again", lambda: all(
        readable(node) == {1} for node in cluster.nodes), 60, every=0.2)
    cluster.wait_serving(30)
    cluster.pull(image)
    require(moves(cluster) == before, "a virtual router changed its state")
    require(pid is not None, "the registry did not run")
    told = [row["to"] for row in primary.ctl_json("show", "history", "30") if row["kind"] == "probe"]
    require({"down", "up"} <= set(told), f"show history says of the storage only {told}")
    return f"all four MinIO down for {since_s(until - repeat * 1_000_000_000):.0f} s: nothing moved"


def test_maintenance(cluster):
    """The Active leaves: once, in order, and nobody who pulls afterwards notices."""
    image, primary = image_of(cluster), settle(cluster)
    before = moves(cluster)
    meter = cluster.meter_manifest(image, every_ms=100, name="maintenance")
    meter.wait_good(kernel.now_ns())
    begun = kernel.now_ns()
    said = primary.ctl("maint", check=False, seconds=60)
    require(said.returncode == 0, f"maint ended with {said.returncode}: {said.stdout}")
    took, done = since_s(begun), kernel.now_ns()
    require(not primary.holds_vip() and primary.registry_pid() is None, f"{primary.name} is not empty: {said.stdout}")
    second = cluster.wait_primary()
    meter.wait_good(done, count=20)
    outage = meter.outage(begun)
    after = meter.failures(done)
    during = meter.failures(begun - 1_000_000_000, done)
    meter.stop()
    require(not after, f"{len(after)} reads failed after it was drained: {after[:3]}")
    require(moves(cluster) == before + 2, f"{moves(cluster) - before:.0f} changes of state instead of two")
    wait_for(f"{second.name} to show the maintenance", lambda: (primary.name, "maintenance") in [
        (row["name"], row["mode"]) for row in second.ctl_json("show", "nodes")], 30, every=0.1)
    primary.stop()
    cluster.start([primary])
    wait_for("reghad to answer", lambda: primary.ctl("show", "version", check=False).returncode == 0, every=0.1)
    mode = primary.ctl_json("show", "info")["mode"]
    require(mode == "maintenance", f"after a restart the mode is {mode}")
    require(cluster.wait_primary() is second, "it took the address back")
    refused = second.ctl("drain", check=False, seconds=60).returncode
    require(refused == 0, f"the second drain ended with {refused}")
    primary.ctl("ready")
    second.ctl("ready")
    settle(cluster)
    return (f"moved once in {took:.1f} s, longest gap {outage.gap_ms:.0f} ms, {len(during)} reads cut meanwhile, "
            "0 failed after; remembered across a restart")
