/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/net_cache - cache of regha-net's latest reports on each link and on each virtual
 * router's addresses.
 *
 * The regha-net client writes it; routers and groups read it. Memory is allocated only for the
 * first report of each object.
 */
#ifndef VRRP_PROTOCOL_NET_CACHE_H
#define VRRP_PROTOCOL_NET_CACHE_H

#include <stddef.h>

#include "vrrp/net/message.h"
#include "vrrp/params.h"

struct vrrp_net_cache {
    struct net_link *links;
    size_t link_count;
    struct net_status *address_statuses;
    size_t address_status_count;
};

void vrrp_net_cache_fini(struct vrrp_net_cache *cache);

/*
 * Store regha-net's latest report on a link or on a router's addresses. Both functions return 0 or
 * -ENOMEM.
 */
int vrrp_net_cache_store_link(struct vrrp_net_cache *cache, const struct net_link *link);
int vrrp_net_cache_store_address_status(struct vrrp_net_cache *cache,
                                        const struct net_status *status);

/*
 * Discards the address statuses after the connection to regha-net is lost. Links are kept until
 * they are reported again.
 */
void vrrp_net_cache_clear_address_statuses(struct vrrp_net_cache *cache);

/*
 * Return regha-net's latest report on a link or on a router's addresses; NULL if there is no report
 * yet.
 */
const struct net_link *vrrp_net_cache_find_link(const struct vrrp_net_cache *cache,
                                                const char *interface);
const struct net_status *vrrp_net_cache_find_address_status(const struct vrrp_net_cache *cache,
                                                            const struct vrrp_params *params);

/* Whether the link is up and regha-net has added every virtual address of `params`. */
bool vrrp_net_cache_has_all_addresses(const struct vrrp_net_cache *cache,
                                      const struct vrrp_params *params);

/* Whether at least one virtual address of `params` is present on the interface. */
bool vrrp_net_cache_has_any_address(const struct vrrp_net_cache *cache,
                                    const struct vrrp_params *params);

/* Whether regha-net has removed the addresses of `params`, or never had them. */
bool vrrp_net_cache_are_addresses_removed(const struct vrrp_net_cache *cache,
                                          const struct vrrp_params *params);

#endif
