/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stale_clients - has clients of an address that moved reset their connections at once.
 *
 * Without the address neither an answer nor a reset leaves its former host. So a client that waits for
 * an answer, in the middle of a pull perhaps, is sent a challenge: its answer goes to the node that has
 * the address by then, which knows no such connection and resets it. Where the address has come back
 * the connection goes on.
 *
 * The clients are found by the sockets that are left: on the host that lost the address, and on the one
 * that has it now, where programs may have been clients of it.
 */
#ifndef VRRP_KERNEL_CLIENTS_STALE_CLIENTS_H
#define VRRP_KERNEL_CLIENTS_STALE_CLIENTS_H

#include "base/err.h"
#include "base/loop.h"
#include "base/net/address.h"
#include "vrrp/kernel/message.h"

struct kernel_stale_clients;

/* Connections that this host serves at a port of `shared` go on, and are left alone. */
int kernel_stale_clients_open(struct loop *loop, const struct kernel_share_goals *shared,
                              struct kernel_stale_clients **ret_clients, struct err *err);

/* Sends what is still to be sent, which takes up to 2 seconds. NULL is fine. */
void kernel_stale_clients_close(struct kernel_stale_clients *clients);

/* The kernel has removed the address; or, with `is_here`, it has added it. */
void kernel_stale_clients_record_move(struct kernel_stale_clients *clients,
                                      const struct address *address, bool is_here,
                                      struct monotime now);

#endif
