#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Interrupts gc on three Garage nodes on loopback, so that a DELETE reaches only one copy. Usage: BIN [--without-recovery].

A client then reuses the garbage layer on the other two nodes. Its image must be whole when the first node returns.
With --without-recovery the test must fail. Exit status 77: skipped."""
import contextlib
import http.server
import json
import pathlib
import sqlite3
import subprocess
import sys
import tempfile
import threading

import real
from pretended import Reghad

garage = real.garage
PROGRAM = pathlib.Path(sys.argv[1]).resolve() / "regha-gc"
LAYER = b"garbage"


class Node(real.Garage):
    def __init__(self, directory):
        super().__init__(garage.find())
        directory.mkdir()
        self.port, *_ = ports = garage.free_ports(3)
        self.config, self.log = directory / "garage.toml", directory / "log"
        self.config.write_text(garage.configuration(directory, "127.0.0.1", 3, ports))
        self.config.chmod(0o600)

    def start(self):
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([self.program, "-c", self.config, "server"], stdout=log, stderr=log, env={"RUST_LOG": "garage=warn"})

    def kill(self):
        self.process.kill()
        self.process.wait()

    def join(self, others):
        for other in others:
            identity = other.run("node", "id", "-q").stdout.strip()
            garage.wait_for("a connection", lambda: self.run("node", "connect", identity).returncode == 0, 60, every=0.2)
        garage.wait_for("a quorum", self.can_write, 60, every=0.2)

    def has_delete_marker(self, key):
        """Reads this node's own copy, which no request can do."""
        with contextlib.closing(sqlite3.connect(self.config.with_name("meta") / "db.sqlite", timeout=60)) as database:
            return any(row.endswith(key.encode()) and b"DeleteMarker" in value
                       for row, value in database.execute("SELECT k, v FROM tree_object_COLON_table"))

    def can_write(self):
        with contextlib.suppress(OSError):
            return self.request("PUT", f"/{garage.BUCKET}/written").status == 200
        return False


class Proxy(http.server.BaseHTTPRequestHandler):
    """Forwards to the first node, but passes the DELETE of the layer's link to the server's `cut_off`."""

    def log_message(self, *_):
        pass

    def handle(self):
        with contextlib.suppress(ConnectionError):  # the collector resets its connections
            super().handle()

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))

        def send():
            return real.send(self.server.target_port, self.command, self.path, body, dict(self.headers))
        if self.command == "DELETE" and "_layers" in self.path:
            self.server.cut_off(send)
            return
        response = send()
        self.send_response_only(response.status)
        self.send_header("Date", response.headers["Date"])
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_HEAD = do_PUT = do_DELETE = forward


def start_collector(directory, yaml):
    (directory / "gc.yml").write_text("version: 0.1\n" + yaml)
    return Reghad([PROGRAM, "serve", directory / "gc.yml"])


def interrupt_collection(directory, nodes, link):
    """Returns the ID of the pause. All nodes are down afterwards."""
    store = real.S3Bucket(nodes[0], garage.BUCKET, "")

    def send_unanswered(send):
        with contextlib.suppress(OSError):
            send()

    def cut_off(send):
        """A write lock on their databases lets the other nodes answer the read before the deletion, but not store the deletion."""
        with contextlib.ExitStack() as stack:
            for node in nodes[1:]:
                database = sqlite3.connect(node.config.with_name("meta") / "db.sqlite", timeout=60)
                stack.enter_context(contextlib.closing(database)).execute("BEGIN IMMEDIATE")
            threading.Thread(target=send_unanswered, args=(send,), daemon=True).start()
            try:
                garage.wait_for("the first copy to be deleted", lambda: nodes[0].has_delete_marker(store.prefix + link), 60, every=0.05)
            finally:
                for node in nodes:
                    node.kill()
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        proxy.target_port, proxy.cut_off = nodes[0].port, cut_off
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()
        reghad = start_collector(directory, store.yaml_for(proxy.server_port))
        report = reghad.run(consistent=True, grace=1e-9, closed=120)
        proxy.shutdown()
    assert "cannot be deleted" in report.reason and "open" not in reghad.orders, report.reason
    return reghad.pause_id


def push_on_garbage(registry):
    """Like a real client, uploads the layer only if the registry lacks it. Returns whether the layer was reused."""
    is_reused = registry.has_blob("app", real.digest_of(LAYER))
    layer = {"mediaType": real.LAYER, "digest": real.digest_of(LAYER), "size": len(LAYER)} if is_reused else registry.blob("app", LAYER)
    registry.manifest("app", json.dumps({**registry.image_body("app"), "layers": [layer]}).encode(), "new")
    return is_reused


def run(directory, nodes, stack):
    first, second = (real.S3Bucket(node, garage.BUCKET, "") for node in nodes[:2])
    registries = [real.Registry(2, store.yaml, directory) for store in (first, second)]
    for registry in registries:
        stack.callback(registry.stop)
    registries[0].image("app", "old")
    registries[0].blob("app", LAYER)
    real.Minio.wait_for_next_second()
    pause_id = interrupt_collection(directory, nodes, f"repositories/app/_layers/{real.digest_of(LAYER).replace(':', '/')}/link")
    for node in nodes[1:]:
        node.start()
    nodes[1].join(nodes[2:])
    if "--without-recovery" not in sys.argv:
        report = start_collector(directory, second.yaml).run(task="recover", readonly=True, consistent=True, interrupted=pause_id)
        assert report.reason == "", report.reason
    outcome = "reused" if push_on_garbage(registries[1]) else "uploaded again"
    assert not registries[1].missing("app", "new")
    nodes[0].start()
    nodes[0].join(nodes[1:])
    missing = registries[0].missing("app", "new")
    print(f"{'FAILED' if missing else 'ok'} gc/replicas: the layer was {outcome}; missing after the node returned: {missing}")
    return bool(missing)


def main():
    garage.find_or_skip("gc/replicas")
    if not real.find_registry(2):
        print("skipped: Distribution 2.8 is not installed")
        return garage.SKIPPED
    with tempfile.TemporaryDirectory(dir="/dev/shm") as name, contextlib.ExitStack() as stack:
        nodes = [Node(pathlib.Path(name) / node) for node in "abc"]
        for node in nodes:
            node.start()
            stack.callback(node.kill)
        garage.initialize([node.run for node in nodes])
        nodes[0].join(nodes[1:])
        return run(pathlib.Path(name), nodes, stack)


sys.exit(main())
