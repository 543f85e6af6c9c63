/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/gate - generates and queries the nft table that enforces the allowance of lb/admission.
 *
 * TLS hides whether a request starts a download, so the table treats all requests alike. It
 * recognizes them by their size, and has four sets of connections for each address family:
 *
 *     active     from a SYN or a request until shortly after the response. The kernel keeps it.
 *     transfers  downloads and uploads, even stalled or queued ones. lb/admission lists them.
 *     waiting    the recently dropped requests that have not passed, with their sequence numbers
 *     handshakes from a TLS ClientHello until the first request
 *
 * A connection in one of the first two sets is busy, and its packets pass. A SYN or a request on
 * any other connection uses up one unit of the allowance, or is dropped if none is left. The nodes
 * and the clients of a node's own address are exempt, because the probes would report a fault.
 * They still count as busy. The node proxy's connections to the registry do not, because each one
 * continues a connection that counts on the proxy's port.
 *
 * A connection stays active from its SYN to its first request. Neither its TLS handshake nor that
 * request may wait, because Distribution 3.1.4 and later allow each of them only 5 s.
 *
 * The table has `flags owner`, so it cannot outlive this process and lock the clients out.
 */
#ifndef VRRP_NET_LB_GATE_H
#define VRRP_NET_LB_GATE_H

#include "vrrp/net/lb/capacity.h"
#include "vrrp/net/lb/connection.h"
#include "vrrp/net/lb/rules.h"

#define NET_LB_GATE_TABLE_NAME "regha_admit"
/* Spans the pause between two retransmissions of a client that lb/admission prompts. */
#define NET_LB_GATE_WAITING_TIMEOUT_S 3

struct nl_sock;

/*
 * These functions return nft commands, which the caller frees, or NULL if out of memory. A new table
 * admits everything until it gets an allowance.
 */
char *net_lb_gate_format_table(const struct net_lb_port_binding *port_bindings, size_t port_count);
char *net_lb_gate_format_waiting_sets(void);
char *net_lb_gate_format_allowance(struct net_lb_allowance allowance,
                                   const struct net_challenge_ack_connection *transfers,
                                   size_t transfer_count);

/* Packets since the table was created. */
struct net_lb_gate_counters {
    uint64_t admitted, delayed;
};

/* A counter that cannot be read keeps its value. */
void net_lb_gate_read_counters(struct nl_sock *socket, struct net_lb_gate_counters *counters);

enum net_lb_gate_set { NET_LB_GATE_ACTIVE, NET_LB_GATE_WAITING };

/* `sequence_number` is 0 for an active connection. */
typedef void net_lb_gate_handler(void *owner, const struct net_challenge_ack_connection *connection,
                                 uint32_t sequence_number);

/* After a query error, the remaining elements are skipped. */
void net_lb_gate_for_each(struct nl_sock *socket, enum net_lb_gate_set set,
                          net_lb_gate_handler *handle, void *owner);

#endif
