# SPDX-License-Identifier: GPL-2.0-or-later
"""Cancelled requests destroy nothing that was acknowledged, and leave no space behind; see cancel_run.py."""

import pytest

from supervisord.gc import cancel_run

pytestmark = [pytest.mark.root, pytest.mark.plain, pytest.mark.usefixtures("build")]

RUNS = [
    pytest.param("--seed 1 --count 150 --overwrites 200", id="few"),
    pytest.param("--count 5000", id="many", marks=pytest.mark.long),
    pytest.param("--count 500 --version 2", id="distribution2", marks=pytest.mark.long),
    pytest.param("--count 500 --store minio", id="minio", marks=pytest.mark.long),
]


@pytest.mark.parametrize("options", RUNS)
def test_cancellations(options):
    assert cancel_run.main(options.split()) is None
