# SPDX-License-Identifier: GPL-2.0-or-later
"""The registry reaches MinIO through the VIP, as after a migration from keepalived. The VIP leaves a server that cannot
serve, and stays if no other server would serve better.
"""
import contextlib
import signal
import time

import pytest

import kernel
from cluster import Cluster
from lab import VIP, say
from minio_faults import image_of, kill_minio, moves, push_status, settle, since_s, start_minio
from s3_relay import Relay
from waiting import wait_for

OBSERVED_S = 15  # longer than the 10 s after which a failing storage causes its one failover
DRIVE = "/srv/d1"


def make():
    return Cluster(configuration={"endpoint": f"http://{VIP}:9000", "interval": "1s"})


pytestmark = pytest.mark.cluster(make=make)


def others(cluster, node):
    return [each for each in cluster.nodes if each is not node]


@contextlib.contextmanager
def firewall(cluster, node, chains):
    cluster.nft(node, f"table ip fault {{ {chains}\n}}\n")
    try:
        yield
    finally:
        node.run("nft", "delete", "table", "ip", "fault")


def cut_off(cluster, node, verdict):
    peers = "{ " + ", ".join(each.address for each in others(cluster, node)) + " }"
    return firewall(cluster, node, f"""
        chain sent {{ type filter hook output priority -10; ip daddr {peers} tcp dport 9000 {verdict}; }}
        chain received {{ type filter hook input priority -10
            ip saddr {peers} ip daddr {node.address} tcp dport 9000 {verdict}; }}""")


def rejected(cluster, node):
    return cut_off(cluster, node, "reject with tcp reset")


def dropped(cluster, node):
    return cut_off(cluster, node, "drop")


@contextlib.contextmanager
def hung(cluster, node):
    cluster.minio.server(node).send(signal.SIGSTOP)
    try:
        yield
    finally:
        cluster.minio.server(node).send(signal.SIGCONT)


@contextlib.contextmanager
def killed(cluster, *nodes):
    kill_minio(cluster, nodes)
    try:
        yield
    finally:
        start_minio(cluster, nodes)


@contextlib.contextmanager
def delayed(cluster, node):
    """The server answers the node's probes and registry later than the liveness probe's timeout."""
    with node.inside_network():
        relay = Relay(9000)
    relay.fault = lambda _: time.sleep(0.7)
    requests = "meta skuid != 0 fib daddr type local tcp dport 9000"
    with relay, firewall(cluster, node, f"""
            chain new {{ type nat hook output priority -100; {requests} redirect to :{relay.server_port}; }}
            chain established {{ type filter hook output priority 0; {requests} reject with tcp reset; }}"""):
        yield


def problems(node):
    return [issue for issue in node.ctl_json("show", "health") if issue["level"] != "note"]


def codes(node):
    return {issue["code"] for issue in problems(node)}


def is_down(node, probe):
    return any(row["name"] == probe and row["health"] == "down" for row in node.ctl_json("show", "probes"))


def wait_well(cluster):
    cluster.wait_whole()
    for node in cluster.nodes:
        wait_for(f"{node.name} to be well", lambda node=node: not problems(node), 90, every=0.5)
    return settle(cluster)


def observe(cluster, holder):
    begun = kernel.now_ns()
    wait_for("the observation to end",
             lambda: cluster.holders() != [holder] or since_s(begun) > OBSERVED_S, 60, every=0.2)
    assert cluster.holders() == [holder]


