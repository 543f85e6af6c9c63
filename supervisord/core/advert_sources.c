/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/advert_sources.h"

void advert_sources_add_to_node_status(const struct world *world, struct peer_status *status)
{
    bool is_complete = true;

    for (size_t i = 0; i < world->router_count; i++) {
        const struct address *source = &world->routers[i]->status.source;

        is_complete &= world->routers[i]->has_vrrp_status;
        if (source->family == 0 ||
            address_find(status->advert_source_addresses, status->advert_source_count, source))
            continue;
        is_complete &= status->advert_source_count < PEER_STATUS_ADVERT_SOURCES_MAX;
        if (is_complete)
            status->advert_source_addresses[status->advert_source_count++] = *source;
    }
    if (!is_complete)
        status->advert_source_count = 0;
}

/*
 * Adds a node's advert source addresses of the router's family to the accepted peers. Returns true
 * if the node reported at least one address and all of them fit.
 */
static bool allow_node_source_addresses(struct vrrp_params *params,
                                        const struct peer_status *status)
{
    bool has_reported_source = false, are_all_sources_allowed = true;

    for (size_t i = 0; i < status->advert_source_count; i++) {
        const struct address *source = &status->advert_source_addresses[i];

        if (source->family != params->family)
            continue;
        if (params->peer_count < VRRP_PARAMS_PEERS_MAX &&
            !address_find(params->peers, params->peer_count, source))
            params->peers[params->peer_count++] = *source;
        has_reported_source = true;
        are_all_sources_allowed &= address_find(params->peers, params->peer_count, source) != NULL;
    }
    return has_reported_source && are_all_sources_allowed;
}

void advert_sources_update_allowed_peers(const struct world *world, struct vrrp_params *params)
{
    /*
     * An IPv6 node's advert source address changes when the router is switched between multicast
     * and unicast. The nodes do not all reload at the same moment, so always accept the source
     * addresses that each node reports.
     */
    const bool should_add_sources = params->accept_any_source || params->family == AF_INET6;
    bool are_all_sources_known = true;

    for (size_t i = 0; should_add_sources && i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (!node->is_local && !node->settings.is_witness)
            are_all_sources_known &=
                allow_node_source_addresses(params, &node->status) && node->is_reachable;
    }
    params->accept_any_source &= !are_all_sources_known;
}
