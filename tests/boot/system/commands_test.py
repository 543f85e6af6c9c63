# SPDX-License-Identifier: GPL-2.0-or-later
"""The operator of the whole-system test repeats a collector's command only if another collector was in its way.

The operator undeletes only a tag that has existed.
"""

from unittest import mock

import pytest

from boot.system.commands import execute_between_collections, find_newest_expired_tag
from boot.system.history import Event, History
from boot.system.model import RETAINED_PREFIX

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


def test_unacknowledged_push_is_no_expired_tag():
    expired, failed, running = (f"{RETAINED_PREFIX}web:{number}" for number in range(3))
    history = History([Event("write", "push", expired), Event("write", "push", failed, error="connection reset")])
    clients = mock.Mock(history=history, images=dict.fromkeys((expired, failed, running)))
    clients.pull.return_value = Event("read", "pull")
    assert find_newest_expired_tag(clients) == expired
