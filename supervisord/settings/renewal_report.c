/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/renewal_report.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/os/process.h"
#include "supervisord/settings/server_process.h"

static const struct wire_field fields[] = {
    WIRE_INT_FIELD(renewal_report, wall_ns),
    WIRE_INT_FIELD(renewal_report, expiry_s),
    WIRE_BOOL_FIELD(renewal_report, needs_other_node),
    WIRE_TEXT_FIELD(renewal_report, cause.text),
    WIRE_END_OF_EXTENSIBLE_FIELDS,
};

static const struct wire_layout layout = {29, 1, sizeof(struct renewal_report), fields,
                                          "renewal report"};

static const char *format_path(const char *registry, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, PROCESS_RUNTIME_DIR "/renewal-%s.report", registry);
    return path;
}

int renewal_report_save(const char *registry, const struct renewal_report *report)
{
    char path[PATH_MAX];

    return server_process_save(format_path(registry, path), &layout, report);
}

void renewal_report_remove(const char *registry)
{
    char path[PATH_MAX];

    (void)unlink(format_path(registry, path));
}

struct renewal_report renewal_report_load(const char *registry, int64_t expiry_s)
{
    struct renewal_report report;
    char path[PATH_MAX];

    if (expiry_s == 0 || server_process_load(format_path(registry, path), &layout, &report) < 0 ||
        report.expiry_s != expiry_s)
        return (struct renewal_report){.wall_ns = 0};
    return report;
}
