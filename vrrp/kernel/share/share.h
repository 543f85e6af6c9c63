/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share - ports of virtual routers that every node serves: the kernel's side.
 *
 * The holder of an address hands each connection to a node, and that one answers the client itself.
 * All nodes have the same rules at all times, so a move of the address changes nothing here. reghad says
 * which nodes serve (supervisord/policy/share.h); its last goals stay in force while it is away.
 *
 *     share_rules    the way of a packet, as text for nft
 *     share_table    keeps that text in force, twice
 *     share_routes   makes the address local for those packets only
 *     share_clients  asks the clients of a node that died where they are
 *     vrrp/ring      in regha-vrrp: tests the way to each node, and ends connections that no node has
 *
 * New goals, a table that another program removed, and a timer each second all lead to work(): find each
 * goal's interface and address, put routes and tables, read the counters, report.
 */
#ifndef VRRP_KERNEL_SHARE_SHARE_H
#define VRRP_KERNEL_SHARE_SHARE_H

#include <sys/types.h>

#include "base/loop.h"
#include "vrrp/kernel/address/state.h"

struct kernel_share;

struct kernel_share_params {
    struct kernel_state *state; /* `shared` is written here */
    uid_t prober_user;          /* reghad's user */
    void *owner;
    void (*report)(void *owner, const struct kernel_share_status *status);
};

/* Needs CAP_NET_RAW. */
int kernel_share_open(struct loop *loop, const struct kernel_share_params *params,
                      struct kernel_share **ret_share, struct err *err);
void kernel_share_close(struct kernel_share *share); /* NULL is fine */

/* All goals. Without any nothing is left in the kernel. */
void kernel_share_set_goals(struct kernel_share *share, const struct kernel_share_goals *goals,
                            struct monotime now);

#endif
