# SPDX-License-Identifier: GPL-2.0-or-later
"""The recommended cluster and its Garage: setup and the node commands, each killed at its steps and repeated."""

import collections
import contextlib
import json
import subprocess

import pytest

import garage
from boot.operate import printed_password, under_load
from boot.recommended import ADDRESSES, DIRECTORY, FIRST_NODES, find_join_line
from boot.run import expect
from boot.traffic import LAYER_BYTES
from waiting import wait_for

REPOSITORY, IMAGE_COUNT = "kept/image", 20

pytestmark = pytest.mark.steps


@pytest.fixture(scope="module")
def cluster(open_cluster):
    with open_cluster() as cluster:
        cluster.boot(*FIRST_NODES)
        yield cluster


def path_of(node, path):
    return node.disk.path / path.removeprefix(f"{DIRECTORY}/") if path.startswith(DIRECTORY) else node.path(path)


def layout_record(node):
    with contextlib.suppress(OSError):
        return json.loads(node.read("/etc/regha/garage/layout.json"))
    return {"version": 0, "pending": False}


def call_garage(node, call):
    status, output = node.output("env", "RUST_LOG=off", "garage", "json-api", call)
    return json.loads(output) if status == 0 else {}


def zones(cluster):
    return sorted(role["zone"] for role in call_garage(cluster.members[0], "GetClusterLayout")["roles"])


def count_copies(cluster):
    """{block of a layer: number of members that have it}. The write probe leaves smaller, unused blocks."""
    counts = collections.Counter()
    for node in cluster.members:
        counts.update(file.name[:64] for file in garage.block_files(node.disk.path, LAYER_BYTES))
    return counts


def pull_all(cluster):
    for number in range(IMAGE_COUNT):
        cluster.pull(REPOSITORY, f"v{number}")


