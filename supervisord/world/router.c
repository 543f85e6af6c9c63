/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/router.h"

#include <stdio.h>

#define REASON_TEXT_BYTES 128

static const char *describe_source_family(const struct world_router *router)
{
    return router->settings.params.family == AF_INET6 ? "link-local IPv6" : "IPv4";
}

const char *world_router_interface_issue(const struct world_router *router,
                                         char text[REASON_TEXT_BYTES])
{
    const struct vrrp_params *params = &router->settings.params;
    const struct net_link *link = &router->link;
    const struct address *address = params->family == AF_INET6 ? &link->ipv6 : &link->ipv4;
    char source[ADDRESS_TEXT_BYTES];

    if (link->interface[0] == '\0')
        return NULL;
    if (link->ifindex == 0)
        snprintf(text, REASON_TEXT_BYTES, "interface %s does not exist", link->interface);
    else if (!link->is_up)
        snprintf(text, REASON_TEXT_BYTES, "%s is down or has no carrier", link->interface);
    else if (params->source.family != 0 && router->status.source.family == 0)
        snprintf(text, REASON_TEXT_BYTES, "%s does not have the VRRP source address %s",
                 link->interface, address_format_host(&params->source, source));
    else if (address->family == 0)
        snprintf(text, REASON_TEXT_BYTES, "%s has no %s address to use as the VRRP source address",
                 link->interface, describe_source_family(router));
    /* This host is no longer a configured node, and regha-vrrp still reports the former source. */
    else if (params->source.family == 0 && router->status.source.family != 0 &&
             router->status.state == VRRP_INITIALIZE &&
             !address_is_same(&router->status.source, address))
        snprintf(text, REASON_TEXT_BYTES, "%s no longer has the VRRP source address %s",
                 link->interface, address_format_host(&router->status.source, source));
    else
        return NULL;
    return text;
}

const char *world_router_ineligible_reason(const struct world_router *router,
                                           char text[REASON_TEXT_BYTES])
{
    if (router->has_vrrp_status && router->status.state == VRRP_INITIALIZE &&
        world_router_interface_issue(router, text))
        return text;
    return router->ineligible_reason;
}

bool world_router_can_serve(const struct world_router *router)
{
    return router->is_eligible && router->has_vrrp_status &&
           router->status.is_regha_net_connected && router->status.state != VRRP_INITIALIZE;
}
