# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster for garbage collection, and the steps that its scenarios share.

REGHA_LAB_MODE=active-standby tries the other mode, and REGHA_LAB_STORE=garage three Garage nodes.
"""
import os

import garage
import oci
import registry
from cluster import Cluster
from gc_clients import Client
from scenario import require
from waiting import LabError, wait_for

SECONDS = 150
CACHE = "  cache:\n    blobdescriptor: inmemory\n"
NO_UNDO = 'keep_deleted = "0s";'
REMOVAL_MARKER = "state/regha/gc-removal"
ON_GARAGE = os.environ.get("REGHA_LAB_STORE") == "garage"


class Collected(garage.GarageCluster if ON_GARAGE else Cluster):
    """The registries have a cache, which would go on to offer a deleted blob."""
    endpoint = "http://127.0.0.1:9000"
    gc = 'grace = "1s"; settle = "1s";'

    def __init__(self):
        super().__init__()
        self.registry.default_mode = "active-active"

    def configure(self, more=""):
        more += "" if "keep_deleted" in more else NO_UNDO
        super().configure(registry_extra=f'gc = {{ {self.gc} {more} }}; ', extra="metrics = { names = true; };\n")
        path = self.nodes[0].etc / registry.PATH.removeprefix("/etc/")
        text = path.read_text() if ON_GARAGE else registry.configuration(self.endpoint)
        text = text.replace("  delete:", CACHE + "  delete:")
        self.write(registry.PATH, text, 0o640, "docker-registry")

    def reload(self, more=""):
        self.configure(more)
        for node in self.nodes:
            node.ctl("reload")


class CachingGarage(garage.GarageCluster):
    """Its runs wait long enough to be interrupted."""

    registry_extra = ""

    def configure(self):
        super().configure(registry_extra=self.registry_extra + f'gc = {{ grace = "1s"; settle = "3s"; {NO_UNDO} }}; ')
        text = (self.nodes[0].etc / registry.PATH.removeprefix("/etc/")).read_text()
        self.write(registry.PATH, text.replace("  delete:", CACHE + "  delete:"), 0o640, "docker-registry")


def shown(node):
    return node.ctl_json("show", "gc")[0]


def gc(node, *words):
    done = node.ctl("-t", "60s", "gc", *words, check=False, seconds=300)
    return done.returncode, (done.stdout + done.stderr).strip()


def patiently(what, action):
    """A cluster that has just started, or is short of processors, may rightly refuse for a while."""
    errors = []

    def attempt():
        try:
            return [action()]
        except LabError as error:
            return errors.append(error)
    try:
        return wait_for(what, attempt, SECONDS, every=0.3)[0]
    except LabError as error:
        raise LabError(f"{error}: {errors[-1]}") from None


def collect(node, *words):
    def once():
        status, text = gc(node, *words)
        require(status == 0, text)
        return text
    return patiently("a collection", once)


def wait_open(cluster):
    """Waits until every running node knows that no run is unfinished."""
    def check():
        for node in filter(lambda node: node.is_running, cluster.nodes):
            require(not (node.disk / REMOVAL_MARKER).exists() and not shown(node)["unfinished"], f"on {node.name}")
    patiently("the end of the run", check)
    patiently("uploads to be taken", lambda: Client(cluster).ask("POST", "/v2/gc/r0/blobs/uploads/", (202,)))


def make_garbage(cluster):
    """A client with one image, and the one that it has deleted."""
    client, node = Client(cluster), cluster.nodes[0]
    _, gone = (patiently("a push", client.push) for _ in range(2))
    client.pull(gone)
    client.delete(gone)
    wait_for("the grace to end",
             lambda: collect(node, "--dry-run") and shown(node)["spared_blobs"] == 0, SECONDS, every=0.3)
    require(shown(node)["garbage_blobs"] >= 3 and is_offered(client, gone), f"after a dry run: {shown(node)}")
    return client, gone


def is_offered(client, image):
    return client.ask("HEAD", f"/v2/{image.repository}/blobs/{oci.digest(image.blobs[1])}", (200, 404)).status == 200


def is_swept(cluster, client, gone):
    wait_open(cluster)
    patiently("the deleted layer to be unknown", lambda: require(not is_offered(client, gone), "it is offered"))
    patiently("a push", lambda: client.push(gone, gone.repository))
    for image in client.images:
        patiently("a pull", lambda: client.pull(image))
