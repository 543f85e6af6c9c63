# SPDX-License-Identifier: GPL-2.0-or-later
"""The Garage that regha creates: setup and the node commands, each killed at its steps and repeated."""

import json

import pytest

from booted_cluster import ADDRESSES
from machine import wait_for
from own_garage import DIRECTORY, FIRST_NODES, OwnGarageCluster, find_join_line
from run import expect, from_lab
from traffic import Traffic


@pytest.fixture(scope="module")
def cluster(request):
    if not from_lab("garage.find()"):
        pytest.skip("needs Garage in PATH, or micromamba")
    has_long_cases = any(
        item.get_closest_marker("long") for item in request.session.items if item.module is request.module
    )
    with OwnGarageCluster() as cluster:
        yield cluster.open(tuple(ADDRESSES) if has_long_cases else FIRST_NODES)


def refuses(node, command, reason):
    status, output = node.try_shell(command)
    expect(status != 0 and reason in output, f"{command}: status {status}: {output}")


def kill_at_each_step(node, command, conditions):
    """Returns the output of the run that is left to finish, and how many runs were killed."""
    killed_count = sum(node.kill_when(command, condition) for condition in conditions)
    return node.shell(command), killed_count


def installation_steps(node):
    paths = ("/etc/regha/regha.conf", f"{DIRECTORY}/meta", "/etc/garage.toml", f"{DIRECTORY}/meta/node_key")
    return [lambda path=path: node.has(path) for path in (*paths, "/etc/regha/shared")]


def layout_steps(node, version):
    """The claim, the layout, and the commit that ends the change."""
    return [
        lambda: node.record()["version"] == version,
        lambda: node.garage("GetClusterLayout").get("version") == version,
        lambda: node.record()["version"] == version and not node.record()["pending"],
    ]


def foreign_garage_is_left_alone(cluster):
    n1 = cluster.nodes["n1"]
    refuses(n1, cluster.setup_command().replace(",n3=" + ADDRESSES["n3"], ""), "three or more machines")
    refuses(n1, cluster.setup_command("--garage /usr/bin/true"), "must be named garage")
    for path, reason in (
        ("/etc/garage.toml", "is not from setup"),
        ("/etc/systemd/system/garage.service", "is not from setup"),
        (f"{DIRECTORY}/data", "is not this cluster's"),
    ):
        n1.write(path, "# the operator's\n")
        refuses(n1, cluster.setup_command(), reason)
        expect(n1.read(path) == "# the operator's\n" and not n1.has("/etc/regha/garage"), f"{path} was changed")
        n1.run("rm", path)
    n1.write("/etc/garage.toml", '# Written by reghactl setup.\nmetadata_dir = "/srv/former/meta"\n')
    refuses(n1, cluster.setup_command(), "names another directory")
    n1.run("rm", "/etc/garage.toml")


def setup_creates_the_store(cluster):
    n1, n2, n3 = (cluster.nodes[name] for name in FIRST_NODES)
    output, killed_count = kill_at_each_step(n1, cluster.setup_command(), installation_steps(n1))
    join = find_join_line(output)
    expect("when all nodes have joined" in n2.shell(join), "the second node does not name what is missing")
    expect("store-unfinished" in n1.output("reghactl", "show", "health")[1], "health does not name the wait")
    killed_count += kill_at_each_step(n3, join, installation_steps(n3) + layout_steps(n3, 1))[1]
    cluster.wait_healthy(*FIRST_NODES)
    cluster.push(20)
    cluster.pull_all()
    expect(cluster.zones() == list(FIRST_NODES), cluster.zones())
    expect(len(n1.garage("ListBuckets")) == 1, "the repeated joins have created another bucket")
    for node in cluster.members:
        expect("Nothing to change" in node.shell("reghactl setup --yes"), f"{node.node_name} is unfinished")
    refuses(n1, "reghactl node remove n3", "cannot hold 3 copies")
    return f"{killed_count} runs killed"


