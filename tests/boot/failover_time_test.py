# SPDX-License-Identifier: GPL-2.0-or-later
"""The recommended cluster fails over as fast as in the previous release, which is measured in the same run."""

import os
import pathlib
import statistics

import pytest

from package import make_build
from recommended import RecommendedCluster
from registry_client import make_image
from run import BUILD
from takeover import seconds_until_served

FORMER_COMMIT = "5e29ecbc"
TOLERANCE_S = 0.1  # The power fails at any moment of an advertisement interval.


def measure(build, count):
    with RecommendedCluster(build) as cluster:
        cluster.create().client.push("app", "1", make_image("app"))
        for _ in range(count):
            cluster.wait_healthy()
            cluster.on_all(lambda node: node.shell("reghactl wait 4m redundant"))
            yield seconds_until_served(cluster, "app", "1")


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
