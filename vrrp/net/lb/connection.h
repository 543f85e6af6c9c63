/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/connection - a client's connection as the key of an nftables set.
 *
 * The key is the client's address and port (the target), followed by the server's (the peer).
 */
#ifndef VRRP_NET_LB_CONNECTION_H
#define VRRP_NET_LB_CONNECTION_H

#include "vrrp/net/clients/challenge_ack.h"

/* Parses the start of `key`. Returns the number of bytes used, or 0 if the key is too short. */
size_t net_lb_connection_parse_key(uint8_t family, const uint8_t *key, size_t key_bytes,
                                   struct net_challenge_ack_connection *ret_connection);

/* Compares two struct net_challenge_ack_connection, for qsort() and bsearch(). */
int net_lb_connection_compare(const void *a, const void *b);

#endif
