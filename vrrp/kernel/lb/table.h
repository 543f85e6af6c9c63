/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/table - keeps one load-balancing nftables table installed.
 *
 * An Active node without the rules would immediately reset the connections of all other nodes. Each
 * address family therefore has two tables with the same rules:
 * - The process-owned table (`flags owner`) survives `nft flush ruleset`.
 * - The persistent table survives this process, and its rules expire unless they are renewed.
 *
 * A third, optional table only speeds up the Active node.
 *
 * A change of membership replaces only set elements, without libnftables. Any other update replaces
 * the rules in one transaction and keeps hooks, sets and counters.
 */
#ifndef VRRP_KERNEL_LB_TABLE_H
#define VRRP_KERNEL_LB_TABLE_H

#include "vrrp/kernel/lb/rules.h"
#include "vrrp/kernel/netlink/nft.h"
#include "vrrp/kernel/netlink/nft_query.h"

struct kernel_lb_table {
    /* The caller initializes `rules`, `loop`, `query_socket`, `on_table_lost` and `owner`. */
    struct kernel_lb_rules_params rules;
    struct loop *loop;
    struct nl_sock *query_socket;
    /* Called when the table must be reinstalled. */
    void (*on_table_lost)(void *owner, struct monotime now);
    void *owner;

    struct kernel_nft *nft;  /* NULL if this process has no table. */
    uint64_t installed_hash; /* kernel_lb_rules_hash() of the installed rules; 0 if none. */
    /* Per port, the kernel_lb_membership_hash() of the installed elements. */
    uint64_t membership_hashes[KERNEL_LB_PORTS_MAX];
    struct monotime retry_at; /* After a rejection, the earliest time to retry. */
    int64_t retry_delay_ns;
};

/*
 * Updates the table to match `rules`. If no port is load-balanced, the table is removed, even if a
 * previous regha-net created it. Returns whether rules were loaded, which takes milliseconds.
 */
bool kernel_lb_table_update(struct kernel_lb_table *table, struct monotime now);

/*
 * Updates only the membership. Returns false if that is not enough to match `rules`, so that
 * kernel_lb_table_update() is needed.
 */
bool kernel_lb_table_update_membership(struct kernel_lb_table *table);

/*
 * Extends the validity of the rules, including those of a previous regha-net. If that fails, the
 * next kernel_lb_table_update() reinstalls the rules.
 */
void kernel_lb_table_renew_lifetime(struct kernel_lb_table *table);

/*
 * Closes the nftables handle. The kernel then deletes the table if it has `flags owner`; other
 * tables stay.
 */
void kernel_lb_table_close(struct kernel_lb_table *table);

/* Returns the identifier for querying one of the table's nftables sets or counters. */
struct kernel_nft_object_id kernel_lb_table_object_id(const struct kernel_lb_table *table,
                                                      const char *name);

#endif
