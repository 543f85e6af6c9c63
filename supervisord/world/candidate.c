/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/candidate.h"

#include "supervisord/world/leader.h"

/*
 * Returns the node's status of a registry; NULL if there is none or the registry is not in the
 * group.
 */
static const struct peer_status_registry *find_registry_status(const struct world *world,
                                                               const struct world_router *leader,
                                                               size_t i,
                                                               const struct world_node *node)
{
    const struct world_registry *registry = world->registries[i];

    return world_leader_has_registry(leader, registry)
               ? peer_status_registry(&node->status, registry->settings.params.name)
               : NULL;
}

/* Whether a registry of the group has failed on the node. */
static bool has_failed(const struct world *world, const struct world_router *leader,
                       const struct world_node *node)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct peer_status_registry *theirs = find_registry_status(world, leader, i, node);

        if (theirs &&
            (theirs->failed_age_ns != PEER_STATUS_NEVER || theirs->state == REGISTRY_FAILED))
            return true;
    }
    return false;
}

const char *world_candidate_blocked_reason(const struct world *world,
                                           const struct world_router *leader,
                                           const struct world_node *node, bool is_forced,
                                           struct monotime now)
{
    const uint8_t number = world_leader_number(leader);

    if (node->settings.witness)
        return "it is a witness, which holds nothing";
    if (!node->reachable)
        return "it is not heard";
    if (!world_node_is_fresh(node, now))
        return "its last news are too old";
    if (node->status.mode != OPERATOR_READY)
        return node->status.mode == OPERATOR_DRAINED ? "it is drained" : "it is in maintenance";
    if (is_forced || node->status.routers[number].flags & PEER_STATUS_ELIGIBLE)
        return NULL;
    return has_failed(world, leader, node) ? "its registry failed there"
                                           : "it does not say that it is eligible";
}

bool world_candidate_is_ready(const struct world *world, const struct world_router *leader,
                              const struct world_node *node)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct peer_status_registry *theirs = find_registry_status(world, leader, i, node);

        if (world_leader_has_registry(leader, world->registries[i]) &&
            (!theirs || !(theirs->flags & (PEER_STATUS_READY | PEER_STATUS_STOPPED))))
            return false;
    }
    return true;
}

bool world_candidate_config_differs(const struct world *world, const struct world_router *leader,
                                    const struct world_node *node)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *ours = world->registries[i];
        const struct peer_status_registry *theirs = find_registry_status(world, leader, i, node);

        if (ours->bundle.generation == 0 && theirs &&
            peer_status_digest_differs(theirs, ours->status.captured_digest))
            return true;
    }
    return false;
}
