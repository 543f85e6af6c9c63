# SPDX-License-Identifier: GPL-2.0-or-later
"""The Harbor recipe of regha-install(7), with the stand-in harbor_program.py."""

import re
import time

import pytest

import guide
import harbor_program
from cluster import CLUSTER_KEY
from lab import VIP, Lab
from machine import PYTHON
from node import Node
from waiting import wait_for

CERTIFICATE = """openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=harbor
    -keyout /run/harbor.pem -out /run/harbor.pem"""
CAUSES = {
    "storage errors": "cannot read the image: HTTP 500",
    "empty mount": "HTTP 404, although other nodes can",
    "lost database path": "cannot read the image: connected, but no response",
    "hung registry": "cannot read the image: connected, but no response",
    "stopped registry": "connection refused",
}

pytestmark = pytest.mark.long


def set_fault(node, fault):
    node.run("sh", "-c", 'printf %s "$1" >"$0.new"; mv "$0.new" "$0"', str(harbor_program.FAULT), fault)


@pytest.fixture(scope="module")
def site():
    with Lab(("n1", "n2")) as lab:
        lab.nodes = [lab.add(Node(lab, name)) for name in lab.names]
        for node in lab.nodes:
            node.power_on()
            node.run(*CERTIFICATE.split())
            set_fault(node, "")
            node.spawn(PYTHON, harbor_program.__file__)
            node.write("/etc/regha/regha.conf", guide.blocks("HARBOR", "text")[0])
            node.write("/etc/regha/cluster.key", CLUSTER_KEY + "\n", 0o600)
            node.write("/etc/regha/credentials/harbor", "robot$probe:secret\n", 0o600)
            node.start()
        yield lab


def show(node, topic):
    return node.run("reghactl", "show", topic, check=False).stdout


def serving_nodes(site):
    """The nodes that get 20 new connections. The set is empty if one of these fails."""
    urls = [f"https://{VIP}/api/v2.0/ping"] * 20
    done = site.client.run("curl", "-skim2", "--fail-early", "-HConnection: close", *urls, check=False)
    return set(re.findall(r"X-Node: (\w+)", done.stdout)) if done.returncode == 0 else set()


@pytest.fixture(autouse=True)
def repair(site):
    for node in site.nodes:
        set_fault(node, "")
    wait_for("the manifest", lambda: all("read the manifest" in show(node, "probes") for node in site.nodes), 60, 0.5)
    site.nodes[0].run("reghactl", "wait", "3m", "redundant", seconds=200)
    wait_for("both nodes to serve", lambda: serving_nodes(site) == {"n1", "n2"}, 120, 0.5)


@pytest.mark.parametrize("fault", CAUSES)
@pytest.mark.parametrize("is_active", [True, False], ids=["active", "backup"])
def test_faulty_node_gets_no_connections(site, fault, is_active):
    other, faulty = sorted(site.nodes, key=lambda node: node.has_address(VIP) == is_active)
    set_fault(faulty, fault)
    started = time.monotonic()
    wait_for("only the other node to serve", lambda: serving_nodes(site) == {other.name}, 30, 0.2)
    seconds = time.monotonic() - started
    assert seconds < 10
    assert CAUSES[fault] in show(faulty, "health")
    wait_for("the VIP on the other node", lambda: other.has_address(VIP), 30)
    return f"no new connections after {seconds:.1f} s"


@pytest.mark.parametrize("fault", ["deleted image", "deleted account"])
def test_deletion_takes_no_node_out_of_service(site, fault):
    for node in site.nodes:
        set_fault(node, fault)
    deadline = time.monotonic() + 12
    while time.monotonic() < deadline:
        assert serving_nodes(site) == {"n1", "n2"}
        assert not any("although other nodes" in show(node, "probes") for node in site.nodes)
    for node in site.nodes:
        assert "probe-image-missing" in show(node, "health")
        node.run("reghactl", "nagios")
