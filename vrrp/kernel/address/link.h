/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * link - the interfaces that the kernel has, and how many announcements each may still send.
 *
 * An interface that was deleted and made again is another one: its index differs.
 */
#ifndef VRRP_KERNEL_ADDRESS_LINK_H
#define VRRP_KERNEL_ADDRESS_LINK_H

#include "vrrp/kernel/address/observe.h"
#include "vrrp/kernel/address/pace.h"
#include "vrrp/kernel/address/reconcile.h"

struct kernel_link_entry {
    struct kernel_observe_link link;
    uint32_t dump_generation;  /* the last full list that had it */
    bool had_ipv4;             /* it has had an IPv4 address of its own */
    bool has_link_local_route; /* it has had its route to link-local neighbours since it went up */
    struct kernel_pace_limits limits; /* shared by our devices on top of it */
};

struct kernel_links {
    struct kernel_link_entry *entries;
    size_t count;
    size_t capacity;
    uint32_t change_count;    /* how often any changed, or an address that is not ours */
    uint32_t generation;      /* changes when a numbered one goes or gets another name */
    uint32_t with_ipv4_count; /* how many ever were */
};

void kernel_link_fini(struct kernel_links *links);

/*
 * Insert or replace. Entries move, their order stays. Returns 1 if neighbours need announcements again: it
 * came up, has another MAC address, or began or ceased to be an IPv6 router. Else 0, or -ENOMEM.
 */
int kernel_link_put(struct kernel_links *links, const struct kernel_observe_link *link,
                    uint32_t dump_generation);
/* The interface has an IPv4 address of its own. */
void kernel_link_mark_has_ipv4(struct kernel_links *links, uint32_t ifindex);
void kernel_link_remove(struct kernel_links *links, uint32_t ifindex);
/* Remove all that this full list did not have. */
void kernel_link_sweep(struct kernel_links *links, uint32_t dump_generation);

/* NULL: there is none. Valid until the next change. */
struct kernel_link_entry *kernel_link_find(const struct kernel_links *links, const char *name);
struct kernel_link_entry *kernel_link_by_index(const struct kernel_links *links, uint32_t ifindex);

/* The interface of a goal's addresses: the one it names, or its macvlan there. NULL: there is none yet. */
struct kernel_link_entry *kernel_link_of_goal(const struct kernel_links *links,
                                              const struct kernel_goal *goal);

/* The state of this interface for reghad and regha-vrrp, with the first address of its own per family. */
struct kernel_link kernel_link_describe(const struct kernel_links *links, const char *name,
                                        const struct kernel_reconcile *reconcile);

#endif
