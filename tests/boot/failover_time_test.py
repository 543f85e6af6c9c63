# SPDX-License-Identifier: GPL-2.0-or-later
"""The recommended cluster fails over as fast as in the previous release, which is measured in the same run."""

import concurrent.futures
import contextlib
import os
import pathlib
import statistics
import time

import pytest

from machine import wait_for
from package import make_build
from recommended import RecommendedCluster
from registry_client import REQUEST_ERRORS, make_image
from run import BUILD

FORMER_COMMIT = "5e29ecbc"
ATTEMPT_INTERVAL_S = 0.05
TOLERANCE_S = 0.1  # The power fails at any moment of an advertisement interval.


def seconds_until_served(cluster):
    """From the loss of the Active node to the first login and manifest of a client that starts after it."""
    active, client, served = cluster.active(), cluster.client.using(timeout_s=3), []

    def attempt():
        with contextlib.suppress(*REQUEST_ERRORS):
            client.resolve("app", "1")
            served.append(time.monotonic())

    def start_attempt():
        pool.submit(attempt)
        return served

    with concurrent.futures.ThreadPoolExecutor(100) as pool:
        active.unplug()
        start = time.monotonic()
        power_off = pool.submit(active.cut_power)
        wait_for("a served client", start_attempt, every=ATTEMPT_INTERVAL_S)
    power_off.result()
    active.power_on()
    return min(served) - start


def measure(build, count):
    with RecommendedCluster(build) as cluster:
        cluster.create().client.push("app", "1", make_image("app"))
        for _ in range(count):
            cluster.wait_healthy()
            cluster.on_all(lambda node: node.shell("reghactl wait 5m redundant"))
            yield seconds_until_served(cluster)


@pytest.mark.long
@pytest.mark.default_repeat(7)
def test_failover_is_no_slower(work, repeat):
    former_build = pathlib.Path(os.environ.get("REGHA_FORMER_BUILD") or make_build(work, FORMER_COMMIT))
    former, current = (sorted(measure(build, repeat)) for build in (former_build, BUILD))
    figure = "; ".join(
        f"{name}: median {statistics.median(times):.2f} s, {times[0]:.2f} to {times[-1]:.2f} s"
        for name, times in ((FORMER_COMMIT, former), ("this build", current))
    )
    assert statistics.median(current) <= statistics.median(former) + TOLERANCE_S, figure
    return figure
