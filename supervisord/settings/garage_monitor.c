/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/garage_monitor.h"

#include "base/os/process.h"
#include "supervisord/settings/server_process.h"

#define REQUEST_PATH PROCESS_RUNTIME_DIR "/reghad/garage-request"
#define REPORT_PATH  PROCESS_RUNTIME_DIR "/garage-report"

static const struct wire_field bucket_fields[] = {
    WIRE_TEXT_FIELD(upload_cleanup_bucket, name),
    WIRE_INT_FIELD(upload_cleanup_bucket, max_age_h),
    WIRE_END_OF_FIELDS,
};

static const struct wire_field request_fields[] = {
    WIRE_INT_FIELD(garage_monitor_request, written_at.ns),
    WIRE_BOOL_FIELD(garage_monitor_request, is_managed),
    WIRE_BOOL_FIELD(garage_monitor_request, is_gc_deleting),
    WIRE_BOOL_FIELD(garage_monitor_request, may_stop_server),
    WIRE_INT_FIELD(garage_monitor_request, disrupted_at.ns),
    WIRE_INT_FIELD(garage_monitor_request, check_after.ns),
    WIRE_BOOL_FIELD(garage_monitor_request, is_layout_pending),
    WIRE_BOOL_FIELD(garage_monitor_request, peers.is_known),
    WIRE_INT_FIELD(garage_monitor_request, peers.lowest_sequence),
    WIRE_INT_FIELD(garage_monitor_request, peers.highest_sequence),
    WIRE_BOOL_FIELD(garage_monitor_request, is_space_critical),
    WIRE_INT_FIELD(garage_monitor_request, unsafe_deletion_at.ns),
    WIRE_BOOL_FIELD(garage_monitor_request, may_start_stale_server),
    WIRE_ARRAY_FIELD(garage_monitor_request, cleanup.buckets, cleanup.bucket_count, bucket_fields),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_field report_fields[] = {
    WIRE_INT_FIELD(garage_monitor_report, written_at.ns),
    WIRE_BOUNDED_INT_FIELD(garage_monitor_report, disk, REPLICA_DISK_COUNT - 1),
    WIRE_TEXT_FIELD(garage_monitor_report, disk_problem.text),
    WIRE_BOOL_FIELD(garage_monitor_report, is_server_stopped),
    WIRE_BOOL_FIELD(garage_monitor_report, must_start_server),
    WIRE_INT_FIELD(garage_monitor_report, progress.has_metadata_of.ns),
    WIRE_INT_FIELD(garage_monitor_report, progress.has_blocks_of.ns),
    WIRE_INT_FIELD(garage_monitor_report, progress.missing_block_count),
    WIRE_TEXT_FIELD(garage_monitor_report, catch_up_problem.text),
    WIRE_INT_FIELD(garage_monitor_report, corrupt_block_count),
    WIRE_INT_FIELD(garage_monitor_report, corruption_found_at.ns),
    WIRE_INT_FIELD(garage_monitor_report, failed_step_count),
    WIRE_TEXT_FIELD(garage_monitor_report, untested_version),
    WIRE_INT_FIELD(garage_monitor_report, block_check_s),
    WIRE_INT_FIELD(garage_monitor_report, rescan_at.ns),
    WIRE_INT_FIELD(garage_monitor_report, object_count),
    WIRE_BOOL_FIELD(garage_monitor_report, is_disk_exhausted),
    WIRE_INT_FIELD(garage_monitor_report, sequence),
    WIRE_INT_FIELD(garage_monitor_report, progress.stale_at.ns),
    WIRE_INT_FIELD(garage_monitor_report, progress.damaged_at.ns),
    WIRE_BOUNDED_INT_FIELD(garage_monitor_report, progress.scan, REPLICA_SCAN_COUNT - 1),
    WIRE_BOUNDED_INT_FIELD(garage_monitor_report, scan_percent, 100),
    WIRE_INT_FIELD(garage_monitor_report, scan_finished_at.ns),
    WIRE_BOOL_FIELD(garage_monitor_report, is_patched),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout request_layout = {18, 1, sizeof(struct garage_monitor_request),
                                                  request_fields, "garage request"};
static const struct wire_layout report_layout = {19, 1, sizeof(struct garage_monitor_report),
                                                 report_fields, "garage report"};

int garage_monitor_save_request(const struct garage_monitor_request *request)
{
    return server_process_save(REQUEST_PATH, &request_layout, request);
}

int garage_monitor_save_report(const struct garage_monitor_report *report)
{
    return server_process_save(REPORT_PATH, &report_layout, report);
}

int garage_monitor_load_request(struct garage_monitor_request *ret_request)
{
    const int r = server_process_load(REQUEST_PATH, &request_layout, ret_request);

    if (r < 0)
        *ret_request = (struct garage_monitor_request){.is_managed = false};
    return r;
}

int garage_monitor_load_report(struct garage_monitor_report *ret_report)
{
    const int r = server_process_load(REPORT_PATH, &report_layout, ret_report);

    if (r < 0)
        *ret_report = (struct garage_monitor_report){.disk = REPLICA_DISK_UNTESTED};
    return r;
}

bool garage_monitor_is_recent(struct monotime written_at, struct monotime now)
{
    return written_at.ns > 0 && monotime_since(written_at, now) < GARAGE_MONITOR_LIFETIME_NS;
}
