# SPDX-License-Identifier: GPL-2.0-or-later
"""A machine that shuts down drains its node first."""
import contextlib

import pytest

from boot.shutdown import drains_first


@pytest.mark.long
def test_drains_first():
    with contextlib.ExitStack() as undo:
        return drains_first(undo)
