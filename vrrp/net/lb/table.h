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
#ifndef VRRP_NET_LB_TABLE_H
#define VRRP_NET_LB_TABLE_H

#include "vrrp/net/lb/rules.h"
#include "vrrp/net/netlink/nft.h"
#include "vrrp/net/netlink/nft_query.h"

struct net_lb_table {
    /* The caller initializes `rules`, `loop`, `query_socket`, `on_table_lost` and `owner`. */
    struct net_lb_rules_params rules;
    struct loop *loop;
    struct nl_sock *query_socket;
    /* Called when the table must be reinstalled. */
    void (*on_table_lost)(void *owner, struct monotime now);
    void *owner;

    struct net_nft *nft;     /* NULL if this process has no table. */
    uint64_t installed_hash; /* net_lb_rules_hash() of the installed rules; 0 if none. */
    /* Per port, the net_lb_membership_hash() of the installed elements. */
    uint64_t membership_hashes[NET_LB_PORTS_MAX];
    struct monotime retry_at; /* After a rejection, the earliest time to retry. */
    int64_t retry_delay_ns;
};

/*
 * Updates the table to match `rules`. If no port is load-balanced, the table is removed, even if a
 * previous regha-net created it. Returns whether rules were loaded, which takes milliseconds.
 */
bool net_lb_table_update(struct net_lb_table *table, struct monotime now);

/*
 * Updates only the membership. Returns false if that is not enough to match `rules`, so that
 * net_lb_table_update() is needed.
 */
bool net_lb_table_update_membership(struct net_lb_table *table);

/*
 * Extends the validity of the rules, including those of a previous regha-net. If that fails, the
 * next net_lb_table_update() reinstalls the rules.
 */
void net_lb_table_renew_lifetime(struct net_lb_table *table);

/*
 * Closes the nftables handle. The kernel then deletes the table if it has `flags owner`; other
 * tables stay.
 */
void net_lb_table_close(struct net_lb_table *table);

/* Returns the identifier for querying one of the table's nftables sets or counters. */
struct net_nft_object_id net_lb_table_object_id(const struct net_lb_table *table, const char *name);

#endif
