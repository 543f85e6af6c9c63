# SPDX-License-Identifier: GPL-2.0-or-later
"""Interrupts gc on three Garage nodes on loopback, so that two DELETEs reach only one copy.

Clients then push the two garbage layers on the other nodes, one before the run is resumed and one after. Their images must be
whole when the first node returns."""
import contextlib
import json
import pathlib
import sqlite3
import subprocess
import tempfile
import threading

import pytest

import oci
from paths import PROGRAMS
from supervisord.gc import real
from supervisord.gc.intercept import DROP, intercepted
from supervisord.gc.pretended import Reghad
from waiting import wait_for

pytestmark = [pytest.mark.slow, pytest.mark.sanitized, pytest.mark.usefixtures("build")]

garage = real.garage
PROGRAM = PROGRAMS / "regha-gc"
LAYERS = b"pushed before the resume", b"pushed after it"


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
            wait_for("a connection", lambda: self.run("node", "connect", identity).returncode == 0, 60, every=0.2)
        wait_for("a quorum", self.can_write, 60, every=0.2)

    def has_delete_marker(self, key):
        """Reads this node's own copy, which no request can do."""
        with contextlib.closing(sqlite3.connect(self.config.with_name("meta") / "db.sqlite", timeout=60)) as database:
            return any(row.endswith(key.encode()) and b"DeleteMarker" in value
                       for row, value in database.execute("SELECT k, v FROM tree_object_COLON_table"))

    def can_write(self):
        with contextlib.suppress(OSError):
            return self.request("PUT", f"/{garage.BUCKET}/written").status == 200
        return False


def interrupt_collection(nodes, links):
    """The collector's DELETEs of these links reach the first node's copy. All nodes are down afterwards."""
    store = real.S3Bucket(nodes[0], garage.BUCKET, "")

    def remove_unanswered(link):
        with contextlib.suppress(OSError, AssertionError):
            store.remove(link)

    def deliver_deletions():
        """A write lock on their databases lets the other nodes answer the read before the deletion, but not store the deletion."""
        with contextlib.ExitStack() as stack:
            for node in nodes[1:]:
                database = sqlite3.connect(node.config.with_name("meta") / "db.sqlite", timeout=60)
                stack.enter_context(contextlib.closing(database)).execute("BEGIN IMMEDIATE")
            for node in nodes:
                stack.callback(node.kill)
            for link in links:
                threading.Thread(target=remove_unanswered, args=(link,), daemon=True).start()
            wait_for("the first copies to be deleted",
                     lambda: all(nodes[0].has_delete_marker(store.prefix + link) for link in links), 60, every=0.05)

    def hold_deletions(operation, key):
        if operation == "DELETE" and key in links:
            all_sent.wait(60)
            return DROP
    all_sent = threading.Barrier(len(links), lambda: reghad.process.kill())
    with intercepted(PROGRAM.parent, store, hold_deletions) as start:
        reghad = start()
        with contextlib.suppress(ConnectionError):
            reghad.run(consistent=True, grace=1e-9)
    assert reghad.process.wait() == -9 and "begin" in reghad.orders and "end" not in reghad.orders, reghad.report
    deliver_deletions()


def resume(directory, store):
    (directory / "gc.yml").write_text("version: 0.1\n" + store.yaml)
    reghad = Reghad([PROGRAM, "serve", directory / "gc.yml"])
    assert reghad.run(task="resume", consistent=True).reason == "" and "end" in reghad.orders, reghad.report


def push_on_garbage(registry, content, tag):
    """Like a real client, uploads the layer only if the registry lacks it. Returns whether the layer was reused."""
    is_reused = registry.has_blob("app", oci.digest(content))
    layer = oci.descriptor(real.LAYER, content) if is_reused else registry.blob("app", content)
    registry.manifest("app", json.dumps({**registry.image_body("app"), "layers": [layer]}).encode(), tag)
    return is_reused


def run(directory, nodes, stack, resumes):
    """Returns what the images lack after the first node has returned."""
    first, second = (real.S3Bucket(node, garage.BUCKET, "") for node in nodes[:2])
    registries = [real.Registry(2, store.yaml, directory) for store in (first, second)]
    for registry in registries:
        stack.callback(registry.stop)
    registries[0].image("app", "old")
    links = [f"repositories/app/_layers/{registries[0].blob('app', layer)['digest'].replace(':', '/')}/link" for layer in LAYERS]
    real.Minio.wait_for_next_second()
    interrupt_collection(nodes, links)
    for node in nodes[1:]:
        node.start()
    nodes[1].join(nodes[2:])
    assert push_on_garbage(registries[1], LAYERS[0], "before"), "the deletion has reached a second copy"
    if resumes:
        resume(directory, second)
    push_on_garbage(registries[1], LAYERS[1], "after")
    assert not registries[1].missing("app", "before") + registries[1].missing("app", "after")
    nodes[0].start()
    nodes[0].join(nodes[1:])
    return registries[0].missing("app", "before") + registries[0].missing("app", "after")


@pytest.mark.parametrize("resumes", [pytest.param(True, id="resumed"), pytest.param(False, id="abandoned", marks=pytest.mark.long)])
def test_images_are_whole_only_if_the_run_is_resumed(resumes):
    real.require("garage", versions=[2])
    with tempfile.TemporaryDirectory(dir="/dev/shm") as name, contextlib.ExitStack() as stack:
        nodes = [Node(pathlib.Path(name) / node) for node in "abc"]
        for node in nodes:
            node.start()
            stack.callback(node.kill)
        garage.initialize([node.run for node in nodes])
        nodes[0].join(nodes[1:])
        missing = run(pathlib.Path(name), nodes, stack, resumes)
    if resumes:
        assert not missing, "lost image after the node returned"
    else:
        assert missing
