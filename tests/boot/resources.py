# SPDX-License-Identifier: GPL-2.0-or-later
"""The memory and the CPU time of the programs on booted machines."""

import collections
import contextlib
import os
import pathlib
import re
import time

from boot.faults import process_ids
from processes import run

IDLE_SAMPLE_S = 5


def server_mib(node):
    """The memory of Garage and the registry, by process."""
    sizes = {}
    for pid in process_ids(node):
        with contextlib.suppress(OSError):
            status = pathlib.Path(f"/proc/{pid}/status").read_text()
            if match := re.match(r"Name:\s(?:garage|registry|docker-registry)\n.*RssAnon:\s+(\d+)", status, re.S):
                sizes[pid] = int(match[1]) / 1024
    return sizes


def socket_mib(node):
    """The data in the TCP sockets' queues, which `memory_mib` does not limit with cgroup v1."""
    rows = [line.split() for line in run("ss", "-N", node.name, "-Htn").splitlines()]
    return sum(int(row[1]) + int(row[2]) for row in rows) >> 20


def count_tcp_refusals(node):
    """How often a machine has reached its `tcp_memory_mib`."""
    file = node.memory_events.with_name("memory.kmem.tcp.failcnt")
    return int(file.read_text()) if file.exists() else 0


def count_memory_kills(node):
    """For a machine with `memory_mib`. With cgroup v1, a kill counts only in the victim's own group."""
    files = node.memory_events.parent.rglob(node.memory_events.name)
    return sum(int(re.search(r"^oom_kill (\d+)", file.read_text(), re.M)[1]) for file in files)


def cpu_seconds(nodes):
    """By program. A process that has ended counts for its parent."""
    seconds = collections.Counter()
    for node in nodes:
        for pid in process_ids(node):
            with contextlib.suppress(OSError):
                head, _, fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")
                ticks = sum(map(int, fields.split()[11:15]))
                seconds[head.partition("(")[2]] += ticks / os.sysconf("SC_CLK_TCK")
    return seconds


class CpuMeter:
    """Create it while the machines are idle. It subtracts that use from each measurement."""

    def __init__(self, nodes):
        self._nodes, self._idle_rates = list(nodes), {}
        elapsed_s, used = self.measure(lambda: time.sleep(IDLE_SAMPLE_S))
        self._idle_rates = {program: seconds / elapsed_s for program, seconds in used.items()}

    def measure(self, work):
        """Returns the elapsed seconds, and the CPU seconds by program."""
        before, started = cpu_seconds(self._nodes), time.monotonic()
        work()
        elapsed_s, used = time.monotonic() - started, cpu_seconds(self._nodes) - before
        used.subtract({program: rate * elapsed_s for program, rate in self._idle_rates.items()})
        return elapsed_s, +used  # A program that ran only in the idle sample must not lower the total.
