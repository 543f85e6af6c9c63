# SPDX-License-Identifier: GPL-2.0-or-later
"""What happens to the pull and the push of each real client: the table TRANSFERS of regha(7)."""
import re
import time

import pytest

import registry
from default_cluster import ROUTER, DefaultCluster
from real_clients import CLIENTS, RealClient
from shared_config import REGHA_CONF, edit, run
from slow_clients import push_layer
from waiting import wait_for

LAYER_BYTES = 4_000_000
SLOW_KBIT = 200  # the layer then takes 160 s
SLOW_TRANSFER_S = 35
GRACE_S = 60  # protects the blobs that the clients push before their manifests
SURVIVE_POWER_FAILURE = {"docker pull", "docker push", "containerd pull", "buildkit pull", "crane push"}

# Each test has new clients, because a daemon would reuse its idle connections to another node.
pytestmark = [pytest.mark.long, pytest.mark.cluster(make=DefaultCluster, fresh=True)]


def transfer_across(cluster, operation, role="Active"):
    """Runs operation(node) while a node in that role serves a pull and a push of each client. Returns the failures."""
    clients = [RealClient(cluster, name) for name in CLIENTS]
    cluster.wait_all_serve()
    active, transfers = cluster.wait_primary(30), {}
    node = next(node for node in cluster.nodes if (node is active) == (role == "Active"))
    scripts = {client: client.prepare(LAYER_BYTES) for client in clients}
    for client in clients:
        client.aim_at(node)
    began = time.monotonic()
    for client in clients:
        client.limit(SLOW_KBIT)
        transfers[client] = {kind: client.begin(kind, script) for kind, script in scripts[client].items()}
    for client in clients:
        wait_for(f"the transfers of {client.name} to begin",
                 lambda: client.is_transferring(node, transfers[client].values()), 90, every=0.5)
    operation(node)
    assert time.monotonic() - began < LAYER_BYTES * 8 / (SLOW_KBIT * 1000), "the operation outlasted the transfers"
    for client in clients:
        client.limit(None)
    return {f"{client.name} {kind}": process.log.read_text().strip()[-150:]
            for client in clients for kind, process in transfers[client].items() if process.wait(180) != 0}


def let_pass(seconds):
    end = time.monotonic() + seconds
    wait_for(f"{seconds} s", lambda: time.monotonic() > end, seconds + 30, every=0.5)


def test_changes(cluster):
    def change(node):
        run(node, "user", "add", "bob")
        run(node, "key", "rotate")
        run(node, "certificate", "renew")
        edit(node, registry.PATH, "level: warn", "level: error")
        run(node, "apply")
        let_pass(SLOW_TRANSFER_S)
    assert transfer_across(cluster, change) == {}


def test_switchover_and_drain(cluster):
    drained = {}

    def drain(node):
        target = next(other for other in cluster.nodes if other is not node)
        run(node, "switchover", ROUTER, "to", target.name)
        drained[node] = node.spawn("reghactl", "drain")
        wait_for("the drain", lambda: node.ctl_json("show", "registries")[0]["draining_processes"] > 0, 60, every=0.3)
    edit(cluster.nodes[0], REGHA_CONF, "", 'policy = { share_drain = "1s"; };\n')
    run(cluster.nodes[0], "apply")
    assert transfer_across(cluster, drain) == {}
    for node, command in drained.items():
        assert command.wait(120) == 0
        run(node, "ready")


def test_garbage_collection(cluster):
    def collect(node):
        run(node, "gc")
        cluster.api.request("HEAD", f"/v2/app/blobs/{garbage}", 404)
    settings = f'grace = "{GRACE_S}s"; settle = "1s"; keep_deleted = "0s";'
    edit(cluster.nodes[0], REGHA_CONF, "gc = {", "gc = { " + settings)
    run(cluster.nodes[0], "apply")
    garbage = push_layer(cluster)
    let_pass(GRACE_S)
    assert transfer_across(cluster, collect) == {}


def check_buildkit_repeated_a_finished_upload(cluster):
    """If only the response to its PUT is lost, BuildKit repeats the PUT, and gives up because the upload has ended."""
    log = (cluster.logs / "buildkit-push.log").read_text()
    assert "blob upload unknown" in log, log
    repository = re.search(r"failed to push [^/]+/(\w+):", log)[1]
    refusal = rf"blob upload unknown.*/v2/{repository}/blobs/uploads/\S*digest=sha256(?::|%3A)(\w+)"
    refused = {digest for node in cluster.nodes for digest in re.findall(refusal, node.log_text())}
    assert refused, log
    cluster.wait_primary(30)
    for digest in refused:
        cluster.api.request("HEAD", f"/v2/{repository}/blobs/sha256:{digest}", 200)


@pytest.mark.parametrize("run_number", [1, 2, 3])
@pytest.mark.parametrize("role", ["Active", "Backup"])
def test_power_failure(cluster, role, run_number):
    """podman's push fails or not depending on which error it sees first."""
    failures = transfer_across(cluster, lambda node: node.power_off(), role)
    assert not SURVIVE_POWER_FAILURE & failures.keys(), failures
    if "buildkit push" in failures:
        check_buildkit_repeated_a_finished_upload(cluster)
    return "failed: " + ", ".join(failures)
