/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/orphan - builds the reply to a TCP segment of a connection that no node owns (an orphan).
 *
 * Pure: no I/O, clock or global state. A client that was receiving gets a FIN at the sequence
 * number it expects next: containerd then requests the rest of its layer, whereas a reset fails its
 * pull. A client that was sending gets a reset, because only then does podman retry its push. HTTP
 * states the length of a response, so no client treats a truncated response as complete. Source:
 * RFC 9293 section 3.10.7.
 */
#ifndef VRRP_LB_ORPHAN_H
#define VRRP_LB_ORPHAN_H

#include "base/net/tcp_segment.h"

#define VRRP_ORPHAN_CONNECTION_TABLE_SIZE 2048

/*
 * Hash table of recently terminated connections. Evicting an entry is harmless: the connection is
 * only terminated and counted again.
 */
struct vrrp_orphan_connection_table {
    struct vrrp_orphan_connection {
        uint32_t hash;     /* Hash of the connection's addresses and ports. */
        uint32_t sequence; /* Sequence number of the FIN or RST that was sent. */
        /*
         * Number of consecutive FINs that the client has not acknowledged. Connections that hash to
         * the same entry use the same count.
         */
        uint8_t unacked_fin_count;
    } entries[VRRP_ORPHAN_CONNECTION_TABLE_SIZE];
};

enum vrrp_orphan_reply_action {
    VRRP_ORPHAN_IGNORE_SEGMENT,
    VRRP_ORPHAN_SEND_FIRST_REPLY, /* Send the reply; it terminates a connection not seen before. */
    /* Send the reply; the connection has already been terminated by this node or by the client. */
    VRRP_ORPHAN_SEND_REPEATED_REPLY,
};

enum vrrp_orphan_reply_action
vrrp_orphan_build_reply(struct vrrp_orphan_connection_table *orphan_table,
                        const struct segment *segment, struct segment *ret_reply);

#endif
