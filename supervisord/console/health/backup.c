/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/backup.h"

void health_backup_report_issues(struct health_report *report)
{
    for (size_t i = 0; i < report->world->registry_count; i++) {
        const struct world_registry *registry = report->world->registries[i];
        const struct world_router *router = registry->tracked_router;

        health_report_set_current_object(report, "registry", registry->settings.params.name);
        if (registry->settings.is_readonly_for_move)
            health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_MOVE_UNFINISHED,
                                    "pushes are refused until the move to another store ends");
        if (registry->backup_failure.text[0] != '\0')
            health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_BACKUP_FAILED,
                                    "the last backup failed: %s", registry->backup_failure.text);
        else if (registry->backup.is_overdue && (!router || router->status.state == VRRP_ACTIVE))
            health_report_add_issue(report, HEALTH_DEGRADED, HEALTH_CODE_BACKUP_OVERDUE,
                                    "the scheduled backup is more than one interval late");
    }
}
