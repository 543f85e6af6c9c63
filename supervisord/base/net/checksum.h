/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/checksum - the Internet checksum, for packets that regha builds itself.
 *
 * Pure: no I/O, clock or global state. Source: RFC 1071.
 */
#ifndef SUPERVISORD_BASE_NET_CHECKSUM_H
#define SUPERVISORD_BASE_NET_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

/* Adds `bytes` to a running sum. The length must be even. */
uint32_t checksum_add(uint32_t sum, const uint8_t *bytes, size_t length_bytes);

/* Returns the final checksum, as the packet carries it. */
uint16_t checksum_fold(uint32_t sum);

/*
 * Fills in an ICMPv6 checksum (RFC 4443 section 2.3). `packet` starts with the 40-byte IPv6 header.
 */
void checksum_write_icmpv6(uint8_t *packet, uint8_t message_bytes);

#endif
