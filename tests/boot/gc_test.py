# SPDX-License-Identifier: GPL-2.0-or-later
"""Garbage collection beside the other features of the recommended cluster."""

import concurrent.futures
import json
import os
import re
import time

import pytest

from oci import make_image, make_index
from waiting import wait_for

pytestmark = pytest.mark.long
SECONDS = 300
STAMP, DAY_S = "/var/lib/regha/gc-stamp.registry", 86400


def shown(node):
    return node.show_json("gc")[0]


def find_issue(node, code):
    return next((line for line in node.output("reghactl", "show", "health")[1].splitlines() if f"[{code}]" in line), "")


def test_advice_on_any_node_repairs_a_broken_tag(recommended):
    client, index, (first, second, _) = recommended.client, make_index("broken"), recommended.members
    client.push("multi", "1", index)
    for child in index.children:
        client.delete("multi", child.digest)
    assert "multi:1" in first.shell("reghactl gc")
    issue = wait_for("the issue", lambda: find_issue(second, "tag-broken"), SECONDS, 0.5)
    assert issue.startswith("degraded: pulls of multi:1")
    assert shown(second)["last_complete"]
    second.shell(issue.partition("look at: ")[2])
    assert client.pull("multi", "1") == index.digest
    recommended.wait_healthy()


def test_image_that_no_run_has_seen_is_restored(recommended):
    client, image = recommended.client, make_image("unseen")
    client.push("site", "v1", image)
    client.delete("site", image.digest)
    recommended.members[0].shell("reghactl undelete site")
    assert client.pull("site", image.digest) == image.digest


def test_run_removes_a_leftover_tag_while_a_user_is_added(recommended):
    client, (first, second, _) = recommended.client, recommended.members
    for tag in ("3.1", "3.1.4"):
        client.push("tool", tag, make_image(tag))
    client.delete("tool", make_image("3.1").digest)
    recommended.configure_gc('grace = "1s"; settle = "30s";')
    second.shell("reghactl verify")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        run = pool.submit(second.shell, "reghactl -t 60s -j gc")
        wait_for("the deletions", lambda: run.done() or shown(second)["phase"] == "sweeping", SECONDS, 0.5)
        first.shell("reghactl user add newcomer --role admin")
        assert not run.done(), f"the run has ended before the change: {run.result()}"
        assert json.loads(run.result())["restored_objects"] == 0
    assert client.tags("tool") == ["3.1.4"]
    wait_for("another node's page", lambda: re.search("Last gc.* ago", first.http_get("/")[1]), SECONDS, 0.5)
    assert re.search(r"Certificate expiry.*>in \d", first.http_get("/")[1])


def test_scheduled_run_waits_for_a_rebooting_node(recommended):
    recommended.configure_gc('every = "20s"; settle = "1s";')
    active = recommended.active()
    away = next(node for node in recommended.members if node is not active)
    away.shut_down()
    wait_for("the postponement", lambda: shown(active)["postponed"], SECONDS, 1)
    assert "gc-failed" not in {issue["code"] for issue in active.show_json("health")}
    wait_for("the second missed run", lambda: find_issue(active, "gc-overdue"), SECONDS, 1)
    before = {shown(node)["last_success"] for node in recommended.members if node is not away} | {None}
    away.power_on()
    wait_for("a run", lambda: shown(recommended.active())["last_success"] not in before, SECONDS, 1)
    wait_for("the end of the issue", lambda: not find_issue(recommended.active(), "gc-overdue"), SECONDS, 1)


def test_run_that_was_due_while_the_cluster_was_off_is_made_up(recommended):
    def has_stamp(node):
        return node.path(STAMP).exists() and node.path(STAMP).stat().st_mtime == last_time

    last_time = int(time.time()) - 3600
    recommended.wait_healthy()
    recommended.configure_gc(f'daily_at = "{last_time % DAY_S}s"; settle = "1s";')
    wait_for("the stamps", lambda: all(map(has_stamp, recommended.members)), SECONDS, 0.5)
    recommended.on_all(lambda node: node.cut_power())
    # The machines share the host's clock, so the stamps age instead.
    recommended.on_all(lambda node: os.utime(node.path(STAMP), (last_time - DAY_S,) * 2))
    recommended.on_all(lambda node: node.power_on())
    wait_for("a run", lambda: shown(recommended.active())["last_success"], 3 * SECONDS, 1)
    wait_for("the new stamps", lambda: all(map(has_stamp, recommended.members)), SECONDS, 0.5)
    assert sum(bool(shown(node)["last_success"]) for node in recommended.members) == 1
