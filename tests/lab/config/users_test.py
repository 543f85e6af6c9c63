# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes of users without a shared configuration, where the other nodes keep their outdated files."""
import pytest

import registry
from bundles import bundle
from cluster import Cluster
from shared_config import REGISTRY_CONFIG, SharedCluster, path_of, run
from waiting import wait_for

USERS = "/etc/docker/registry/htpasswd"
PASSWORD = "secret"
HASH = "$2b$04$hdK.BA1ZLbXPjtOrfX0EJ.TC8uTiXwDOboXH2N5mW1vNx8c6G2PWG"


def lines(*names):
    return "".join(f"{name}:{HASH}\n" for name in names)


class LocalFiles(SharedCluster):
    start_and_wait = Cluster.start_and_wait

    def configure(self, **options):
        super().configure(**options)
        self.write(registry.PATH, REGISTRY_CONFIG + f"auth: {{htpasswd: {{realm: lab, path: {USERS}}}}}\n",
                   0o640, "docker-registry")
        self.write(USERS, lines("alice", "bob"), 0o640, "docker-registry")

    def serves(self, path="/v2/"):
        return all(self.status(node, "alice") == "200" for node in self.nodes)

    def status(self, node, user):
        return self.client.run("curl", "-s", "-m", "30", "-o", "/dev/null", "-w", "%{http_code}", "-u",
                               f"{user}:{PASSWORD}", f"http://{node.address}:5000/v2/", check=False).stdout


pytestmark = [pytest.mark.cluster(make=LocalFiles), pytest.mark.steps, pytest.mark.long]


def test_apply_restarts_no_registry(cluster):
    first = cluster.nodes[0]
    wait_for("the first bundle", lambda: all(bundle(node)["generation"] for node in cluster.nodes), 60, every=0.3)
    cluster.wait_serving(60)
    pids = [node.registry_pid() for node in cluster.nodes]
    path_of(first, USERS).write_text(lines("alice", "carol"))
    run(first, "apply")
    for node in cluster.nodes:
        assert (cluster.status(node, "bob"), cluster.status(node, "carol")) == ("401", "200")
    assert [node.registry_pid() for node in cluster.nodes] == pids


def test_crash_before_reghad_has_a_majority(cluster):
    *others, node = cluster.nodes
    for other in others:
        other.power_off()
    node.wait_pid("reghad", 30, other_than=node.kill("reghad")[1])
    wait_for("the launcher's status", lambda: node.ctl_json("show", "registries")[0]["pid"], 30)
    process = cluster.registry.process
    node.wait_pid(process, 30, other_than=node.kill(process)[1])
    wait_for("the new process", lambda: cluster.status(node, "alice") == "200", 60, every=0.1)
    assert cluster.status(node, "bob") == "401"
