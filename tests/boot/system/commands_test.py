# SPDX-License-Identifier: GPL-2.0-or-later
"""The operator of the whole-system test repeats a collector's command only if another collector was in its way."""

from unittest import mock

import pytest

from boot.system.commands import execute_between_collections
from boot.system.history import Event

pytestmark = [pytest.mark.unit, pytest.mark.plain]

LOCKED = "nothing was deleted: the garbage collector of n2 has the lock; if it has died, the lock expires in 34 s"


def run_gc(*results):
    event, node = Event("command", "gc"), mock.Mock()
    node.try_shell.side_effect = results
    execute_between_collections(event, node, "reghactl gc")
    return event


def test_lock_of_a_dead_collector_is_awaited():
    assert not run_gc((1, LOCKED), (0, "")).error


def test_other_failure_is_not_repeated():
    assert "cannot be listed" in run_gc((1, "nothing was deleted: the storage cannot be listed"), (0, "")).error
