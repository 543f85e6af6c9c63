/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/validation.h"

#define HEARTBEAT_INTERVAL_MIN_NS (10 * NS_PER_MS)

static const char *find_version_error(const struct vrrp_params *params)
{
    if (params->family != AF_INET && params->family != AF_INET6)
        return "it is of no family that is known";
    if (params->version != 3 && (params->version != 2 || params->family != AF_INET))
        return "only version 3, and over IPv4 version 2, are spoken";
    if (params->version == 2 && params->advert_interval_ns % NS_PER_S != 0)
        return "its advert interval is no whole seconds, as version 2 has it";
    if (params->password_bytes > 0 && params->version != 2)
        return "it has a password, which only version 2 knows";
    return NULL;
}

const char *vrrp_validation_check_router_config(const struct vrrp_desired_state *desired_state)
{
    const struct vrrp_params *params = &desired_state->params;

    if (params->name[0] == '\0' || params->interface[0] == '\0' || params->vrid == 0)
        return "it has no name, interface or VRID";
    if (find_version_error(params))
        return find_version_error(params);
    if (params->priority == 0 || desired_state->priority == 0)
        return "its priority is 0, which means resigning";
    if (params->advert_interval_ns < VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS)
        return "its advert interval is below 10 ms";
    if (params->address_count == 0)
        return "it has no address";
    if (params->transport == VRRP_TRANSPORT_UNICAST && params->peer_count == 0 &&
        params->foreign_router_count == 0)
        return "it is unicast and has no peers";
    for (size_t i = 0; i < params->address_count; i++)
        if (params->addresses[i].family != params->family)
            return "one of its addresses is of another family";
    if (params->family == AF_INET6 && !address_is_link_local(&params->addresses[0]))
        return "its first address is not link-local";
    return NULL;
}

const char *
vrrp_validation_check_heartbeat_config(const struct vrrp_cluster_desired_state *desired_state)
{
    if (desired_state->self_index >= desired_state->node_count)
        return "this node is none of the nodes";
    if (desired_state->key_count == 0)
        return "it has no key";
    if (desired_state->port == 0)
        return "its port is 0";
    if (desired_state->heartbeat_interval_ns < HEARTBEAT_INTERVAL_MIN_NS)
        return "its heartbeat is below 10 ms";
    for (size_t i = 0; i < desired_state->node_count; i++)
        if (desired_state->nodes[i].address.family != AF_INET &&
            desired_state->nodes[i].address.family != AF_INET6)
            return "one of its nodes has no address";
    return NULL;
}
