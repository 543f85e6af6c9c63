/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/prober/echo.h"

#include <string.h>

#define ICMPV4_TYPE_ECHO_REPLY   0
#define ICMPV4_TYPE_ECHO_REQUEST 8
#define ICMPV6_TYPE_ECHO_REQUEST 128
#define ICMPV6_TYPE_ECHO_REPLY   129

/*
 * Layout of an ICMP echo packet: type, code, checksum, identifier and sequence number, followed by
 * the payload.
 */
#define ICMP_SEQUENCE_OFFSET 6
#define ICMP_HEADER_BYTES    8
#define ECHO_TOKEN_BYTES     8

static void encode_token(const struct probe_echo_request *echo, uint8_t token[ECHO_TOKEN_BYTES])
{
    for (int i = 0; i < ECHO_TOKEN_BYTES; i++)
        token[i] = (uint8_t)(echo->token >> (8 * (ECHO_TOKEN_BYTES - 1 - i)));
}

void probe_echo_encode(const struct probe_echo_request *echo,
                       uint8_t ret_request[PROBE_ECHO_PACKET_BYTES])
{
    memset(ret_request, 0, PROBE_ECHO_PACKET_BYTES);
    ret_request[0] = echo->is_ipv6 ? ICMPV6_TYPE_ECHO_REQUEST : ICMPV4_TYPE_ECHO_REQUEST;
    ret_request[ICMP_SEQUENCE_OFFSET] = (uint8_t)(echo->sequence >> 8);
    ret_request[ICMP_SEQUENCE_OFFSET + 1] = (uint8_t)echo->sequence;
    encode_token(echo, ret_request + ICMP_HEADER_BYTES);
}

bool probe_echo_is_reply(const struct probe_echo_request *echo, const uint8_t *bytes, size_t size)
{
    uint8_t token[ECHO_TOKEN_BYTES];

    encode_token(echo, token);
    return size >= ICMP_HEADER_BYTES + ECHO_TOKEN_BYTES &&
           bytes[0] == (echo->is_ipv6 ? ICMPV6_TYPE_ECHO_REPLY : ICMPV4_TYPE_ECHO_REPLY) &&
           bytes[1] == 0 && bytes[ICMP_SEQUENCE_OFFSET] == (uint8_t)(echo->sequence >> 8) &&
           bytes[ICMP_SEQUENCE_OFFSET + 1] == (uint8_t)echo->sequence &&
           memcmp(bytes + ICMP_HEADER_BYTES, token, ECHO_TOKEN_BYTES) == 0;
}
