/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/lb/orphan.h"

#include "base/fnv.h"

/*
 * A client that is downloading sends at most this much data per segment: a keepalive, or HTTP/2
 * window updates in TLS.
 */
#define DOWNLOADING_CLIENT_PAYLOAD_BYTES_MAX 64
/*
 * TCP window in our FIN. It is nonzero so that a client with more data sends it and then gets a
 * reset.
 */
#define FIN_TCP_WINDOW_BYTES 1024
/*
 * After this many unacknowledged FINs, one client segment is left unanswered. This ends an endless
 * exchange with a client in TIME-WAIT, which answers every FIN with its last ACK. A client that has
 * merely lost the FINs gets another one for a later segment.
 */
#define UNACKED_FINS_MAX 4

static uint32_t hash_endpoint(uint32_t hash, const struct address *address, uint16_t port)
{
    const uint8_t port_bytes[] = {(uint8_t)port, (uint8_t)(port >> 8)};

    hash = fnv32_add(hash, address->bytes, address_size_bytes(address));
    return fnv32_add(hash, port_bytes, sizeof(port_bytes));
}

enum vrrp_orphan_reply_action
vrrp_orphan_build_reply(struct vrrp_orphan_connection_table *orphan_table,
                        const struct segment *segment, struct segment *ret_reply)
{
    const uint32_t hash =
        hash_endpoint(hash_endpoint(FNV32_INIT, &segment->from, segment->from_port), &segment->to,
                      segment->to_port);
    struct vrrp_orphan_connection *entry =
        &orphan_table->entries[(hash ^ hash >> 16) % VRRP_ORPHAN_CONNECTION_TABLE_SIZE];
    const bool is_known_connection = entry->hash == hash,
               is_client_closing = segment->flags & TCP_SEGMENT_FIN;
    const bool is_fin_acked = is_known_connection && segment->ack_number == entry->sequence + 1;
    const bool should_send_fin = !is_fin_acked && !is_client_closing &&
                                 segment->data_bytes <= DOWNLOADING_CLIENT_PAYLOAD_BYTES_MAX;

    if ((segment->flags & (TCP_SEGMENT_SYN | TCP_SEGMENT_RST | TCP_SEGMENT_ACK)) != TCP_SEGMENT_ACK)
        return VRRP_ORPHAN_IGNORE_SEGMENT;
    entry->unacked_fin_count = should_send_fin && entry->unacked_fin_count < UNACKED_FINS_MAX
                                   ? (uint8_t)(entry->unacked_fin_count + 1)
                                   : 0;
    if (should_send_fin ? entry->unacked_fin_count == 0
                        : is_fin_acked && !is_client_closing && segment->data_bytes == 0)
        return VRRP_ORPHAN_IGNORE_SEGMENT;
    *ret_reply = (struct segment){
        .from = segment->to,
        .to = segment->from,
        .from_port = segment->to_port,
        .to_port = segment->from_port,
        .sequence_number = segment->ack_number,
        .flags = TCP_SEGMENT_RST,
    };
    if (should_send_fin) {
        ret_reply->flags = TCP_SEGMENT_FIN | TCP_SEGMENT_ACK;
        ret_reply->ack_number = segment->sequence_number + segment->data_bytes;
        ret_reply->window_size = FIN_TCP_WINDOW_BYTES;
    }
    if (!is_fin_acked)
        *entry = (struct vrrp_orphan_connection){hash, ret_reply->sequence_number,
                                                 entry->unacked_fin_count};
    return is_known_connection || is_client_closing ? VRRP_ORPHAN_SEND_REPEATED_REPLY
                                                    : VRRP_ORPHAN_SEND_FIRST_REPLY;
}
