# SPDX-License-Identifier: GPL-2.0-or-later
"""Times in which a processor of this machine ran nothing, as in a virtual machine whose host is busy.

A watcher on each processor has the highest real-time priority, so no program under test can keep it waiting. Where
that priority is refused, no stall is ever seen. As a program: stalls.py CPU is one watcher.
"""
from __future__ import annotations

import os
import select
import subprocess
import sys
import time

PERIOD_S = 0.02
SHORTEST_S = 0.1


def watch(cpu: int) -> None:
    """Answers each byte of its input with the longest stall since the byte before, until the input ends."""
    try:
        os.sched_setaffinity(0, {cpu})
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(os.sched_get_priority_max(os.SCHED_FIFO)))
        period_s = PERIOD_S
    except OSError:
        period_s = None
    longest, woken = 0.0, time.monotonic()
    while True:
        is_asked = select.select([0], [], [], period_s)[0]
        before, woken = woken, time.monotonic()
        if period_s and woken - before >= SHORTEST_S:
            longest = max(longest, woken - before)
        if is_asked and not os.read(0, 1):
            return
        if is_asked:
            print(longest, flush=True)
            longest = 0.0


class Stalls:
    """The watchers of all processors."""

    def __init__(self) -> None:
        self._watchers = [subprocess.Popen([sys.executable, "-IS", __file__, str(cpu)], bufsize=0, stdin=subprocess.PIPE,
                                           stdout=subprocess.PIPE, start_new_session=True)
                          for cpu in os.sched_getaffinity(0)]

    def longest(self) -> float:
        """In seconds, since the call before; 0 if there was none."""
        for watcher in self._watchers:
            watcher.stdin.write(b"?")
        return max(float(watcher.stdout.readline()) for watcher in self._watchers)

    def close(self) -> None:
        for watcher in self._watchers:
            watcher.communicate()


def describe_repeat(name: str, stall_s: float, failure: str) -> str:
    return f"{name} after a stall of {stall_s:.2f} s: {' '.join(failure.split())[:2000]}"


def report_repeat(name: str, stall_s: float, failure: str) -> None:
    """pytest hides the output of a test that passes, so tests/check reads the file that it names in REGHA_REPEATS."""
    line = describe_repeat(name, stall_s, failure)
    print(f"REPEATED {line}", flush=True)
    if path := os.environ.get("REGHA_REPEATS"):
        with open(path, "a") as file:
            file.write(line + "\n")


if __name__ == "__main__":
    watch(int(sys.argv[1]))
