/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/backup.h"

#include <fcntl.h>

#include "base/cleanup.h"
#include "base/macro.h"
#include "base/os/process.h"
#include "supervisord/settings/backup_report.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/world/readiness.h"

/* A time in the future would hide the lag of all later snapshots. */
static int64_t ignore_if_future(const struct world *world, int64_t time_ns)
{
    return backup_schedule_is_in_future(time_ns, world->wall_ns) ? 0 : time_ns;
}

static void collect_results(const struct world *world, struct world_registry *registry,
                            struct monotime now)
{
    const char *name = registry->settings.params.name;
    const struct backup_report report =
        backup_report_load(name, cluster_state_is(&registry->settings, CLI_STATE_SECOND_SITE));
    int64_t followed_ns = MAX(ignore_if_future(world, registry->followed_wall_ns),
                              ignore_if_future(world, report.followed_wall_ns));

    backup_schedule_record_success(&registry->backup, report.success_wall_ns, world->wall_ns);
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_registry *status = peer_status_registry(&node->status, name);

        if (node->is_local || !status || !world_node_has_recent_status(node, now))
            continue;
        backup_schedule_record_success(&registry->backup, status->backup_success_s * NS_PER_S,
                                       world->wall_ns);
        followed_ns = MAX(followed_ns, ignore_if_future(world, status->followed_s * NS_PER_S));
    }
    registry->followed_wall_ns =
        cluster_state_is(&registry->settings, CLI_STATE_SECOND_SITE) ? followed_ns : 0;
    /* The nodes exchange whole seconds, so a peer's success in the same second counts as later. */
    const bool is_superseded = registry->backup.success_wall_ns > report.success_wall_ns &&
                               registry->backup.success_wall_ns + NS_PER_S > report.failure_wall_ns;
    if (!is_superseded)
        registry->backup_failure = report.failure;
    if (!is_superseded ||
        report.findings.found_wall_ns >= registry->backup.success_wall_ns + NS_PER_S)
        registry->backup_findings = report.findings;
}

/* After a boot, the storage is probably down until the registry is ready. */
static bool is_serving(const struct world *world, const struct world_registry *registry)
{
    return (!registry->tracked_router || registry->tracked_router->status.state == VRRP_ACTIVE) &&
           world_readiness_has_passed_probe(world, registry);
}

static bool should_stand_in(const struct world *world, const struct world_registry *registry,
                            struct monotime now)
{
    enum backup_schedule_peer nodes[SETTINGS_NODES_MAX] = {BACKUP_SCHEDULE_PEER_ABSENT};
    size_t self_index = 0;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_registry *status =
            peer_status_registry(&node->status, registry->settings.params.name);

        if (node->is_local && node->settings.is_witness)
            return false;
        if (node->is_local)
            self_index = i;
        else if (status && !node->settings.is_witness && world_node_has_recent_status(node, now))
            nodes[i] =
                status->cannot_back_up ? BACKUP_SCHEDULE_PEER_FAILED : BACKUP_SCHEDULE_PEER_ABLE;
    }
    /* A backup that hangs on its mount reports no failure. */
    return registry->backup.is_overdue ||
           backup_schedule_should_stand_in(nodes, world->node_count, self_index);
}

void core_backup_poll(struct world *world, struct monotime now)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        struct world_registry *registry = world->registries[i];
        const struct settings_backup *settings = &registry->settings.backup;

        registry->backup_failure.text[0] = '\0';
        registry->backup_findings = (struct backup_findings){.is_misdated = false};
        if (settings->location[0] == '\0' && settings->interval_ns == 0) {
            registry->backup = (struct backup_schedule){.success_wall_ns = 0};
            registry->followed_wall_ns = 0;
            continue;
        }
        collect_results(world, registry, now);
        const struct backup_schedule_inputs inputs = {
            settings->interval_ns, settings->schedule_offset_ns, world->wall_ns,
            is_serving(world, registry) || should_stand_in(world, registry, now)};
        if (backup_schedule_evaluate(&registry->backup, &inputs, now)) {
            const int fd =
                open(PROCESS_BACKUP_TRIGGER, O_WRONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);

            cleanup_close(&fd);
        }
    }
}
