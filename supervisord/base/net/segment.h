/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * segment - the IP and TCP headers of one segment, written and read.
 *
 * Pure. Source: RFC 791 section 3.1, RFC 8200 section 3, RFC 9293 section 3.1.
 */
#ifndef SUPERVISORD_BASE_NET_SEGMENT_H
#define SUPERVISORD_BASE_NET_SEGMENT_H

#include <stddef.h>

#include "base/net/address.h"

#define SEGMENT_BYTES      60 /* written, with IPv6; with IPv4 40 */
#define SEGMENT_READ_BYTES 80 /* the longest IPv4 header, and TCP's without options */

enum segment_flag {
    SEGMENT_FIN = 0x01,
    SEGMENT_SYN = 0x02,
    SEGMENT_RST = 0x04,
    SEGMENT_ACK = 0x10,
};

struct segment {
    struct address from, to; /* of one family */
    uint16_t from_port, to_port;
    uint32_t sequence, acknowledged;
    uint8_t flags;
    uint16_t window;
    uint16_t data_bytes; /* by the headers that were read; none are written */
};

/* Returns the length. */
size_t segment_write(const struct segment *segment, uint8_t bytes[SEGMENT_BYTES]);

/*
 * `bytes` may end behind TCP's fixed header, so no checksum is verified. false: no TCP, a fragment,
 * extension headers, or lengths that disagree.
 */
bool segment_read(const uint8_t *bytes, size_t length_bytes, struct segment *ret_segment);

#endif
