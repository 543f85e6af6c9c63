# SPDX-License-Identifier: GPL-2.0-or-later
"""The production cluster loses two of its three copies, and recovers as the manual describes."""

import re
import time

import pytest

import garage
from boot.operate import CLUSTER_KEY, blocks, inline
from boot.procedure_cluster import ProcedureCluster
from boot.production import METADATA_DIRECTORY
from boot.recommended import DIRECTORY
from boot.traffic import LAYER_BYTES
from waiting import wait_for

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("ends_with_docker")]


@pytest.fixture(scope="module")
def cluster(open_cluster, package):
    with open_cluster(ProcedureCluster, regha=package) as cluster:
        yield cluster.create()


def lose_disk(node):
    node.shell(f"systemctl stop garage; find {DIRECTORY} -mindepth 1 -delete; rm -r {METADATA_DIRECTORY}/meta")


def lose_machine(node):
    node.cut_power()
    node.reinstall()
    node.power_on()


def failed_zones(node):
    """Each node is a zone of Garage."""
    output = node.try_shell(inline("Recover from one copy", "garage status"))[1]
    return set(re.findall(r"\bn\d\b", output.partition("FAILED NODES")[2]))


def layer_blocks(node):
    return {file.stem for file in garage.block_files(node.disk.path, LAYER_BYTES)}


def used_layer_blocks(node):
    """Garage keeps the blocks of the client check's cancelled uploads for a while, but does not copy them."""
    is_used = re.compile(r"Refcount:\s+[1-9]").search
    return {name for name in layer_blocks(node) if is_used(node.shell(f"garage block info {name}"))}


@pytest.mark.parametrize("lose", [lose_disk, lose_machine])
def test_recovery(cluster, lose):
    repository = lose.__name__
    survivor, *lost = cluster.members
    (command,) = blocks("Recover from one copy", "sh")
    cluster.push(repository, "saved")
    status, output = survivor.try_shell(command)
    assert status != 0 and "is running; if that machine was just lost" in output, output
    survivor.shell("reghactl wait 4m redundant")
    saved_blocks, key = used_layer_blocks(survivor), survivor.read(CLUSTER_KEY)
    secret = survivor.read("/etc/regha/garage/rpc.secret").strip()

    cluster.on_all(lose, lost)
    wait_for("Garage to notice", lambda: failed_zones(survivor) == {"n2", "n3"}, 120, 1)
    assert "nothing was changed" in survivor.try_shell(command.replace("--yes", "</dev/null"))[1]
    assert secret in survivor.read("/etc/garage.toml")
    started = time.monotonic()
    assert "missing or damaged" in survivor.shell(command)
    assert secret not in survivor.read("/etc/garage.toml")
    cluster.paste_join_line(survivor.shell(command), "n2", "n3")
    seconds = time.monotonic() - started

    assert saved_blocks and all(saved_blocks <= layer_blocks(node) for node in lost)
    assert (survivor.read(CLUSTER_KEY) != key) == (lose is lose_machine)
    cluster.wait_healthy()
    cluster.pull(repository, "saved")
    cluster.push(repository, "later")
    survivor.shell(inline("Recover from one copy", "reghactl verify"))
    return f"recovered in {seconds:.0f} s"
