# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks and figures for scenarios."""
from waiting import LabError

BENCHMARK_RUNS_MIN = 3


def is_benchmark(runs):
    """Whether a tight limit applies. tests/lab/long repeats a fault; the check has one run on a busy machine."""
    return len(runs) >= BENCHMARK_RUNS_MIN


def median(values):
    ordered = sorted(values)
    middle = len(ordered) // 2
    return ordered[middle] if len(ordered) % 2 else (ordered[middle - 1] + ordered[middle]) / 2


def spread(values, unit="ms"):
    """Median, and the extremes where there is more than one."""
    if len(values) == 1:
        return f"{values[0]:.0f} {unit}"
    return f"median {median(values):.0f} {unit} ({min(values):.0f} to {max(values):.0f}, {len(values)} runs)"


def require(condition, text):
    if not condition:
        raise LabError(text)
