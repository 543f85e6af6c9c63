/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/handover/stand_in.h"

#include "base/macro.h"
#include "supervisord/policy/renewal.h"
#include "supervisord/world/sync_group.h"

int64_t core_stand_in_get_failure_age(const struct world *world,
                                      const struct world_registry *registry,
                                      const struct world_node *node, struct monotime now)
{
    const struct renewal_report *own = &registry->renewal_failure;

    if (node->is_local)
        return own->needs_other_node ? MAX(world->wall_ns - own->wall_ns, 0) : RENEWAL_NEVER;
    const struct peer_status_registry *status =
        peer_status_registry(&node->status, registry->settings.params.name);
    if (!status || status->certbot_failure_s == 0 || !world_node_has_recent_status(node, now))
        return RENEWAL_NEVER;
    return MAX(world->wall_ns + node->clock_ahead_ns - status->certbot_failure_s * NS_PER_S, 0);
}

bool core_stand_in_delays_preemption(const struct world *world,
                                     const struct world_router *group_leader, struct monotime now)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];

        if (!world_sync_group_has_registry(group_leader, registry))
            continue;
        for (size_t k = 0; k < world->node_count; k++)
            if (!world->nodes[k]->is_local &&
                renewal_delays_preemption(
                    core_stand_in_get_failure_age(world, registry, world->nodes[k], now)))
                return true;
    }
    return false;
}
