/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes client TCP segments for which no node has a connection. The parser must not over-read. A
 * reply must go back to the sender, be no longer than the segment, and parse back to the same
 * values.
 */
#include <assert.h>

#include "vrrp/lb/orphan.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct vrrp_orphan_connection_table orphans = {0};
    struct segment segment, reply, parsed_reply;
    uint8_t written[TCP_SEGMENT_ENCODED_BYTES_MAX];

    if (!tcp_segment_parse(bytes, size, &segment) ||
        vrrp_orphan_build_reply(&orphans, &segment, &reply) == VRRP_ORPHAN_IGNORE_SEGMENT)
        return 0;
    const size_t length = tcp_segment_encode(&reply, written);
    const bool is_parsed = tcp_segment_parse(written, length, &parsed_reply);
    assert(is_parsed && length <= size && parsed_reply.data_bytes == 0 &&
           parsed_reply.flags == reply.flags);
    assert(address_is_same(&parsed_reply.to, &segment.from) &&
           parsed_reply.to_port == segment.from_port);
    assert(parsed_reply.sequence_number == segment.ack_number &&
           parsed_reply.ack_number == reply.ack_number);
    return 0;
}
