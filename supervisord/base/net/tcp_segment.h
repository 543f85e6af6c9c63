/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/tcp_segment - builds and parses the IP and TCP headers of one segment.
 *
 * Pure: no I/O, clock or global state. Source: RFC 791 section 3.1, RFC 8200 section 3, RFC 9293
 * section 3.1.
 */
#ifndef SUPERVISORD_BASE_NET_TCP_SEGMENT_H
#define SUPERVISORD_BASE_NET_TCP_SEGMENT_H

#include <stddef.h>

#include "base/net/address.h"

/*
 * Size of the IPv6 and TCP headers that tcp_segment_encode() builds; with IPv4 they take 40 bytes.
 */
#define TCP_SEGMENT_ENCODED_BYTES_MAX 60
/* The same headers, after those of IPv6 and ICMPv6. */
#define TCP_SEGMENT_UNREACHABLE_BYTES_MAX (48 + TCP_SEGMENT_ENCODED_BYTES_MAX)
/*
 * Bytes of a packet that tcp_segment_parse() needs: the longest IPv4 header plus a TCP header
 * without options.
 */
#define TCP_SEGMENT_PARSED_BYTES_MAX 80

enum tcp_segment_flag {
    TCP_SEGMENT_FIN = 0x01,
    TCP_SEGMENT_SYN = 0x02,
    TCP_SEGMENT_RST = 0x04,
    TCP_SEGMENT_ACK = 0x10,
};

struct segment {
    struct address from, to; /* Source and destination address, of the same family. */
    uint16_t from_port, to_port;
    uint32_t sequence_number, ack_number;
    uint8_t flags;
    uint16_t window_size;
    /* Payload length according to the parsed headers; segments are built without payload. */
    uint16_t data_bytes;
};

/* Builds the headers and returns their length. */
size_t tcp_segment_encode(const struct segment *segment,
                          uint8_t bytes[TCP_SEGMENT_ENCODED_BYTES_MAX]);

/*
 * Builds an ICMP Destination Unreachable for the sender of `segment`, with a code that TCP treats
 * as a soft error, and returns its length. Source: RFC 792, RFC 4443 section 3.1.
 */
size_t tcp_segment_encode_unreachable(const struct segment *segment,
                                      uint8_t bytes[TCP_SEGMENT_UNREACHABLE_BYTES_MAX]);

/*
 * Parses the IP and TCP headers. `bytes` may end after the fixed TCP header, so no checksum is
 * verified. Returns false for other protocols, fragments, extension headers and inconsistent
 * lengths.
 */
bool tcp_segment_parse(const uint8_t *bytes, size_t length_bytes, struct segment *ret_segment);

#endif
