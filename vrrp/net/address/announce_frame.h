/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/announce_frame - builds the gratuitous ARP or Neighbor Advertisement that announces an
 * address.
 *
 * Pure: no I/O, clock or global state. Source: RFC 9568 section 6.4.2 with errata 7947 and 7949 (a
 * gratuitous ARP request whose target hardware address is the sender's); RFC 826; RFC 4861 sections
 * 4.4 and 7.2.6.
 */
#ifndef VRRP_NET_ADDRESS_ANNOUNCE_FRAME_H
#define VRRP_NET_ADDRESS_ANNOUNCE_FRAME_H

#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"
#include "vrrp/net/message.h"

/* Size of an unsolicited Neighbor Advertisement with its option; an ARP frame has 42 bytes. */
#define NET_ANNOUNCE_FRAME_BYTES 86

/*
 * Builds a frame that announces to all hosts that `address` is at `mac`, and returns its length.
 * `is_router` is whether this host forwards IPv6, which the advertisement must state (RFC 4861
 * section 4.4).
 */
size_t net_announce_frame_encode(const struct address *address, const uint8_t mac[NET_MAC_BYTES],
                                 bool is_router, uint8_t frame[NET_ANNOUNCE_FRAME_BYTES]);

#endif
