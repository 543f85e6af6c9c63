# SPDX-License-Identifier: GPL-2.0-or-later
"""The report of a wrong read has the writes that the read contradicts."""

import pytest

from boot.system.checker import find_violations
from boot.system.history import Event, History
from boot.system.report import violation_lines

pytestmark = [pytest.mark.unit, pytest.mark.plain]


@pytest.mark.parametrize(
    ("read", "line"),
    [
        (Event("read", "snapshot", "a:1", "x", 6, 7), "read snapshot x"),
        (Event("list", "list", "a", ["1", "2"], 6, 7), "list list ['1', '2']"),
    ],
    ids=["read", "list"],
)
def test_wrong_read_is_shown_after_the_earlier_writes_of_its_tag(read, line):
    history = History(
        [
            Event("write", "push", "a:1", "x", 0, 1),
            Event("write", "push", "a:2", "y", 2, 3),
            Event("write", "delete", "a:1", None, 4, 5),
            read,
            Event("write", "push", "a:1", "z", 8, 9),
        ]
    )
    headline, *evidence, _ = violation_lines(history, find_violations(history, 15))
    assert headline.startswith("VIOLATION returned")
    assert [each.partition(": ")[2] for each in evidence] == ["write push x", "write delete None", line]
