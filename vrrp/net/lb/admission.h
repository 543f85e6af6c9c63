/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/admission - delays the connections and requests that lb/capacity has no room for.
 *
 * This module counts the busy connections and grants the remaining room to lb/gate as an allowance.
 * The kernel enforces it, so a burst between two counts cannot exceed it, whether on new
 * connections or on idle ones. Small requests use up the allowance too, so it is renewed up to ten
 * times a second. Only what arrives while a renewal is being loaded can exceed the limit.
 *
 * A client repeats a dropped SYN, which then reaches a node with room if there is one. It repeats a
 * dropped request too, but TCP doubles the pause each time, up to two minutes. The clients of a
 * burst would return together, and leave the node idle in between. Each waiting client is therefore
 * prompted once a second with an ICMP Destination Unreachable, which undoes one doubling (RFC 6069).
 * A TCP without that algorithm treats the message as a soft error (RFC 1122 section 4.2.3.9).
 * nft's `reject` cannot do this, because the kernel limits its rate for each client address.
 */
#ifndef VRRP_NET_LB_ADMISSION_H
#define VRRP_NET_LB_ADMISSION_H

#include "vrrp/net/lb/capacity.h"
#include "vrrp/net/lb/gate.h"
#include "vrrp/net/netlink/nft.h"

struct net_lb_admission {
    /* Before net_lb_admission_init(), the caller sets these five members and zeroes the rest. */
    struct loop *loop;
    struct nl_sock *query_socket;
    const struct raw_sockets *raw_sockets;
    const struct net_lb_port_binding *port_bindings;
    size_t port_count;

    struct net_nft *nft;
    char *installed_table, *installed_allowance; /* nft commands; NULL if there are none. */
    struct monotime retry_at;
    struct loop_timer poll_timer; /* Runs while the table is installed. */
    uint32_t poll_count;

    /* As of the last update. The ports can change before the next one. */
    struct memory_amount node_memory, unit_memory;
    uint32_t download_mib;

    uint32_t limit, busy_count, waiting_count;
    struct net_lb_allowance allowance;
    struct net_lb_gate_counters counters;
    uint64_t admitted_before_count; /* The counter when `busy_count` was determined. */
    bool has_delayed;               /* Since the last update. */
    struct monotime prompt_until;
};

void net_lb_admission_init(struct net_lb_admission *admission);

/*
 * Call it once per second. Without traffic, a quiet node saves the scan of its sockets. Returns
 * false if no limit applies.
 */
bool net_lb_admission_update(struct net_lb_admission *admission, bool has_traffic,
                             struct monotime now, struct net_lb_admission_status *ret_status);

/* Removes the limit until the next update. */
void net_lb_admission_close(struct net_lb_admission *admission);

#endif
