# SPDX-License-Identifier: GPL-2.0-or-later
"""Times a failover of the recommended cluster, as a client sees it."""

import concurrent.futures
import contextlib
import time

from machine import wait_for
from registry_client import REQUEST_ERRORS

ATTEMPT_INTERVAL_S = 0.05


def seconds_until_served(cluster, repository, tag):
    """From the loss of the Active node to the first login and manifest of a client that starts after it."""
    active, client, served = cluster.active(), cluster.client.using(timeout_s=3), []

    def attempt():
        with contextlib.suppress(*REQUEST_ERRORS):
            client.resolve(repository, tag)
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
