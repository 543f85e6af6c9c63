/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/message.h"

#include <errno.h>
#include <sys/socket.h>

enum { TYPE_JOB = 64, TYPE_ORDER, TYPE_ANSWER, TYPE_REPORT, TYPE_OFFENDER };

static const struct wire_field job_fields[] = {
    WIRE_UPTO(gc_job, settings.untagged_ns, INT64_MAX),
    WIRE_UPTO(gc_job, settings.grace_ns, INT64_MAX),
    WIRE_UPTO(gc_job, settings.closed_ns, GC_MESSAGE_SPAN_MAX_NS),
    WIRE_UPTO(gc_job, settings.settle_ns, GC_MESSAGE_SPAN_MAX_NS),
    WIRE_INT(gc_job, settings.rate),
    WIRE_BOOL(gc_job, dry_run),
    WIRE_BOOL(gc_job, readonly),
    WIRE_BOOL(gc_job, has_peers),
    WIRE_UPTO(gc_job, restart_ns, GC_MESSAGE_SPAN_MAX_NS),
    WIRE_TEXT(gc_job, node),
    WIRE_TEXT(gc_job, cluster),
    WIRE_BOOL(gc_job, settings.consistent_listing),
    WIRE_BOOL(gc_job, remove_dangling_tags),
    WIRE_GROWS,
};

static const struct wire_field order_fields[] = {
    WIRE_UPTO(gc_order, kind, GC_ORDER_OPEN),
    WIRE_BOOL(gc_order, readonly),
    WIRE_INT(gc_order, token),
    WIRE_UPTO(gc_order, span_ns, GC_MESSAGE_SPAN_MAX_NS),
    WIRE_TEXT(gc_order, registry),
    WIRE_TEXT(gc_order, bundle),
    WIRE_TEXT(gc_order, cluster),
    WIRE_GROWS,
};

static const struct wire_field answer_fields[] = {WIRE_TEXT(gc_answer, refusal), WIRE_END};

#define AMOUNT(name)                                                                               \
    WIRE_INT(gc_report, name.blobs), WIRE_INT(gc_report, name.bytes),                              \
        WIRE_INT(gc_report, name.manifests)

static const struct wire_field report_fields[] = {
    WIRE_UPTO(gc_report, phase, GC_PHASES - 1),
    AMOUNT(stored),
    AMOUNT(garbage),
    AMOUNT(deleted),
    WIRE_INT(gc_report, spared),
    WIRE_INT(gc_report, untagged),
    WIRE_INT(gc_report, requests),
    WIRE_INT(gc_report, closes),
    WIRE_UPTO(gc_report, closed_ns, INT64_MAX),
    WIRE_BOOL(gc_report, has_deleted),
    WIRE_BOOL(gc_report, is_versioned),
    WIRE_TEXT(gc_report, reason),
    WIRE_END,
};

static const struct wire_field offender_fields[] = {
    WIRE_TEXT(gc_offender, repository),
    WIRE_TEXT(gc_offender, tag),
    WIRE_TEXT(gc_offender, problem),
    WIRE_TEXT(gc_offender, remedy),
    WIRE_END,
};

const struct wire_layout gc_message_job = {TYPE_JOB, 1, sizeof(struct gc_job), job_fields,
                                           "gc job"};
const struct wire_layout gc_message_order = {TYPE_ORDER, 1, sizeof(struct gc_order), order_fields,
                                             "gc order"};
const struct wire_layout gc_message_answer = {TYPE_ANSWER, 1, sizeof(struct gc_answer),
                                              answer_fields, "gc answer"};
const struct wire_layout gc_message_report = {TYPE_REPORT, 1, sizeof(struct gc_report),
                                              report_fields, "gc report"};
const struct wire_layout gc_message_offender = {TYPE_OFFENDER, 1, sizeof(struct gc_offender),
                                                offender_fields, "gc offender"};

int gc_message_send(int socket, const struct wire_layout *layout, const void *value)
{
    uint8_t bytes[WIRE_MESSAGE_BYTES];
    const int length = wire_encode(layout, value, bytes, sizeof(bytes));

    if (length < 0)
        return length;
    return send(socket, bytes, (size_t)length, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? -errno : 0;
}

const char *gc_message_phase_name(enum gc_phase phase)
{
    static const char *const names[GC_PHASES] = {"none",     "starting", "marking",
                                                 "sweeping", "done",     "failed"};

    return names[phase];
}
