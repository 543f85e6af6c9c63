/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/checksum.h"

#define IPV6_HEADER_BYTES     40
#define IPV6_ADDRESSES_OFFSET 8
#define NEXT_HEADER_ICMPV6    58

uint32_t checksum_add(uint32_t sum, const uint8_t *bytes, size_t length_bytes)
{
    for (size_t i = 0; i + 1 < length_bytes; i += 2)
        sum += (uint32_t)(bytes[i] << 8 | bytes[i + 1]);
    return sum;
}

uint16_t checksum_fold(uint32_t sum)
{
    while (sum > UINT16_MAX)
        sum = (sum & UINT16_MAX) + (sum >> 16);
    return (uint16_t)~sum;
}

/*
 * Sums the pseudo-header (RFC 8200 section 8.1: both addresses, length and next header), then the
 * message.
 */
void checksum_write_icmpv6(uint8_t *packet, uint8_t message_bytes)
{
    const size_t summed_bytes = IPV6_HEADER_BYTES - IPV6_ADDRESSES_OFFSET + (size_t)message_bytes;
    const uint16_t checksum =
        checksum_fold(checksum_add((uint32_t)message_bytes + NEXT_HEADER_ICMPV6,
                                   packet + IPV6_ADDRESSES_OFFSET, summed_bytes));

    packet[IPV6_HEADER_BYTES + 2] = (uint8_t)(checksum >> 8);
    packet[IPV6_HEADER_BYTES + 3] = (uint8_t)checksum;
}
