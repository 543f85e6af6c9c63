/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * challenge - makes one end of a TCP connection say where it is.
 *
 * A host that waits for an answer sends nothing, so it does not notice that the other end is gone
 * until its own keepalive, after 15 to 30 s in most clients. This sends it a SYN-ACK under the address
 * of the other end. It takes nothing of that, and answers with a challenge ACK (RFC 5961 section 4),
 * which is reset by whatever is at the other end now: a host without such a connection, or a rule of
 * the circuit breaker. A connection that is alive goes on unharmed. A bare ACK would do as much, but
 * connection tracking counts one that is far from what the connection is at as invalid, and many
 * packet filters drop that.
 */
#ifndef VRRP_KERNEL_CLIENTS_CHALLENGE_H
#define VRRP_KERNEL_CLIENTS_CHALLENGE_H

#include <stddef.h>
#include <stdint.h>

#include "base/net/raw.h"

/* A connection: the end that is to answer, and the other end, under whose address it is asked. */
struct kernel_challenge_path {
    struct address target;
    struct address peer; /* of the same family */
    uint16_t target_port;
    uint16_t peer_port;
};

/* Returns how many segments were sent; `ret_error`: why not all, or 0. */
size_t kernel_challenge_send(const struct raw *raw, const struct kernel_challenge_path paths[],
                             size_t count, int *ret_error);

/* Sequence number, acknowledgement number and window are 0. */
struct segment kernel_challenge_segment(const struct kernel_challenge_path *path);

#endif
