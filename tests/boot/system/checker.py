# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds the violations in a history. Pure.

lost           An acknowledged image or user is absent, although nothing removed it. A snapshot counts as a read.
returned       A deleted image or a removed user is back.
wrong-value    A tag has an older image, or a blob has the wrong content.
denied         The administrator's valid login was refused.
damaged        `verify --deep` fails, or finds damage to a tag that must exist.
not-restored   A snapshot that reported success cannot be restored and pulled.
command        An operator's command failed without a fault, or again after the recovery.
blocked        No push or no backup succeeded while one node had a fault.
not-recovered  Health stayed bad, or pushes kept failing, after the end of a fault.
disk-unnamed   Health took too long to name a failed disk.
leak           A daemon's descriptors or memory grew.
outage         No client was served for too long.
health-silent  All nodes reported good health throughout such an outage.
false-works    A node's client check reported that pulls work, although none had for a minute.
false-alarm    The check of a node without a fault failed, although all pulls had worked for a minute.
               Or health named errors of real clients, which the clients had not had.
miscounted     The nodes' counts of manifest requests differ from the clients' history.
no-verdict     No node's check ever had a result.
few-hang-ups   Nearly all clients that were to cancel a write have waited for its answer.
"""

import collections
import itertools
import re
import typing

from boot.system import counts
from boot.system.history import CORRUPT, Event
from boot.system.model import GRACE_S, Model, last_effect

GROWTH_LIMITS = {"descriptors": 10, "KiB": 4096}
DISK_NOTICE_LIMIT_S = 30
VERDICT_LIMIT_S = 60
CLIENT_KINDS, CLIENT_ERROR = ("read", "write", "cache"), r"status [45]|IncompleteRead"
ALARM_WINDOW_S, ALARM_ERRORS_MIN, ALARM_DURATION_MIN_S = 330, 3, 20
CANCELLED_WRITES_MIN, HANG_UP_SHARE_MIN = 100, 0.05
OUTAGE_LIMIT_S = 15  # on an idle machine
LOAD_FACTOR = 5  # The takeover, the probe's connection, its login and its two requests can each meet a pause.
NO_FAULT, ALL_NODES_OFF = "none", "power_off_all"
FAULTS_BESIDE_STORAGE = ("regha-issuer", "killed_collector")


class Violation(typing.NamedTuple):
    rule: str
    event: Event
    text: str


def fault_periods(history):
    """Yields each fault with the end of its recovery."""
    for fault, recovery in zip(history.select("fault"), history.select("recovery"), strict=False):
        yield fault, recovery.end


def is_disturbed(periods, event):
    return any(event.overlaps(fault.start, end) for fault, end in periods if fault.name != NO_FAULT)


def may_have_missed_change(model, periods, login):
    """A node that is cut off learns of a changed user when it returns, and the command warns of that."""
    current = [period for period in periods if is_disturbed([period], login)]
    return any(is_disturbed(current, write) for write in model.writes[login.key])


def may_be_leftover(model, periods, key, read):
    """The registry acknowledges an image's deletion even if the storage has failed to delete the tag."""
    if model.may_stay_listed(key):
        return True
    storage_periods = [(fault, end) for fault, end in periods if not fault.name.endswith(FAULTS_BESIDE_STORAGE)]
    return any(
        is_disturbed(storage_periods, deletion)
        and not model.was_unlisted(key, deletion.end, read.start)
        and not model.was_collected(last_effect(deletion) + GRACE_S, read.start)
        for deletion in model.effective_deletions(key, read.start)
    )


def is_saved_leftover(model, periods, read, allowed):
    """A backup cannot distinguish a deleted tag that is still listed from one whose revision link was lost."""
    was_deleted = any(push.value == read.value for push in model.last_pushes(read.key, read.start))
    return allowed == {None} and was_deleted and may_be_leftover(model, periods, read.key, read)


