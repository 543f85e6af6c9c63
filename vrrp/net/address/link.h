/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/link - the table of the kernel's interfaces, with each one's announcement rate limits.
 *
 * An interface that was deleted and recreated counts as a different one, because its index differs.
 */
#ifndef VRRP_NET_ADDRESS_LINK_H
#define VRRP_NET_ADDRESS_LINK_H

#include "vrrp/net/address/announce_rate.h"
#include "vrrp/net/address/observer.h"
#include "vrrp/net/address/reconcile.h"

struct net_link_entry {
    struct net_link_info link;
    uint32_t dump_generation; /* Generation of the last netlink dump that contained this link. */
    bool has_ever_had_ipv4;   /* The link has or once had a non-virtual IPv4 address. */
    /* The IPv6 link-local route has been added since the link came up. */
    bool has_link_local_route;
    /* Announcement rate limits; they also apply to regha's macvlan devices on this interface. */
    struct net_announce_rate_limits announce_limits;
};

struct net_links {
    struct net_link_entry *entries;
    size_t count;
    size_t capacity;
    /* Incremented when any link or any non-virtual address changes. */
    uint32_t change_count;
    /*
     * Incremented when an interface that has or had an IPv4 address is removed or renamed, or
     * starts or stops using ARP. The self-fencing rules must then be regenerated.
     */
    uint32_t ipv4_link_change_count;
    uint32_t ipv4_link_count; /* Number of links for which `has_ever_had_ipv4` was ever set. */
};

void net_link_free_table(struct net_links *links);

/*
 * Inserts or replaces a link. Entries may move in memory but keep their order. Returns 1 if
 * addresses must be announced again (the link came up, or its MAC address or IPv6 router status
 * changed), otherwise 0, or -ENOMEM.
 */
int net_link_upsert(struct net_links *links, const struct net_link_info *link,
                    uint32_t dump_generation);
/* Records that the interface has a non-virtual IPv4 address. */
void net_link_mark_has_ipv4(struct net_links *links, uint32_t ifindex);
void net_link_remove(struct net_links *links, uint32_t ifindex);
/* Removes all links that were missing from the netlink dump with this generation. */
void net_link_remove_missing(struct net_links *links, uint32_t dump_generation);

/*
 * Look up a link by name or by interface index; NULL if there is none. The result is valid until
 * the link table changes.
 */
struct net_link_entry *net_link_find(const struct net_links *links, const char *name);
struct net_link_entry *net_link_find_by_index(const struct net_links *links, uint32_t ifindex);

/*
 * Returns the device for a virtual router's addresses: the configured interface or, with a virtual
 * MAC address, the macvlan on it. Returns NULL if the device does not exist yet.
 */
struct net_link_entry *
net_link_find_router_device(const struct net_links *links,
                            const struct net_address_desired_state *desired_state);

/*
 * Builds the interface status that is sent to reghad and regha-vrrp. It includes the first
 * non-virtual address of each family.
 */
struct net_link net_link_build_status(const struct net_links *links, const char *name,
                                      const struct net_reconciler *reconciler);

#endif
