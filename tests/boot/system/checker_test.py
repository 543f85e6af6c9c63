# SPDX-License-Identifier: GPL-2.0-or-later
"""Unit tests of the checker: each rule has a history that breaks it, and a similar one that does not."""

import unittest

import pytest

from boot.system.checker import find_violations, outage_limit_under_load
from boot.system.history import CORRUPT, USER_EXISTS, Event, History

pytestmark = [pytest.mark.unit, pytest.mark.plain]


def write(second, key, value, **fields):
    return Event("write", "push", key, value, second, second + 1, **fields)


def read(second, key, value, name="pull", **fields):
    return Event("read", name, key, value, second, second + 1, **fields)


def fault(start, end, name="stall"):
    yield Event("round", start=start, end=end)
    yield Event("fault", name, start=start, end=end)
    yield Event("recovery", start=end, end=end)


def rules(*events, gap_limit_s=1000):
    return [violation.rule for violation in find_violations(History(events), gap_limit_s)]


def counted(second, count, name="sample", start="1"):
    return Event("counts", name, "", {"n1": {"start": start, "pull-manifest success": count}}, second, second)


def requests(*seconds, status=200):
    return [Event("request", "pull-manifest", "", status, second, second + 1) for second in seconds]


class CheckerTest(unittest.TestCase):
    def test_counts_must_match_the_requests(self):
        for count, expected in (1, ["miscounted"]), (2, []), (4, []), (5, ["miscounted"]):
            answered, unanswered = requests(110, 120, 195), requests(130, status=None)
            assert rules(counted(100, 7), *answered, *unanswered, counted(200, 7 + count)) == expected
        assert rules(counted(100, 0), *requests(195), counted(200, 0, "settled")) == ["miscounted"]

    def test_a_restart_or_a_fault_may_lose_counts(self):
        assert rules(counted(100, 7), *requests(110), counted(200, 0, start="2")) == []
        assert rules(counted(100, 7), *requests(110), *fault(112, 150), counted(200, 7)) == []
        assert rules(counted(100, 7), *requests(160), *fault(112, 150), counted(200, 7)) == ["miscounted"]

    def test_an_alarm_needs_repeated_errors_of_clients(self):
        alarm = Event("alarm", start=100, end=100)
        for seconds, expected in ((10, 30, 50), []), ((10, 11, 12), ["false-alarm"]), ((), ["false-alarm"]):
            assert rules(alarm, *(read(second, "a:1", None, error="status 500") for second in seconds)) == expected

    def test_only_an_acknowledged_push_must_stay(self):
        assert rules(write(0, "a:1", "x"), read(5, "a:1", None)) == ["lost"]
        assert rules(write(0, "a:1", "x", error="timeout"), read(5, "a:1", None), read(500, "a:1", "x")) == []

    def test_health_names_a_failed_disk_in_time(self):
        assert rules(Event("notice", start=10, end=39)) == []
        assert rules(Event("notice", start=10, end=41)) == ["disk-unnamed"]

    def test_a_cache_may_fail_for_a_time_but_serves_only_the_upstream_content(self):
        assert rules(Event("cache", "pull", "v1", error="timeout"), Event("cache", "final", "v1")) == []
        assert rules(Event("cache", "final", "v1", error="timeout")) == ["lost"]
        assert rules(Event("cache", "pull", "v1", CORRUPT)) == ["wrong-value"]

    def test_a_tag_does_not_go_back(self):
        writes = write(0, "a:1", "x"), write(5, "a:1", "y")
        assert rules(*writes, read(5, "a:1", "x"), read(5, "a:1", "y")) == []
        assert rules(*writes, read(7, "a:1", "x")) == ["wrong-value"]

    def test_a_failed_write_can_be_late_but_not_for_ever(self):
        writes = write(0, "a:1", "x", error="timeout"), write(5, "a:1", "y")
        assert rules(*writes, read(500, "a:1", "x")) == []
        assert rules(*writes, write(400, "a:1", "z"), read(500, "a:1", "x")) == ["wrong-value"]

    def test_a_deleted_tag_stays_away(self):
        writes, listing = (write(0, "a:1", "x"), write(5, "a:1", None)), Event("list", "list", "a", ["1"], 9, 10)
        assert rules(*writes, read(7, "a:1", "x"), listing) == ["returned", "returned"]
        assert rules(*writes, listing, *fault(4, 20)) == []
        assert rules(*writes, read(7, "a:1", "x"), listing, Event("bucket", "versioned")) == ["returned"]

    def test_only_a_deletion_during_a_fault_may_fail_silently_in_a_versioned_bucket(self):
        events, versioned = (write(0, "a:1", "x"), write(5, "a:1", None)), Event("bucket", "versioned")
        assert rules(*events, read(30, "a:1", "x"), versioned, *fault(4, 20)) == []
        assert rules(*events, read(30, "a:1", "x"), versioned, *fault(7, 20)) == ["returned"]
        assert rules(*events, read(30, "a:1", "y"), versioned, *fault(4, 20)) == ["returned"]
        assert rules(*events, read(30, "a:1", "x"), *fault(4, 20)) == ["returned"]

    def test_a_snapshot_keeps_a_deleted_tag_only_if_it_can_be_listed(self):
        events = write(0, "a:1", "x"), write(5, "a:1", None)
        assert rules(*events, read(9, "a:1", "x", "snapshot")) == ["returned"]
        assert rules(*events, write(0, "a:1.2", "y"), read(9, "a:1", "x", "snapshot")) == []
        assert rules(*events, write(0, "a:1.2", "y"), read(9, "a:1", "y", "snapshot")) == ["returned"]

    def test_a_deletion_during_a_storage_fault_may_leave_its_tag(self):
        events = write(0, "a:1", "old"), write(2, "a:1", "x"), write(5, "a:1", None)
        leftovers = read(30, "a:1", "x", "snapshot"), Event("list", "list", "a", ["1"], 30, 31)
        assert rules(*events, *leftovers, *fault(4, 20)) == []
        assert rules(*events, *leftovers, *fault(7, 20)) == ["returned"] * 2
        assert rules(*events, *leftovers, *fault(4, 20, "stop:regha-issuer")) == ["returned"] * 2
        assert rules(*events, write(9, "a:1", None), *leftovers, *fault(7, 20)) == ["returned"] * 2
        assert rules(*events, read(30, "a:1", "old", "snapshot"), *fault(4, 20)) == ["returned"]
        assert rules(*events, read(30, "a:1", "x"), *fault(4, 20)) == ["returned"]

    def test_a_leftover_tag_ends_with_a_list_that_lacks_it_or_a_collection(self):
        events = write(0, "a:1", "x"), write(5, "a:1", None), *fault(4, 20), Event("list", "list", "a", ["1"], 30, 31)
        assert rules(*events, Event("list", "list", "a", [], 9, 10)) == ["returned"]
        assert rules(*events, Event("command", "gc", start=25, end=26)) == ["returned"]
        assert rules(*events, Event("command", "gc", start=20, end=26)) == []
        assert rules(*events, Event("command", "gc", start=25, end=26, detail="manifests are not linked")) == []

    def test_retention_needs_the_grace_period_and_live_newer_tags(self):
        writes = [write(2 * number, f"ci/a:{number}", "x") for number in range(4)]
        assert rules(*writes, read(60, "ci/a:0", None)) == []
        assert rules(*writes, read(9, "ci/a:0", None)) == ["lost"]
        assert rules(*writes, read(60, "ci/a:1", None)) == ["lost"]
        assert rules(*writes, write(9, "ci/a:2", None), read(60, "ci/a:0", None)) == ["lost"]

    def test_a_restored_tag_keeps_the_time_of_its_push(self):
        writes = [write(2 * number, f"ci/a:{number}", "x") for number in range(4)]
        for key, expected in ("ci/a:0", []), ("ci/a:1", ["lost"]):
            undone = write(10, key, None), Event("write", "undelete", key, "x", 20, 21)
            assert rules(*writes, *undone, read(60, key, None)) == expected

    def test_a_racing_push_must_be_back_after_the_removal(self):
        events = write(11, "a:1", "x"), Event("removal", start=10, end=20), Event("removal", start=30, end=40)
        assert rules(*events, read(15, "a:1", None)) == []
        assert rules(*events, read(25, "a:1", None), read(35, "a:1", None)) == ["lost", "lost"]

    def test_a_snapshot_may_lack_only_a_tag_whose_manifest_gc_was_removing(self):
        events = Event("removal", start=10, end=20), read(15, "a:1", None, "snapshot")
        assert rules(write(11, "a:1", "x"), *events) == ["lost"]
        assert rules(Event("write", "recycle", "a:1", "x", 11, 12), *events) == []
        assert rules(write(16, "a:1", "x"), *events) == []

    def test_only_gc_may_refuse_to_work_during_a_fault(self):
        for name, expected in ("push", ["blocked"]), ("backup", ["blocked"]), ("gc", []):
            assert rules(*fault(0, 9), Event("duty", name, start=1, end=8, error="failed")) == expected
            assert rules(*fault(0, 9), Event("duty", name, start=1, end=8)) == []

    def test_a_removed_user_is_refused_unless_a_node_was_away(self):
        events = write(0, "user a", USER_EXISTS), write(5, "user a", None), read(20, "user a", USER_EXISTS, "login")
        assert rules(*events, *fault(10, 30)) == ["returned"]
        assert rules(*events, *fault(4, 30)) == []

    def test_errors(self):
        command = Event("command", start=5, end=6, error="status 1")
        assert rules(command) == ["command"]
        assert rules(command, *fault(0, 9), read(5, "a:1", None, error="reset")) == []
        assert rules(read(5, "a:1", None, error="refused", status=401)) == ["denied"]
        assert rules(read(5, "a:1", None, "final", error="reset")) == ["lost"]
        assert rules(Event("recovery", error="timeout")) == ["not-recovered"]
        assert rules(Event("restore", error="a layer is missing")) == ["not-restored"]
        assert rules(write(0, "a:1", "x"), Event("verify", value=["a:1"], start=5, end=6)) == ["damaged"]

    def test_an_outage_must_show_in_health(self):
        events = write(0, "a:1", "x"), *fault(10, 30), Event("health", value=True, start=12)
        assert rules(*events, gap_limit_s=15) == ["outage", "health-silent"]
        assert rules(*events, Event("health", value=False, start=20), gap_limit_s=15) == ["outage"]
        assert rules(*events, read(20, "a:1", "x", "probe"), gap_limit_s=15) == []

    def test_cancelling_clients_must_hang_up(self):
        writes = [Event("write", "cancelled-push", f"a:{number}", "x", 1, 2) for number in range(100)]
        hang_ups = [Event("hang-up", each.name, each.key, "x", 2, 2) for each in writes]
        assert "few-hang-ups" in rules(*writes, *hang_ups[:4])
        assert "few-hang-ups" not in rules(*writes, *hang_ups[:5])

    def test_the_verdict_follows_the_clients_within_a_minute(self):
        def verdict_rules(second, value, *events):
            served = [read(start, "a:1", "x", "probe") for start in range(5, 100, 5)]
            failed = [read(start, "a:1", None, "probe", error="reset") for start in range(100, 200, 5)]
            verdict = Event("verdict", "pull", "", value, second, second)
            return rules(write(0, "a:1", "x"), *served, *failed, verdict, *events)

        assert verdict_rules(150, True) == verdict_rules(110, False) == verdict_rules(90, False, *fault(70, 95)) == []
        assert verdict_rules(170, True) == ["false-works"]
        assert verdict_rules(90, False) == ["false-alarm"]
        assert verdict_rules(90, None) == ["no-verdict"]

    def test_the_outage_limit_follows_the_rounds_without_a_fault(self):
        def limited_rules(probe_interval_s):
            probes = [read(second, "a:1", "x", "probe") for second in range(40, 60, probe_interval_s)]
            events = write(0, "a:1", "x"), *fault(10, 40), Event("round", "none", start=40, end=60), *probes
            return rules(*events, gap_limit_s=outage_limit_under_load(History(events)))

        assert limited_rules(probe_interval_s=1) == ["outage"]
        assert limited_rules(probe_interval_s=5) == []

    def test_only_lasting_growth_is_a_leak(self):
        def samples(*values):
            return (Event("usage", "descriptors", "reghad", value, second) for second, value in enumerate(values))

        assert rules(*samples(9, 9, 9, 30, 30, 30)) == ["leak"]
        assert rules(*samples(9, 9, 9, 30, 9, 30)) == []
