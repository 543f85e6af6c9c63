/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/world_taker.h"

#include "supervisord/world/world_lead.h"

/* The node's news on a registry; NULL: there are none, or it does not follow. */
static const struct peer_status_registry *follower(const struct world *world,
                                                   const struct world_router *lead, size_t at,
                                                   const struct world_node *node)
{
    const struct world_registry *registry = world->registries[at];

    return world_lead_follows(lead, registry)
               ? peer_status_registry(&node->news, registry->settings.params.name)
               : NULL;
}

/* One of those that would follow did not run there when it was to. */
static bool has_failed(const struct world *world, const struct world_router *lead,
                       const struct world_node *node)
{
    for (size_t at = 0; at < world->registry_count; at++) {
        const struct peer_status_registry *theirs = follower(world, lead, at, node);

        if (theirs &&
            (theirs->failed_age_ns != PEER_STATUS_NEVER || theirs->state == REGISTRY_FAILED))
            return true;
    }
    return false;
}

const char *world_taker_objection(const struct world *world, const struct world_router *lead,
                                  const struct world_node *node, bool is_forced,
                                  struct monotime now)
{
    const uint8_t number = world_lead_number(lead);

    if (node->settings.witness)
        return "it is a witness, which holds nothing";
    if (!node->reachable)
        return "it is not heard";
    if (!world_node_is_fresh(node, now))
        return "its last news are too old";
    if (node->news.mode != OPERATOR_READY)
        return node->news.mode == OPERATOR_DRAINED ? "it is drained" : "it is in maintenance";
    if (is_forced || node->news.routers[number].flags & PEER_STATUS_ELIGIBLE)
        return NULL;
    return has_failed(world, lead, node) ? "its registry failed there"
                                         : "it does not say that it is eligible";
}

bool world_taker_is_ready(const struct world *world, const struct world_router *lead,
                          const struct world_node *node)
{
    for (size_t at = 0; at < world->registry_count; at++) {
        const struct peer_status_registry *theirs = follower(world, lead, at, node);

        if (world_lead_follows(lead, world->registries[at]) &&
            (!theirs || !(theirs->flags & (PEER_STATUS_READY | PEER_STATUS_STOPPED))))
            return false;
    }
    return true;
}

bool world_taker_differs(const struct world *world, const struct world_router *lead,
                         const struct world_node *node)
{
    for (size_t at = 0; at < world->registry_count; at++) {
        const struct world_registry *ours = world->registries[at];
        const struct peer_status_registry *theirs = follower(world, lead, at, node);

        if (ours->bundle.generation == 0 && theirs &&
            peer_status_digest_differs(theirs, ours->status.captured_digest))
            return true;
    }
    return false;
}
