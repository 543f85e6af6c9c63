/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/orphan.h"

#include "base/fnv.h"

/* A client that receives sends no more at once: a keepalive, or HTTP/2's window updates in TLS. */
#define RECEIVER_BYTES 64
/* Open, so that a client with more to say does, and is reset. */
#define WINDOW 1024
/*
 * A client in TIME-WAIT answers each FIN with its last ACK, at once and for ever. So after this many
 * one segment gets no answer, which ends the exchange. A client that has lost them is challenged again.
 */
#define FINS_IN_A_ROW 4

static uint32_t mix(uint32_t hash, const struct address *address, uint16_t port)
{
    const uint8_t port_bytes[] = {(uint8_t)port, (uint8_t)(port >> 8)};

    hash = fnv32_add(hash, address->bytes, address_bytes(address));
    return fnv32_add(hash, port_bytes, sizeof(port_bytes));
}

enum vrrp_orphan_verdict vrrp_orphan_answer(struct vrrp_orphans *orphans,
                                            const struct segment *segment,
                                            struct segment *ret_answer)
{
    const uint32_t hash =
        mix(mix(FNV32_INIT, &segment->from, segment->from_port), &segment->to, segment->to_port);
    struct vrrp_orphan *known = &orphans->all[(hash ^ hash >> 16) % VRRP_ORPHANS];
    const bool is_known = known->hash == hash, closes = segment->flags & SEGMENT_FIN;
    const bool has_fin = is_known && segment->acknowledged == known->sequence + 1;
    const bool gets_fin = !has_fin && !closes && segment->data_bytes <= RECEIVER_BYTES;

    if ((segment->flags & (SEGMENT_SYN | SEGMENT_RST | SEGMENT_ACK)) != SEGMENT_ACK)
        return VRRP_ORPHAN_IGNORE;
    known->fins = gets_fin && known->fins < FINS_IN_A_ROW ? (uint8_t)(known->fins + 1) : 0;
    if (gets_fin ? known->fins == 0 : has_fin && !closes && segment->data_bytes == 0)
        return VRRP_ORPHAN_IGNORE;
    *ret_answer = (struct segment){
        .from = segment->to,
        .to = segment->from,
        .from_port = segment->to_port,
        .to_port = segment->from_port,
        .sequence = segment->acknowledged,
        .flags = SEGMENT_RST,
    };
    if (gets_fin) {
        ret_answer->flags = SEGMENT_FIN | SEGMENT_ACK;
        ret_answer->acknowledged = segment->sequence + segment->data_bytes;
        ret_answer->window = WINDOW;
    }
    if (!has_fin)
        *known = (struct vrrp_orphan){hash, ret_answer->sequence, known->fins};
    return is_known || closes ? VRRP_ORPHAN_AGAIN : VRRP_ORPHAN_FIRST;
}
