/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/tcp_segment.h"

#include <netinet/icmp6.h>
#include <netinet/ip_icmp.h>

#include "base/net/checksum.h"

#define IPV4_HEADER_BYTES  20U
#define IPV6_HEADER_BYTES  40U
#define TCP_HEADER_BYTES   20U
#define ICMP_HEADER_BYTES  8U
#define HOP_LIMIT          64
#define IPV4_FRAGMENT_MASK 0x3fff /* The More Fragments flag and the fragment offset. */

static void put_big_endian(uint8_t *out, size_t count, uint32_t value)
{
    for (; count > 0; value >>= 8)
        out[--count] = (uint8_t)value;
}

static uint32_t get_big_endian(const uint8_t *in, size_t count)
{
    uint32_t value = 0;

    for (size_t i = 0; i < count; i++)
        value = value << 8 | in[i];
    return value;
}

/*
 * Writes the IP header and returns its length. In both families the header ends with the two
 * addresses. The IPv4 header has no options and sets Don't Fragment.
 */
static size_t write_ip_header(const struct segment *segment, uint8_t protocol,
                              uint8_t payload_bytes, uint8_t *bytes)
{
    const uint8_t ipv4[IPV4_HEADER_BYTES] = {
        0x45, 0,         0,        (uint8_t)(IPV4_HEADER_BYTES + payload_bytes), 0, 0, 0x40,
        0,    HOP_LIMIT, protocol,
    };
    const uint8_t ipv6[IPV6_HEADER_BYTES] = {0x60, 0, 0, 0, 0, payload_bytes, protocol, HOP_LIMIT};
    const bool is_ipv6 = segment->from.family == AF_INET6;
    const size_t length = is_ipv6 ? IPV6_HEADER_BYTES : IPV4_HEADER_BYTES,
                 address_size = address_size_bytes(&segment->from);

    memcpy(bytes, is_ipv6 ? ipv6 : ipv4, length);
    memcpy(bytes + length - 2 * address_size, segment->from.bytes, address_size);
    memcpy(bytes + length - address_size, segment->to.bytes, address_size);
    if (!is_ipv6)
        put_big_endian(bytes + 10, 2, checksum_fold(checksum_add(0, bytes, length)));
    return length;
}

size_t tcp_segment_encode(const struct segment *segment,
                          uint8_t bytes[TCP_SEGMENT_ENCODED_BYTES_MAX])
{
    const size_t ip_header_bytes = write_ip_header(segment, IPPROTO_TCP, TCP_HEADER_BYTES, bytes);
    const size_t address_pair_bytes = 2 * address_size_bytes(&segment->from);
    uint8_t *const tcp_header = bytes + ip_header_bytes;

    memset(tcp_header, 0, TCP_HEADER_BYTES);
    put_big_endian(tcp_header, 2, segment->from_port);
    put_big_endian(tcp_header + 2, 2, segment->to_port);
    put_big_endian(tcp_header + 4, 4, segment->sequence_number);
    put_big_endian(tcp_header + 8, 4, segment->ack_number);
    tcp_header[12] = TCP_HEADER_BYTES / 4 << 4;
    tcp_header[13] = segment->flags;
    put_big_endian(tcp_header + 14, 2, segment->window_size);
    /* The checksum includes the pseudo-header: both addresses, the protocol and the length. */
    put_big_endian(
        tcp_header + 16, 2,
        checksum_fold(checksum_add(IPPROTO_TCP + TCP_HEADER_BYTES, tcp_header - address_pair_bytes,
                                   address_pair_bytes + TCP_HEADER_BYTES)));
    return ip_header_bytes + TCP_HEADER_BYTES;
}

size_t tcp_segment_encode_unreachable(const struct segment *segment,
                                      uint8_t bytes[TCP_SEGMENT_UNREACHABLE_BYTES_MAX])
{
    const struct segment reply = {.from = segment->to, .to = segment->from};
    const bool is_ipv6 = segment->from.family == AF_INET6;
    uint8_t *const message = bytes + (is_ipv6 ? IPV6_HEADER_BYTES : IPV4_HEADER_BYTES);
    const uint8_t message_bytes =
        (uint8_t)(ICMP_HEADER_BYTES + tcp_segment_encode(segment, message + ICMP_HEADER_BYTES));
    const size_t ip_header_bytes =
        write_ip_header(&reply, is_ipv6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP, message_bytes, bytes);

    memset(message, 0, ICMP_HEADER_BYTES);
    message[0] = is_ipv6 ? ICMP6_DST_UNREACH : ICMP_DEST_UNREACH;
    message[1] = is_ipv6 ? ICMP6_DST_UNREACH_NOROUTE : ICMP_HOST_UNREACH;
    if (is_ipv6)
        checksum_write_icmpv6(bytes, message_bytes);
    else
        put_big_endian(message + 2, 2, checksum_fold(checksum_add(0, message, message_bytes)));
    return ip_header_bytes + message_bytes;
}

/*
 * Parses the IP header; `bytes` must hold at least 40 bytes. Returns the header's length, or 0 if
 * TCP does not follow it.
 */
static size_t read_ip_header(const uint8_t *bytes, struct segment *segment, size_t *ret_total_bytes)
{
    if (bytes[0] >> 4 == 6) {
        segment->from = address_from_bytes(AF_INET6, bytes + 8);
        segment->to = address_from_bytes(AF_INET6, bytes + 24);
        *ret_total_bytes = IPV6_HEADER_BYTES + get_big_endian(bytes + 4, 2);
        return bytes[6] == IPPROTO_TCP ? IPV6_HEADER_BYTES : 0;
    }
    segment->from = address_from_bytes(AF_INET, bytes + 12);
    segment->to = address_from_bytes(AF_INET, bytes + 16);
    *ret_total_bytes = get_big_endian(bytes + 2, 2);
    if (bytes[0] >> 4 != 4 || bytes[9] != IPPROTO_TCP ||
        (get_big_endian(bytes + 6, 2) & IPV4_FRAGMENT_MASK) != 0)
        return 0;
    return 4 * (size_t)(bytes[0] & 0x0f);
}

bool tcp_segment_parse(const uint8_t *bytes, size_t length_bytes, struct segment *ret_segment)
{
    size_t total_bytes;

    if (length_bytes < IPV4_HEADER_BYTES + TCP_HEADER_BYTES)
        return false;
    const size_t ip_header_bytes = read_ip_header(bytes, ret_segment, &total_bytes);
    if (ip_header_bytes < IPV4_HEADER_BYTES || ip_header_bytes + TCP_HEADER_BYTES > length_bytes)
        return false;
    const uint8_t *const tcp_header = bytes + ip_header_bytes;
    const size_t tcp_header_bytes = 4 * (size_t)(tcp_header[12] >> 4);
    if (tcp_header_bytes < TCP_HEADER_BYTES || ip_header_bytes + tcp_header_bytes > total_bytes)
        return false;
    ret_segment->from_port = (uint16_t)get_big_endian(tcp_header, 2);
    ret_segment->to_port = (uint16_t)get_big_endian(tcp_header + 2, 2);
    ret_segment->sequence_number = get_big_endian(tcp_header + 4, 4);
    ret_segment->ack_number = get_big_endian(tcp_header + 8, 4);
    ret_segment->flags = tcp_header[13];
    ret_segment->window_size = (uint16_t)get_big_endian(tcp_header + 14, 2);
    ret_segment->data_bytes = (uint16_t)(total_bytes - ip_header_bytes - tcp_header_bytes);
    return true;
}
