# SPDX-License-Identifier: GPL-2.0-or-later
"""Long runs on Garage: each node loses power in turn, --repeat times, under reads and pushes. A Garage process freezes."""
import signal

import pytest

import breaker_harmless
import garage
import store_faults
from lab import say
from scenario import require
from waiting import wait_for

SUCCESS_RATE_MIN = 0.99

pytestmark = [pytest.mark.long, pytest.mark.cluster(make=garage.GarageCluster), pytest.mark.default_repeat(10)]


def revive(cluster, node):
    """Connects the other nodes to it, which Garage itself would retry only after 30 seconds."""
    program = cluster.minio.program
    cluster.forget_link(node)
    node.power_on()
    cluster.minio.start(node)
    identity = node.run(program, "node", "id", "-q").stdout.strip()
    for other in cluster.nodes:
        if other is not node:
            wait_for("garage node connect", lambda: other.run(program, "node", "connect", identity, check=False).returncode == 0,
                     60, every=0.3)
    cluster.wait_whole()
    cluster.start([node])


def power_off_each(cluster, repeat):
    requests = []
    for node in cluster.nodes * repeat:
        store_faults.push_image(cluster)
        store_faults.wait_healthy(cluster)
        latest = store_faults.power_off_under_traffic(cluster, node)
        say(f"{node.name}: {store_faults.summarize(latest)}")
        requests += latest
        revive(cluster, node)
    return requests


def test_with_breaker(cluster, repeat):
    requests = power_off_each(cluster, repeat)
    text = f"{3 * repeat} power-offs: {store_faults.summarize(requests)}"
    require(sum(request.is_ok for request in requests) >= SUCCESS_RATE_MIN * len(requests), text)
    return text


def reconfigure(cluster, extra):
    cluster.configure(extra=extra)
    for node in cluster.nodes:
        node.ctl("reload")


def test_without_breaker(cluster, repeat):
    """For comparison; it has no pass mark."""
    reconfigure(cluster, "breaker = { max_open = 0; };\n")
    try:
        return f"{3 * repeat} power-offs: {store_faults.summarize(power_off_each(cluster, repeat))}"
    finally:
        reconfigure(cluster, "")


def test_frozen(cluster):
    """A frozen Garage is cut off although its host still sends heartbeats."""
    store_faults.push_image(cluster)
    store_faults.wait_healthy(cluster)
    victim, *others = [*breaker_harmless.others(cluster), cluster.primary()]
    cluster.minio.server(victim).send(signal.SIGSTOP)
    try:
        for node in others:
            wait_for(f"an open breaker on {node.name}", lambda: node.metric("regha_breaker_state", state="open") == 1, 30,
                     every=0.1)
    finally:
        cluster.minio.server(victim).send(signal.SIGCONT)
    cluster.wait_whole()
    return "both other nodes cut it off, and the cluster recovers"
