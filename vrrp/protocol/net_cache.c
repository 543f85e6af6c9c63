/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/net_cache.h"

#include <errno.h>
#include <stdlib.h>

void vrrp_net_cache_fini(struct vrrp_net_cache *cache)
{
    free(cache->links);
    free(cache->address_statuses);
    *cache = (struct vrrp_net_cache){0};
}

static bool is_same_router(const struct net_status *status, const char *interface, uint8_t vrid,
                           uint8_t family)
{
    return status->vrid == vrid && status->family == family &&
           strcmp(status->interface, interface) == 0;
}

int vrrp_net_cache_store_link(struct vrrp_net_cache *cache, const struct net_link *link)
{
    for (size_t i = 0; i < cache->link_count; i++)
        if (strcmp(cache->links[i].interface, link->interface) == 0) {
            cache->links[i] = *link;
            return 0;
        }
    struct net_link *links = reallocarray(cache->links, cache->link_count + 1, sizeof(*links));
    if (!links)
        return -ENOMEM;
    cache->links = links;
    cache->links[cache->link_count++] = *link;
    return 0;
}

int vrrp_net_cache_store_address_status(struct vrrp_net_cache *cache,
                                        const struct net_status *status)
{
    for (size_t i = 0; i < cache->address_status_count; i++)
        if (is_same_router(&cache->address_statuses[i], status->interface, status->vrid,
                           status->family)) {
            cache->address_statuses[i] = *status;
            return 0;
        }
    struct net_status *address_statuses = reallocarray(
        cache->address_statuses, cache->address_status_count + 1, sizeof(*address_statuses));
    if (!address_statuses)
        return -ENOMEM;
    cache->address_statuses = address_statuses;
    cache->address_statuses[cache->address_status_count++] = *status;
    return 0;
}

void vrrp_net_cache_clear_address_statuses(struct vrrp_net_cache *cache)
{
    cache->address_status_count = 0;
}

const struct net_link *vrrp_net_cache_find_link(const struct vrrp_net_cache *cache,
                                                const char *interface)
{
    for (size_t i = 0; i < cache->link_count; i++)
        if (strcmp(cache->links[i].interface, interface) == 0)
            return &cache->links[i];
    return NULL;
}

const struct net_status *vrrp_net_cache_find_address_status(const struct vrrp_net_cache *cache,
                                                            const struct vrrp_params *params)
{
    for (size_t i = 0; i < cache->address_status_count; i++)
        if (is_same_router(&cache->address_statuses[i], params->interface, params->vrid,
                           params->family))
            return &cache->address_statuses[i];
    return NULL;
}

static bool is_address_present(const struct net_status *status, const struct address *address)
{
    for (size_t i = 0; i < status->address_count; i++)
        if (address_is_same(&status->addresses[i], address))
            return status->is_address_present[i];
    return false;
}

bool vrrp_net_cache_has_all_addresses(const struct vrrp_net_cache *cache,
                                      const struct vrrp_params *params)
{
    const struct net_link *link = vrrp_net_cache_find_link(cache, params->interface);
    const struct net_status *status = vrrp_net_cache_find_address_status(cache, params);

    if (!link || !link->is_up || !status || !status->should_own_addresses)
        return false;
    for (size_t i = 0; i < params->address_count; i++)
        if (!is_address_present(status, &params->addresses[i]))
            return false;
    return true;
}

bool vrrp_net_cache_has_any_address(const struct vrrp_net_cache *cache,
                                    const struct vrrp_params *params)
{
    const struct net_status *status = vrrp_net_cache_find_address_status(cache, params);

    for (size_t i = 0; status && i < params->address_count; i++)
        if (is_address_present(status, &params->addresses[i]))
            return true;
    return false;
}

bool vrrp_net_cache_are_addresses_removed(const struct vrrp_net_cache *cache,
                                          const struct vrrp_params *params)
{
    const struct net_status *status = vrrp_net_cache_find_address_status(cache, params);

    return !status || (!status->should_own_addresses && status->is_converged);
}
