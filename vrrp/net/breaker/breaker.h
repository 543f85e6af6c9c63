/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * breaker/breaker - the circuit breaker's kernel side: resets connections to storage peers that
 * stopped responding.
 *
 * A MinIO node that goes silent (power loss, cable, freeze) stalls every read in the cluster for 18
 * to 38 s, because the other nodes wait for its replies. Resetting their connections ends the stall
 * immediately. reghad decides that a peer is silent and sends the desired state of all watched
 * peers, repeatedly while any breaker is open. A peer whose breaker is open is blocked:
 * - Local and forwarded packets to it are rejected with a TCP reset (breaker/rules.h). The set
 *   elements expire NET_BREAKER_BLOCK_LIFETIME_NS after reghad's last message, so the kernel
 *   closes the breaker even if a process dies or stalls.
 * - Sockets between this host and the peer are destroyed once, when the breaker opens, because a
 *   program that only reads would never hit a rule.
 * - Forwarded connections have their sockets on other hosts. Each is sent one spoofed SYN-ACK
 *   (clients/challenge_ack.h), so that its reply hits the rule.
 *
 * reghad's sockets are exempt, so that its probes can detect when the peer is back.
 *
 * The status is refreshed every ten seconds: the number of sockets to each peer, and whether other
 * hosts' connections to it pass through this host. Without watched peers there is no table, no
 * socket listing and no timer.
 */
#ifndef VRRP_NET_BREAKER_BREAKER_H
#define VRRP_NET_BREAKER_BREAKER_H

#include <sys/types.h>

#include "base/err.h"
#include "base/loop.h"
#include "vrrp/net/message.h"

struct net_breaker;
struct nl_sock;

struct net_breaker_params {
    uid_t exempt_uid; /* reghad's user, whose connections are never reset. */
    void *owner;
    /* Sends a changed net_breaker_status to reghad. */
    void (*send_message)(void *owner, const struct wire_layout *layout, const void *message);
};

int net_breaker_open(struct loop *loop, const struct net_breaker_params *params,
                     struct net_breaker **ret_breaker, struct err *err);
/* Accepts NULL. Leaves the table installed. */
void net_breaker_close(struct net_breaker *breaker);

/*
 * Applies a new desired state from reghad. A peer whose circuit breaker is closed in the new state
 * is unblocked immediately.
 */
void net_breaker_set_desired_state(struct net_breaker *breaker,
                                   const struct net_breaker_desired_state *desired_state,
                                   struct monotime now);

/* Returns the last reported status. */
const struct net_breaker_status *net_breaker_status(const struct net_breaker *breaker);

/* Removes the table for an orderly shutdown. */
void net_breaker_remove_table(struct net_breaker *breaker, struct monotime now);

/*
 * Removes the inactive nftables table of a killed regha-net. Does nothing if the circuit breaker is
 * in use. `query_socket` comes from net_nft_query_open_socket().
 */
void net_breaker_remove_stale_table(struct net_breaker *breaker, struct nl_sock *query_socket,
                                    struct monotime now);

#endif
