# SPDX-License-Identifier: GPL-2.0-or-later
"""This build uses the files that upkeep_record.py has saved of an earlier release.

They are gc-completed, gc-due, the backup's warning of low space, the confirmed list of rules in gc-retention, and the
removals on request in gc-tags. regha ignores what it cannot read of them, so each test checks a result that needs it.
"""

import os
import time

import pytest

from kept.recovery_record import Pusher
from kept.recovery_stage import check_images
from kept.releases import STAGE_MARKS, releases_with
from kept.upkeep_record import COMPLETED, DUE, GC_INTERVAL_HOURS, SCHEDULED, TAG_COUNT, Stage
from waiting import wait_for

pytestmark = [*STAGE_MARKS, pytest.mark.plain]


@pytest.fixture(scope="module", params=releases_with("upkeep"))
def nodes(request, build):
    """Shifts the stamps, so that on any clock a run has been due for two intervals and none was missed."""
    with Stage(request.param, build=build) as nodes:
        nodes.load("cluster", "stamps")
        shift_s = int(time.time() - 2 * GC_INTERVAL_HOURS * 3600 - nodes.path(DUE).stat().st_mtime)
        for path in map(nodes.path, (COMPLETED, DUE)):
            os.utime(path, (0, path.stat().st_mtime + shift_s))
        os.utime(nodes.path(SCHEDULED))
        nodes.completed_s = nodes.path(COMPLETED).stat().st_mtime
        nodes.serve()
        yield nodes


def test_last_complete_run(nodes):
    assert nodes.nodes[0].metric("regha_gc_last_complete_timestamp_seconds") == nodes.completed_s


def test_overdue_run(nodes):
    """Without gc-due, no run is due before the next scheduled time."""
    nodes.wait_for_health_code("gc-overdue")


def test_backup_report(nodes):
    nodes.wait_for_health_code("backup-space-low")


def test_confirmed_rules_cover_a_new_repository(nodes, facts):
    """Without that confirmation, gc refuses to remove more than half of all tags."""
    client = nodes.log_in(facts["admin"])
    for number in range(TAG_COUNT):
        Pusher(client).push("ci/app", f"v{number}")

    def is_expired():
        return nodes.shell_json("reghactl -j gc --dry-run")["removal_count"] == TAG_COUNT - 1

    wait_for("the grace period to end", is_expired, every=0.2)
    assert nodes.shell_json("reghactl -j gc")["removal_count"] == TAG_COUNT - 1
    check_images(client, facts["images"])


def test_removal_on_request_needs_a_confirmed_backup(nodes):
    """The backup would accept the same loss from a rule. This build's gc has rewritten gc-tags meanwhile."""
    assert "gc has deleted them on request" in nodes.shell("! reghactl backup 2>&1")
