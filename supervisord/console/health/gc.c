/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/gc.h"

#include <string.h>

static void check_broken_tags(struct health_report *report, const struct gc_broken_tags *tags)
{
    if (tags->count == 0)
        return;
    health_report_set_hint_detail(report, "%s", tags->image_to_restore);
    display_sanitize_text(report->hint_detail); /* It can come from another node. */
    report->is_cluster_wide = true;
    health_report_add_issue(
        report, HEALTH_DEGRADED, HEALTH_CODE_TAG_BROKEN,
        "pulls of %s can fail, because a client has deleted a manifest of that index (broken tags: %llu)",
        tags->name, (unsigned long long)tags->count);
    report->is_cluster_wide = false;
}

void health_gc_report_issues(struct health_report *report, const struct world_registry *registry)
{
    const char *name = registry->settings.params.name;
    char duration[DISPLAY_DURATION_TEXT_BYTES];

    if (registry->gc.interrupted_at.ns != 0)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_GC_UNFINISHED,
            "an interrupted garbage collection of registry \"%s\" is not finished yet%s%s", name,
            registry->gc.resume_error[0] != '\0' ? ": " : "", registry->gc.resume_error);
    if (registry->gc.is_retention_skipped)
        health_report_add_issue(
            report, world_is_gc_scheduled(registry) ? HEALTH_DEGRADED : HEALTH_NOTICE,
            HEALTH_CODE_GC_UNCONFIRMED,
            "the scheduled deletion of old tags (retention) in registry \"%s\" was skipped, "
            "because it needs confirmation with reghactl gc --confirm",
            name);
    if (registry->gc.lag.is_overdue)
        health_report_add_issue(
            report, HEALTH_DEGRADED, HEALTH_CODE_GC_OVERDUE,
            "a complete garbage collection of registry \"%s\" has been due for %s", name,
            display_format_duration(report->world->wall_ns - registry->gc.lag.due_ns, duration));
    if (registry->gc.report.phase == GC_PHASE_FAILED && !registry->gc.dry_run &&
        !registry->gc.is_running && !registry->gc.is_failure_handled)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_GC_FAILED,
                                "the last garbage collection of registry \"%s\" failed", name);
    check_broken_tags(report, &registry->gc.broken_tags);
}
