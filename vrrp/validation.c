/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/validation.h"

#define HEARTBEAT_INTERVAL_MIN_NS (10 * NS_PER_MS)

static const char *find_version_error(const struct vrrp_params *params)
{
    if (params->family != AF_INET && params->family != AF_INET6)
        return "unknown address family";
    if (params->version != 3 && (params->version != 2 || params->family != AF_INET))
        return "the VRRP version must be 3, or 2 with IPv4";
    if (params->version == 2 && params->advert_interval_ns % NS_PER_S != 0)
        return "VRRP version 2 needs an advertisement interval in whole seconds";
    if (params->password_bytes > 0 && params->version != 2)
        return "only VRRP version 2 supports a password";
    return NULL;
}

const char *vrrp_validation_check_router_config(const struct vrrp_desired_state *desired_state)
{
    const struct vrrp_params *params = &desired_state->params;

    if (params->name[0] == '\0' || params->interface[0] == '\0' || params->vrid == 0)
        return "the name, interface or VRID is missing";
    if (find_version_error(params))
        return find_version_error(params);
    if (params->priority == 0 || desired_state->priority == 0)
        return "priority 0 is reserved for resigning";
    if (params->advert_interval_ns < VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS)
        return "the advertisement interval must be at least 10 ms";
    if (params->address_count == 0)
        return "the virtual router has no VIP";
    if (params->transport == VRRP_TRANSPORT_UNICAST && params->peer_count == 0 &&
        params->foreign_router_count == 0)
        return "unicast needs at least one peer";
    for (size_t i = 0; i < params->address_count; i++)
        if (params->addresses[i].family != params->family)
            return "a VIP has the wrong address family";
    if (params->family == AF_INET6 && !address_is_link_local(&params->addresses[0]))
        return "the first IPv6 address must be link-local";
    return NULL;
}

const char *
vrrp_validation_check_heartbeat_config(const struct vrrp_cluster_desired_state *desired_state)
{
    if (desired_state->self_index >= desired_state->node_count)
        return "this node is not in the list of nodes";
    if (desired_state->key_count == 0)
        return "the cluster key is missing";
    if (desired_state->port == 0)
        return "the cluster port must not be 0";
    if (desired_state->heartbeat_interval_ns < HEARTBEAT_INTERVAL_MIN_NS)
        return "the heartbeat interval must be at least 10 ms";
    for (size_t i = 0; i < desired_state->node_count; i++)
        if (desired_state->nodes[i].address.family != AF_INET &&
            desired_state->nodes[i].address.family != AF_INET6)
            return "a node has no address";
    return NULL;
}
