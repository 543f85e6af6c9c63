/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share_clients - challenges the clients of a node that has left the ring.
 *
 * A client that waits for data sends nothing, so no node could end its connection before its keepalive.
 * The rules have noted the connections of the node before this one (share_rules). The answer to a
 * challenge goes round the ring: a connection that some node has goes on, any other is ended by
 * regha-vrrp. So it does no harm to ask too many. Clients that were sending are asked last, for they
 * repeat their data by themselves, and are better off with the reset that they get for it.
 */
#ifndef VRRP_KERNEL_SHARE_CLIENTS_H
#define VRRP_KERNEL_SHARE_CLIENTS_H

#include "base/raw.h"
#include "vrrp/kernel/share_table.h"

/* Those that this table knows of the port. Returns how many were challenged. */
size_t kernel_share_clients_challenge(const struct kernel_share_table *table,
                                      const struct kernel_share_goal *goal, const struct raw *raw);

#endif