@pytest.mark.parametrize(("fault", "code"), [
    (rejected, "storage-server-cut-off"),
    pytest.param(dropped, "storage-server-cut-off", marks=pytest.mark.long),
    pytest.param(hung, "breaker-open", marks=pytest.mark.long),
    pytest.param(killed, "storage-server-stopped", marks=pytest.mark.long),
], ids=["rejected", "dropped", "hung", "killed"])
def test_vip_leaves_a_server_that_cannot_serve(cluster, fault, code):
    image = image_of(cluster)
    victim = wait_well(cluster)
    begun = kernel.now_ns()
    with fault(cluster, victim):
        successor = cluster.wait_primary(other_than=victim)
        moved_s = since_s(begun)
        cluster.pull(image)
        pulled_s = since_s(begun)
        cluster.push(cluster.make_images({fault.__name__: [100_000]})[0])
        pushed_s = since_s(begun)

        def names_only_the_victim():
            found = [issue for issue in problems(successor) if issue["code"].startswith(("storage-", "breaker-"))]
            return code in {each["code"] for each in found} and all(victim.name in each["what"] for each in found)

        wait_for(f"health to report {code} for {victim.name}", names_only_the_victim, every=0.5)
        if fault is not killed:
            for node in others(cluster, victim):
                wait_for(f"{node.name} to block the server", lambda node=node: "breaker-open" in codes(node), every=0.5)
        say(victim.ctl("show", "health", check=False).stdout)
        if code == "storage-server-cut-off":
            assert not codes(victim) & {"storage-server-stopped", "storage-server-unresponsive", "storage-unreadable"}
        target = next(node for node in others(cluster, victim) if node is not successor)
        cluster.move_to(target)
        assert target.ctl("maint", check=False, seconds=60).returncode != 0, "the quorum needs the other three servers"
        for command in ("drain", "maint"):
            victim.ctl(command, seconds=60)
            victim.ctl("ready")
        cluster.pull(image)
    return f"moved after {moved_s:.1f} s, pulled after {pulled_s:.1f} s, pushed after {pushed_s:.1f} s"


@pytest.mark.long
def test_slow_server_keeps_the_vip(cluster):
    image = image_of(cluster)
    holder = wait_well(cluster)
    pids = [node.registry_pid() for node in cluster.nodes]
    with delayed(cluster, holder):
        wait_for("the liveness probe to be down", lambda: is_down(holder, "minio"), every=0.2)
        observe(cluster, holder)
        cluster.pull(image)
    assert [node.registry_pid() for node in cluster.nodes] == pids


@pytest.mark.long
@pytest.mark.parametrize("count", [2, 4])
def test_vip_stays_without_any_quorum(cluster, count):
    holder = wait_well(cluster)
    before = moves(cluster)
    with killed(cluster, *[*others(cluster, holder), holder][:count]):
        wait_for("the quorum probe to be down", lambda: is_down(holder, "quorum"), every=0.2)
        observe(cluster, holder)
    wait_well(cluster)
    wait_for("pushes to be accepted", lambda: push_status(cluster) == "202", 60, every=0.5)
    assert moves(cluster) == before


@pytest.mark.long
def test_dead_drive_degrades_health(cluster):
    holder = wait_well(cluster)
    before, begun = moves(cluster), kernel.now_ns()
    holder.run("mount", "-t", "tmpfs", "-o", "ro", "none", DRIVE)
    try:
        for node in cluster.nodes:
            wait_for(f"{node.name} to name the drive of {holder.name}", lambda node=node: any(
                issue["code"] == "storage-drive-offline" and "on this node" in issue["what"] and
                (holder.name in issue["what"] or node is holder) for issue in problems(node)), 120, every=0.5)
        named_s = since_s(begun)
        say(others(cluster, holder)[0].ctl("show", "health", check=False).stdout)
    finally:
        holder.run("umount", DRIVE)
    wait_well(cluster)
    assert moves(cluster) == before
    return f"named after {named_s:.0f} s"


@pytest.mark.long
def test_healing_server_keeps_the_vip(cluster):
    """MinIO finds an empty drive in place of its own, formats it, and copies the images to it."""
    images = cluster.make_images({f"healed{number}": [200_000] * 5 for number in range(20)})
    holder = wait_well(cluster)
    for image in images:
        cluster.push(image)
    before = moves(cluster), [node.registry_pid() for node in cluster.nodes]
    blobs = f"{DRIVE}/registry/docker/registry/v2/blobs"

    def count_blobs():
        return holder.run("find", blobs, "-name", "xl.meta", check=False).stdout.count("\n")

    def has_healed():
        cluster.pull(images[0])
        return count_blobs() >= blob_count

    blob_count, begun = count_blobs(), kernel.now_ns()
    assert blob_count >= 100
    holder.run("mount", "-t", "tmpfs", "none", DRIVE)
    assert count_blobs() < blob_count
    wait_for("the drive to be healed", has_healed, 600, every=0.2)
    healed_s = since_s(begun)
    wait_well(cluster)
    assert (moves(cluster), [node.registry_pid() for node in cluster.nodes]) == before
    return f"{blob_count} blobs healed after {healed_s:.0f} s"
