/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share_table - keeps one table of share_rules in force.
 *
 * Each family has two with the same rules, for a holder without them would reset the connections of all
 * other nodes at once. The owned one outlives `nft flush ruleset`, the other one this process; its rules
 * end by themselves unless they are renewed. A change replaces the rules in one transaction, and leaves
 * hooks, sets and counters. A third table only makes the holder faster, and may be missing.
 */
#ifndef VRRP_KERNEL_SHARE_TABLE_H
#define VRRP_KERNEL_SHARE_TABLE_H

#include "vrrp/kernel/netlink/nft.h"
#include "vrrp/kernel/netlink/nft_query.h"
#include "vrrp/kernel/share/rules.h"

struct kernel_share_table {
    /* Set by the owner. */
    struct kernel_share_rules rules;
    struct loop *loop;
    struct nl_sock *queries;
    void (*lost)(void *owner, struct monotime now); /* it is to be put again */
    void *owner;

    struct kernel_nft *nft;   /* NULL: no table of this process */
    char *text;               /* in force; NULL: none */
    struct monotime retry_at; /* after a refusal: not before */
    int64_t retry_ns;
};

/* Make the table what `rules` say now; without anything to share it is removed, whoever made it. */
void kernel_share_table_update(struct kernel_share_table *table, struct monotime now);

/* The rules apply on, also those of a former regha-net. After a failure the next put() makes them anew. */
void kernel_share_table_renew(struct kernel_share_table *table);

/* Only an owned table goes with this. */
void kernel_share_table_close(struct kernel_share_table *table);

/* How a query names a set or a counter of it. */
struct kernel_nft_query_object kernel_share_table_object(const struct kernel_share_table *table,
                                                         const char *name);

#endif
