/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * neighbour - which address another host says is its own, and the question who has an address.
 *
 * Pure. A host claims the address that it names as its own: the sender address of an ARP packet,
 * request or reply (RFC 5227 section 2.4), or the target of a Neighbor Advertisement (RFC 4861
 * section 7.2.5). An ARP probe, with the sender address 0.0.0.0, claims nothing.
 */
#ifndef VRRP_CONFLICT_ARP_PACKET_H
#define VRRP_CONFLICT_ARP_PACKET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"
#include "vrrp/kernel/message.h"

struct vrrp_address_claim {
    struct address address;        /* claimed */
    uint8_t mac[KERNEL_MAC_BYTES]; /* all zero: an advertisement without that option */
    struct address source;         /* of a Neighbor Advertisement; family 0: it was ARP */
    uint32_t ifindex;              /* of the interface where the packet arrived */
};

/* An ARP packet without its Ethernet header. Returns false if it claims nothing. */
bool vrrp_arp_packet_parse_arp(const uint8_t *packet, size_t length_bytes,
                               struct vrrp_address_claim *ret_claim);

/*
 * A Neighbor Advertisement from its ICMPv6 header on, whose checksum the kernel has verified.
 * `source`: 16 bytes. Returns false if it claims nothing.
 */
bool vrrp_arp_packet_parse_na(const uint8_t *message, size_t length_bytes, const uint8_t *source,
                              int hop_limit, struct vrrp_address_claim *ret_claim);

/* A Neighbor Solicitation in IPv6; an ARP packet has 28 bytes. */
#define VRRP_ARP_PACKET_PROBE_BYTES 64

/*
 * "Who has `address`?", without an address of the sender, so that no host changes its cache: an ARP
 * probe (RFC 5227 section 2.1.1), or the solicitation of duplicate address detection (RFC 4862
 * section 5.4.2), which is answered to all nodes. Writes the packet without Ethernet header and the
 * MAC address `to` which it goes; returns its length.
 */
size_t vrrp_arp_packet_build_probe(const struct address *address,
                                   const uint8_t mac[KERNEL_MAC_BYTES],
                                   uint8_t packet[VRRP_ARP_PACKET_PROBE_BYTES],
                                   uint8_t to[KERNEL_MAC_BYTES]);

#endif