def may_be_half_deleted(model, periods, read):
    """In a versioned bucket, MinIO can fail with a delete marker on two of four drives, and then answers either way.

    It reports that in the body of a response with status 200, which Distribution 2.8 does not read.
    """
    was_deleted = any(push.value == read.value for push in model.last_pushes(read.key, read.start))
    deletions = model.effective_deletions(read.key, read.start)
    return was_deleted and any(is_disturbed(periods, deletion) for deletion in deletions)


def may_be_missing(model, read):
    """A backup that lacks a layer fails. It omits a tag silently only if gc was removing that very manifest."""
    if read.name in ("final", "login") or (read.name == "snapshot" and not model.repeats_content(read.key)):
        return False
    return model.races_with_removal(read.key, read)


def check_reads(history, model, periods):
    is_versioned = bool(history.select("bucket", "versioned"))
    for read in history.select("read"):
        if read.error:
            if read.name == "final":
                yield Violation("lost", read, f"{read.key} is unreadable: {read.error}")
            continue
        allowed = model.allowed(read.key, read)
        if read.value in allowed:
            continue
        if read.name == "login" and may_have_missed_change(model, periods, read):
            continue
        if read.name == "snapshot" and is_saved_leftover(model, periods, read, allowed):
            continue
        if is_versioned and may_be_half_deleted(model, periods, read):
            continue
        if read.value is not None:
            yield Violation("returned" if allowed == {None} else "wrong-value", read, f"{read.key}: {read.value}")
        elif not may_be_missing(model, read):
            yield Violation("lost", read, f"{read.key}: {read.detail}")


def check_lists(history, model, periods):
    """A Garage server that has missed a deletion may list the tag until its node counts as healthy.

    In a versioned bucket, MinIO lists the directory of a deleted tag for as long as it has old versions.
    """
    is_versioned = bool(history.select("bucket", "versioned"))
    for listing in history.select("list"):
        for tag in () if listing.error else model.tags[listing.key]:
            key = f"{listing.key}:{tag}"
            allowed = model.allowed(key, listing)
            if tag not in listing.value:
                if None not in allowed and not model.races_with_removal(key, listing):
                    yield Violation("lost", listing, f"{key} is not listed")
            elif allowed == {None} and not is_versioned:
                is_excused = is_disturbed(periods, listing) or may_be_leftover(model, periods, key, listing)
                if not is_excused:
                    yield Violation("returned", listing, f"{key} is listed")


def check_cache(history):
    """The upstream never fails, so an evicted image must come back."""
    for pull in history.select("cache"):
        if pull.value == CORRUPT:
            yield Violation("wrong-value", pull, f"the cache's {pull.detail}")
        elif pull.error and pull.name == "final":
            yield Violation("lost", pull, f"the cache's {pull.key} is unreadable: {pull.error}")


def check_errors(history, periods):
    for event in history.events:
        if event.status == 401:
            yield Violation("denied", event, event.error)
        elif event.error and event.kind == "recovery":
            yield Violation("not-recovered", event, event.error)
        elif event.error and event.kind == "restore":
            yield Violation("not-restored", event, f"{event.key}: {event.error}")
        elif event.error and event.kind == "duty" and event.name != "gc":  # A command that deletes may refuse.
            yield Violation("blocked", event, f"no {event.name} has succeeded during the fault")
        elif event.error and event.kind == "command" and not is_disturbed(periods, event):
            yield Violation("command", event, f"{event.name}: {event.error}")


def check_disk_notices(history):
    for notice in history.select("notice"):
        if (seconds := notice.end - notice.start) > DISK_NOTICE_LIMIT_S:
            yield Violation("disk-unnamed", notice, f"health did not name {notice.key} for {seconds:.0f} s")


def check_verification(history, model):
    for verify in history.select("verify"):
        if verify.error:
            yield Violation("damaged", verify, verify.error)
        for key in verify.value or ():
            if not any(write.error for write in model.candidates(key, verify.start, verify.end)):
                yield Violation("damaged", verify, f"{key}: {verify.detail}")


