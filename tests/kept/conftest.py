# SPDX-License-Identifier: GPL-2.0-or-later
"""The tests of a file run in order on one stage for each release, and most continue with what the last one has left.

Select one release with `-k RELEASE`.
"""

import json

import pytest

from kept.stage import Stage


@pytest.fixture
def facts(nodes):
    """What the recorder has noted beside the archives of a part."""
    return json.loads((nodes.samples / "facts.json").read_text())


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    for stage in item.funcargs.values():
        if report.failed and report.when != "teardown" and isinstance(stage, Stage):
            for node in stage.nodes:
                messages = (entry.get("MESSAGE", "") for entry in node.journal.entries[-12:])
                report.sections.append((f"last events of {node.name}", "\n".join(messages)))
