# SPDX-License-Identifier: GPL-2.0-or-later
"""Booted machines without a storage, on which `reghactl setup --create-store` builds a Garage."""

import concurrent.futures
import contextlib
import json
import re
import subprocess

from booted_cluster import ADDRESSES, CLIENT_ADDRESS, VIP, Node
from machine import Lan, make_root, run, wait_for
from run import BUILD, expect, from_lab, say
from traffic import LAYER_BYTES, Client, in_namespace

DIRECTORY = "/srv/garage"
FIRST_NODES = ("n1", "n2", "n3")


class BareNode(Node):
    def prepare(self, garage):
        self.open()
        self.options.append(f"--bind-ro={garage}:/usr/local/bin/garage")
        self.write("/etc/hosts", f"127.0.0.1 localhost\n127.0.1.1 {self.name}\n")
        self.boot()
        self.install(BUILD)
        self.run("/usr/lib/regha/after-install")

    def has(self, path):
        return (self.root / path.lstrip("/")).exists()

    def record(self):
        with contextlib.suppress(OSError):
            return json.loads(self.read("/etc/regha/garage/layout.json"))
        return {"version": 0, "pending": False}

    def garage(self, call):
        status, output = self.output("env", "RUST_LOG=off", "/usr/local/bin/garage", "json-api", call)
        return json.loads(output) if status == 0 else {}

    def kill_when(self, command, condition):
        """Starts `command`, and kills it as soon as `condition()` holds. Returns whether it was still running."""
        self.write("/root/script", f"echo $$ >/root/pid; exec {command}", 0o600)
        with subprocess.Popen(
            self.enter("bash", "/root/script"), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as process:
            wait_for(f"the step of {command[:30]}", lambda: process.poll() is not None or condition(), 300, 0.002)
            was_running = process.poll() is None
            self.status("sh", "-c", "kill -KILL $(cat /root/pid)")
            output = process.communicate()[0]
        expect(was_running or process.returncode == 0, f"{command[:60]}: {output[-1200:]}")
        return was_running

    def cut_power(self):
        """The network namespace outlives the machine, so it is cleared too."""
        self.power_off(orderly=False)
        script = "ip link set eth0 down; ip address flush eth0; ip address flush lo to 10.0.0.0/8; nft flush ruleset"
        run("ip", "netns", "exec", self.name, "sh", "-c", script)

    def power_on(self):
        script = f"ip address add {self.address}/24 dev eth0; ip link set eth0 up"
        run("ip", "netns", "exec", self.name, "sh", "-c", script)
        self.boot()

    def reinstall(self):
        """Leaves a machine that is switched off as if regha had just been installed on an empty disk."""
        script = (
            f"rm -rf .{DIRECTORY} etc/garage.toml etc/systemd/system/garage.service "
            "etc/systemd/system/*.wants/garage.service etc/systemd/system/*.wants/regha*; "
            "find etc/regha etc/docker/registry var/lib/regha -mindepth 1 -delete"
        )
        run("sh", "-ec", script, cwd=self.root)


def find_join_line(output):
    match = re.search(r"reghactl setup --join .*", output)
    expect(match, f"no join command in: {output}")
    return match[0]


class OwnGarageCluster(contextlib.ExitStack):
    def open(self, names=tuple(ADDRESSES)):
        root, garage = make_root(lambda text: say("   " + text)), from_lab("garage.find()")
        self.lan = Lan(self, CLIENT_ADDRESS)
        self.nodes = {name: BareNode(name, root, self.lan) for name in names}
        for node in self.nodes.values():
            self.callback(node.close)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda node: node.prepare(garage), self.nodes.values()))
        self.client, self.tags, self.members = Client(self.lan.name, VIP), [], []
        return self

    @staticmethod
    def setup_command(options=""):
        nodes = ",".join(f"{name}={ADDRESSES[name]}" for name in FIRST_NODES)
        return f"reghactl setup --yes --address {VIP} --nodes {nodes} --create-store {DIRECTORY} {options}"

    def wait_healthy(self, *names):
        self.members = [self.nodes[name] for name in names] or self.members
        for node in self.members:
            try:
                wait_for(
                    f"a healthy {node.node_name}", lambda node=node: node.status("reghactl", "nagios") == 0, 180, 0.5
                )
            except Exception:
                say(node.output("reghactl", "show", "health")[1])
                raise

    def push(self, count):
        for _ in range(count):
            self.tags.append(f"t{len(self.tags)}")
            in_namespace(self.lan.name, self.client.push, "kept/image", self.tags[-1])

    def pull_all(self):
        for tag in self.tags:
            in_namespace(self.lan.name, self.client.pull, "kept/image", tag)

    def zones(self):
        return sorted(role["zone"] for role in self.members[0].garage("GetClusterLayout")["roles"])

    def count_copies(self):
        """{block of a layer: number of members that have it}. The write probe leaves smaller, unused blocks."""
        counts = {}
        for node in self.members:
            for file in (node.root / DIRECTORY.lstrip("/") / "data").glob("??/??/*"):
                with contextlib.suppress(FileNotFoundError):
                    if file.stat().st_size >= LAYER_BYTES and ".tmp" not in file.name:
                        counts[file.name[:64]] = counts.get(file.name[:64], 0) + 1
        return counts
