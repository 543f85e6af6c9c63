/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/health/requirements.h"

#include "supervisord/cluster/mount_gap.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/settings/model/requirements.h"

/* Returns NULL if the node is unreachable. */
static const struct peer_status_requirements *get_result(const struct health_report *report,
                                                         const struct world_node *node)
{
    if (node->is_local)
        return &report->world->requirements;
    return world_node_has_recent_status(node, report->now) ? &node->status.requirements : NULL;
}

static const char *find_node_with_mount(const struct health_report *report,
                                        enum requirement_mount mount)
{
    for (size_t i = 0; i < report->world->node_count; i++) {
        const struct world_node *node = report->world->nodes[i];
        const struct peer_status_requirements *result = get_result(report, node);

        if (result && (result->separate_mounts & 1U << mount))
            return node->settings.name;
    }
    return NULL;
}

static bool has_scheduled_backup(const struct world *world)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct settings_backup *backup = &world->registries[i]->settings.backup;

        if (backup->location[0] != '\0' && backup->interval_ns > 0 && !backup->is_drill)
            return true;
    }
    return false;
}

/* A second site only reads the backup, so its own copy may be anywhere. */
static bool writes_snapshots(const struct world *world)
{
    return has_scheduled_backup(world) &&
           !cluster_state_is(&world->registries[0]->settings, CLI_STATE_SECOND_SITE);
}

static void report_root_mounts(struct health_report *report, const char *name, unsigned root_mounts)
{
    for (enum requirement_mount mount = 0; mount < REQUIREMENT_MOUNT_COUNT; mount++) {
        const bool is_unsafe = mount == REQUIREMENT_MOUNT_BACKUP && writes_snapshots(report->world);
        const char *other = find_node_with_mount(report, mount);

        if (!(root_mounts & 1U << mount) || (!other && !is_unsafe))
            continue;
        health_report_set_hint_detail(report, "mount a file system %s%s",
                                      other ? "as on " : "from outside the cluster",
                                      other ? other : "");
        health_report_add_issue(report, is_unsafe ? HEALTH_DEGRADED : HEALTH_NOTICE,
                                HEALTH_CODE_REQUIREMENT_UNMET,
                                "node %s: the directory for %s is on the root file system", name,
                                requirements_get_mount_purpose(mount));
    }
}

static bool lacks_backup_mount(const struct peer_status_requirements *result)
{
    for (size_t i = 0; i < result->gap_count; i++)
        if (mount_gap_is_backup(result->gaps[i].text, result->gaps[i].remedy))
            return true;
    return false;
}

/* One node with the mount is enough, because it stands in for the others. */
static bool will_next_backup_fail(const struct health_report *report)
{
    const struct world *world = report->world;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct peer_status_requirements *result = get_result(report, world->nodes[i]);

        if (result && !world->nodes[i]->settings.is_witness && !lacks_backup_mount(result))
            return false;
    }
    return has_scheduled_backup(world);
}

static void report_gaps(struct health_report *report, const char *name,
                        const struct peer_status_requirements *result)
{
    for (size_t i = 0; i < result->gap_count; i++) {
        struct peer_status_gap gap = result->gaps[i];
        const bool is_blocking =
            (result->blocking_gaps & 1U << i) ||
            (mount_gap_is_backup(gap.text, gap.remedy) && will_next_backup_fail(report));

        display_sanitize_text(gap.text);
        display_sanitize_text(gap.remedy);
        health_report_set_hint_detail(report, "%s", gap.remedy);
        if (mount_gap_is_storage(gap.text, gap.remedy))
            report->fault = HEALTH_FAULT_MOUNT_MISSING;
        health_report_add_issue(report, is_blocking ? HEALTH_DEGRADED : HEALTH_NOTICE,
                                HEALTH_CODE_REQUIREMENT_UNMET, "node %s: %s", name, gap.text);
        report->fault = HEALTH_FAULT_UNRELATED;
    }
    if (result->total_gap_count <= result->gap_count)
        return;
    health_report_set_hint_detail(report, "run reghactl setup --prepare");
    health_report_add_issue(report, HEALTH_NOTICE, HEALTH_CODE_REQUIREMENT_UNMET,
                            "node %s: further unmet requirements: %d", name,
                            result->total_gap_count - result->gap_count);
}

void health_requirements_report_issues(struct health_report *report)
{
    for (size_t i = 0; i < report->world->node_count; i++) {
        const struct world_node *node = report->world->nodes[i];
        const struct peer_status_requirements *result = get_result(report, node);

        if (!result)
            continue;
        health_report_set_current_object(report, "node", node->settings.name);
        report_gaps(report, node->settings.name, result);
        report_root_mounts(report, node->settings.name, result->root_mounts);
    }
}
