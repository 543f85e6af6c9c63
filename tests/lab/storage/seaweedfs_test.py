# SPDX-License-Identifier: GPL-2.0-or-later
"""Three nodes on SeaweedFS: health, maint, and a power-off of each node."""
import json

import pytest

import conda_forge
import garage
import store_faults
from scenario import require
from waiting import wait_for


class Seaweedfs:
    """A master, a volume server and a filer with S3 on each node. Each object has two copies."""

    name, kind, port, region = "SeaweedFS", "seaweedfs", 8333, "us-east-1"
    settings = "spare_nodes = 1; "

    def __init__(self, lab):
        self._lab = lab
        self.program = conda_forge.find("seaweedfs", "weed")
        if not self.program:
            pytest.skip("weed is not in PATH, and micromamba could not install it from conda-forge")

    def start(self, node):
        identity = {"name": "registry", "actions": ["Admin", "Read", "Write", "List"],
                    "credentials": [{"accessKey": garage.ACCESS_KEY, "secretKey": garage.SECRET_KEY}]}
        node.write("/etc/seaweedfs/s3.json", json.dumps({"identities": [identity]}))
        masters = ",".join(f"{each.address}:9333" for each in self._lab.nodes)
        roles = {"master": ("-mdir=/srv/master", f"-peers={masters}", "-defaultReplication=001", "-volumeSizeLimitMB=64",
                            "-telemetry=false"),
                 "volume": ("-dir=/srv/volume", f"-master={masters}", "-max=40"),
                 "filer": ("-defaultStoreDir=/srv/filer", f"-master={masters}", "-s3", "-s3.port.iceberg=0",
                           "-s3.config=/etc/seaweedfs/s3.json")}
        for role, options in roles.items():
            node.run("mkdir", "-p", f"/srv/{role}")
            node.spawn(self.program, role, f"-ip={node.address}", "-ip.bind=0.0.0.0", *options, log=node.log(role))

    def start_all(self, nodes):
        for node in nodes:
            self.start(node)

    def make_bucket(self, node):
        wait_for("the bucket to be created", lambda: garage.put(self, node, garage.BUCKET) in ("200", "409"), 120, every=1)

    def is_ready(self, node):
        return garage.put(self, node, f"{garage.BUCKET}/written-{node.name}") == "200"


class SeaweedfsCluster(garage.GarageCluster):
    make_minio = Seaweedfs


pytestmark = [pytest.mark.long, pytest.mark.cluster(make=SeaweedfsCluster)]


def test_maint(cluster):
    return store_faults.health_and_maint(cluster)


def test_power_off(cluster, repeat):
    """The breaker must open once for the host. The success rate is reported without a pass mark."""
    requests = []
    for node in cluster.nodes * repeat:
        store_faults.push_image(cluster)
        store_faults.wait_healthy(cluster)
        requests += store_faults.power_off_under_traffic(cluster, node)
        opened = [other.metric("regha_breaker_state", state="open") for other in cluster.nodes if other is not node]
        cluster.revive(node)
        require(opened == [1, 1], f"open breakers on the other nodes: {opened}")
    return f"{3 * repeat} power-offs: {store_faults.summarize(requests)}"
