# SPDX-License-Identifier: GPL-2.0-or-later
"""Nodes of the recommended cluster that pass their own probes, but that clients cannot connect to."""

import concurrent.futures
import contextlib
import time

import pytest

from boot import faults
from boot.recommended import VIP
from oci import make_image
from registry_client import REQUEST_ERRORS
from waiting import wait_for

pytestmark = pytest.mark.long

RECOVERY_LIMIT_S = 15
OBSERVATION_S = 27
REQUEST_INTERVAL_S = 0.5


@pytest.fixture(scope="module")
def filled(recommended):
    recommended.client.push("app", "1", make_image("firewall"))
    return recommended


@pytest.fixture
def cluster(filled):
    """Skips the delay after which a node of the previous test would return."""

    def is_healthy(node):
        return node.try_shell("reghactl clear failures; reghactl nagios")[0] == 0

    wait_for("a healthy cluster", lambda: all(filled.on_all(is_healthy)), 180, 1)
    return filled


def move_vip(cluster, name):
    if cluster.active().node_name != name:
        cluster.active().shell(f"reghactl switchover to {name}")


def is_served(cluster):
    with contextlib.suppress(*REQUEST_ERRORS):
        return bool(cluster.client.using(timeout_s=4).resolve("app", "1"))
    return False


def holders(cluster):
    return tuple(node.node_name for node in cluster.members if node.has_vip())


def measure_outage(cluster):
    """Returns the time from which all new requests succeed and the VIP stays where it is."""
    started, samples = time.monotonic(), []
    with concurrent.futures.ThreadPoolExecutor(20) as pool:
        while (elapsed := time.monotonic() - started) < OBSERVATION_S:
            samples.append((elapsed, pool.submit(is_served, cluster), holders(cluster)))
            time.sleep(REQUEST_INTERVAL_S)
    final_holders = samples[-1][2]
    disturbed = [elapsed for elapsed, request, names in samples if not request.result() or names != final_holders]
    outage_s = disturbed[-1] + REQUEST_INTERVAL_S if disturbed else 0
    print(f"served again after {outage_s:.1f} s, VIP on {', '.join(final_holders)}")
    if outage_s > RECOVERY_LIMIT_S:
        print([(round(elapsed, 1), request.result(), names) for elapsed, request, names in samples])
        cluster.print_journals()
    return outage_s


def health(node):
    return node.output("reghactl", "show", "health")[1]


def port_filter(node, rule):
    return faults.nft_table(node.name, "inet filter", [("input", f"iifname != lo ct state new {rule}")])


@pytest.mark.parametrize("name", ["n1", "n2", "n3"], ids=["higher-backup", "active", "lower-backup"])
def test_firewall_on_one_node(cluster, name):
    node = cluster.nodes[name]
    move_vip(cluster, "n2")
    with faults.firewall(node):
        assert measure_outage(cluster) <= RECOVERY_LIMIT_S, health(node)
        active = cluster.active()
        assert active is not node
        assert "[client-port-blocked]" in health(active)
        assert all(other.http_get("/health")[0] == 200 for other in cluster.members if other is not node)
    cluster.wait_healthy()
    assert cluster.active() is active


@pytest.mark.parametrize(
    ("name", "rule"),
    [
        ("n1", "tcp dport 5000 drop"),
        ("n2", "tcp dport 5000 reject"),
        ("n1", "tcp dport 5002 reject with tcp reset"),
        ("n1", f"ip daddr {VIP} tcp dport 5002 drop"),
    ],
)
def test_one_closed_port(cluster, name, rule):
    move_vip(cluster, "n1")
    with port_filter(cluster.nodes[name], rule):
        assert measure_outage(cluster) <= RECOVERY_LIMIT_S, health(cluster.nodes[name])


def test_node_that_receives_nothing_is_outranked(cluster):
    move_vip(cluster, "n1")
    node = cluster.nodes["n1"]
    with contextlib.ExitStack() as stack:
        node.shell("reghactl disable probe gateway")  # With it, the node would release the VIP by itself.
        stack.callback(node.shell, "reghactl enable probe gateway")
        stack.enter_context(faults.cannot_receive(node))
        assert measure_outage(cluster) <= RECOVERY_LIMIT_S, health(cluster.nodes["n2"])
        assert node.has_vip()


def test_ports_that_are_open_only_at_the_vip_move_nothing(cluster):
    active = cluster.active()
    with port_filter(active, f"ip daddr != {VIP} tcp dport {{ 5000, 5002 }} drop"):
        assert measure_outage(cluster) == 0
        assert active.status("reghactl", "nagios") == 0


def wait_for_outage_reports(cluster):
    for node in cluster.members:
        wait_for("the outage to lead", lambda: "[vip-not-served]" in health(node).splitlines()[0], 60, 0.5)


def test_port_closed_on_all_nodes_is_reported_first(cluster):
    active = cluster.active()
    with contextlib.ExitStack() as stack:
        for node in cluster.members:
            stack.enter_context(port_filter(node, "tcp dport 5002 drop"))
        wait_for_outage_reports(cluster)
        assert cluster.active() is active
        for node in cluster.members:
            assert 'regha_registry_clients_served{registry="registry"} 0' in node.http_get("/metrics")[1]
            assert node.http_get("/health")[0] == (503 if node is active else 200)


def test_firewall_on_all_nodes_is_reported_first(cluster):
    with contextlib.ExitStack() as stack:
        for node in cluster.members:
            stack.enter_context(faults.firewall(node))
        wait_for_outage_reports(cluster)


def test_token_port_that_admits_only_clients_is_named_and_no_outage(cluster):
    """Comes last, because the restart makes the nodes forget that they have reached the port."""
    addresses = ", ".join(node.address for node in cluster.members)
    with contextlib.ExitStack() as stack:
        for node in cluster.members:
            stack.enter_context(port_filter(node, f"ip saddr {{ {addresses} }} tcp dport 5002 drop"))
        cluster.on_all(lambda node: node.shell("systemctl restart reghad"))
        for node in cluster.members:
            wait_for("the warning", lambda: "TCP port 5002 must be open" in health(node), 90, 0.5)
        assert measure_outage(cluster) == 0
        for node in cluster.members:
            assert "[registry-vip-pulls-failing]" in health(node) and "[vip-not-served]" not in health(node)
            assert node.http_get("/health")[0] == 200
    cluster.wait_healthy()
