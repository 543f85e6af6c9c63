/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share/share - the kernel side of shared ports, which are load-balanced across all nodes.
 *
 * The Active node forwards each connection to a node, which replies to the client directly (direct
 * server return). All nodes always have the same rules, so a failover changes nothing here. reghad
 * decides which nodes serve (supervisord/policy/share.h); its last goals stay in effect while it is
 * not running.
 *
 *     share/rules    generates the nft rules that define a packet's path
 *     share/table    keeps those rules installed, in two copies
 *     share_routes   makes the address local for those packets only
 *     share_clients  challenges the clients of a node that died
 *     vrrp/share/ring      in regha-vrrp: tests the path to each node and terminates orphans
 *
 * New goals, a table that another program removed, and a one-second timer all lead to run_pass().
 * It resolves each goal's interface and address, installs routes and tables, reads the counters and
 * reports.
 */
#ifndef VRRP_KERNEL_SHARE_SHARE_H
#define VRRP_KERNEL_SHARE_SHARE_H

#include <sys/types.h>

#include "base/loop.h"
#include "vrrp/kernel/address/state.h"

struct kernel_share;

struct kernel_share_params {
    struct kernel_state *state; /* This module writes its `shared` member. */
    uid_t prober_user;          /* reghad's user, which runs the probes. */
    void *owner;
    void (*report)(void *owner, const struct kernel_share_status *status);
};

/* Needs CAP_NET_RAW. */
int kernel_share_open(struct loop *loop, const struct kernel_share_params *params,
                      struct kernel_share **ret_share, struct err *err);
void kernel_share_close(struct kernel_share *share); /* Accepts NULL. */

/* Applies the complete set of goals. An empty set removes everything from the kernel. */
void kernel_share_set_goals(struct kernel_share *share, const struct kernel_share_goals *goals,
                            struct monotime now);

#endif
