# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs in the emulator: two nodes on a real NFS server, set up as in regha-storage(7), go through STEPS in order.

usage: nfs_cluster_program.py VERSION PUSHES   Prints one JSON object per step, and stops at the first failure.
"""
import json
import os
import re
import sys
import time
import traceback

import guide
import nfs
from lab import VIP, Lab
from node import Node
from oci import digest
from push_client import PushClient, manifest
from registry import InstalledRegistry
from setup_machine import PRINT_JOIN_FILE
from waiting import wait_for

MOUNT_POINT, REGHA_CONF = "/srv/nfs", "/etc/regha/regha.conf"
EXPORTS_LINE, FSTAB_LINE = guide.blocks("Shared directory", "text", page=guide.STORAGE)
MOUNT_COMMANDS, SETUP_COMMAND = guide.blocks("Shared directory", page=guide.STORAGE)
SETUP_COMMAND = SETUP_COMMAND.replace(" setup ", " setup --open --no-tls ")
DOCUMENTED = FSTAB_LINE.split()[3]
JOIN_COMMAND = "reghactl setup --yes --join /media/join"


class NfsCluster:
    def __init__(self, version, push_count):
        self.version, self.push_count = version, push_count
        self.lab = lab = Lab(("n1", "n2")).__enter__()  # The emulator is powered off, so nothing is cleaned up.
        self.server = nfs.Server(lab, EXPORTS_LINE)
        self.server.run("install", "-d", "-o", "docker-registry", nfs.EXPORT)
        self.nodes = [Node(lab, name, InstalledRegistry()) for name in lab.names]
        for node in self.nodes:
            node.power_on()
            nfs.start_lock_services(node)
            node.write("/etc/nfsmount.conf", f"[ NFSMount_Global_Options ]\nDefaultvers={version}\n")
        self.vip = PushClient(lab.client, VIP)

    def mount(self, node, options):
        node.run("umount", MOUNT_POINT, check=False)
        node.write("/etc/fstab", FSTAB_LINE.replace(DOCUMENTED, options))
        node.run("sh", "-ec", MOUNT_COMMANDS)
        mounts = [line for line in node.run("cat", "/proc/mounts").stdout.splitlines() if f" {MOUNT_POINT} " in line]
        assert len(mounts) == 1 and f"vers={self.version}," in mounts[0], mounts

    def remount_with_defaults(self, node):
        """While regha keeps running."""
        node.ctl("maint", "--force")
        wait_for("the registry to stop", lambda: not node.pids(node.registry.process), 120, 0.5)
        self.mount(node, "defaults")
        wait_for("the code", lambda: "nfs-options-unsafe" in node.health_codes(own=True), 30, 1)
        node.ctl("ready")
        self.wait_ready()

    def wait_ready(self):
        for node in self.nodes:
            wait_for(f"the registry on {node.name}",
                     lambda: node.ctl("wait", "10s", "ready", "registry", check=False).returncode == 0, 120, 1)
        wait_for("the VIP", self.active, 30, 0.2)

    def active(self):
        return next((node for node in self.nodes if node.holds_vip()), None)

    def serving(self):
        """The names of the nodes that accept a share of 32 connections to the VIP."""
        def accepted(node):
            with open(f"/proc/{node.pid}/net/snmp") as counters:
                return int([line for line in counters if line.startswith("Tcp:")][1].split()[6])  # PassiveOpens

        before = [accepted(node) for node in self.nodes]
        for _ in range(32):
            self.vip.api.request("GET", "/v2/")
        return {node.name for node, count in zip(self.nodes, before, strict=True) if accepted(node) - count >= 6}

    def push_and_pull(self, repository, count, first=0):
        """The number of images that were pushed through the VIP and could be pulled at once."""
        layers = {f"v{number}": os.urandom(512) for number in range(first, first + count)}
        return sum(self.vip.push(repository, tag, layer) and self.vip.pulls(repository, tag, layer)
                   for tag, layer in layers.items())

    def apply_grace(self, grace):
        path = self.nodes[0].etc / "regha/regha.conf"
        settings = f'gc = {{ grace = "{grace}"; settle = "2s"; keep_deleted = "0s"; }};'
        text = re.sub(r"gc = \{[^}]*\};", "", path.read_text())
        path.write_text(text.replace("config = ", f"{settings} config = ", 1))
        self.nodes[0].ctl("apply", seconds=180)
        self.wait_ready()


def output(done):
    return done.stdout + done.stderr


def setup_refuses_defaults_and_accepts_the_guide(cluster):
    commands = (SETUP_COMMAND + f"{PRINT_JOIN_FILE} >/media/join", JOIN_COMMAND)
    for node, command in zip(cluster.nodes, commands, strict=True):
        cluster.mount(node, "defaults")
        refused = node.run("sh", "-ec", command, check=False)
        assert refused.returncode != 0 and "set lookupcache=none" in refused.stderr, output(refused)
        assert not (node.etc / "regha/regha.conf").exists()
        cluster.mount(node, DOCUMENTED)
        node.run("sh", "-ec", command)
    for node in cluster.nodes:
        node.start()
    cluster.wait_ready()
    assert all(node.pids(node.registry.process) for node in cluster.nodes)
    assert "NFS" not in output(cluster.nodes[0].run("reghad", "-t"))
    assert not any("nfs-options-unsafe" in node.health_codes() for node in cluster.nodes)


def pushes_with_documented_options(cluster):
    wait_for("both nodes to serve", lambda: cluster.serving() == {"n1", "n2"}, 60, 1)
    count = cluster.push_and_pull("documented", cluster.push_count)
    assert count == cluster.push_count, count
    return f"{count} of {cluster.push_count} pushes"


def push_after_gc(cluster):
    collector, other = cluster.nodes
    client, layer = PushClient(cluster.lab.client, other.address), os.urandom(512)
    stored = f"/proc/{cluster.server.pid}/root{nfs.EXPORT}/registry/docker/registry/v2/blobs/sha256"
    stored += f"/{digest(layer)[7:9]}/{digest(layer)[7:]}/data"
    cluster.apply_grace("1s")
    assert client.push("old", "v1", layer)
    client.api.delete("old", digest(manifest(layer)))
    for _ in range(25):  # An attribute cache would keep an unchanged file for longer and longer.
        assert client.has_blob("old", layer)
        time.sleep(2)
    collector.ctl("gc", seconds=180)
    assert not os.path.exists(stored)
    cluster.wait_ready()
    assert client.push("new", "v1", layer)
    assert os.path.exists(stored) and cluster.vip.pulls("new", "v1", layer)


def hung_server(cluster):
    def longest_stall_s():
        return max(row["worst_stall_seconds"] or 0
                   for node in cluster.nodes for row in node.ctl_json("show", "processes"))

    first, second = cluster.nodes
    active, pids, begun = cluster.active(), [node.regha_pids() for node in cluster.nodes], time.monotonic()
    # A busy emulator delays callbacks, but for less than the shortest wait for the file server.
    stall_limit_s = max(longest_stall_s(), 1.9)
    cluster.server.set_responsive(False)
    for node in cluster.nodes:
        wait_for("the code", lambda: "file-server-unresponsive" in node.health_codes(own=True), 60, 1)
    named_s = time.monotonic() - begun
    assert f"NFS server {nfs.ADDRESS}:{nfs.EXPORT} does not respond" in first.ctl("show", "health", check=False).stdout
    assert "did not respond" in first.run("reghad", "-t", seconds=15).stderr
    first.ctl("reload", seconds=15)
    for words in ("cluster", "registries", "probes", "bundle", "gc", "shares"):
        first.ctl("show", words, seconds=5)
    assert first.ctl("gc", check=False, seconds=5).returncode != 0
    time.sleep(30)
    assert [node.regha_pids() for node in cluster.nodes] == pids and cluster.active() is active
    assert longest_stall_s() <= stall_limit_s
    for process in ("regha-launcher", "reghad"):
        second.kill(process)
    wait_for("the code after a restart", lambda: "file-server-unresponsive" in second.health_codes(own=True), 60, 1)
    assert "process-unavailable" not in second.health_codes(own=True)
    cluster.server.set_responsive(True)
    wait_for("the code to go", lambda: "file-server-unresponsive" not in first.health_codes(), 300, 2)
    cluster.wait_ready()
    assert cluster.push_and_pull("after-hang", 2) == 2
    return f"named after {named_s:.0f} s"


def defaults_on_one_node(cluster):
    safe, unsafe = cluster.nodes
    cluster.remount_with_defaults(unsafe)
    assert "set lookupcache=none" in unsafe.run("reghad", "-t").stderr
    for command in ("gc", "verify --repair --confirm", "gc --delete-repository new --confirm"):
        refused = safe.ctl(*command.split(), check=False)
        assert refused.returncode != 0 and "n2 are unsafe: set lookupcache=none" in output(refused), output(refused)
    unsafe.ctl("gc", "--dry-run", seconds=180)
    assert cluster.serving() == {"n1"}
    assert cluster.push_and_pull("one-node", 10) == 10


def pushes_with_default_options(cluster):
    cluster.remount_with_defaults(cluster.nodes[0])
    cluster.apply_grace("2s")
    serving, count, quarter = cluster.serving(), 0, cluster.push_count // 4
    assert len(serving) == 1, serving
    for first in range(0, cluster.push_count, quarter):
        count += cluster.push_and_pull("defaults", quarter, first)
        cluster.nodes[0].ctl("switchover", "vr51", seconds=60)
        assert cluster.serving() == serving
    assert count == cluster.push_count, count
    return f"{count} of {cluster.push_count} pushes, with 4 switchovers"


def failover_with_default_options(cluster):
    """The standby node has cached that a repository is missing, as its probe does before the first push."""
    names = cluster.serving()
    serving, standby = sorted(cluster.nodes, key=lambda node: node.name not in names)
    layer = os.urandom(512)
    time.sleep(65)  # for the longest cache timeout
    assert not PushClient(cluster.lab.client, standby.address).pulls("late", "v1", layer)
    assert cluster.vip.push("late", "v1", layer)
    serving.power_off()
    wait_for("the takeover", lambda: standby.holds_vip() and "takes all" in "".join(standby.own_health()), 30, 0.2)
    assert cluster.vip.pulls("late", "v1", layer)
    assert cluster.push_and_pull("late", 5, 2) == 5


STEPS = (setup_refuses_defaults_and_accepts_the_guide, pushes_with_documented_options, push_after_gc, hung_server,
         defaults_on_one_node, pushes_with_default_options, failover_with_default_options)


def main():
    cluster = NfsCluster(sys.argv[1], int(sys.argv[2]))
    for step in STEPS:
        try:
            print(json.dumps({"step": step.__name__, "figure": step(cluster)}))
        except Exception:
            traceback.print_exc()
            for node in cluster.nodes:
                lines = [line for line in node.log_text().splitlines() if "useragent=regha/" not in line]
                print(*lines[-15:], sep="\n")
            os._exit(1)
    os._exit(0)


if __name__ == "__main__":
    main()
