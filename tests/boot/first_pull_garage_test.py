# SPDX-License-Identifier: GPL-2.0-or-later
"""README's first pull on three fresh machines that run Garage instead of MinIO.

The steps are those of first_pull.py, and Garage is
started with the commands of regha-install(7).
"""
import json
import os
import pathlib
import re
import secrets
import shutil
import unittest.mock

import pytest

import first_pull
from first_pull import ADDRESSES, PASSWORD, USER
from machine import Lan, Machine, codename, fresh_root, in_root, run
from run import expect, from_lab, say


def prepare(machine, package, program):
    machine.options += [f"--bind-ro={program}:/usr/local/bin/garage"]
    machine.open()
    (machine.root / "etc/resolv.conf").unlink(missing_ok=True)
    machine.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {machine.name}\n")
    in_root(machine.root, "useradd", "--create-home", "--shell", "/bin/bash", "--groups", "sudo", USER)
    run("chroot", machine.root, "sh", "-c", f"echo {USER}:{PASSWORD} | chpasswd")
    shutil.copy(package, machine.root / "home" / USER / pathlib.Path(package).name)
    machine.boot()


def start_garage(cluster):
    """Returns the access key and the secret key."""
    on_each_node, on_one_node, set_peers = from_lab("guide.blocks('Garage', network='10.0.0.')")
    rpc_secret = secrets.token_hex(32)

    def shell(node, script, *variables):
        return node.run("env", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", *variables, "bash", "-ec", script, seconds=180)

    ids = cluster.all(lambda node: shell(node, on_each_node, f"ADDRESS={node.address}", f"RPC_SECRET={rpc_secret}"))
    output = shell(cluster.nodes[0], on_one_node, "NODE_IDS=" + "".join(ids))
    cluster.all(lambda node: shell(node, set_peers, "NODE_IDS=" + "".join(ids)))
    return re.search(r"Key ID: +(\w+)", output)[1], re.search(r"Secret key: +(\w+)", output)[1]


class Cluster(first_pull.Cluster):
    def open(self):
        program = from_lab("garage.find()")
        root = fresh_root(lambda text: say("   " + text), self.release)
        first_pull.fetch_dependencies(root, self.package)
        self.lan = Lan(self.undo, first_pull.CLIENT)
        for address in ADDRESSES:
            self.nodes.append(Machine(say, root, self.lan, address))
            self.undo.callback(self.nodes[-1].close)
        self.undo.callback(self.pool.shutdown)
        self.all(lambda node: prepare(node, self.package, program))
        key, secret = start_garage(self)
        first_pull.ANSWERS.update({"Addresses of all nodes": " ".join(ADDRESSES), "Access key of": key,
                                   "secret key (not shown)": secret})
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


CASES = (first_pull.three_fresh_machines, first_pull.from_readme_to_the_first_pull, first_pull.all_take_part,
         first_pull.again_it_changes_nothing, garage_can_spare_a_node, disks_are_watched)


@pytest.fixture(scope="module")
def cluster(work):
    if not from_lab("garage.find()"):
        pytest.skip("needs Garage in PATH, or micromamba")
    package = os.environ.get("REGHA_PACKAGE") or first_pull.package_of(codename(), work)
    with unittest.mock.patch.dict(first_pull.ANSWERS), first_pull.unopened(codename(), package, Cluster) as cluster:
        yield cluster


@pytest.mark.long
@pytest.mark.steps
@pytest.mark.parametrize("case", CASES)
def test_on_garage(cluster, case):
    return first_pull.run_case(case, cluster)
