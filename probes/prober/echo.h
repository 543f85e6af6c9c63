/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * prober/echo - encodes and matches the ICMP echo packets of a ping probe, for IPv4 and IPv6.
 *
 * Pure: no I/O, clock or global state. On ping sockets the kernel fills in the identifier and the
 * checksum. A reply must carry the random token of its request, so that no other host can forge it.
 * Sources: RFC 792, RFC 4443 section 4.
 */
#ifndef PROBES_PROBER_ECHO_H
#define PROBES_PROBER_ECHO_H

#include <stddef.h>
#include <stdint.h>

#define PROBE_ECHO_PACKET_BYTES 64

struct probe_echo_request {
    bool is_ipv6;
    uint16_t sequence;
    uint64_t token;
};

void probe_echo_encode(const struct probe_echo_request *echo,
                       uint8_t ret_request[PROBE_ECHO_PACKET_BYTES]);

/* Returns true if the packet is the reply to this echo request. */
bool probe_echo_is_reply(const struct probe_echo_request *echo, const uint8_t *bytes, size_t size);

#endif
