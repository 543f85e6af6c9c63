#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""README's first pull on three fresh machines that run Garage instead of MinIO.

usage: first_pull_garage.py [PACKAGE.deb]   Needs root. The steps are those of first_pull.py.
"""
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
import first_pull
from first_pull import ADDRESSES, PASSWORD, USER
from machine import Lan, Machine, codename, fresh_root, in_root, run, wait_for
from run import ROOT, expect, interrupt, say

GARAGE_UNIT = """[Unit]
After=network.target
[Service]
ExecStart=/usr/bin/garage server
[Install]
WantedBy=multi-user.target
"""


def from_lab(expression):
    """Evaluates an expression in tests/lab, whose module `machine` cannot be imported beside this directory's."""
    done = subprocess.run([sys.executable, "-B", "-c", f"import garage, json; print(json.dumps({expression}))"],
                          cwd=ROOT / "tests/lab", stdout=subprocess.PIPE, text=True, check=True)
    return json.loads(done.stdout)


def prepare(machine, package, program):
    machine.options += [f"--bind-ro={program}:/usr/bin/garage", "--tmpfs=/srv/garage"]
    machine.open()
    (machine.root / "etc/resolv.conf").unlink(missing_ok=True)
    machine.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {machine.name}\n")
    machine.write("/etc/garage.toml", from_lab(f"garage.configuration('/srv/garage', '{machine.address}', 3)"), 0o600)
    machine.write("/etc/systemd/system/garage.service", GARAGE_UNIT)
    in_root(machine.root, "useradd", "--create-home", "--shell", "/bin/bash", "--groups", "sudo", USER)
    run("chroot", machine.root, "sh", "-c", f"echo {USER}:{PASSWORD} | chpasswd")
    in_root(machine.root, "systemctl", "enable", "garage")
    shutil.copy(package, machine.root / "home" / USER / pathlib.Path(package).name)
    machine.boot()


def initialize(nodes, key, secret):
    def garage(node, *words):
        wait_for(f"garage {words[0]}", lambda: node.status("garage", *words) == 0, 60, 0.2)

    for node in nodes:
        garage(node, "status")
        identity = node.run("garage", "node", "id", "-q").strip()
        if node is not nodes[0]:
            garage(nodes[0], "node", "connect", identity)
        garage(nodes[0], "layout", "assign", "-z", node.name, "-c", "1G", identity[:16])
    garage(nodes[0], "layout", "apply", "--version", "1")
    garage(nodes[0], "key", "import", "--yes", key, secret)
    garage(nodes[0], "bucket", "create", "registry")
    garage(nodes[0], "bucket", "allow", "--read", "--write", "registry", "--key", key)


class Cluster(first_pull.Cluster):
    def open(self):
        program, key, secret = from_lab("[garage.find(), garage.ACCESS_KEY, garage.SECRET_KEY]")
        first_pull.ANSWERS.update({"Addresses of all nodes": " ".join(ADDRESSES), "Access key of": key,
                                   "secret key (not shown)": secret})
        root = fresh_root(lambda text: say("   " + text), self.release)
        first_pull.fetch_dependencies(root, self.package)
        self.lan = Lan(self.undo, first_pull.CLIENT)
        for address in ADDRESSES:
            self.nodes.append(Machine(say, root, self.lan, address))
            self.undo.callback(self.nodes[-1].close)
        self.undo.callback(self.pool.shutdown)
        self.all(lambda node: prepare(node, self.package, program))
        initialize(self.nodes, key, secret)
        self.terminals = [first_pull.Terminal(node, self.hands) for node in self.nodes]
        for terminal in self.terminals:
            self.undo.callback(terminal.close)
        self.client = first_pull.Client(self.lan.name, self.folder / "client")


def garage_can_spare_a_node(cluster):
    cluster.nodes[0].run("reghactl", "wait", "2m", "redundant", seconds=180)
    output = cluster.nodes[2].run("reghactl", "maint", seconds=180)
    expect("Garage keeps its quorum without this node" in output, output)


CASES = (first_pull.three_fresh_machines, first_pull.from_readme_to_the_first_pull, first_pull.all_take_part,
         first_pull.again_it_changes_nothing, garage_can_spare_a_node)


def main(package=None):
    if os.geteuid() != 0 or not from_lab("garage.find()"):
        say("SKIPPED first pull on Garage: needs root, and Garage in PATH or micromamba")
        return 0
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, interrupt)
    with tempfile.TemporaryDirectory(prefix="regha-first-pull-") as folder:
        cluster = Cluster(codename(), package or first_pull.package_of(codename(), folder), pathlib.Path(folder))
        try:
            return not all(first_pull.run_case(case, cluster) for case in CASES)
        finally:
            cluster.close()


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
