# SPDX-License-Identifier: GPL-2.0-or-later
"""The production cluster's Garage: faults, and the manual's procedures for the storage as printed.

The tests share one cluster. test_take_over ends regha's control of its Garage.
"""

import contextlib
import ctypes
import itertools
import os
import random
import re
import shutil
import socket
import threading
import time

import pytest

import garage
import guide
import kernel
from boot.operate import blocks, follow, inline, under_load
from boot.procedure_cluster import ProcedureCluster
from boot.production import METADATA_DIRECTORY
from boot.recommended import DIRECTORY, garage_package
from boot.run import host_pid
from boot.storage_steps import LAYER_BYTES, garage_metric, health, layer_blocks
from oci import make_image
from processes import run
from registry_client import REQUEST_ERRORS
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("ends_with_docker")]
MIB = 1 << 20


@pytest.fixture(scope="module")
def cluster(open_cluster, package):
    with open_cluster(ProcedureCluster, regha=package) as cluster:
        yield cluster.create()


def succeeds(action, *arguments):
    with contextlib.suppress(*REQUEST_ERRORS):
        action(*arguments)
        return True
    return False


def push_images(cluster, repository, count=4):
    images = [(repository, f"v{number}") for number in range(count)]
    for image in images:
        wait_for(f"a push of {image}", lambda image=image: succeeds(cluster.push, *image), 90, 0.5)
    return images


def check_images(cluster, images):
    cluster.wait_healthy()
    for image in images:
        cluster.pull(*image)
    cluster.nodes["n1"].shell("reghactl verify --deep")


def garage_version(node):
    return node.run("dpkg-query", "--show", "--showformat=${Version}", "garage")


def test_settings_are_those_for_an_existing_garage(cluster):
    """The scenarios in tests/lab/storage run with the guide's settings."""
    (settings,) = guide.blocks("An existing Garage", "text", page=guide.STORAGE)
    generated = cluster.nodes["n2"].read("/etc/garage.toml").splitlines()
    assert [line for line in settings.splitlines() if line not in generated and "bootstrap_peers" not in line] == []


def push_until_the_power_fails(cluster, repository):
    """Returns the images that were acknowledged before the first disk stopped, and the other ones."""
    acknowledged, interrupted, is_cut = [], [], threading.Event()

    def push(client):
        for number in itertools.takewhile(lambda _: not is_cut.is_set(), itertools.count()):
            image = (f"{repository}/client{client}", f"v{number}")
            is_acknowledged = succeeds(cluster.push, *image) and not is_cut.is_set()
            (acknowledged if is_acknowledged else interrupted).append(image)

    pushers = [threading.Thread(target=push, args=(client,), daemon=True) for client in range(3)]
    for pusher in pushers:
        pusher.start()
    try:
        wait_for("the first pushes", lambda: len(acknowledged) >= 6, 120)
        time.sleep(random.uniform(0, 3))
    finally:
        is_cut.set()
    cluster.on_all(lambda node: (node.disk.cut(), node.metadata_disk.cut()))
    cluster.on_all(lambda node: node.cut_power())
    for pusher in pushers:
        pusher.join()
    return acknowledged, interrupted


def read_nodelay_options(pid):
    """TCP_NODELAY of each TCP socket of a process."""
    options, pidfd = [], kernel.pidfd_open(pid)
    for name in os.listdir(f"/proc/{pid}/fd"):
        fd = ctypes.CDLL(None).pidfd_getfd(pidfd, int(name), 0)
        if fd < 0:
            continue
        with contextlib.suppress(OSError), socket.fromfd(fd, socket.AF_INET, socket.SOCK_STREAM) as copy:
            options.append(copy.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))
        os.close(fd)
    os.close(pidfd)
    return options


def test_no_socket_waits_for_delayed_acks(cluster):
    """A server has three listeners, and a connection to and from each peer."""
    node = cluster.nodes["n1"]
    options = read_nodelay_options(host_pid(node, node.pid("garage")))
    assert len(options) >= 7
    assert all(options)


@pytest.mark.default_repeat(3)
def test_power_failures_lose_no_acknowledged_push(cluster, repeat):
    images = []
    for number in range(repeat):
        acknowledged, interrupted = push_until_the_power_fails(cluster, f"power{number}")
        images += acknowledged
        cluster.on_all(lambda node: node.power_on())
        # A push that stopped between a tag's two links leaves a tag that `verify` lists.
        cluster.wait_healthy()
        for image in interrupted:
            wait_for(f"a push of {image}", lambda image=image: succeeds(cluster.push, *image), 90, 0.5)
        follow("Recover from a full outage", cluster.nodes["n2"])
        check_images(cluster, images)
    return f"{repeat} power failures, all {len(images)} acknowledged images pull whole"


