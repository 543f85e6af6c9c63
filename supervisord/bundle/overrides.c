/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/overrides.h"

#include "supervisord/bundle/diff.h"
#include "supervisord/bundle/status.h"

static bool is_running(const struct agreement *agreement, size_t node)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    const struct world_registry *registry = agreement->registry;
    const struct world_node *peer = agreement->replication->world->nodes[node];
    const struct peer_status_registry *peer_registry =
        peer_status_registry(&peer->status, registry->settings.params.name);

    if (node == consensus->self_index)
        return registry->should_run;
    /* Until its first heartbeat, a node counts as running, so that no trial is skipped. */
    return consensus->reports[node].is_reachable && !peer->settings.is_witness &&
           (!peer_registry || peer_registry->state != REGISTRY_STOPPED);
}

struct bundle_overrides bundle_overrides_find(const struct agreement *agreement)
{
    const struct world *world = agreement->replication->world;
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    const char *paused_node = NULL;
    bool has_unpaused_node = false;

    for (size_t i = 0; i < consensus->node_count; i++) {
        const bool is_paused = i == consensus->self_index
                                   ? operator_is_paused(&world->overrides, world->wall_ns)
                                   : world->nodes[i]->status.is_paused;

        if (is_running(agreement, i) && is_paused)
            paused_node = world->nodes[i]->settings.name;
        has_unpaused_node |= is_running(agreement, i) && !is_paused;
    }
    /* Without an override on this node, the registries are only waiting to start. */
    const bool is_overridden =
        world->overrides.mode != OPERATOR_MODE_READY ||
        operator_has_stopped_registry(&world->overrides, agreement->registry->settings.params.name);
    return (struct bundle_overrides){.paused_node = paused_node,
                                     .is_paused_everywhere = !has_unpaused_node && paused_node,
                                     .is_stopped_everywhere =
                                         !has_unpaused_node && !paused_node && is_overridden};
}

const char *bundle_overrides_find_blocking_node(const struct agreement *agreement,
                                                const struct bundle_buffer *next)
{
    const struct bundle_buffer *current = agreement->current_bundle;
    const char *name = bundle_overrides_find(agreement).paused_node;
    struct bundle old, new;

    if (!name || !bundle_buffer_decode(current, &old) || !bundle_buffer_decode(next, &new))
        return NULL;
    /* A running registry takes new users without a restart. */
    const size_t users_item = bundle_status_find_users_item(agreement, current->digest);
    if (users_item != 0 && users_item < new.count) {
        new.items[users_item].data = old.items[users_item].data;
        new.items[users_item].data_bytes = old.items[users_item].data_bytes;
    }
    char difference[8];
    bundle_diff_summarize(&new, &old, "config", difference, sizeof(difference));
    return difference[0] != '\0' ? name : NULL;
}
