/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clients/challenge_ack - provokes an ACK from one end of a TCP connection, so that a dead
 * connection is reset.
 *
 * A host that is waiting for a response sends nothing, so it notices a vanished peer only at its
 * own keepalive, after 15 to 30 s in most clients. This module sends it a SYN-ACK with the peer's
 * source address. The host discards the segment and replies with a challenge ACK (RFC 5961 section
 * 4). That ACK is answered with a reset, by a host without such a connection or by a circuit
 * breaker rule. A live connection is unaffected.
 *
 * A bare ACK would work too, but connection tracking treats an ACK far outside the window as
 * invalid, and many packet filters drop it.
 */
#ifndef VRRP_NET_CLIENTS_CHALLENGE_ACK_H
#define VRRP_NET_CLIENTS_CHALLENGE_ACK_H

#include <stddef.h>
#include <stdint.h>

#include "base/net/raw_sockets.h"

/*
 * A TCP connection on which to provoke an ACK. `target` is sent a SYN-ACK with `peer` as the
 * spoofed source address.
 */
struct net_challenge_ack_connection {
    struct address target;
    struct address peer; /* Has the same family as `target`. */
    uint16_t target_port;
    uint16_t peer_port;
};

/*
 * Sends a spoofed SYN-ACK on each connection and returns the number sent. `*ret_error` is the errno
 * of the last failure, or 0.
 */
size_t
net_challenge_ack_send_spoofed_syn_acks(const struct raw_sockets *raw_sockets,
                                        const struct net_challenge_ack_connection connections[],
                                        size_t count, int *ret_error);

/*
 * Builds the spoofed SYN-ACK that provokes an ACK; its sequence number, acknowledgement number and
 * window are 0.
 */
struct segment
net_challenge_ack_build_syn_ack(const struct net_challenge_ack_connection *connection);

#endif
