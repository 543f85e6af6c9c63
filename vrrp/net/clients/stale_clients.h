/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clients/stale_clients - makes the clients of an address that moved reset their connections
 * promptly.
 *
 * Once a host has lost the address, it can send neither a response nor a reset from it. A client
 * that is waiting for a response, perhaps in the middle of a pull, is therefore sent a spoofed
 * SYN-ACK (challenge_ack.h). Its reply goes to the node that now has the address, which has no such
 * connection and resets it. If the address has come back, the connection continues.
 *
 * Clients are found through the remaining sockets: on the host that lost the address, and on the
 * host that gained it, where local programs may have been its clients.
 *
 * A local program's connection to a local address has that address at both ends, so no packet
 * reaches it after the move. Its sockets are destroyed.
 */
#ifndef VRRP_NET_CLIENTS_STALE_CLIENTS_H
#define VRRP_NET_CLIENTS_STALE_CLIENTS_H

#include "base/err.h"
#include "base/loop.h"
#include "base/net/address.h"
#include "vrrp/net/message.h"

struct net_stale_clients;

/*
 * Connections to the load-balanced ports in `lb_ports` are never reset, because they survive when
 * the address moves.
 */
int net_stale_clients_open(struct loop *loop, const struct net_lb_desired_states *lb_ports,
                           struct net_stale_clients **ret_clients, struct err *err);

/*
 * Makes the last attempts to reset stale connections, which takes up to 2 seconds, and frees
 * `clients`. Accepts NULL.
 */
void net_stale_clients_close(struct net_stale_clients *clients);

/* Records that a virtual address was added to this host (`was_added`) or removed from it. */
void net_stale_clients_record_address_move(struct net_stale_clients *clients,
                                           const struct address *address, bool was_added,
                                           struct monotime now);

#endif
