# SPDX-License-Identifier: GPL-2.0-or-later
"""Two nodes store in a shared directory, but the Active one lacks the mount and sees an empty directory."""
import hashlib
import json

import pytest

import cluster as clusters
import registry
from lab import VIP
from scenario import require
from waiting import wait_for

MANIFEST_TYPE = "application/vnd.oci.image.manifest.v1+json"
PROBE_IMAGE = "/v2/regha/any"
REGISTRY_CONFIGURATION = """\
version: 0.1
log:
  level: warn
storage:
  filesystem:
    rootdirectory: /srv/registry
http:
  addr: :5000
"""


class DirectoryCluster(clusters.Cluster):
    def __init__(self):
        super().__init__(storage=False, nodes=("n1", "n2"))

    def configure(self):
        nodes = ", ".join(f'{{ name = "{node.name}"; address = "{node.address}"; }}' for node in self.nodes)
        self.write(registry.PATH, REGISTRY_CONFIGURATION, 0o640, "docker-registry")
        self.write("/etc/regha/regha.conf", f"""\
nodes = ( {nodes} );
virtual_routers = ( {{ name = "registry"; vrid = 51; addresses = ( "{VIP}" ); advert_interval = "100ms"; }} );
registries = ( {{ config = "{registry.PATH}"; mode = "active-active"; share = true; {self.registry.required_keys}}} );
""")
        self.write("/etc/regha/cluster.key", clusters.CLUSTER_KEY + "\n", 0o600, owner="regha")
        for node in self.nodes:
            (node.disk / "registry").mkdir()
            (node.disk / "registry").chmod(0o777)


def push_probe_image(node):
    def curl(*words):
        return node.run("curl", "-sSf", *words).stdout

    digest = "sha256:" + hashlib.sha256(b"{}").hexdigest()
    location = curl("-X", "POST", "-w", "%header{location}", f"http://127.0.0.1:5000{PROBE_IMAGE}/blobs/uploads/")
    curl("-X", "PUT", "-H", "Content-Type: application/octet-stream", "-d", "{}", f"{location}&digest={digest}")
    manifest = {"schemaVersion": 2, "mediaType": MANIFEST_TYPE, "layers": [],
                "config": {"mediaType": "application/vnd.oci.image.config.v1+json", "digest": digest, "size": 2}}
    curl("-X", "PUT", "-H", f"Content-Type: {MANIFEST_TYPE}", "-d", json.dumps(manifest),
         f"http://127.0.0.1:5000{PROBE_IMAGE}/manifests/latest")


def statuses(cluster):
    """The distinct statuses of 30 reads of the probe's image, each on a new connection to the VIP."""
    urls = ("-o", "/dev/null", f"http://{VIP}:5000{PROBE_IMAGE}/manifests/latest") * 30
    return set(cluster.client.run("curl", "-s", "-m", "2", "--fail-early", "-w", "%{http_code} ", "-H", "Connection: close",
                                  "-H", f"Accept: {MANIFEST_TYPE}", *urls, check=False).stdout.split())


def is_reported(node):
    return any("returns 404 for a test image" in line for line in node.own_health())


@pytest.mark.cluster(make=DirectoryCluster)
def test_missing_mount(cluster):
    lacking = cluster.wait_primary()
    good = next(node for node in cluster.nodes if node is not lacking)
    wait_for("both registries", lambda: all(node.http("GET", 5000, "/v2/") for node in cluster.nodes), 30, every=0.1)
    registry_pid = lacking.registry_pid()
    push_probe_image(good)
    wait_for("health to report the 404", lambda: is_reported(lacking), 30, every=0.2)
    wait_for("the VIP to move", lambda: cluster.holders() == [good], 30, every=0.1)
    wait_for("all reads to succeed", lambda: statuses(cluster) == {"200"}, 30, every=0.2)
    require(not is_reported(good), "the node that has the image is reported")
    require(lacking.registry_pid() == registry_pid, "the registry was restarted")
    good.power_off()
    wait_for("the last node to serve", lambda: statuses(cluster) == {"404"}, 30, every=0.2)
    return "the node without the image loses the VIP and its clients, and serves again as the last node"