def check_usage(history):
    series = collections.defaultdict(list)
    for sample in history.select("usage"):
        series[sample.key, sample.name].append(sample)
    for (process, unit), samples in series.items():
        early, late = max(each.value for each in samples[:3]), min(each.value for each in samples[-3:])
        if late - early > GROWTH_LIMITS[unit]:
            yield Violation("leak", samples[-1], f"{process} grew from {early} to {late} {unit}")


def longest_gap(history, start, end):
    """The start and the end of the longest time in this period in which no probe succeeded."""
    served = [probe.end for probe in history.select("read", "probe") if probe.value and start < probe.end < end]
    return max(itertools.pairwise([start, *sorted(served), end]), key=lambda gap: gap[1] - gap[0])


def outage_limit_under_load(history):
    """Adds to the limit in proportion to the longest gap of the rounds without a fault, which the load has caused."""
    calm_rounds = history.select("round", NO_FAULT)
    gaps = [longest_gap(history, whole_round.start, whole_round.end) for whole_round in calm_rounds]
    return OUTAGE_LIMIT_S + LOAD_FACTOR * max((end - start for start, end in gaps), default=0)


def check_service(history, gap_limit_s):
    for fault, whole_round in zip(history.select("fault"), history.select("round"), strict=False):
        start, end = longest_gap(history, whole_round.start, whole_round.end)
        if end - start > gap_limit_s and fault.name != ALL_NODES_OFF:
            yield Violation("outage", fault, f"no client was served for {end - start:.1f} s")
            reports = [report.value for report in history.select("health") if start < report.start < end]
            if reports and all(reports):
                yield Violation("health-silent", fault, f"{len(reports)} good reports")


def check_hang_ups(history):
    writes = [write for write in history.select("write") if write.name.startswith("cancelled-")]
    count = len(history.select("hang-up"))
    if len(writes) >= CANCELLED_WRITES_MIN and count < HANG_UP_SHARE_MIN * len(writes):
        yield Violation("few-hang-ups", writes[-1], f"only {count} of {len(writes)} clients have hung up")


def check_verdicts(history, periods):
    probes, verdicts = history.select("read", "probe"), history.select("verdict")
    for verdict in verdicts:
        since = verdict.start - VERDICT_LIMIT_S
        served = {bool(probe.value) for probe in probes if probe.overlaps(since, verdict.end)}
        own_periods = [(fault, end) for fault, end in periods if fault.key == verdict.key]
        if verdict.value and served == {False} and probes[0].start <= since:
            yield Violation("false-works", verdict, f"{verdict.key} reports that pulls work")
        elif verdict.value is False and served == {True} and not is_disturbed(own_periods, verdict):
            yield Violation("false-alarm", verdict, f"{verdict.key} reports that pulls fail: {verdict.detail}")
    if verdicts and all(verdict.value is None for verdict in verdicts):
        yield Violation("no-verdict", verdicts[-1], f"{len(verdicts)} samples are not verified")


def check_alarms(history):
    errors = [event for event in history.events if re.search(CLIENT_ERROR, event.error) and event.kind in CLIENT_KINDS]
    for alarm in history.select("alarm"):
        times = [error.end for error in errors if alarm.start - ALARM_WINDOW_S < error.end and error.start < alarm.end]
        if len(times) < ALARM_ERRORS_MIN or max(times) - min(times) < ALARM_DURATION_MIN_S:
            yield Violation("false-alarm", alarm, f"{alarm.key}: {alarm.value}")


def check_counts(history):
    return (Violation("miscounted", sample, text) for sample, text in counts.find_differences(history))


def find_violations(history, gap_limit_s):
    model, periods = Model(history), list(fault_periods(history))
    return [
        *check_reads(history, model, periods),
        *check_lists(history, model, periods),
        *check_cache(history),
        *check_errors(history, periods),
        *check_disk_notices(history),
        *check_verification(history, model),
        *check_hang_ups(history),
        *check_verdicts(history, periods),
        *check_alarms(history),
        *check_counts(history),
        *check_usage(history),
        *check_service(history, gap_limit_s),
    ]
