# SPDX-License-Identifier: GPL-2.0-or-later
"""Outdated and removed nodes, which must leave the VIP to current ones.

n1 has the highest priority and is the outdated node. The user "former" is removed while n1 is away, so a
reply of 200 to that user comes from n1.
"""

import re
import shutil
import subprocess
import time

import pytest

import registry
from lab import ADDRESSES, VIP
from shared_config import REGISTRY_CONFIG, SharedCluster, path_of, run, status_of
from waiting import wait_for

USERS = "/etc/docker/registry/htpasswd"
HASH = "$2b$04$hdK.BA1ZLbXPjtOrfX0EJ.TC8uTiXwDOboXH2N5mW1vNx8c6G2PWG"  # Of "secret".
TIMEOUT_S = 90
REQUESTS = 20


class LoginCluster(SharedCluster):
    def configure(self, **options):
        super().configure(**options)
        login = f"auth: {{htpasswd: {{realm: lab, path: {USERS}}}}}\n"
        self.write(registry.PATH, REGISTRY_CONFIG + login, 0o640, "docker-registry")
        self.write(USERS, f"alice:{HASH}\nformer:{HASH}\n", 0o640, "docker-registry")

    def statuses(self, user):
        """The statuses of requests on new connections, which load balancing spreads over the nodes."""
        options = ["-s", "-m", "2", "-w", "status=%{http_code}", "-H", "Connection: close", "-u", f"{user}:secret"]
        done = self.client.run("curl", *options, *[f"http://{VIP}:5000/v2/"] * REQUESTS, check=False)
        return set(re.findall(r"status=(\d+)", done.stdout))


pytestmark = pytest.mark.cluster(make=LoginCluster, fresh=True)


def directories_of(node):
    return node.etc / "regha", node.etc / "docker/registry", node.disk / "state/regha"


def take_snapshot(node):
    for number, directory in enumerate(directories_of(node)):
        subprocess.run(["cp", "-a", directory, node.disk / f"snapshot{number}"], check=True)


def revert(node):
    node.power_off()
    for number, directory in enumerate(directories_of(node)):
        shutil.rmtree(directory)
        subprocess.run(["cp", "-a", node.disk / f"snapshot{number}", directory], check=True)


def lose(node, observer):
    node.power_off()
    wait_for(f"the loss of {node.name}", lambda: node.name not in status_of(observer)["nodes"], TIMEOUT_S, every=0.2)


def wait_code(node, code):
    wait_for(f"{code} on {node.name}", lambda: code in node.health_codes(), TIMEOUT_S, every=0.2)


def wait_current_nodes_serve(cluster, *outdated):
    def do_they():
        holders = cluster.holders()
        return len(holders) == 1 and holders[0] not in outdated and cluster.statuses("alice") == {"200"}

    wait_for("a current node to serve", do_they, TIMEOUT_S, every=0.2)
    wait_for("the removed user to be refused", lambda: cluster.statuses("former") == {"401"}, TIMEOUT_S, every=0.2)


def wait_outdated_node_serves(cluster, node):
    wait_for(
        f"{node.name} to serve",
        lambda: cluster.holders() == [node] and cluster.statuses("alice") == {"200"},
        TIMEOUT_S,
        every=0.2,
    )
    assert count_takeovers(node) > 0


def count_takeovers(node):
    return node.metric("regha_vrrp_transitions_total", to="active")


def rejoin(cluster, node, output):
    token = re.search(r"reghactl setup --join - <<<(\S+)", output).group(1)
    node.run("reghactl", "setup", "--join", "-", text_in=token + "\n", seconds=TIMEOUT_S)
    cluster.wait_in_sync()
    cluster.move_to(node)
    wait_for("the issue to end", lambda: not {"node-outdated", "node-removed"} & node.health_codes(), TIMEOUT_S)
    assert cluster.statuses("former") == {"401"}


