/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/access.h"

#include "base/macro.h"

#define SILENCE_MAX_NS (20 * NS_PER_S) /* An idle registry sends a datagram every 5 s. */

bool world_access_has_counts(const struct world_registry *registry, struct monotime now)
{
    const struct monotime reported_at = registry->access.reported_at;
    const struct monotime silent_since = {MAX(reported_at.ns, registry->status.started_ns)};

    return reported_at.ns != 0 &&
           (registry->status.pid == 0 || monotime_since(silent_since, now) < SILENCE_MAX_NS);
}

void world_access_update_summary(struct world_registry *registry, struct monotime now)
{
    struct world_access *access = &registry->access;

    access->summary.has_counts = world_access_has_counts(registry, now);
    access->summary.recent = access_ledger_get_recent(&access->ledger, now);
    for (enum access_alarm alarm = 0; alarm < ACCESS_ALARM_COUNT; alarm++)
        access->summary.levels[alarm] =
            (uint8_t)access_ledger_evaluate(&access->ledger, alarm, now, NULL);
}

struct peer_status_access world_access_get_summary(const struct world_registry *registry,
                                                   const struct world_node *node,
                                                   struct monotime now)
{
    const struct peer_status_registry *report =
        peer_status_registry(&node->status, registry->settings.params.name);

    if (node->is_local)
        return registry->access.summary;
    return report && world_node_has_recent_status(node, now) ? report->access
                                                             : (struct peer_status_access){0};
}

struct peer_status_access world_access_summarize_cluster(const struct world *world,
                                                         const struct world_registry *registry,
                                                         struct monotime now)
{
    struct peer_status_access sum = registry->access.summary;

    for (size_t i = 0; i < world->node_count; i++) {
        if (world->nodes[i]->is_local)
            continue;
        const struct peer_status_access peer =
            world_access_get_summary(registry, world->nodes[i], now);

        access_ledger_add_totals(&sum.recent, &peer.recent);
        sum.has_counts |= peer.has_counts;
        for (size_t alarm = 0; alarm < ACCESS_ALARM_COUNT; alarm++)
            sum.levels[alarm] = MAX(sum.levels[alarm], peer.levels[alarm]);
    }
    return sum;
}
