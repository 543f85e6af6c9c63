/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/filter/plan.h"

#include <stdio.h>

#define PROXY_BYPASS_NAME "@proxy" /* No registry can have this name. */

static_assert(NET_FILTER_SOURCES_MAX >=
                  ALLOWED_NETWORKS_MAX + SETTINGS_NODES_MAX + VRRP_PARAMS_ADDRESSES_MAX,
              "only the further addresses of very many nodes can be left out");
static_assert(NET_FILTER_REGISTRIES_MAX > SETTINGS_REGISTRIES_MAX,
              "each can have a list, and the proxy too");
static_assert(NET_FILTER_VIPS_MAX >= VRRP_PARAMS_ADDRESSES_MAX, "all VIPs are filtered");

/* Leaves out the prefix length, which would admit the whole subnet. */
static void admit_host(struct net_filter_desired_state *filter, const struct address *host)
{
    if (host->family != 0 && filter->source_count < NET_FILTER_SOURCES_MAX)
        filter->sources[filter->source_count++] = address_from_bytes(host->family, host->bytes);
}

void filter_plan_begin(const struct settings *settings, const struct settings_registry *registry,
                       const struct vrrp_params *router,
                       struct net_filter_desired_state *ret_filter)
{
    static_assert(sizeof(ret_filter->name) == sizeof(registry->params.name), "the name fits");

    memset(ret_filter, 0, sizeof(*ret_filter));
    snprintf(ret_filter->name, sizeof(ret_filter->name), "%s",
             registry ? registry->params.name : PROXY_BYPASS_NAME);
    for (size_t i = 0; registry && i < registry->allowed_networks.count; i++)
        ret_filter->sources[ret_filter->source_count++] = registry->allowed_networks.networks[i];
    for (size_t i = 0; router && i < router->address_count; i++) {
        ret_filter->vips[ret_filter->vip_count++] = router->addresses[i];
        admit_host(ret_filter, &router->addresses[i]); /* The Active node may send from it. */
    }
    for (size_t i = 0; i < settings->node_count; i++)
        admit_host(ret_filter, &settings->nodes[i].address);
    for (size_t i = 0; i < settings->node_count; i++)
        for (size_t j = 0; j < settings->nodes[i].address_count; j++)
            admit_host(ret_filter, &settings->nodes[i].addresses[j]);
}

/* Skips a covered address, so that heartbeats change the rules only if that is necessary. */
static void admit_reported_host(struct net_filter_desired_state *filter, const struct address *host)
{
    for (size_t i = 0; i < filter->source_count; i++)
        if (address_network_contains(&filter->sources[i], host))
            return;
    if (!address_is_link_local(host)) /* Any host on another link may have the same one. */
        admit_host(filter, host);
}

void filter_plan_admit_peer(struct net_filter_desired_state *filter, const struct peer_status *peer)
{
    for (size_t i = 0; i < peer->advert_source_count; i++)
        admit_reported_host(filter, &peer->advert_source_addresses[i]);
    for (size_t i = 0; i < peer->lb_port_count; i++)
        admit_reported_host(filter, &peer->lb_ports[i].address);
}

static bool has_listener(const struct net_filter_desired_state *filter,
                         const struct net_filter_listener *listener)
{
    for (size_t i = 0; i < filter->listener_count; i++)
        if (filter->listeners[i].port == listener->port &&
            address_is_same(&filter->listeners[i].address, &listener->address))
            return true;
    return false;
}

/* True for 0.0.0.0 and ::, on which Go listens for both families, and for ::ffff:a.b.c.d. */
static bool needs_wildcard(const struct address *address)
{
    static const struct address ipv4 = {AF_INET, 32, {0}}, ipv6 = {AF_INET6, 80, {0}};

    return address_network_contains(&ipv4, address) || address_network_contains(&ipv6, address);
}

void filter_plan_add_listener(struct net_filter_desired_state *filter,
                              struct net_filter_listener listener)
{
    if (listener.port == 0 || address_is_loopback(&listener.address))
        return;
    if (needs_wildcard(&listener.address))
        listener.address = (struct address){0};
    if (!has_listener(filter, &listener) && filter->listener_count < NET_FILTER_LISTENERS_MAX)
        filter->listeners[filter->listener_count++] = listener;
}

static struct net_filter_desired_state *find_filter(struct net_filter_list *list, const char *name)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->items[i].name, name) == 0)
            return &list->items[i];
    return NULL;
}

static bool is_configured(const struct settings *settings, const char *name)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (strcmp(settings->registries[i].params.name, name) == 0)
            return true;
    return false;
}

void filter_plan_retain(struct net_filter_list *list, const struct net_filter_list *former,
                        const struct settings *settings)
{
    for (size_t i = 0; i < former->count; i++) {
        const struct net_filter_desired_state *old = &former->items[i];
        struct net_filter_desired_state *filter = find_filter(list, old->name);

        for (size_t j = 0; filter && j < old->listener_count; j++)
            filter_plan_add_listener(filter, old->listeners[j]);
        if (!is_configured(settings, old->name) && list->count < NET_FILTER_REGISTRIES_MAX)
            list->items[list->count++] = *old;
    }
}

bool filter_plan_has_port(const struct net_filter_list *list, uint16_t port)
{
    const struct net_filter_listener wildcard = {.port = port};

    for (size_t i = 0; i < list->count; i++)
        if (has_listener(&list->items[i], &wildcard))
            return true;
    return false;
}

static bool is_filter_equal(const struct net_filter_desired_state *a,
                            const struct net_filter_desired_state *b)
{
    for (size_t i = 0; i < a->listener_count; i++)
        if (!has_listener(b, &a->listeners[i]))
            return false;
    return strcmp(a->name, b->name) == 0 && a->listener_count == b->listener_count &&
           a->source_count == b->source_count && a->vip_count == b->vip_count &&
           memcmp(a->sources, b->sources, a->source_count * sizeof(a->sources[0])) == 0 &&
           memcmp(a->vips, b->vips, a->vip_count * sizeof(a->vips[0])) == 0;
}

bool filter_plan_is_equal(const struct net_filter_list *a, const struct net_filter_list *b)
{
    if (a->count != b->count)
        return false;
    for (size_t i = 0; i < a->count; i++)
        if (!is_filter_equal(&a->items[i], &b->items[i]))
            return false;
    return true;
}
