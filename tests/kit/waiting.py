# SPDX-License-Identifier: GPL-2.0-or-later
"""Waits for a condition."""

import time

PATIENCE_S = 30  # A busy machine may need this long for anything.


class LabError(Exception):
    """A step of a test has failed, or its result is wrong."""


def wait_for(what, condition, seconds=PATIENCE_S, every=0.02):
    """Returns the first true result of `condition`. Raises an error that names `what` if there is none in time."""
    started = time.monotonic()
    deadline = started + seconds
    while True:
        cpu_before_s = time.thread_time()
        answer = condition()
        if answer:
            return answer
        if time.monotonic() >= deadline:
            raise LabError(f"waited {seconds:g} s for {what}")
        # Most conditions start processes, which take the CPU from the nodes.
        backoff_s = min((time.monotonic() - started) / 20, 10 * every) if every >= 0.02 else 0
        time.sleep(max(every, min(max(backoff_s, 3 * (time.thread_time() - cpu_before_s)), 0.25)))
