/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/backup_report.h"

#include <limits.h>
#include <stdio.h>

#include "base/os/process.h"
#include "supervisord/settings/server_process.h"

#define PATH_FORMAT PROCESS_RUNTIME_DIR "/backup-%s.report"

static const struct wire_field fields[] = {
    WIRE_INT_FIELD(backup_report, success_wall_ns),
    WIRE_INT_FIELD(backup_report, failure_wall_ns),
    WIRE_TEXT_FIELD(backup_report, failure.text),
    WIRE_BOOL_FIELD(backup_report, is_of_second_site),
    WIRE_INT_FIELD(backup_report, followed_wall_ns),
    WIRE_BOOL_FIELD(backup_report, findings.is_misdated),
    WIRE_BOOL_FIELD(backup_report, findings.needs_other_node),
    WIRE_BOOL_FIELD(backup_report, findings.has_archived_blobs),
    WIRE_INT_FIELD(backup_report, findings.found_wall_ns),
    WIRE_INT_FIELD(backup_report, findings.checked_wall_ns),
    WIRE_INT_FIELD(backup_report, findings.healed_wall_ns),
    WIRE_INT_FIELD(backup_report, findings.damaged_count),
    WIRE_TEXT_FIELD(backup_report, findings.damaged_names),
    WIRE_INT_FIELD(backup_report, findings.shrunk_wall_ns),
    WIRE_INT_FIELD(backup_report, findings.review.surveyed_wall_ns),
    WIRE_INT_FIELD(backup_report, findings.review.fingerprint),
    WIRE_BOOL_FIELD(backup_report, findings.is_space_low),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout layout = {24, 1, sizeof(struct backup_report), fields,
                                          "backup report"};

int backup_report_save(const char *registry, const struct backup_report *report)
{
    char path[PATH_MAX];

    snprintf(path, sizeof(path), PATH_FORMAT, registry);
    return server_process_save(path, &layout, report);
}

struct backup_report backup_report_load(const char *registry, bool is_second_site)
{
    struct backup_report report;
    char path[PATH_MAX];

    snprintf(path, sizeof(path), PATH_FORMAT, registry);
    if (server_process_load(path, &layout, &report) < 0 ||
        report.is_of_second_site != is_second_site)
        return (struct backup_report){.success_wall_ns = 0};
    return report;
}