def test_full_disk_loses_no_acknowledged_push(cluster):
    first, full = cluster.nodes["n1"], cluster.nodes["n3"]
    reserve = 1024 * MIB  # the default of store.reserve_mib
    inspect, free_space, verify = blocks("Recover from a full disk", "sh")
    cluster.push("ci/app", "pr-1")
    cluster.push("ci/old", "v1")
    images, filler = [], full.disk.path / "filler"
    run("fallocate", "--length", shutil.disk_usage(full.disk.path).free - reserve - 4 * MIB, filler)
    for number in itertools.count():
        assert number < 1000, "pushes are never refused"
        if succeeds(cluster.push, "full", f"v{number}"):
            images.append(("full", f"v{number}"))
        elif "storage-full" in first.output("reghactl", "show", "health")[1]:
            break
    assert images
    wait_for(
        "the free space of n3",
        lambda: [row["free_bytes"] < reserve + MIB for row in first.show_json("cluster")] == [False, False, True],
    )
    for image in images:
        wait_for(f"a pull of {image}", lambda image=image: succeeds(cluster.pull, *image))
    assert "ci/old" in first.shell(f"set +e; {inspect}")
    for node in cluster.members:
        wait_for("the end of the drain", lambda: not node.show_json("registries")[0]["draining_processes"], 120, 1)
    first.shell(free_space)
    assert not cluster.client.tags("ci/app") + cluster.client.tags("ci/old")
    filler.unlink()
    wait_for("free space", lambda: "storage-full" not in health(first), 120, 1)
    first.shell(verify)
    check_images(cluster, images + push_images(cluster, "resumed"))
    return f"{len(images)} images acknowledged before pushes were refused, 0 lost"


def test_untested_version_is_named(cluster):
    node = cluster.nodes["n3"]
    program = node.path("/usr/bin/garage").read_bytes()
    node.path("/opt/garage").write_bytes(re.sub(rb"v2\.\d", b"v2.9", program))
    assert "is Garage 2.9" in node.shell("chmod 755 /opt/garage; reghactl setup --yes --garage /opt/garage")
    wait_for("the notice", lambda: "is Garage 2.9" in node.output("reghactl", "show", "health")[1], 120, 1)
    node.shell("reghactl setup --yes --garage /usr/bin/garage")
    cluster.wait_healthy()
    assert "is Garage 2.9" not in node.shell("reghactl show health")


@pytest.mark.skipif("garage.may_be_unpatched()", reason="needs REGHA_GARAGE=crate")
def test_earlier_patch_level_degrades_health(cluster):
    """Setup refuses no program for a store that exists."""
    node = cluster.nodes["n3"]
    node.path("/opt/garage").write_bytes(node.path("/usr/bin/garage").read_bytes().replace(b"+regha4", b"+regha3"))
    node.shell("chmod 755 /opt/garage; reghactl setup --yes --garage /opt/garage")
    wait_for("the issue", lambda: "garage-unpatched" in node.output("reghactl", "show", "health")[1], 180, 1)
    node.shell("reghactl setup --yes --garage /usr/bin/garage")
    cluster.wait_healthy()


def check_copy(cluster, node, images):
    """The images can be pulled when `node` has the only copy of their blocks."""
    hidden = [path for other in cluster.members if other is not node for path in other.disk.path.glob("data/??")]
    for path in hidden:
        path.rename(path.with_suffix(".hidden"))
    try:
        for image in images:
            cluster.pull(*image)
    finally:
        for path in hidden:
            run("cp", "-aT", path.with_suffix(".hidden"), path)
            shutil.rmtree(path.with_suffix(".hidden"))


def test_replace_a_disk(cluster):
    images, node = push_images(cluster, "disk"), cluster.nodes["n3"]
    node.shell(inline("Replace a disk", "systemctl"))
    node.shell(f"find {DIRECTORY} -mindepth 1 -delete; rm -r {METADATA_DIRECTORY}/meta")
    cluster.paste_join_line(follow("Replace a node", cluster.nodes["n1"]), "n3")
    node.shell(inline("Replace a node", "reghactl wait"))
    check_copy(cluster, node, images)
    check_images(cluster, images)


def test_repair_a_damaged_image(cluster):
    first, image = cluster.nodes["n1"], make_image("damaged", LAYER_BYTES)
    verify, repair, remove, check = blocks("Repair damaged images", "sh")
    before = set().union(*map(layer_blocks, cluster.members))
    cluster.client.push("damaged", "v1", image)
    for node in cluster.members:
        for block in wait_for("the layer's block", lambda: layer_blocks(node) - before, 60, 0.2):
            (node.disk.path / block).write_bytes(b"")
    for command, expected in ((verify, "damaged:v1"), (repair, remove.strip()), (remove, "blobs: 1")):
        # The nodes refuse a repair while Garage looks for the block.
        wait_for(f"{expected} from {command}", lambda: expected in first.try_shell(command)[1], 300, 1)
    cluster.client.push("damaged", "v1", image)
    first.shell(check)
    cluster.pull("damaged", "v1")
    cluster.check_docker()
    wait_for("the warning", lambda: "storage-blocks-corrupt" in first.try_shell("reghactl show health")[1], 90, 1)
    cluster.on_all(lambda node: node.shell("systemctl restart garage"))  # The warning would stay for an hour.
    check_images(cluster, [("damaged", "v1")])


