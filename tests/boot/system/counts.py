# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the nodes' counts of manifest requests with the requests in a history. Pure."""

import itertools
import typing

from boot.system.history import Event

STATUSES = {"success": range(200, 400), "challenge": (401,), "not-found": (404,), "failed": range(500, 600)}
SERIES = [(operation, result) for operation in ("pull-manifest", "push-manifest") for result in STATUSES]
DELAY_S = 15  # of a record on a busy machine; a fault can also lose the records of that time
UNANSWERED_DELAY_S = 300  # A stalled node finishes a request long after its client has given up.


class Row(typing.NamedTuple):
    sample: Event
    series: str
    least: int
    counted: int
    most: int


def find_spans(history):
    """Yields pairs of samples between which no reghad has restarted. Each settled sample ends a span."""

    def starts(sample):
        return {node: counts and counts["start"] for node, counts in sample.value.items()}

    for nodes, group in itertools.groupby(history.select("counts"), starts):
        first, *others = group
        ends = [sample for sample in others if sample.name == "settled" or sample is others[-1]]
        if all(nodes.values()):
            yield from itertools.pairwise([first, *ends])


def delay_s(sample):
    return 0 if sample.name == "settled" else DELAY_S


def must_be_counted(request, first, last, faults):
    is_inside = first.end < request.start and request.end < last.start - delay_s(last)
    return is_inside and not any(request.overlaps(fault.start - DELAY_S, fault.start + DELAY_S) for fault in faults)


def may_be_counted(request, first, last):
    is_certain = request.value is not None and request.value not in STATUSES["failed"]
    return request.overlaps(first.start - (delay_s(first) if is_certain else UNANSWERED_DELAY_S), last.end)


def compare(history):
    faults = [fault for fault in history.select("fault") if fault.name != "none"]
    for (first, last), (operation, result) in itertools.product(find_spans(history), SERIES):
        series, requests = f"{operation} {result}", history.select("request", operation)
        counted = sum(last.value[node].get(series, 0) - first.value[node].get(series, 0) for node in last.value)
        least = sum(each.value in STATUSES[result] and must_be_counted(each, first, last, faults) for each in requests)
        # Without an answer, or after an error of the proxy, the registry may have had any result.
        possible = [each for each in requests if each.value in (None, *STATUSES[result]) or each.value >= 500]
        yield Row(last, series, least, counted, sum(may_be_counted(each, first, last) for each in possible))


def find_differences(history):
    for row in compare(history):
        if not row.least <= row.counted <= row.most:
            yield row.sample, f"{row.series}: the nodes have counted {row.counted}, not {row.least} to {row.most}"
