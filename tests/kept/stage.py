# SPDX-License-Identifier: GPL-2.0-or-later
"""Two machines of the lab with all programs of a build, a registry, and something that answers as MinIO does."""
import os
import pathlib
import socket
import threading

from cluster import Cluster
from kept import breaks
from lab import VIP
from machine import PYTHON
from node import SANITIZER
from paths import TESTS
from waiting import LabError, wait_for

KEPT = TESTS / "kept"
REGISTRY = "/usr/bin/docker-registry"
HOOK = """#!/bin/sh
file=$(mktemp /media/hooks/new.XXXXXX)
{ printf '%s\\n' "$@"; echo --; env; } >"$file"
mv "$file" "/media/hooks/said.${file##*.}"
"""
MINIO = """
import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("X-Minio-Write-Quorum", "2")
        self.send_header("Content-Length", "0")
        self.end_headers()
http.server.ThreadingHTTPServer(("", 9000), Handler).serve_forever()
"""


class Journal:
    """What a machine's programs send to its journal: [{field: text}, ...]."""

    def __init__(self, node):
        self.entries = []
        folder = node.root / "run/systemd/journal"
        folder.mkdir(parents=True)
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.bind(str(folder / "socket"))
        (folder / "socket").chmod(0o666)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        while True:
            fields = self._socket.recv(65536).decode(errors="replace").splitlines()
            self.entries.append(dict(field.split("=", 1) for field in fields if "=" in field))


class Stage(Cluster):
    """`with Stage(kept) as stage:` has two machines under power, configured as the node of that commit was."""

    directory = "node"  # the part of a kept release that has this stage's files

    def __init__(self, kept, nodes=("n1", "n2"), **options):
        self.kept = kept
        super().__init__(storage=False, nodes=nodes, **options)

    def configure(self):
        self.write("/etc/docker/registry/config.yml", (self.kept / "node/registry.yml").read_text())
        self.write("/etc/regha/regha.conf", breaks.read_text(self.kept / "node/regha.conf"))
        self.write("/etc/regha/cluster.key", (self.kept / "cluster.key").read_text(), 0o600, owner="regha")

    def _set_up(self):
        super()._set_up()
        (self.shared / "hooks").mkdir()
        (self.shared / "hooks").chmod(0o777)
        (self.shared / "hook").write_text(HOOK)
        (self.shared / "hook").chmod(0o755)
        for node in self.nodes:
            node.root = pathlib.Path(f"/proc/{node.pid}/root")
            node.journal = Journal(node)
            (node.disk / "images").mkdir()
            os.chown(node.disk / "images", self._number(node, "passwd", "docker-registry"), -1)
            node.spawn(PYTHON, "-c", MINIO)

    def start_node(self, node, *options):
        """With a journal: stderr is what $JOURNAL_STREAM names."""
        log = node.log("regha")
        log.touch()
        status = log.stat()
        node.init = node.spawn("/usr/local/sbin/regha-init", *options, log=log,
                               environment={**SANITIZER, "JOURNAL_STREAM": f"{status.st_dev}:{status.st_ino}"})

    def start(self, nodes=None):
        for node in nodes or self.nodes:
            self.start_node(node)
            wait_for(f"{node.name} to answer", lambda: node.ctl("show", "info", check=False).returncode == 0)

    def start_in_turn(self):
        """The first node is Active, and its registry serves, before the second one is there."""
        first, second = self.nodes
        self.start([first])
        wait_for("an Active node", lambda: first.has_address(VIP))
        self.start([second])
        for node in self.nodes:
            wait_for("what the nodes agree on", lambda: node.ctl_json("show", "bundle")[0]["state"] == "confirmed")
        first.ctl("-t", "30s", "wait", "30s", "ready", "images")
        for probe in ("store", "reads"):
            first.ctl("-t", "30s", "wait", "30s", "up", probe)

    def fill(self):
        """Something to be told in every list: a registry that ended once, a probe that is not asked."""
        node = self.nodes[0]
        node.ctl("disable", "probe", "refused")
        node.kill("docker-registry")
        wait_for("another registry", lambda: node.ctl_json("show", "registries")[0]["starts"] > 1)
        node.ctl("-t", "30s", "wait", "30s", "ready", "images")


def check(claim, true, detail=""):
    if not true:
        raise LabError(f"{claim}: {detail}")
