/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/node.h"

#include <string.h>

#include "supervisord/settings/model/router_family.h"

/*
 * Maximum age of a peer's status. A status arrives every second, so an older status means that the
 * peer's reghad is down.
 */
#define STATUS_MAX_AGE_NS (10 * NS_PER_S)

static struct monotime find_active_since(const struct world_node *node, uint8_t vrid,
                                         uint8_t family)
{
    for (size_t i = 0; i < node->active_router_count; i++)
        if (node->active_routers[i].vrid == vrid && node->active_routers[i].family == family)
            return node->active_routers[i].active_since;
    return (struct monotime){0};
}

/*
 * Whether the VRID is unique on the node. Heartbeats name no interface, so routers with the same
 * VRID are indistinguishable.
 */
static bool has_unique_vrid(const struct vrrp_peer_state *state,
                            const struct vrrp_peer_router *router)
{
    size_t count = 0;

    for (size_t i = 0; i < state->router_count && i < VRRP_PEER_ROUTERS_MAX; i++)
        count +=
            state->routers[i].vrid == router->vrid && state->routers[i].family == router->family;
    return count == 1;
}

static void update_active_routers(struct world_node *node, const struct vrrp_peer_state *state,
                                  struct monotime now)
{
    struct world_node_active_router active_routers[VRRP_PEER_ROUTERS_MAX] = {0};
    size_t count = 0;

    for (size_t i = 0; i < state->router_count && i < VRRP_PEER_ROUTERS_MAX; i++) {
        const struct vrrp_peer_router *router = &state->routers[i];
        const struct monotime active_since = find_active_since(node, router->vrid, router->family);

        if (router->state == VRRP_ACTIVE && has_unique_vrid(state, router))
            active_routers[count++] = (struct world_node_active_router){
                router->vrid, router->family, active_since.ns != 0 ? active_since : now};
    }
    memcpy(node->active_routers, active_routers, count * sizeof(active_routers[0]));
    node->active_router_count = count;
}

void world_node_apply_peer_state(struct world_node *node, const struct vrrp_peer_state *state,
                                 struct monotime now)
{
    if (state->rejected_heartbeats[VRRP_HEARTBEAT_AUTH_FAILED] >
        node->rejected_heartbeat_counts[VRRP_HEARTBEAT_AUTH_FAILED])
        node->wrong_key_seen_at = now;
    memcpy(node->rejected_heartbeat_counts, state->rejected_heartbeats,
           sizeof(node->rejected_heartbeat_counts));
    node->unlisted_sender = state->unlisted_node;
    node->unlisted_sender_seen_at = (struct monotime){state->unlisted_node_seen_ns};
    update_active_routers(node, state, now);
}

bool world_node_has_recent_status(const struct world_node *node, struct monotime now)
{
    return node->is_reachable && node->status_received_at.ns != 0 &&
           monotime_since(node->status_received_at, now) < STATUS_MAX_AGE_NS;
}

struct monotime world_node_active_since(const struct world_node *node,
                                        const struct vrrp_params *params)
{
    if (node->is_local || !node->is_reachable)
        return (struct monotime){0};
    return find_active_since(node, params->vrid, params->family);
}

bool world_node_has_source_address(const struct world_node *node, const struct address *source)
{
    return address_find(node->status.advert_source_addresses, node->status.advert_source_count,
                        source) ||
           router_family_node_has_address(&node->settings, source);
}
