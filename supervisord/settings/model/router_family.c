/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/model/router_family.h"

const uint8_t router_address_families[ROUTER_FAMILY_COUNT] = {AF_INET, AF_INET6};

bool router_family_is_vip(const struct settings *settings, const struct address *address)
{
    for (size_t i = 0; i < settings->router_count; i++)
        if (address_find(settings->routers[i].params.addresses,
                         settings->routers[i].params.address_count, address))
            return true;
    return false;
}

size_t router_family_count_addresses(const struct vrrp_params *params, uint8_t family)
{
    size_t count = 0;

    for (size_t i = 0; i < params->address_count; i++)
        count += params->addresses[i].family == family;
    return count;
}

const int *router_family_get_node_priority(const struct settings_router *router,
                                           const struct settings_node *node)
{
    for (size_t i = 0; i < router->priority_count; i++)
        if (strcmp(router->priorities[i].node, node->name) == 0)
            return &router->priorities[i].priority;
    return &node->priority;
}

/* IPv6 multicast adverts are sent from the link-local address (RFC 9568 section 5.1.2.1). */
static bool is_usable_advert_source(const struct address *address, uint8_t family,
                                    uint8_t transport)
{
    return address->family == family && (family == AF_INET || transport == VRRP_TRANSPORT_UNICAST ||
                                         address_is_link_local(address));
}

struct address router_family_find_node_address(const struct settings_node *node, uint8_t family,
                                               uint8_t transport)
{
    if (is_usable_advert_source(&node->link_local, family, transport))
        return node->link_local;
    if (is_usable_advert_source(&node->address, family, transport))
        return node->address;
    for (size_t i = 0; i < node->address_count; i++)
        if (is_usable_advert_source(&node->addresses[i], family, transport))
            return node->addresses[i];
    return (struct address){0};
}

bool router_family_is_node_address(const struct settings *settings, const struct address *address)
{
    for (size_t i = 0; i < settings->node_count; i++)
        if (address_is_same(&settings->nodes[i].address, address))
            return true;
    return false;
}

bool router_family_node_has_address(const struct settings_node *node, const struct address *address)
{
    return address->family != 0 && (address_is_same(&node->address, address) ||
                                    address_is_same(&node->link_local, address) ||
                                    address_find(node->addresses, node->address_count, address));
}

/*
 * Returns the node's address in `network` or on the virtual router's interface, or NULL if it is
 * unknown.
 */
static const struct settings_node_address_info *
find_address_in_network(const struct settings_node *node, const struct vrrp_params *params,
                        const char *network)
{
    for (size_t i = 0; i < node->address_info_count; i++) {
        const struct settings_node_address_info *entry = &node->address_infos[i];
        if (is_usable_advert_source(&entry->address, params->family, params->transport) &&
            (strcmp(entry->network_interface, network) == 0 ||
             strcmp(entry->interface, params->interface) == 0))
            return entry;
    }
    return NULL;
}

static const struct settings_node_address_info *
find_own_source_address(const struct settings *settings, const struct vrrp_params *params)
{
    const struct settings_node *node = settings_get_local_node(settings);

    return node ? find_address_in_network(node, params, params->interface) : NULL;
}

/*
 * Sets the source address and the peer addresses in `params`. Returns true if all of them are
 * known.
 */
static bool fill_source_and_peer_addresses(const struct settings *settings,
                                           struct vrrp_params *params)
{
    const struct settings_node_address_info *own_address_info =
        find_own_source_address(settings, params);
    bool are_all_known = own_address_info || settings->node_count < 2;

    params->source = own_address_info ? own_address_info->address : (struct address){0};
    params->peer_count = 0;
    for (size_t i = 0; own_address_info && i < settings->node_count; i++) {
        const struct settings_node *node = &settings->nodes[i];
        const struct settings_node_address_info *entry =
            find_address_in_network(node, params, own_address_info->network_interface);
        if ((int)i == settings->self_index)
            continue;
        if (entry && params->peer_count < VRRP_PARAMS_PEERS_MAX)
            params->peers[params->peer_count++] = entry->address;
        are_all_known &= entry || node->is_witness;
    }
    return are_all_known;
}

/*
 * For each node whose address in this network is unknown, adds any usable address of that node as a
 * peer.
 */
static void add_fallback_peers(const struct settings *settings, struct vrrp_params *params)
{
    const struct settings_node_address_info *own_address_info =
        find_own_source_address(settings, params);

    for (size_t i = 0; i < settings->node_count; i++) {
        if (own_address_info && find_address_in_network(&settings->nodes[i], params,
                                                        own_address_info->network_interface))
            continue;
        const struct address address =
            router_family_find_node_address(&settings->nodes[i], params->family, params->transport);
        if ((int)i != settings->self_index && address.family != 0 &&
            params->peer_count < VRRP_PARAMS_PEERS_MAX)
            params->peers[params->peer_count++] = address;
    }
}

/*
 * Returns fe80::200:5eff:fe00:2XX, formed from the virtual MAC address 00-00-5E-00-02-XX (RFC 9568
 * section 7.4).
 */
static struct address make_virtual_link_local(uint8_t vrid)
{
    return (struct address){
        AF_INET6, 128, {0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0x02, 0, 0x5e, 0xff, 0xfe, 0, 0x02, vrid}};
}

static void copy_addresses_of_family(const struct vrrp_params *configured_params,
                                     struct vrrp_params *params)
{
    params->address_count = params->foreign_router_count = 0;
    memset(params->addresses, 0, sizeof(params->addresses));
    memset(params->foreign_routers, 0, sizeof(params->foreign_routers));
    for (size_t i = 0; i < configured_params->address_count; i++) {
        const struct address *address = &configured_params->addresses[i];
        if (address->family != params->family)
            continue;
        if (params->address_count == 0 && params->family == AF_INET6 &&
            !address_is_link_local(address))
            params->addresses[params->address_count++] = make_virtual_link_local(params->vrid);
        if (params->address_count < VRRP_PARAMS_ADDRESSES_MAX)
            params->addresses[params->address_count++] = *address;
    }
    for (size_t i = 0; i < configured_params->foreign_router_count; i++)
        if (configured_params->foreign_routers[i].family == params->family)
            params->foreign_routers[params->foreign_router_count++] =
                configured_params->foreign_routers[i];
}

bool router_family_peers_are_known(const struct settings *settings,
                                   const struct settings_router *router, uint8_t family)
{
    struct vrrp_params params = router->params;

    params.family = family;
    return fill_source_and_peer_addresses(settings, &params);
}

bool router_family_build_vrrp_instance(const struct settings *settings,
                                       const struct settings_router *router, uint8_t family,
                                       struct settings_router *ret_router)
{
    if (router_family_count_addresses(&router->params, family) == 0)
        return false;
    *ret_router = *router;
    ret_router->params.family = family;
    copy_addresses_of_family(&router->params, &ret_router->params);
    ret_router->params.accept_any_source =
        !fill_source_and_peer_addresses(settings, &ret_router->params);
    if (ret_router->params.accept_any_source)
        add_fallback_peers(settings, &ret_router->params);
    return true;
}
