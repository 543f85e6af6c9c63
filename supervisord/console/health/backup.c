/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/backup.h"

#include "base/macro.h"
#include "supervisord/settings/model/cluster_state.h"

#define NOTICE_NS (7 * 24 * NS_PER_HOUR)

static void report_lag(const struct health_report *report, const struct world_registry *registry)
{
    const int64_t configured_ns = registry->settings.backup.max_lag_ns;
    const int64_t max_lag_ns =
        configured_ns > 0 ? configured_ns : SETTINGS_BACKUP_DEFAULT_MAX_LAG_HOURS * NS_PER_HOUR;
    const int64_t lag_ns = MAX(report->world->wall_ns - registry->followed_wall_ns, 0);
    char lag[DISPLAY_DURATION_TEXT_BYTES];

    display_format_duration(lag_ns, lag);
    if (registry->followed_wall_ns == 0)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_SECOND_SITE,
                                "this second site refuses pushes; its lag is not known yet");
    else if (lag_ns <= max_lag_ns)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_SECOND_SITE,
                                "this second site refuses pushes; its lag is %s", lag);
    else
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_SECOND_SITE_BEHIND,
                                "this second site's lag is %s, which exceeds backup.max_lag", lag);
}

static void report_loss(const struct health_report *report, int64_t shrunk_wall_ns)
{
    const int64_t age_ns = MAX(report->world->wall_ns - shrunk_wall_ns, 0);
    char age[DISPLAY_DURATION_TEXT_BYTES];

    if (shrunk_wall_ns == 0 || age_ns >= NOTICE_NS)
        return;
    display_format_duration(age_ns, age);
    health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_BACKUP_SHRUNK,
                            "a backup found more than half of the images gone %s ago", age);
}

static void report_findings(const struct health_report *report,
                            const struct backup_findings *findings)
{
    if (findings->damaged_count > 0)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_BACKUP_DAMAGED,
                                "damaged or altered snapshots: %s", findings->damaged_names);
    if (findings->has_archived_blobs)
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_BACKUP_ARCHIVED,
                                "lists or blobs of the backup are in an archive storage class");
    if (findings->healed_wall_ns != 0 &&
        report->world->wall_ns - findings->healed_wall_ns < NOTICE_NS)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_BACKUP_HEALED,
                                "damaged blobs of the backup were replaced in the last 7 days");
    if (findings->is_misdated)
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_BACKUP_MISDATED,
                                "the newest snapshot is dated in the future");
    report_loss(report, findings->shrunk_wall_ns);
}

static void report_adoption(struct health_report *report, const char *adopting_node)
{
    const char *next_step = "the import and the cutover";

    for (size_t i = 0; i < report->world->node_count; i++)
        if (!report->world->nodes[i]->is_local && !report->world->nodes[i]->is_reachable)
            next_step = "to join or start the other nodes";
    health_report_set_hint_detail(report, "%s", adopting_node);
    health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_ADOPTION_UNFINISHED,
                            "pushes are refused until the adoption ends; the next step is %s",
                            next_step);
}

static void report_state(struct health_report *report, const struct world_registry *registry,
                         enum cli_state state)
{
    const struct settings_registry *settings = &registry->settings;

    switch (state) {
    case CLI_STATE_ADOPTION:
        report_adoption(report, settings->adopting_node);
        break;
    case CLI_STATE_MOVE:
        health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_MOVE_UNFINISHED,
                                "pushes are refused until the move to another store ends");
        break;
    case CLI_STATE_REBUILD:
        /* Without scheduled backups, a cluster may have served well in this state for long. */
        health_report_add_issue(
            report, settings->backup.interval_ns > 0 ? HEALTH_DEGRADED : HEALTH_NOTICE,
            HEALTH_CODE_REBUILD_UNFINISHED,
            "the rebuild is unfinished: images may be missing, and no backup runs");
        break;
    case CLI_STATE_DRILL:
        health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_DRILL_UNFINISHED,
                                "this machine only tests a backup");
        break;
    case CLI_STATE_SECOND_SITE:
        report_lag(report, registry);
        break;
    case CLI_STATE_COUNT:
        break;
    }
}

void health_backup_report_issues(struct health_report *report)
{
    for (size_t i = 0; i < report->world->registry_count; i++) {
        const struct world_registry *registry = report->world->registries[i];
        const struct world_router *router = registry->tracked_router;
        const char *job = cluster_state_is(&registry->settings, CLI_STATE_SECOND_SITE)
                              ? "copy from the backup"
                              : "backup";

        health_report_set_current_object(report, "registry", registry->settings.params.name);
        for (enum cli_state state = 0; state < CLI_STATE_COUNT; state++)
            if (cluster_state_is(&registry->settings, state))
                report_state(report, registry, state);
        report_findings(report, &registry->backup_findings);
        if (registry->backup_findings.is_space_low && registry->settings.backup.interval_ns > 0)
            health_report_add_issue(
                report, HEALTH_DEGRADED, HEALTH_CODE_BACKUP_SPACE_LOW,
                "the backup's file system has too little space for the next snapshots");
        if (registry->backup_failure.text[0] != '\0')
            health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_BACKUP_FAILED,
                                    "the last %s failed: %s", job, registry->backup_failure.text);
        else if (registry->backup.is_overdue && (!router || router->status.state == VRRP_ACTIVE))
            health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_BACKUP_OVERDUE,
                                    "the scheduled %s is more than one interval late", job);
    }
}
