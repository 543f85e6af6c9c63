# SPDX-License-Identifier: GPL-2.0-or-later
"""The recommended cluster fails over as fast as that of the latest release. Both run at once, and lose power in turns.

A failover either takes the VRRP timer, or also waits until the circuit breaker has cut off the lost Garage server.
A median jumps between those two times, so the test compares the means.
"""

import math
import statistics

import pytest

from boot.recommended import RecommendedCluster
from boot.run import say
from boot.takeover import time_power_off
from oci import make_image
from paths import BUILD

TOLERANCE_S = 0.1  # About three standard errors of 20 rounds. With fewer rounds, the test can fail by chance.


def wait_redundant(cluster):
    cluster.wait_healthy()
    cluster.on_all(lambda node: node.shell("reghactl wait 4m redundant"))


def time_failovers(clusters):
    """Returns the seconds by cluster. No machine boots or catches up during a measurement."""
    for cluster in clusters:
        wait_redundant(cluster)
    actives = {cluster: cluster.active() for cluster in clusters}
    seconds = {cluster: time_power_off(node, cluster.client, "app", "1") for cluster, node in actives.items()}
    for node in actives.values():
        node.power_on()
    return seconds


def describe(times):
    return f"mean {statistics.mean(times):.2f} s, {min(times):.2f} to {max(times):.2f} s"


@pytest.mark.benchmark
@pytest.mark.default_repeat(20)
def test_failover_is_no_slower(former, repeat):
    assert repeat >= 2, "the standard error needs at least two rounds"
    former_times, current_times = [], []
    with RecommendedCluster(former) as released, RecommendedCluster(BUILD) as current:
        for cluster in (released, current):
            cluster.create().client.push("app", "1", make_image("app"))
        for number in range(repeat):
            seconds = time_failovers((released, current) if number % 2 else (current, released))
            say(f"{former.name}: {seconds[released]:.2f} s; this build: {seconds[current]:.2f} s")
            former_times.append(seconds[released])
            current_times.append(seconds[current])
    difference = statistics.mean(current_times) - statistics.mean(former_times)
    standard_error = math.sqrt((statistics.variance(former_times) + statistics.variance(current_times)) / repeat)
    figure = (
        f"{former.name}: {describe(former_times)}; this build: {describe(current_times)}; "
        f"difference {difference:+.3f} s, with a standard error of {standard_error:.3f} s"
    )
    assert difference <= TOLERANCE_S, figure
    return figure
