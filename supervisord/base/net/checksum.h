/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * checksum - the Internet checksum of packets that are written here byte by byte.
 *
 * Pure. Source: RFC 1071.
 */
#ifndef SUPERVISORD_BASE_NET_CHECKSUM_H
#define SUPERVISORD_BASE_NET_CHECKSUM_H

#include <stddef.h>
#include <stdint.h>

/* The sum so far and these bytes, an even number of them. */
uint32_t checksum_add(uint32_t sum, const uint8_t *bytes, size_t length_bytes);

/* The checksum itself, as the packet carries it. */
uint16_t checksum_fold(uint32_t sum);

/* ICMPv6 in IPv6 (RFC 4443 section 2.3): `packet` begins with the IPv6 header, 40 bytes. */
void checksum_write_icmpv6(uint8_t *packet, uint8_t message_bytes);

#endif
