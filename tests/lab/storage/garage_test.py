# SPDX-License-Identifier: GPL-2.0-or-later
"""Three nodes on Garage: health, maint and one power-off. garage_faults_test.py has the long runs."""
import pytest

import garage
import store_faults
from scenario import require
from waiting import wait_for

pytestmark = pytest.mark.cluster(make=garage.GarageCluster)


def test_maint(cluster):
    return store_faults.health_and_maint(cluster)


def rpc_connections(node, peer):
    return node.run("ss", "-Htn", "state", "established", "dst", peer.address,
                    f"( sport = :{garage.RPC_PORT} or dport = :{garage.RPC_PORT} )").stdout.splitlines()


def test_inconsistent_mode(cluster):
    node = cluster.nodes[0]
    node.run("/usr/local/sbin/reghad", "-t")
    path = node.etc / "regha/regha.conf"
    text = path.read_text()
    path.write_text(text.replace("spare_nodes = 1;", "single_copy = true;"))
    done = node.run("/usr/local/sbin/reghad", "-t", check=False)
    path.write_text(text)
    require(done.returncode != 0 and "replication_factor is not 1" in done.stderr, f"reghad -t: {done.stderr}")
    node.write("/etc/garage.toml", garage.configuration("/srv", node.address, 3, mode="degraded"), 0o600)
    done = node.run("/usr/local/sbin/reghad", "-t", check=False)
    require(done.returncode != 0 and "consistency_mode must be" in done.stderr, f"reghad -t: {done.stderr}")
    return "reghad -t refuses the degraded mode"


def test_power_off(cluster):
    """The breaker resets the RPC connections in both directions, so that requests do not wait for the node."""
    image = store_faults.push_image(cluster)
    store_faults.wait_healthy(cluster)
    victim = cluster.wait_primary()
    survivors = [node for node in cluster.nodes if node is not victim]
    for node in survivors:
        wait_for(f"RPC connections of {node.name} in both directions", lambda: len(rpc_connections(node, victim)) >= 2,
                 60, every=0.2)
        require("Handshake error" not in node.log_text("garage"), "the breaker's probes fill Garage's log")
    victim.power_off()
    for node in survivors:
        wait_for(f"an open breaker on {node.name}", lambda: node.metric("regha_breaker_state", state="open") == 1, 30, every=0.1)
        wait_for("the RPC connections to be reset", lambda: not rpc_connections(node, victim), 30, every=0.1)
    cluster.wait_serving(30)
    cluster.pull(image)
    cluster.push(cluster.make_images({"later": [200_000]})[0])
    wait_for("health to report the offline node", lambda: "Garage has offline nodes" in store_faults.health(survivors[0]),
             30, every=0.2)
    store_faults.require_maint_refused(survivors[0], f"{victim.name} is down")
    return "RPC connections reset in both directions; pull and push work; health and maint report the offline node"
