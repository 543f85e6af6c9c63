# SPDX-License-Identifier: GPL-2.0-or-later
"""Every node shows the health of the whole cluster, and `wait redundant` follows a real MinIO.

test_page checks the status page in chromium; REGHA_SCREENSHOTS names a directory for its screenshots."""
import os
import signal

import pytest

from cluster import Cluster
from pair import wait_said
from scenario import require
from supervisord.console import status_page
from waiting import wait_for

TIMEOUT = 5  # the exit status of reghactl

pytestmark = pytest.mark.cluster(make=lambda: Cluster(configuration={"interval": "500ms"}))


def column(node, key):
    return [row[key] for row in node.ctl_json("show", "cluster")]


def wait_well(cluster):
    for node in cluster.nodes:
        wait_for(f"{node.name} to be well", lambda: node.ctl("nagios", check=False).returncode == 0 and
                 column(node, "health") == ["well"] * 4 and column(node, "storage") == ["up"] * 4, 90, every=0.3)


def wait_redundant(node):
    answer = node.ctl("wait", "2m", "redundant", seconds=130).stdout
    require("the cluster can tolerate the loss of one node" in answer and "note:" not in answer, answer)
    return answer.splitlines()[-1]


def test_healthy(cluster):
    wait_well(cluster)
    node = cluster.nodes[0]
    wait_for("one Active node and three Backups",
             lambda: sorted(column(node, "role")) == ["active", "backup", "backup", "backup"], 30, every=0.2)
    require('note: registry "registry" requires no login' in node.ctl("show", "health").stdout, "no note on the open registry")
    return wait_redundant(node)


def test_stopped_storage(cluster):
    stopped = next(node for node in cluster.nodes if not node.holds_vip())
    others = [node for node in cluster.nodes if node is not stopped]
    cluster.minio.server(stopped).send(signal.SIGKILL)
    for node in others:
        wait_said(node, "show health", f"degraded: the storage server on {stopped.name} has stopped")
        wait_said(node, "show health", f"degraded: {stopped.name} reports: ")
        wait_for(f"{node.name} to show the storage of {stopped.name} as down",
                 lambda: column(node, "storage")[cluster.nodes.index(stopped)] == "down", 30, every=0.2)
        wait_for(f"{node.name} to raise no alert", lambda: node.metric("regha_health", state="well") == 1, 30, every=0.3)
    refused = others[0].ctl("wait", "0s", "redundant", check=False)
    require(refused.returncode == TIMEOUT and "storage" in refused.stderr, refused.stderr)
    cluster.minio.start(stopped)
    answer = wait_redundant(others[0])
    for node in cluster.nodes:
        require(cluster.minio.is_well(node, "/minio/health/cluster?maintenance=true"), f"MinIO still needs {node.name}")
    wait_well(cluster)
    return f"{refused.stderr.splitlines()[-1]}; then {answer}"


@pytest.mark.long
def test_page(cluster):
    node, dead = cluster.primary(), next(node for node in cluster.nodes if not node.holds_vip())
    url, pictures = f"http://{node.address}:9651/", os.environ.get("REGHA_SCREENSHOTS")
    image = cluster.make_images({"page": [1 << 20]})[0]
    cluster.push(image)
    cluster.pull(image)
    wait_well(cluster)
    with cluster.client.inside_network():
        browser = status_page.Browser(cluster.work / "profile")
        try:
            failures = status_page.check_page(browser, url, "The cluster is healthy", [], pictures and f"{pictures}/healthy")
            dead.power_off()
            status_page.wait_in_page(browser, "document.querySelector('#cluster .bad')")
            status_page.wait_in_page(browser, "document.querySelector('h1.fair')")
            failures += status_page.check_page(browser, url, "The cluster is degraded", [dead.name],
                                             pictures and f"{pictures}/dead-node")
        finally:
            browser.close()
    require(not failures, "; ".join(failures))
