/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rules - the guard's table as text for nft.
 *
 * Each interface has an egress chain, and each VRID a set of the interfaces on which it has advertised
 * lately. Adverts with the mark of regha-vrrp add to the set. IPv4 and IPv6 packets of this host with a
 * virtual address as source, and ARP packets and Neighbor Advertisements that name one, are dropped
 * unless the interface is in the set. ARP requests, too: the next request of a frozen host would draw
 * the address back. Forwarded packets pass where the address is not local, as on a Backup that forwards
 * for its containers. By another interface than the virtual router's only ARP is checked. Answers from
 * a shared port pass on every node (share_rules).
 *
 * Source: nft(8); what nft 1.0.6 cannot do is noted at the rules.
 */
#ifndef VRRP_KERNEL_GUARD_RULES_H
#define VRRP_KERNEL_GUARD_RULES_H

#include "vrrp/kernel/address/link.h"
#include "vrrp/kernel/address/wanted.h"
#include "vrrp/kernel/netlink/nft_elements.h"

#define KERNEL_GUARD_RULES_TABLE "regha"

/*
 * The rules apply for so long after the last renewal: longer than an address can live when regha is
 * gone for good (KERNEL_RECONCILE_GUARDED_VALID_S, an eighth of it, and a renewal), or the host would
 * answer for it again at the end. It is stretched as that lifetime is.
 */
#define KERNEL_GUARD_RULES_VALID_S    14
#define KERNEL_GUARD_RULES_REFRESH_NS (3 * NS_PER_S)

/* The table for these goals, in place of any former one. NULL: no memory; "": nothing to guard. */
char *kernel_guard_rules_table(const struct kernel_wanted *wanted,
                               const struct kernel_links *links);

/* The set of the interfaces on which this VRID has advertised lately. */
#define KERNEL_GUARD_RULES_NAME_BYTES 16
const char *kernel_guard_rules_alive_set(const struct kernel_goal *goal,
                                         char name[KERNEL_GUARD_RULES_NAME_BYTES]);

/*
 * The set of the interfaces by which adverts have left lately whose mark another rule took away. They
 * count all the same.
 */
#define KERNEL_GUARD_RULES_UNMARKED "unmarked"

/* For how long after an advert the addresses may be used. */
int64_t kernel_guard_rules_timeout_ms(const struct kernel_goal *goal);

struct kernel_guard_rules_grace_source {
    void *owner;
    /* For how many ms more they may be on this interface without another advert; 0: not at all. */
    int64_t (*left_ms)(void *owner, const struct kernel_goal *goal, uint32_t ifindex);
};

/*
 * The elements that go into a new table in the same transaction, for each virtual router that holds its
 * addresses and has advertised lately.
 */
char *kernel_guard_rules_grace(const struct kernel_wanted *wanted, const struct kernel_links *links,
                               const struct kernel_guard_rules_grace_source *source);

/* The rules apply on. */
char *kernel_guard_rules_refresh(const struct kernel_wanted *wanted,
                                 const struct kernel_links *links);

/* The same as elements of this set, with room for one for each link. Returns how many. */
#define KERNEL_GUARD_RULES_GUARDING "guarding"
size_t kernel_guard_rules_refresh_elements(const struct kernel_wanted *wanted,
                                           const struct kernel_links *links,
                                           struct kernel_nft_element *elements);

/* Removes the table, whether or not it is there. */
const char *kernel_guard_rules_removal(void);

/* Whether the interface is there, and has a name that nft can read. */
bool kernel_guard_rules_covers(const struct kernel_links *links, const struct kernel_goal *goal);

#endif
