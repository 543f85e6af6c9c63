/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clients/syn_hold - delays new connections to a virtual address while it moves to another node.
 *
 * During a handover the local registry finishes its requests in flight. This module reports how
 * many connections still have unacknowledged data. reghad moves the address when there are none, or
 * at a deadline.
 *
 * The SYN of a new connection is dropped, so that no connection starts only to be reset. The client
 * retransmits it after a second (RFC 6298 section 2.1), and then reaches the next node.
 *
 * reghad repeats its request every 25 ms. The kernel expires the rules NET_SYN_HOLD_LIFETIME_NS
 * after the last request, even if a process dies. At other times no rules are installed.
 */
#ifndef VRRP_NET_CLIENTS_SYN_HOLD_H
#define VRRP_NET_CLIENTS_SYN_HOLD_H

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/net/message.h"

struct nl_sock;

struct net_syn_hold {
    struct loop *loop;
    struct net_nft *nft; /* NULL while no connections are being delayed. */
    struct net_syn_hold_desired_state desired_state;
    uint32_t unacked_connection_count;
    struct loop_timer expiry_timer;
};

void net_syn_hold_init(struct net_syn_hold *syn_hold, struct loop *loop);
void net_syn_hold_fini(struct net_syn_hold *syn_hold); /* The rules expire by themselves. */

/*
 * Starts, continues or stops dropping the SYNs of new connections, as reghad requests. `ret_status`
 * receives the reply for reghad.
 */
void net_syn_hold_set_desired_state(struct net_syn_hold *syn_hold,
                                    const struct net_syn_hold_desired_state *desired_state,
                                    struct monotime now, struct net_syn_hold_status *ret_status);

/* Removes the table for an orderly shutdown. */
void net_syn_hold_remove_table(struct net_syn_hold *syn_hold, struct monotime now);

/*
 * Removes the empty nftables table of a killed regha-net. Does nothing during a handover.
 * `query_socket` comes from net_nft_query_open_socket().
 */
void net_syn_hold_remove_stale_table(struct net_syn_hold *syn_hold, struct nl_sock *query_socket,
                                     struct monotime now);

/*
 * Returns the nft commands for the table and its elements, which the caller frees; NULL if out of
 * memory.
 */
char *net_syn_hold_format_rules(const struct net_syn_hold_desired_state *desired_state);

#endif
