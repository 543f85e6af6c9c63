/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/link - the table of the kernel's interfaces, with each one's announcement rate limits.
 *
 * An interface that was deleted and recreated counts as a different one, because its index differs.
 */
#ifndef VRRP_KERNEL_ADDRESS_LINK_H
#define VRRP_KERNEL_ADDRESS_LINK_H

#include "vrrp/kernel/address/observe.h"
#include "vrrp/kernel/address/pace.h"
#include "vrrp/kernel/address/reconcile.h"

struct kernel_link_entry {
    struct kernel_observe_link link;
    uint32_t dump_generation;  /* Generation of the last full dump that contained it. */
    bool had_ipv4;             /* It has had an IPv4 address of its own. */
    bool has_link_local_route; /* Its route to link-local neighbours was added since it came up. */
    struct kernel_pace_limits limits; /* Shared by our macvlan devices on this interface. */
};

struct kernel_links {
    struct kernel_link_entry *entries;
    size_t count;
    size_t capacity;
    /* Incremented when any link, or any address that is not ours, changes. */
    uint32_t change_count;
    /* Incremented when a link with `had_ipv4` is removed or renamed, or its ARP flag changes. */
    uint32_t generation;
    uint32_t with_ipv4_count; /* Number of links that ever got `had_ipv4`. */
};

void kernel_link_fini(struct kernel_links *links);

/*
 * Inserts or replaces a link. Entries may move in memory but keep their order. Returns 1 if
 * addresses must be announced again (the link came up, or its MAC address or IPv6 router status
 * changed), otherwise 0, or -ENOMEM.
 */
int kernel_link_upsert(struct kernel_links *links, const struct kernel_observe_link *link,
                       uint32_t dump_generation);
/* Records that the interface has an IPv4 address of its own. */
void kernel_link_mark_has_ipv4(struct kernel_links *links, uint32_t ifindex);
void kernel_link_remove(struct kernel_links *links, uint32_t ifindex);
/* Removes all links that were not in this dump. */
void kernel_link_sweep(struct kernel_links *links, uint32_t dump_generation);

/* Both return NULL if there is no such link. The result is valid until the next change. */
struct kernel_link_entry *kernel_link_find(const struct kernel_links *links, const char *name);
struct kernel_link_entry *kernel_link_by_index(const struct kernel_links *links, uint32_t ifindex);

/*
 * Returns the interface for a goal's addresses: the one it names, or its macvlan on that interface.
 * NULL if it does not exist yet.
 */
struct kernel_link_entry *kernel_link_find_for_goal(const struct kernel_links *links,
                                                    const struct kernel_goal *goal);

/*
 * Returns the interface's state for reghad and regha-vrrp, with its first own address of each
 * family.
 */
struct kernel_link kernel_link_describe(const struct kernel_links *links, const char *name,
                                        const struct kernel_reconcile *reconcile);

#endif
