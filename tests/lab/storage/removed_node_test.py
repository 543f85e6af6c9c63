# SPDX-License-Identifier: GPL-2.0-or-later
"""A node leaves regha's cluster, but its Garage server keeps one of the three copies."""

import shutil
import time

import pytest

import store_faults
from garage import GarageCluster
from shared_config import ADMIN, run
from waiting import wait_for

TIMEOUT_S = 90


class SharedGarageCluster(GarageCluster):
    def start_and_wait(self):
        self.nodes[0].run(ADMIN, "init")
        for node in self.nodes[1:]:
            shutil.copytree(self.nodes[0].etc / "regha/shared", node.etc / "regha/shared")
        return super().start_and_wait()


pytestmark = [pytest.mark.cluster(make=SharedGarageCluster), pytest.mark.long]


def is_monitored(node, server):
    return server.address in node.ctl("show", "breakers").stdout


def test_breaker_monitors_server_of_removed_node(cluster):
    n1, n2, n3 = cluster.nodes
    image = store_faults.push_image(cluster)
    store_faults.wait_healthy(cluster)
    run(n1, "node", "remove", "n3")
    n3.stop(60)
    n2.wait_pid("reghad", 30, other_than=n2.kill("reghad")[1])
    for node in (n1, n2):
        wait_for(f"the breaker of {node.name}", lambda node=node: is_monitored(node, n3), TIMEOUT_S, every=0.2)
        wait_for("good health", lambda node=node: node.ctl("nagios", check=False).returncode == 0, TIMEOUT_S, every=0.5)

    with store_faults.Traffic(cluster, image) as traffic:
        off_s = n3.power_off() / 1e9
        for node in (n1, n2):
            wait_for("an open breaker", lambda node=node: node.metric("regha_breaker_state", state="open"), 30)
        store_faults.require_maint_refused(n1, n3.address)
        # A host that stays off must not occupy the breaker for good.
        wait_for("the end of the monitoring", lambda: not is_monitored(n1, n3), TIMEOUT_S, every=0.5)
        time.sleep(15)  # The duration of the measurement without the breaker.
    failures = [request.start_s - off_s for request in traffic.requests if not request.is_ok]
    assert max(failures, default=0) < 8, failures

    cluster.revive(n3, regha=False)
    wait_for("the server to be monitored again", lambda: is_monitored(n1, n3), TIMEOUT_S, every=0.2)
    last_s = max(failures, default=0)
    return f"{len(failures)} of {len(traffic.requests)} requests failed, the last {last_s:.1f} s after the power cut"