def test_removed_node_returns(cluster):
    n1, n2, _ = cluster.nodes
    lose(n1, n2)
    run(n2, "node", "remove", "n1")
    cluster.revive(n1)
    wait_code(n1, "node-removed")
    wait_code(n2, "peer-removed")
    assert count_takeovers(n1) == 0
    wait_for("the note on disk", lambda: (n1.disk / "state/regha/removed").exists(), TIMEOUT_S)
    for node in cluster.nodes:
        node.power_off()
    cluster.revive(n1)
    wait_for("the end of the start", lambda: "was removed" in n1.ctl("show", "history").stdout, TIMEOUT_S, every=0.2)
    assert "node-removed" in n1.health_codes()
    assert count_takeovers(n1) == 0


@pytest.mark.long
def test_removed_node_boots_first_and_is_added_again(cluster):
    n1, n2, n3 = cluster.nodes
    lose(n1, n2)
    run(n2, "node", "remove", "n1")
    run(n2, "user", "remove", "former")
    n2.power_off()
    n3.power_off()
    cluster.revive(n1)
    wait_outdated_node_serves(cluster, n1)
    started = time.monotonic()
    cluster.revive(n3)
    cluster.revive(n2)
    wait_current_nodes_serve(cluster, n1)
    seconds = time.monotonic() - started
    wait_code(n1, "node-removed")
    rejoin(cluster, n1, run(n2, "node", "add", "n1", n1.address))
    n1.power_off()
    cluster.revive(n1)
    cluster.move_to(n1)
    return f"the members served {seconds:.1f} s after their start"


@pytest.mark.long
def test_removed_while_running(cluster):
    n1, n2, _ = cluster.nodes
    run(n2, "node", "remove", "n1")
    n1.power_off()
    cluster.revive(n1)
    wait_code(n1, "node-removed")
    assert not n1.holds_vip()


@pytest.mark.long
def test_forced_out_majority_returns(cluster):
    n1, n2, n3 = cluster.nodes
    n1.power_off()
    n2.power_off()
    wait_for("n3 to be alone", lambda: sum(row["reachable"] for row in n3.ctl_json("show", "nodes")) == 1, TIMEOUT_S)
    run(n3, "node", "remove", "n1", "n2", "--force")
    run(n3, "user", "remove", "former")
    for node in (n1, n2):
        cluster.revive(node)
    for node in (n1, n2):
        wait_code(node, "node-removed")
    wait_current_nodes_serve(cluster, n1, n2)
    assert count_takeovers(n1) + count_takeovers(n2) == 0


@pytest.mark.long
def test_snapshot_before_rotations(cluster):
    n1, n2, n3 = cluster.nodes
    take_snapshot(n1)
    active = cluster.primary()
    takeovers = [count_takeovers(node) for node in cluster.nodes]
    run(n2, "user", "remove", "former")
    run(n2, "key", "rotate")
    run(active, "key", "rotate")
    assert [count_takeovers(node) for node in cluster.nodes] == takeovers, "an ordinary change caused a failover"

    revert(n1)
    cluster.revive(n1)
    wait_code(n1, "node-outdated")
    wait_code(n2, "peer-outdated")
    assert "reghactl node replace n1" in n1.ctl("show", "health", check=False).stdout
    assert "reghactl node replace n1" in n2.ctl("show", "health", check=False).stdout
    wait_current_nodes_serve(cluster, n1)
    cluster.primary().power_off()
    wait_current_nodes_serve(cluster, n1)
    assert count_takeovers(n1) == 0

    last = cluster.primary()
    run(last, "drain", "--force")
    wait_outdated_node_serves(cluster, n1)
    run(last, "ready")
    wait_current_nodes_serve(cluster, n1)
    last.power_off()
    wait_outdated_node_serves(cluster, n1)

    cluster.revive(n2)
    cluster.revive(n3)
    wait_current_nodes_serve(cluster, n1)
    cluster.wait_in_sync([n2, n3])
    rejoin(cluster, n1, run(n2, "node", "replace", "n1"))


