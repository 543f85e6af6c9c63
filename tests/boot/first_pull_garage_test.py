# SPDX-License-Identifier: GPL-2.0-or-later
"""README's first pull on three fresh machines without storage, with the steps of first_pull.py."""
import json
import os
import pathlib
import shutil
import unittest.mock

import pytest

import first_pull
from first_pull import ADDRESSES, USER
from lab_kit import garage
from nspawn_machine import Lan, Machine, codename, fresh_root, wait_for
from recommended import DIRECTORY, garage_package
from run import expect, say

ANSWERS = {"Addresses of all nodes": " ".join(ADDRESSES), "Directory for the images": ""}


def prepare(machine, packages):
    machine.open()
    (machine.root / "etc/resolv.conf").unlink(missing_ok=True)
    machine.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {machine.name}\n")
    first_pull.add_user(machine.root)
    for package in packages:
        shutil.copy(package, machine.root / "home" / USER / pathlib.Path(package).name)
    machine.boot()


class Cluster(first_pull.Cluster):
    has_storage = False

    def open(self):
        packages = self.package, garage_package()
        root = fresh_root(lambda text: say("   " + text), self.release)
        first_pull.fetch_dependencies(root, self.package)
        self.lan = Lan(self.undo, first_pull.CLIENT)
        for address in ADDRESSES:
            self.nodes.append(Machine(say, root, self.lan, address))
            self.undo.callback(self.nodes[-1].close)
        self.undo.callback(self.pool.shutdown)
        self.all(lambda node: prepare(node, packages))
        self.terminals = [first_pull.Terminal(node, self.hands) for node in self.nodes]
        for terminal in self.terminals:
            self.undo.callback(terminal.close)
        self.client = first_pull.Client(self.lan.name, self.folder / "client")


def garage_can_spare_a_node(cluster):
    cluster.nodes[0].run("reghactl", "wait", "2m", "redundant", seconds=180)
    output = cluster.nodes[2].run("reghactl", "maint", seconds=180)
    expect("Garage keeps its quorum without this node" in output, output)


def disks_are_watched(cluster):
    for node in cluster.nodes:
        registry, = json.loads(node.run("reghactl", "-j", "show", "registries"))
        expect(registry["space"] in ("ok", "low"), registry)
        wait_for("each node's space", lambda node=node: all(
            row["used_bytes"] and row["free_bytes"] for row in json.loads(node.run("reghactl", "-j", "show", "cluster"))))


def a_purge_keeps_the_images(cluster):
    def blocks():
        return {path for path in (node.root / DIRECTORY[1:]).glob("data/*/*/*") if ".tmp" not in path.name}

    node = cluster.nodes[2]
    (cluster.folder / "client/large").write_bytes(os.urandom(100_000))  # Garage keeps small objects in its metadata.
    image = f"{first_pull.REGISTRY}/large"
    cluster.client.run(f"tar -C /mnt -cf /mnt/large.tar large && docker import /mnt/large.tar {image} && docker push {image}")
    before = wait_for("the blocks", blocks)
    node.run("sh", "-c", "DEBIAN_FRONTEND=noninteractive apt-get purge -q -y regha", seconds=300)
    expect(node.show("garage", "SubState") == "running", "the purge has stopped Garage")
    node.run("sh", "-c", "DEBIAN_FRONTEND=noninteractive apt-get purge -q -y garage", seconds=300)
    expect(before <= blocks() and (node.root / DIRECTORY[1:] / "meta/db.lmdb/data.mdb").exists(), "the purge has deleted data")


CASES = (first_pull.three_fresh_machines, first_pull.from_readme_to_the_first_pull, first_pull.all_take_part,
         first_pull.again_it_changes_nothing, disks_are_watched, a_purge_keeps_the_images)


@pytest.fixture(scope="class")
def cluster(package):
    if not garage.find():
        pytest.skip("Garage is not in PATH, and could not be downloaded")
    with unittest.mock.patch.dict(first_pull.ANSWERS, ANSWERS), first_pull.unopened(codename(), package, Cluster) as cluster:
        yield cluster


@pytest.mark.steps
class TestUntimed:
    @pytest.mark.parametrize("case", CASES)
    def test_on_garage(self, cluster, case):
        return first_pull.run_case(case, cluster)


@pytest.mark.long
@pytest.mark.steps
class TestTimed:
    @pytest.mark.parametrize("case", [*CASES[:2], first_pull.it_took_less_than_the_limit, garage_can_spare_a_node])
    def test_on_garage(self, cluster, case):
        return first_pull.run_case(case, cluster)
