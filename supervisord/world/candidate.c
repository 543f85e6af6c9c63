/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/candidate.h"

#include "supervisord/world/sync_group.h"

/*
 * Returns the status that `node` reports for registry `i`. Returns NULL if there is none, or if the
 * registry does not fail over together with the virtual router `group_leader`.
 */
static const struct peer_status_registry *
find_registry_status(const struct world *world, const struct world_router *group_leader, size_t i,
                     const struct world_node *node)
{
    const struct world_registry *registry = world->registries[i];

    return world_sync_group_needs_registry(group_leader, registry)
               ? peer_status_registry(&node->status, registry->settings.params.name)
               : NULL;
}

/*
 * Whether a registry that fails over together with the virtual router `group_leader` has failed on
 * `node`.
 */
static bool has_registry_failed(const struct world *world, const struct world_router *group_leader,
                                const struct world_node *node)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct peer_status_registry *peer_registry =
            find_registry_status(world, group_leader, i, node);

        if (peer_registry && (peer_registry->last_failure_age_ns != PEER_STATUS_AGE_NEVER ||
                              peer_registry->state == REGISTRY_FAILED))
            return true;
    }
    return false;
}

const char *world_candidate_takeover_blocker(const struct world *world,
                                             const struct world_router *group_leader,
                                             const struct world_node *node, bool is_forced_takeover,
                                             struct monotime now)
{
    const uint8_t router_id = world_sync_group_router_id(group_leader);

    if (node->settings.is_witness)
        return "the node is a witness, which never takes a VIP";
    if (!node->is_reachable)
        return "the node is unreachable";
    if (!world_node_has_recent_status(node, now))
        return "the node's last status report is too old";
    if (node->status.operator_mode != OPERATOR_MODE_READY)
        return node->status.operator_mode == OPERATOR_MODE_DRAINED ? "the node is drained"
                                                                   : "the node is in maintenance";
    if (is_forced_takeover || node->status.routers[router_id].flags & PEER_STATUS_MAY_BECOME_ACTIVE)
        return NULL;
    return has_registry_failed(world, group_leader, node)
               ? "the registry has failed on that node"
               : "the node does not report itself as eligible";
}

bool world_candidate_has_ready_registries(const struct world *world,
                                          const struct world_router *group_leader,
                                          const struct world_node *node)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct peer_status_registry *peer_registry =
            find_registry_status(world, group_leader, i, node);

        if (world_sync_group_needs_registry(group_leader, world->registries[i]) &&
            (!peer_registry ||
             !(peer_registry->flags & (PEER_STATUS_REGISTRY_READY | PEER_STATUS_REGISTRY_STOPPED))))
            return false;
    }
    return true;
}

bool world_candidate_config_differs(const struct world *world,
                                    const struct world_router *group_leader,
                                    const struct world_node *node)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *local_registry = world->registries[i];
        const struct peer_status_registry *peer_registry =
            find_registry_status(world, group_leader, i, node);

        if (local_registry->bundle.generation == 0 && peer_registry &&
            peer_status_config_digest_differs(peer_registry,
                                              local_registry->status.local_config_digest))
            return true;
    }
    return false;
}