@pytest.mark.long
def test_node_was_cut_off_during_change(cluster):
    """n1 is Active on its side of the partition, and returns to the election once it has caught up."""
    n1, n2, _ = cluster.nodes
    cluster.partition("n1")
    wait_for("the loss of n1", lambda: "n1" not in status_of(n2)["nodes"], TIMEOUT_S, every=0.2)
    run(n2, "user", "remove", "former")
    slow_writer = n1.spawn("flock", "--no-fork", "/run/regha-admin.lock", "sleep", "600")
    cluster.heal()
    started = time.monotonic()
    wait_code(n1, "node-outdated")
    wait_current_nodes_serve(cluster, n1)
    seconds = time.monotonic() - started
    slow_writer.stop()
    cluster.wait_in_sync()
    cluster.move_to(n1)
    assert cluster.statuses("former") == {"401"}
    return f"n1 had left the VIP {seconds:.1f} s after the partition's end"


@pytest.mark.long
def test_retired_key_cannot_remove_current_node(cluster):
    """n1 keeps a retired key, and its own record lists the other nodes as removed."""
    n1, n2, n3 = cluster.nodes
    take_snapshot(n1)
    run(n2, "user", "remove", "former")
    run(n2, "key", "rotate")
    revert(n1)
    cluster.partition("n1")
    cluster.revive(n1)
    run(n1, "node", "remove", "n2", "n3", "--force")
    assert "node " + n2.address in path_of(n1, "/etc/regha/retired").read_text()
    cluster.heal()
    wait_for("n2's requests", lambda: n1.metric("regha_requests_rejected_total") > 10, TIMEOUT_S, every=0.5)
    for node in (n2, n3):
        assert not {"node-outdated", "node-removed", "router-ineligible"} & node.health_codes(own=True)


@pytest.mark.long
def test_snapshot_before_node_list_change(cluster):
    """n1 has the current key, but cannot catch up because its node list differs."""
    n1, n2, n3 = cluster.nodes
    take_snapshot(n1)
    run(n2, "user", "remove", "former")
    run(n2, "node", "add", "n4", ADDRESSES["n4"])
    revert(n1)
    cluster.revive(n1)
    wait_code(n1, "node-outdated")
    wait_code(n3, "node-outdated")
    wait_current_nodes_serve(cluster, n1)
    cluster.primary().power_off()
    wait_current_nodes_serve(cluster, n1)
    assert count_takeovers(n1) == 0


def fill_disk(node):
    """Root can no longer save a generation. Returns the file that takes the space."""
    script = "cp -a $0 /tmp/shared && mount -t tmpfs -o size=1m,mode=700 none $0 && cp -a /tmp/shared/. $0"
    node.run("sh", "-c", script, "/etc/regha/shared")
    node.run("dd", "if=/dev/zero", "of=/etc/regha/shared/filler", "bs=4k", check=False)
    return "/etc/regha/shared/filler"


@pytest.mark.long
def test_node_is_behind_and_cannot_install(cluster):
    n1, n2, _ = cluster.nodes
    lose(n1, n2)
    run(n2, "user", "remove", "former")
    cluster.revive(n1, regha=False)
    filler = fill_disk(n1)
    cluster.start([n1])
    wait_code(n1, "node-outdated")
    wait_current_nodes_serve(cluster, n1)
    assert not n1.registry_pid()
    victim = cluster.primary()
    victim.power_off()
    wait_current_nodes_serve(cluster, n1)
    assert count_takeovers(n1) == 0
    cluster.revive(victim)
    n1.run("rm", filler)
    cluster.wait_in_sync()
    cluster.move_to(n1)
    assert cluster.statuses("former") == {"401"}


@pytest.mark.long
def test_active_node_cannot_install(cluster):
    n1, n2, _ = cluster.nodes
    cluster.move_to(n1)
    fill_disk(n1)
    run(n2, "user", "remove", "former")
    started = time.monotonic()
    wait_current_nodes_serve(cluster, n1)
    seconds = time.monotonic() - started
    wait_for("n1 to stop its registry", lambda: not n1.registry_pid(), TIMEOUT_S, every=0.2)
    wait_for("the others to take all connections", lambda: cluster.statuses("alice") == {"200"}, TIMEOUT_S)
    return f"n1 had left the VIP {seconds:.1f} s after the command"
