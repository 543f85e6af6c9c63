/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * conflict/arp_packet - parses address claims in ARP and Neighbor Discovery packets, and builds
 * probes.
 *
 * Pure: no I/O, clock or global state. A host claims the address that it names as its own: the
 * sender address of an ARP request or reply (RFC 5227 section 2.4), or the target of a Neighbor
 * Advertisement (RFC 4861 section 7.2.5). An ARP probe, whose sender address is 0.0.0.0, claims
 * nothing.
 */
#ifndef VRRP_CONFLICT_ARP_PACKET_H
#define VRRP_CONFLICT_ARP_PACKET_H

#include <stddef.h>
#include <stdint.h>

#include "base/net/address.h"
#include "vrrp/net/message.h"

struct vrrp_address_claim {
    struct address address; /* The claimed address. */
    /* All zero for a Neighbor Advertisement without the link-layer address option. */
    uint8_t mac[NET_MAC_BYTES];
    struct address source; /* Source of a Neighbor Advertisement; family 0 for ARP. */
    uint32_t ifindex;      /* Interface on which the packet arrived. */
};

/*
 * Parses an ARP packet without its Ethernet header. Returns false if the packet is invalid or has
 * no sender IP address.
 */
bool vrrp_arp_packet_parse_arp(const uint8_t *packet, size_t length_bytes,
                               struct vrrp_address_claim *ret_claim);

/*
 * Parses a Neighbor Advertisement, starting at its ICMPv6 header; the kernel has verified the
 * checksum. `source` is the 16-byte IPv6 source address. Returns false if the message is invalid.
 */
bool vrrp_arp_packet_parse_neighbor_advert(const uint8_t *message, size_t length_bytes,
                                           const uint8_t *source, int hop_limit,
                                           struct vrrp_address_claim *ret_claim);

/*
 * Buffer size for an address probe: a Neighbor Solicitation with its IPv6 header. An ARP probe
 * needs only 28 bytes.
 */
#define VRRP_ARP_PACKET_PROBE_BYTES 64

/*
 * Builds a packet that checks whether another host uses `address`. It has no sender IP address, so
 * no host updates its neighbour cache.
 * - For IPv4 it is an ARP probe (RFC 5227 section 2.1.1).
 * - For IPv6 it is a duplicate address detection solicitation (RFC 4862 section 5.4.2), whose reply
 *   goes to all nodes.
 *
 * Writes the packet without an Ethernet header to `packet`, and its destination MAC address to
 * `ret_destination_mac`. Returns the packet length.
 */
size_t vrrp_arp_packet_build_probe(const struct address *address, const uint8_t mac[NET_MAC_BYTES],
                                   uint8_t packet[VRRP_ARP_PACKET_PROBE_BYTES],
                                   uint8_t ret_destination_mac[NET_MAC_BYTES]);

#endif
