# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks and figures for scenarios."""
from machine import LabError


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
