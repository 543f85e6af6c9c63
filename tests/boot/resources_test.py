# SPDX-License-Identifier: GPL-2.0-or-later
"""The benchmarks' CPU time leaves out what the idle machines use, but is never negative for a program."""

from collections import Counter
from unittest import mock

import pytest

from boot import resources

pytestmark = [pytest.mark.unit, pytest.mark.plain]


def test_program_that_ran_only_while_idle_does_not_lower_the_total(monkeypatch):
    samples = [Counter(), Counter(garage=1, backup=5), Counter(garage=1, backup=5), Counter(garage=4, backup=5)]
    monkeypatch.setattr(resources, "cpu_seconds", mock.Mock(side_effect=samples))
    monkeypatch.setattr(resources, "time", mock.Mock(monotonic=mock.Mock(side_effect=range(4))))
    _, used = resources.CpuMeter([]).measure(lambda: None)
    assert used.total() == 2