def count_objects(node):
    return int(re.search(r"^ +object +(\d+)", node.shell("garage stats"), re.M)[1])


def test_recover_the_metadata(cluster):
    node, images = cluster.nodes["n2"], push_images(cluster, "in-snapshot")
    node.shell("garage meta snapshot")
    images += push_images(cluster, "after-snapshot")
    node.shell(f"systemctl kill --signal=STOP garage; shred -n 1 {DIRECTORY}/meta/db.lmdb/data.mdb")
    node.shell("systemctl kill --signal=KILL garage")
    wait_for("Garage to fail at its start", lambda: int(node.show("garage", "NRestarts")) >= 2)
    follow("Recover Garage's metadata", node)
    wait_for("the newer objects", lambda: count_objects(node) == count_objects(cluster.nodes["n1"]), 120, 1)
    check_images(cluster, images)


def test_change_the_secrets(cluster):
    def secrets(node):
        return set(re.findall(r'^(?:rpc_secret|admin_token) = "(\w+)"', node.read("/etc/garage.toml"), re.M))

    images, old = push_images(cluster, "secrets"), secrets(cluster.nodes["n1"])
    restart, check = (inline("Change Garage's secrets", f"reghactl {verb}") for verb in ("setup", "wait"))
    follow("Change Garage's secrets", cluster.nodes["n2"])
    cluster.on_all(lambda node: node.shell(restart))
    cluster.nodes["n2"].shell(check)
    assert all(len(secrets(node) - old) == 2 for node in cluster.members)
    check_images(cluster, images + push_images(cluster, "new-secrets"))


def running_garages(cluster):
    return set(re.findall(r'"garageVersion": "(.*)"', cluster.members[0].shell("garage json-api GetClusterStatus")))


def delete_long_tag(cluster):
    """Returns the node that collects the deleted objects' rows. With 2.5.0+regha3, it cannot store this one."""
    image = "r" * 216, "t" * 128
    cluster.push(*image)
    cluster.client.delete(image[0], cluster.client.resolve(*image))
    return max(cluster.members, key=lambda node: garage_metric(node, "table_gc_todo_queue_length", '"object"') or 0)


def change_garage(cluster, build, repository):
    """Gives the nodes a Garage of the lab's BUILDS under load. Returns images that were pushed after each node."""
    package, images = garage_package(garage.require(build)), []
    version = run("dpkg-deb", "--field", package, "Version").strip()
    stuck = delete_long_tag(cluster)
    for node in cluster.members:
        node.write(garage.UNPATCHED_MARKER, "")
    with under_load(cluster):
        for node in sorted(cluster.members, key=lambda node: node is stuck):
            server = node.pid("garage")
            shutil.copy(package, node.root / "root/garage_NEW.deb")
            follow("Upgrade the storage", node)
            assert node.pid("garage") != server
            assert garage_version(node) == version
            images += push_images(cluster, f"{repository}/{node.node_name}")
    wait_for(f"Garage {version} on all nodes", lambda: running_garages(cluster) == {f"v{version}"}, 60, 1)
    if build == "crate":
        for node in cluster.members:
            node.path(garage.UNPATCHED_MARKER).unlink()
    return images


@pytest.mark.parametrize("other", ["former", "plain-crate"])
def test_upgrade_garage(cluster, other):
    """From the lab's Garage, which is 2.2 with micromamba, to the patched build, to another one and back."""
    images, versions = push_images(cluster, "upgrade"), [garage_version(cluster.members[0])]
    is_patched = garage.find() == garage.require("crate")
    for step, build in enumerate((other, "crate") if is_patched else ("crate", other, "crate")):
        images += change_garage(cluster, build, f"upgrade{step}")
        versions.append(garage_version(cluster.members[0]))
        check_images(cluster, images)
        assert "garage-version-untested" not in cluster.members[0].shell("reghactl show health")
    return f"{' to '.join(versions)} without a failed transfer; {len(images)} images kept"


def test_take_over(cluster):
    first = cluster.nodes["n1"]
    images, servers = push_images(cluster, "kept"), cluster.on_all(lambda node: node.pid("garage"))
    with under_load(cluster):
        follow("Manage Garage yourself", first)
    first.shell("sed -i /block_size/d /etc/garage.toml; reghactl setup --yes; ! grep block_size /etc/garage.toml")
    layout = first.shell("garage layout show")
    first.shell("reghactl node remove n3")
    assert first.shell("garage layout show") == layout
    assert cluster.on_all(lambda node: node.pid("garage")) == servers
    for image in images:
        wait_for(f"a pull of {image}", lambda image=image: succeeds(cluster.pull, *image))
