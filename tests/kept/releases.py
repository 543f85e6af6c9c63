# SPDX-License-Identifier: GPL-2.0-or-later
"""The kept releases as parameters of tests."""

import pytest

from kept.stage import KEPT, REGISTRY

# The full check has no time for these, which repeat parts of other releases.
LONG_PARTS = {
    "1039469": ("n1",),
    "40a66469": ("n1",),
    "6e95bff9": ("members", "removal"),
    "98571cfe": ("members", "n1", "recovery"),
    "66119ef2": ("members", "n1", "recovery"),
    "00b6d25a": ("keys.txt", "members", "n1", "production", "recovery", "verification"),
    "71442b24": ("members", "n1", "production", "recovery"),
}
# A stage changes the mount namespace of its process, and leaves threads behind.
STAGE_MARKS = (pytest.mark.isolated(), pytest.mark.needs(REGISTRY))


def releases_with(part: str) -> list:
    """The directories of the releases that have this file or directory."""
    names = sorted(path.relative_to(KEPT).parts[0] for path in KEPT.glob(f"*/{part}"))
    return [
        pytest.param(KEPT / name, id=name, marks=pytest.mark.long if part in LONG_PARTS.get(name, ()) else ())
        for name in names
    ]
