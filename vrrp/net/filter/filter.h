/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * filter/filter - keeps the rules of allowed_networks in the kernel, in two identical tables.
 *
 * The *plain* table outlives every process, but a reload of the firewall can flush it. The *owned*
 * table has `flags owner`: no other program can remove it, and it lasts until the last descriptor of
 * its netlink socket is closed. reghad and systemd each hold one, so it outlives regha-net too.
 *
 * An owned table is never changed. Its successor has another name and socket, and both apply until
 * the holders have closed the former socket.
 */
#ifndef VRRP_NET_FILTER_FILTER_H
#define VRRP_NET_FILTER_FILTER_H

#include "base/loop.h"
#include "vrrp/net/message.h"

struct net_filter {
    struct loop *loop;
    struct net_filter_list list;
    struct net_nft *plain, *owned; /* Each may be NULL. */
    char owned_table[40];
    struct loop_timer store_timer;
    struct loop_timer repair_timer;
};

void net_filter_init(struct net_filter *filter, struct loop *loop);
void net_filter_fini(struct net_filter *filter); /* Leaves the tables installed. */

/* Installs the rules, or removes them if the list is empty. Returns 0 or a negative errno. */
int net_filter_set(struct net_filter *filter, const struct net_filter_list *list,
                   struct monotime now);

/* Returns the owned table's socket, which the filter keeps, or -1 if there is no such table. */
int net_filter_get_owner_fd(const struct net_filter *filter);

/* Removes the table that has no owner. Call this only after regha has stopped. */
int net_filter_remove_leftover(struct err *err);

#endif
