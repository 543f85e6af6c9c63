/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/report.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/fnv.h"

void health_report_set_current_object(struct health_report *report, const char *kind,
                                      const char *object)
{
    report->object_kind = kind;
    report->object_name = object;
    report->is_peer_problem = false;
}

void health_report_set_peer_object(struct health_report *report, const char *kind,
                                   const char *object)
{
    health_report_set_current_object(report, kind, object);
    report->is_peer_problem = true;
}

void health_report_add_issue(const struct health_report *report, enum health_level level,
                             const char *hint, const char *format, ...)
{
    struct health_issue issue = {.level = level, .object_kind = report->object_kind};
    va_list args;

    if (level != report->level)
        return;
    issue.is_peer_problem = report->is_peer_problem;
    issue.is_cluster_wide = report->is_cluster_wide;
    issue.id = fnv32_add(fnv32_add(FNV32_INIT, format, strlen(format)), report->object_name,
                         strlen(report->object_name));
    snprintf(issue.object_name, sizeof(issue.object_name), "%s", report->object_name);
    snprintf(issue.hint, sizeof(issue.hint), "%s", hint);
    va_start(args, format);
    vsnprintf(issue.message, sizeof(issue.message), format, args);
    va_end(args);
    display_sanitize_text(issue.message);
    report->on_issue(report->owner, &issue);
}

const char *health_report_format_time_since(int64_t start_ns, struct monotime now,
                                            char text[DISPLAY_DURATION_TEXT_BYTES + 8])
{
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    if (start_ns <= 0)
        return "since reghad started";
    snprintf(text, DISPLAY_DURATION_TEXT_BYTES + 8, "for %s",
             display_format_duration(monotime_since((struct monotime){start_ns}, now), duration));
    return text;
}
