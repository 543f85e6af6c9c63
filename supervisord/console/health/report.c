/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/report.h"

#include <stdarg.h>
#include <stdio.h>

void health_report_set_object(struct health_report *report, const char *kind, const char *object)
{
    report->kind = kind;
    report->object = object;
}

void health_report_add(const struct health_report *report, enum health_level level,
                       const char *hint, const char *format, ...)
{
    struct health_issue issue = {.level = level, .kind = report->kind};
    va_list args;

    if (level != report->level)
        return;
    snprintf(issue.object, sizeof(issue.object), "%s", report->object);
    snprintf(issue.hint, sizeof(issue.hint), "%s", hint);
    va_start(args, format);
    vsnprintf(issue.message, sizeof(issue.message), format, args);
    va_end(args);
    display_sanitize(issue.message);
    report->add(report->owner, &issue);
}

const char *health_report_format_since(int64_t at_ns, struct monotime now,
                                       char text[DISPLAY_DURATION_BYTES + 8])
{
    char duration[DISPLAY_DURATION_BYTES];

    if (at_ns <= 0)
        return "since reghad started";
    snprintf(text, DISPLAY_DURATION_BYTES + 8, "for %s",
             display_duration(monotime_since((struct monotime){at_ns}, now), duration));
    return text;
}
