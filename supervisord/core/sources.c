/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/sources.h"

static bool has_source(const struct peer_status *news, const struct address *source)
{
    for (size_t at = 0; at < news->source_count; at++)
        if (address_is_same(&news->sources[at], source))
            return true;
    return false;
}

void sources_collect(const struct world *world, struct peer_status *news)
{
    bool has_all = true;

    for (size_t at = 0; at < world->router_count; at++) {
        const struct address *source = &world->routers[at]->status.source;

        has_all &= world->routers[at]->known;
        if (source->family == 0 || has_source(news, source))
            continue;
        has_all &= news->source_count < PEER_STATUS_SOURCES;
        if (has_all)
            news->sources[news->source_count++] = *source;
    }
    if (!has_all)
        news->source_count = 0;
}

static bool has_peer(const struct vrrp_params *params, const struct address *address)
{
    for (size_t at = 0; at < params->peer_count; at++)
        if (address_is_same(&params->peers[at], address))
            return true;
    return false;
}

/* Returns whether it told where its adverts of this family come from, and there was room for all. */
static bool add_sources(struct vrrp_params *params, const struct peer_status *news)
{
    bool is_told = false, has_room = true;

    for (size_t at = 0; at < news->source_count; at++) {
        if (news->sources[at].family != params->family)
            continue;
        if (params->peer_count < VRRP_PARAMS_PEERS && !has_peer(params, &news->sources[at]))
            params->peers[params->peer_count++] = news->sources[at];
        is_told = true;
        has_room &= has_peer(params, &news->sources[at]);
    }
    return is_told && has_room;
}

void sources_hear(const struct world *world, struct vrrp_params *params)
{
    /* Over IPv6 another transport is another source: a node that has not changed yet is heard, too. */
    const bool is_open = params->hears_anybody || params->family == AF_INET6;
    bool knows_all = true;

    for (size_t at = 0; is_open && at < world->node_count; at++) {
        const struct world_node *node = world->nodes[at];

        if (!node->self && !node->settings.witness)
            knows_all &= add_sources(params, &node->news) && node->reachable;
    }
    params->hears_anybody &= !knows_all;
}
