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

struct backup_report backup_report_load(const char *registry)
{
    struct backup_report report;
    char path[PATH_MAX];

    snprintf(path, sizeof(path), PATH_FORMAT, registry);
    if (server_process_load(path, &layout, &report) < 0)
        return (struct backup_report){.success_wall_ns = 0};
    return report;
}
