/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/admission - drops the SYNs of connections that lb/capacity has no room for. The client repeats
 * its SYN, which then reaches a node with room if there is one.
 *
 * The kernel enforces the allowance, so that a burst between two updates cannot exceed it. Its
 * `ct count` knows only the connections that began after the rule was loaded and are still open.
 * The nodes themselves are exempt, because their probes would report a fault.
 *
 * The table has `flags owner`, so it cannot outlive this process and lock the clients out.
 */
#ifndef VRRP_NET_LB_ADMISSION_H
#define VRRP_NET_LB_ADMISSION_H

#include "vrrp/net/lb/capacity.h"
#include "vrrp/net/lb/rules.h"
#include "vrrp/net/netlink/nft.h"

struct net_lb_admission {
    /* The caller sets these four members, and initializes the rest to zero. */
    struct loop *loop;
    struct nl_sock *query_socket;
    const struct net_lb_port_binding *port_bindings;
    size_t port_count;

    struct net_nft *nft;
    char *installed_rules; /* NULL if there are none. */
    struct monotime retry_at;
    struct net_lb_capacity capacity;
    uint32_t allowance; /* Of `installed_rules`. */
    uint64_t dropped_count;
    bool is_overloaded;
    struct monotime overload_ends_at;
};

/*
 * Call it once per second. Without traffic, a quiet node saves the scan of its sockets. Returns
 * false if no port has a limit.
 */
bool net_lb_admission_update(struct net_lb_admission *admission, bool has_traffic,
                             struct monotime now, struct net_lb_admission_status *ret_status);

/* Removes the limit until the next update. */
void net_lb_admission_close(struct net_lb_admission *admission);

#endif
