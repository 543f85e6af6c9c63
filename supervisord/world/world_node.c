/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/world_node.h"

#include <string.h>

#include "supervisord/settings/model/router_family.h"

/* News come each second; if they are older, the reghad there is away. */
#define FRESH_NS (10 * NS_PER_S)

static struct monotime find(const struct world_node *node, uint8_t vrid, uint8_t family)
{
    for (size_t at = 0; at < node->active_count; at++)
        if (node->active[at].vrid == vrid && node->active[at].family == family)
            return node->active[at].since;
    return (struct monotime){0};
}

/* Frames name no interface, so several virtual routers with one VRID cannot be told apart. */
static bool is_only(const struct vrrp_peer_state *state, const struct vrrp_peer_router *router)
{
    size_t count = 0;

    for (size_t at = 0; at < state->router_count && at < VRRP_PEER_ROUTERS; at++)
        count +=
            state->routers[at].vrid == router->vrid && state->routers[at].family == router->family;
    return count == 1;
}

static void take_active(struct world_node *node, const struct vrrp_peer_state *state,
                        struct monotime now)
{
    struct world_node_active active[VRRP_PEER_ROUTERS] = {0};
    size_t count = 0;

    for (size_t at = 0; at < state->router_count && at < VRRP_PEER_ROUTERS; at++) {
        const struct vrrp_peer_router *router = &state->routers[at];
        const struct monotime since = find(node, router->vrid, router->family);

        if (router->state == VRRP_ACTIVE && is_only(state, router))
            active[count++] = (struct world_node_active){router->vrid, router->family,
                                                         since.ns != 0 ? since : now};
    }
    memcpy(node->active, active, count * sizeof(active[0]));
    node->active_count = count;
}

void world_node_take(struct world_node *node, const struct vrrp_peer_state *state,
                     struct monotime now)
{
    if (state->rejected[VRRP_FRAME_SEAL] > node->rejected[VRRP_FRAME_SEAL])
        node->other_key = now;
    memcpy(node->rejected, state->rejected, sizeof(node->rejected));
    node->outsider = state->outsider;
    node->outsider_at = (struct monotime){state->outsider_ns};
    take_active(node, state, now);
}

bool world_node_is_fresh(const struct world_node *node, struct monotime now)
{
    return node->reachable && node->news_at.ns != 0 &&
           monotime_since(node->news_at, now) < FRESH_NS;
}

struct monotime world_node_active_since(const struct world_node *node,
                                        const struct vrrp_params *params)
{
    if (node->self || !node->reachable)
        return (struct monotime){0};
    return find(node, params->vrid, params->family);
}

bool world_node_sends_from(const struct world_node *node, const struct address *source)
{
    for (size_t at = 0; at < node->news.source_count; at++)
        if (address_is_same(&node->news.sources[at], source))
            return true;
    return router_family_node_has_address(&node->settings, source);
}
