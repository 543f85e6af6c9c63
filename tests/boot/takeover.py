# SPDX-License-Identifier: GPL-2.0-or-later
"""Times a failover of the recommended cluster, as a client sees it."""

import concurrent.futures
import contextlib
import time

from registry_client import REQUEST_ERRORS
from waiting import wait_for

ATTEMPT_INTERVAL_S = 0.05


def time_power_off(node, client, repository, tag, limit_s=30, attempt_timeout_s=3):
    """From the loss of the node to the first login and manifest of a client that starts after it."""
    client, served = client.using(timeout_s=attempt_timeout_s), []

    def attempt():
        with contextlib.suppress(*REQUEST_ERRORS):
            client.resolve(repository, tag)
            served.append(time.monotonic())

    def start_attempt():
        pool.submit(attempt)
        return served

    with concurrent.futures.ThreadPoolExecutor(100) as pool:
        node.unplug()
        start = time.monotonic()
        power_off = pool.submit(node.cut_power)
        wait_for("a served client", start_attempt, limit_s, every=ATTEMPT_INTERVAL_S)
    power_off.result()
    return min(served) - start