def change_under_load(cluster, change, members):
    """Every block that was there before must have three copies as soon as the command has ended."""
    traffic = Traffic(cluster.client)
    try:
        killed_count = change()
        cluster.members = [cluster.nodes[name] for name in members]
        copies = cluster.count_copies()
        failures = traffic.take_failures()
    finally:
        traffic.stop()
    expect(all(copies.get(block, 0) >= 3 for block in cluster.blocks), [copies.get(block) for block in cluster.blocks])
    expect(not failures, failures)
    cluster.wait_healthy(*members)
    expect(cluster.zones() == list(members), cluster.zones())
    cluster.members[0].shell("reghactl verify --deep")
    for index, node in enumerate(cluster.members):
        node.cut_power()
        other = cluster.members[index - 1]
        wait_for("a verification", lambda other=other: other.try_shell("reghactl verify --deep")[0] == 0, 120, 1)
        cluster.pull_all()
        node.power_on()
        cluster.wait_healthy()
    return f"{killed_count} runs killed, {traffic.count} images pushed and pulled without a failure"


def add_a_node(cluster):
    n1, n4 = cluster.nodes["n1"], cluster.nodes["n4"]
    cluster.blocks = set(cluster.count_copies())
    expect(len(cluster.blocks) == len(cluster.tags), f"{len(cluster.blocks)} blocks")

    def change():
        join = find_join_line(n1.shell(f"reghactl node add n4 {n4.address}"))
        return kill_at_each_step(n4, join, installation_steps(n4) + layout_steps(n4, 2))[1]

    return change_under_load(cluster, change, ("n1", "n2", "n3", "n4"))


def remove_a_node(cluster):
    n1, n2, n3 = (cluster.nodes[name] for name in FIRST_NODES)

    def mode_of_n2():
        return {row["name"]: row["mode"] for row in json.loads(n1.shell("reghactl -j show nodes"))}["n2"]

    # A server fails during the drain. The removal is suspended until Garage has noticed.
    n1.shell("systemd-run --unit=removal reghactl node remove n2")
    wait_for("the drain", lambda: mode_of_n2() != "ready", 60, 0.01)
    n1.shell("systemctl kill -s STOP removal")
    n3.run("systemctl", "stop", "garage")
    wait_for("Garage to notice", lambda: n1.garage("GetClusterHealth").get("storageNodesUp") == 3, 120, 0.5)
    n1.shell("systemctl kill -s CONT removal")
    wait_for("the removal to fail", lambda: n1.show("removal.service", "ActiveState") == "failed", 120, 0.5)
    wait_for("n2 to serve again", lambda: mode_of_n2() == "ready", 30, 0.5)
    n1.shell("systemctl reset-failed removal")
    refuses(n1, "reghactl node remove n2", "the storage server of n3 is down")
    expect(mode_of_n2() == "ready", "a refused removal has drained the node")
    n3.run("systemctl", "start", "garage")
    cluster.wait_healthy()

    def change():
        claim, *later_steps = layout_steps(n1, 3)
        killed_count = n1.kill_when("reghactl node remove n2", claim)
        expect(mode_of_n2() != "ready", "n2 has clients while its server loses the bucket and its key")
        killed_count += kill_at_each_step(n1, "reghactl node remove n2", later_steps)[1]
        n2.shell("systemctl disable --now reghad garage")
        return killed_count

    return change_under_load(cluster, change, ("n1", "n3", "n4"))


def replace_a_dead_node(cluster):
    n1, n3 = cluster.nodes["n1"], cluster.nodes["n3"]
    n3.cut_power()
    n3.reinstall()
    wait_for("a verification", lambda: n1.try_shell("reghactl verify")[0] == 0, 120, 1)
    cluster.push(5)
    n3.power_on()

    def change():
        join = find_join_line(n1.shell("reghactl node replace n3"))
        return kill_at_each_step(n3, join, installation_steps(n3) + layout_steps(n3, 4))[1]

    return change_under_load(cluster, change, ("n1", "n3", "n4"))


def missing_disk_is_not_replaced(cluster):
    n4 = cluster.nodes["n4"]
    n4.shell(f"systemctl stop garage; mv {DIRECTORY} /srv/unmounted")
    refuses(n4, "reghactl setup --yes", "mount its disk")
    expect(n4.status("systemctl", "start", "garage") != 0 and not n4.has(DIRECTORY), "Garage started empty")
    n4.shell(f"mv /srv/unmounted {DIRECTORY}; reghactl setup --yes")
    cluster.wait_healthy()


LONG_CASES = (add_a_node, remove_a_node, replace_a_dead_node, missing_disk_is_not_replaced)


@pytest.mark.steps
@pytest.mark.parametrize(
    "case",
    [
        foreign_garage_is_left_alone,
        setup_creates_the_store,
        *(pytest.param(case, marks=pytest.mark.long) for case in LONG_CASES),
    ],
)
def test_own_garage(cluster, case):
    return case(cluster)
