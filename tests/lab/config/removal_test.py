# SPDX-License-Identifier: GPL-2.0-or-later
"""Removals and key rotations that are interrupted or lack nodes, and the move to another subnet."""

import functools

import pytest

import guide
from members import CLUSTER_KEY, PROBE_LOGIN, MemberCluster, admin, ctl, kill_at, listed, read
from shared_config import REGHA_CONF, path_of
from waiting import wait_for

PENDING, SECOND_KEY = "/etc/regha/rotation.pending", "/etc/regha/rotation.key"


def members(count):
    return pytest.mark.cluster(make=functools.partial(MemberCluster, count), fresh=True)


def wait_reported(nodes):
    for node in nodes:
        wait_for(
            f"the issue on {node.name}", lambda node=node: "rotation-unfinished" in node.health_codes(own=True), 60
        )


def check_key_is_gone(cluster, nodes, key):
    cluster.wait_well(nodes)
    for node in nodes:
        assert key not in [path.read_text() for path in path_of(node, "/etc/regha").glob("*.key")]
        assert "rotation-unfinished" not in node.health_codes(own=True)


def rotation_steps(node):
    """The start of each pass, and the moment at which `node` has installed the files of its trial."""
    key = read(node, CLUSTER_KEY)
    yield lambda output: "Pass 1" in output
    yield lambda output: "Pass 1" in output and path_of(node, SECOND_KEY).exists()
    yield lambda output: "Pass 2" in output
    yield lambda output: "Pass 2" in output and read(node, CLUSTER_KEY) != key
    yield lambda output: "Pass 3" in output
    yield lambda output: "Pass 3" in output and not path_of(node, SECOND_KEY).exists()


@members(3)
def test_interrupted_removal_is_reported_and_resumed(cluster):
    n1, n2, n3 = cluster.nodes
    key, probe_login = read(n3, CLUSTER_KEY), read(n3, PROBE_LOGIN).strip()
    assert cluster.request("/v2/", probe_login)[0] == 200
    kill_at(n1, ("node", "remove", "n3"), lambda output: "Pass 1" in output)
    wait_reported([n1, n2])
    lines = ctl(n2, "node", "remove", "n3").stdout.splitlines()
    assert lines[-1].startswith("The cluster no longer has n3"), lines
    assert not any("generation" in line for line in lines), lines
    check_key_is_gone(cluster, [n1, n2], key)
    assert [cluster.request("/v2/", probe_login, host=node.address)[0] for node in (n1, n2)] == [401, 401]
    assert admin(n1, "node", "remove", "n3")["changed"] is False


@pytest.mark.long
@members(3)
def test_removal_is_killed_at_every_step(cluster):
    n1, n2, n3 = cluster.nodes
    key, command = read(n3, CLUSTER_KEY), ("node", "remove", "n3")
    kill_at(n1, command, lambda output: "drain n3" in output)
    kill_at(n1, command, lambda output: "remove n3" in output)
    kill_at(n1, command, lambda _: '"n3"' not in read(n1, REGHA_CONF))
    for has_reached in rotation_steps(n1):
        kill_at(n1, command, has_reached)
        wait_reported([n1, n2])
    kill_at(n1, command, lambda _: not path_of(n1, PENDING).exists())
    wait_for("a warning", lambda: "old keys are still valid" in ctl(n2, "nagios", check=False).stdout, 60, every=0.5)
    ctl(n1, *command)
    check_key_is_gone(cluster, [n1, n2], key)


@pytest.mark.long
@members(2)
def test_rotation_is_killed_at_every_step(cluster):
    n1, n2 = cluster.nodes
    key = read(n1, CLUSTER_KEY)
    for number, has_reached in enumerate(rotation_steps(n1)):
        kill_at(n1, ("key", "rotate"), has_reached)
        if number >= 2:  # The first pass has ended.
            wait_reported(cluster.nodes)
    ctl(n2, "key", "rotate", "--resume")
    check_key_is_gone(cluster, cluster.nodes, key)
    assert admin(n1, "key", "rotate", "--resume")["changed"] is False


@pytest.mark.long
@members(2)
def test_removal_in_a_pair_is_killed_during_its_trial(cluster):
    n1, n2 = cluster.nodes
    key = read(n2, CLUSTER_KEY)
    kill_at(n1, ("node", "remove", "n2"), lambda _: '"n2"' not in read(n2, REGHA_CONF))
    ctl(n1, "node", "remove", "n2")
    check_key_is_gone(cluster, [n1], key)


@pytest.mark.long
@members(4)
def test_nodes_leave_one_per_change(cluster):
    """The dead node leaves first. Each other one keeps the list that dropped it."""
    n1, n2, n3, n4 = cluster.nodes
    key = read(n1, CLUSTER_KEY)
    n4.power_off()
    wait_for("n4 to be unreachable", lambda: "peer-unreachable" in n1.health_codes(), 60, every=0.3)
    ctl(n1, "node", "remove", "n2", "n3", "n4")
    check_key_is_gone(cluster, [n1], key)
    assert (listed(n2), listed(n3)) == (["n1", "n3"], ["n1"])


@pytest.mark.long
@members(2)
def test_one_of_two_nodes_is_dead(cluster):
    n1, n2 = cluster.nodes
    key = read(n1, CLUSTER_KEY)
    n2.power_off()
    for _ in range(2):  # The first command starts while n2 still counts as reachable.
        done = ctl(n1, "node", "remove", "n2", check=False)
        assert done.returncode == 6, done
        assert "reghactl node remove n2 --force" in done.stderr and "setup" not in done.stderr, done
    for words in (("node", "remove", "n9"), ("key", "rotate", "--resume")):
        done = ctl(n1, *words, check=False)
        assert done.returncode == 6 and "majority" in done.stderr, done
    output = ctl(n1, "node", "add", "n2", n2.address).stdout
    assert "no majority has confirmed" in output and "already" not in output and "regha1-" in output, output
    ctl(n1, "node", "remove", "n2", "--force")
    check_key_is_gone(cluster, [n1], key)


@pytest.mark.long
@members(3)
def test_move_to_another_subnet(cluster):
    page = guide.PAGE.with_name("regha-operate.7.md")
    reset, setup = (
        block.replace("10.1.0.", "198.51.100.") for block in guide.blocks("Move to another subnet", page=page)
    )
    n1, n2, n3 = cluster.nodes
    ctl(n2, "key", "rotate")
    ca = read(n1, "/etc/regha/ca.crt")
    for node in cluster.nodes:
        node.stop(60)
        node.run("bash", "-ec", reset.replace("systemctl stop reghad", ""))
        node.run("ip", "address", "flush", "dev", "eth0")
        node.address = node.address.replace("192.0.2.", "198.51.100.")
        node.run("ip", "address", "add", f"{node.address}/24", "dev", "eth0")
    cluster.client.run("ip", "address", "add", "198.51.100.200/24", "dev", "eth0")
    cluster.vip = "198.51.100.100"
    output = n1.run("bash", "-ec", setup).stdout
    cluster.start([n1])
    n1.ctl("show", "info")
    for node in (n2, n3):
        cluster.join(node, next(line for line in output.splitlines() if "--join" in line))
    cluster.wait_well(cluster.nodes)
    url = f"https://{cluster.vip}:5000/v2/"
    cluster.client.run("curl", "-fsS", "--cacert", "/dev/stdin", "-u", cluster.login, url, text_in=ca)
    ctl(n3, "user", "add", "bob")
    assert "bob" in ctl(n2, "user", "list").stdout.split()