def kill_when(node, command, condition):
    """Starts `command`, and kills it as soon as `condition()` holds. Returns whether it was still running."""
    node.write("/root/script", f"echo $$ >/root/pid; exec {command}", 0o600)
    with subprocess.Popen(
        node.enter("bash", "/root/script"), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as process:
        wait_for(f"the step of {command[:30]}", lambda: process.poll() is not None or condition(), 300, 0.002)
        was_running = process.poll() is None
        node.status("sh", "-c", "kill -KILL $(cat /root/pid)")
        output = process.communicate()[0]
    expect(was_running or process.returncode == 0, f"{command[:60]}: {output[-1200:]}")
    return was_running


def refuses(node, command, reason):
    status, output = node.try_shell(command)
    expect(status != 0 and reason in output, f"{command}: status {status}: {output}")


def kill_at_each_step(node, command, conditions):
    """Returns the output of the run that is left to finish, and how many runs were killed."""
    killed_count = sum(kill_when(node, command, condition) for condition in conditions)
    return node.shell(command), killed_count


def installation_steps(node):
    paths = ("/etc/regha/regha.conf", f"{DIRECTORY}/meta", "/etc/garage.toml", f"{DIRECTORY}/meta/node_key")
    return [path_of(node, path).exists for path in (*paths, "/etc/regha/shared")]


def layout_steps(node, version):
    """The claim, the layout, and the commit that ends the change."""
    return [
        lambda: layout_record(node)["version"] == version,
        lambda: call_garage(node, "GetClusterLayout").get("version") == version,
        lambda: layout_record(node)["version"] == version and not layout_record(node)["pending"],
    ]


def test_foreign_garage_is_left_alone(cluster):
    n1 = cluster.nodes["n1"]
    refuses(n1, cluster.setup_command().replace(",n3=" + ADDRESSES["n3"], ""), "three or more machines")
    refuses(n1, cluster.setup_command() + " --garage /usr/bin/true", "must be named garage")
    for path, reason in (
        ("/etc/garage.toml", "is not from setup"),
        ("/etc/systemd/system/garage.service", "is not from setup"),
        (f"{DIRECTORY}/data", "is not this cluster's"),
    ):
        path_of(n1, path).write_text("# the operator's\n")
        refuses(n1, cluster.setup_command(), reason)
        assert path_of(n1, path).read_text() == "# the operator's\n" and not n1.path("/etc/regha/garage").exists()
        n1.run("rm", path)
    n1.write("/etc/garage.toml", '# Written by reghactl setup.\nmetadata_dir = "/srv/former/meta"\n')
    refuses(n1, cluster.setup_command(), "names another directory")
    n1.run("rm", "/etc/garage.toml")


def test_setup_creates_the_store(cluster):
    n1, n2, n3 = (cluster.nodes[name] for name in FIRST_NODES)
    output, killed_count = kill_at_each_step(n1, cluster.setup_command(), installation_steps(n1))
    join = find_join_line(output)
    expect("when all nodes have joined" in n2.shell(join), "the second node does not name what is missing")
    wait_for("the health issue", lambda: "store-unfinished" in n1.output("reghactl", "show", "health")[1], every=0.2)
    killed_count += kill_at_each_step(n3, join, installation_steps(n3) + layout_steps(n3, 1))[1]
    cluster.members = [n1, n2, n3]
    cluster.wait_healthy()
    # A killed run has generated the first password.
    cluster.log_in(printed_password(n1.shell("reghactl user add admin --force")))
    for number in range(IMAGE_COUNT):
        cluster.push(REPOSITORY, f"v{number}")
    pull_all(cluster)
    expect(zones(cluster) == list(FIRST_NODES), zones(cluster))
    expect(len(call_garage(n1, "ListBuckets")) == 1, "the repeated joins have created another bucket")
    for node in cluster.members:
        expect("Nothing to change" in node.shell("reghactl setup --yes"), f"{node.node_name} is unfinished")
    refuses(n1, "reghactl node remove n3", "cannot hold 3 copies")
    return f"{killed_count} runs killed"


@pytest.mark.long
def test_power_fails_after_a_repeated_setup(cluster):
    """A run that is killed while Garage starts leaves regha off and two files unflushed, which Garage needs."""
    n2 = cluster.nodes["n2"]
    n2.shell("systemctl disable --now reghad")
    for path in (f"{DIRECTORY}/meta/node_key", f"{DIRECTORY}/data/garage-marker"):
        n2.shell(f"cp -p {path} /root/copy; rm {path}; cp -p /root/copy {path}")
    n2.shell("reghactl setup --yes")
    n2.cut_power()
    n2.power_on()
    assert path_of(n2, f"{DIRECTORY}/meta/node_key").stat().st_size > 0
    cluster.wait_healthy()


def change_under_load(cluster, change, members):
    """Every block that was there before must have three copies as soon as the command has ended."""
    with under_load(cluster) as traffic:
        killed_count = change()
        cluster.members = [cluster.nodes[name] for name in members]
        copies = count_copies(cluster)
    expect(all(copies[block] >= 3 for block in cluster.blocks), [copies[block] for block in cluster.blocks])
    expect(zones(cluster) == list(members), zones(cluster))
    cluster.members[0].shell("reghactl verify --deep")
    for index, node in enumerate(cluster.members):
        node.cut_power()
        other = cluster.members[index - 1]
        wait_for("no lost images", lambda other=other: other.try_shell("reghactl verify --deep")[0] == 0, 120, 1)
        pull_all(cluster)
        node.power_on()
        cluster.wait_healthy()
    return f"{killed_count} runs killed, {traffic.count} images pushed and pulled without a failure"


@pytest.mark.long
def test_add_a_node(cluster):
    cluster.boot("n4")
    n1, n4 = cluster.nodes["n1"], cluster.nodes["n4"]
    cluster.blocks = set(count_copies(cluster))
    expect(len(cluster.blocks) == IMAGE_COUNT, f"{len(cluster.blocks)} blocks")

    def change():
        join = find_join_line(n1.shell(f"reghactl node add n4 {n4.address}"))
        return kill_at_each_step(n4, join, installation_steps(n4) + layout_steps(n4, 2))[1]

    return change_under_load(cluster, change, ("n1", "n2", "n3", "n4"))


@pytest.mark.long
def test_remove_a_node(cluster):
    n1, n2, n3 = (cluster.nodes[name] for name in FIRST_NODES)

    def mode_of_n2():
        return {row["name"]: row["mode"] for row in json.loads(n1.shell("reghactl -j show nodes"))}["n2"]

    # A server fails during the drain. The removal is suspended until Garage has noticed.
    n1.shell("systemd-run --unit=removal reghactl node remove n2")
    wait_for("the drain", lambda: mode_of_n2() != "ready", 60, 0.01)
    n1.shell("systemctl kill -s STOP removal")
    n3.run("systemctl", "stop", "garage")
    wait_for("Garage to notice", lambda: call_garage(n1, "GetClusterHealth").get("storageNodesUp") == 3, 120, 0.5)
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
        killed_count = kill_when(n1, "reghactl node remove n2", claim)
        expect(mode_of_n2() != "ready", "n2 has clients while its server loses the bucket and its key")
        killed_count += kill_at_each_step(n1, "reghactl node remove n2", later_steps)[1]
        n2.shell("systemctl disable --now reghad garage")
        return killed_count

    return change_under_load(cluster, change, ("n1", "n3", "n4"))


@pytest.mark.long
def test_replace_a_dead_node(cluster):
    n1, n3 = cluster.nodes["n1"], cluster.nodes["n3"]
    n3.cut_power()
    n3.reinstall()
    wait_for("no lost images", lambda: n1.try_shell("reghactl verify")[0] == 0, 120, 1)
    for number in range(5):
        cluster.push(REPOSITORY, f"v{number}")
    n3.power_on()

    def change():
        join = find_join_line(n1.shell("reghactl node replace n3"))
        return kill_at_each_step(n3, join, installation_steps(n3) + layout_steps(n3, 4))[1]

    return change_under_load(cluster, change, ("n1", "n3", "n4"))


@pytest.mark.long
def test_missing_disk_is_not_replaced(cluster):
    n4 = cluster.nodes["n4"]
    n4.shell(f"systemctl stop garage; mkdir /srv/disk; mount --bind {DIRECTORY} /srv/disk; umount {DIRECTORY}")
    refuses(n4, "reghactl setup --yes", "mount its disk")
    expect(n4.status("systemctl", "start", "garage") != 0 and not n4.run("ls", DIRECTORY), "Garage started empty")
    n4.shell(f"mount --bind /srv/disk {DIRECTORY}; reghactl setup --yes")
    cluster.wait_healthy()
