# SPDX-License-Identifier: GPL-2.0-or-later
"""The fixtures of the tests that run regha-net alone. Their files need the marker isolated("net", "pid")."""

import pytest

from vrrp.net import stage


@pytest.fixture(scope="module")
def namespaces(build):
    stage.prepare()


@pytest.fixture
def on_stage(namespaces):
    """Ends the processes that a test leaves behind, and checks and empties the log."""
    count_before = len(stage.started)
    yield
    for process in stage.started[count_before:]:
        process.kill()
        process.wait()
    log = stage.LOG.read_text()
    stage.LOG.write_text("")
    print(log[-6000:])
    assert "anitizer" not in log, "a sanitizer has reported an error"
