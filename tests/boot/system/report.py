# SPDX-License-Identifier: GPL-2.0-or-later
"""The summary of a history. Pure."""

import collections
import time

from boot.system import counts
from boot.system.checker import longest_gap
from boot.system.model import Model

WRITES_SHOWN_MAX = 5


def fault_table(history):
    rows = collections.defaultdict(list)
    for whole_round, fault, recovery in zip(*map(history.select, ("round", "fault", "recovery")), strict=False):
        start, end = longest_gap(history, whole_round.start, whole_round.end)
        rows[fault.name, fault.value].append((end - start, recovery.end - fault.end))
    yield f"{'FAULT':24}{'NODE':8}{'COUNT':>5}{'LONGEST GAP':>14}{'LONGEST RECOVERY':>19}"
    for (name, role), figures in sorted(rows.items()):
        gap_s, recovery_s = map(max, zip(*figures, strict=True))
        yield f"{name:24}{role:8}{len(figures):5}{gap_s:12.1f} s{recovery_s:17.1f} s"


def expired_tags(history):
    """The tags that are gone at the end, although their last write was an acknowledged push."""
    model = Model(history)
    gone = [read.key for read in history.select("read", "final") if not read.value and not read.error]
    return [key for key in gone if model.writes[key][-1].value and not model.writes[key][-1].error]


def operation_counts(history):
    for kind in ("write", "hang-up", "read", "list", "cache", "idle", "command", "duty", "restore"):
        events = history.select(kind)
        totals = collections.Counter(event.name for event in events)
        answered = collections.Counter(event.name for event in events if not event.error)
        yield f"{kind}: " + ", ".join(f"{name} {answered[name]} of {totals[name]}" for name in sorted(totals))
    yield f"gc: {len(history.select('removal'))} runs with deletions, {len(expired_tags(history))} tags expired"
    compared = list(counts.compare(history))
    least, counted, most = (sum(getattr(row, name) for row in compared) for name in ("least", "counted", "most"))
    yield f"counts: {counted} manifest requests, where the clients' history allows {least} to {most}"
    yield f"alarms: {len(history.select('alarm'))} samples of health have named errors of clients"
    if delays := [notice.end - notice.start for notice in history.select("notice")]:
        yield f"disks: {len(delays)} failures, each named within {max(delays):.0f} s"


def format_time(moment):
    return time.strftime("%T", time.localtime(moment))


def register_lines(history, violation):
    """The evidence for a wrong read or list, in case the history has not been saved."""
    read = violation.event
    key = violation.text.partition(" ")[0] if read.kind == "list" else read.key
    writes = [write for write in Model(history).writes[key] if write.start <= read.end]
    for event in (*writes[-WRITES_SHOWN_MAX:], read):
        period = f"{format_time(event.start)} to {format_time(event.end)}"
        yield f"    {period}: {event.kind} {event.name} {event.error[:100] or event.value}"


def violation_lines(history, violations):
    groups, faults = collections.defaultdict(list), history.select("fault")
    for violation in violations:
        earlier = [f"{fault.name} on {fault.key}" for fault in faults if fault.start <= violation.event.end]
        groups[violation.rule, earlier[-1] if earlier else "the start"].append(violation)
    for (rule, fault), (first, *others) in groups.items():
        moment = format_time(first.event.start)
        yield f"VIOLATION {rule} after {fault} at {moment} (and {len(others)} more): {first.text[:600]}"
        if first.event.kind in ("read", "list"):
            yield from register_lines(history, first)
    minutes = (max(event.end for event in history.events) - history.events[0].start) / 60
    yield f"{len(violations)} violations in {minutes:.1f} minutes with {len(faults)} rounds"


def summarize(history, violations):
    return "\n".join([*fault_table(history), *operation_counts(history), *violation_lines(history, violations)])
