/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/conflict/arp_packet.h"

#include "base/net/checksum.h"

#define ARP_PACKET_BYTES           28
#define ARP_OPCODE_LOW_BYTE_OFFSET 7
#define ARP_REPLY                  2
#define ARP_SENDER_MAC_OFFSET      8
#define ARP_SENDER_ADDRESS_OFFSET  14
#define ARP_TARGET_ADDRESS_OFFSET  24

/* Size of a Neighbor Solicitation or Advertisement without options. */
#define ND_MESSAGE_BYTES            24
#define ND_TARGET_OFFSET            8
#define ICMPV6_TYPE_NEIGHBOR_ADVERT 136
#define ND_HOP_LIMIT                255
#define ND_OPTION_UNIT_BYTES        8
#define ND_OPTION_TARGET_MAC        2

#define IPV6_HEADER_BYTES           40
#define IPV6_DESTINATION_OFFSET     24
#define SOLICITED_NODE_PREFIX_BYTES 13 /* Length of the solicited-node multicast prefix. */

bool vrrp_arp_packet_parse_arp(const uint8_t *packet, size_t length_bytes,
                               struct vrrp_address_claim *ret_claim)
{
    /*
     * Hardware type Ethernet, protocol IPv4, their address lengths, and the high byte of the
     * operation.
     */
    static const uint8_t expected_header[] = {0, 1, 0x08, 0x00, 6, 4, 0};
    static const uint8_t zero_address[ADDRESS_IPV4_BYTES];

    if (length_bytes < ARP_PACKET_BYTES ||
        memcmp(packet, expected_header, sizeof(expected_header)) != 0 ||
        packet[ARP_OPCODE_LOW_BYTE_OFFSET] == 0 || packet[ARP_OPCODE_LOW_BYTE_OFFSET] > ARP_REPLY ||
        memcmp(packet + ARP_SENDER_ADDRESS_OFFSET, zero_address, sizeof(zero_address)) == 0)
        return false;
    *ret_claim = (struct vrrp_address_claim){
        .address = address_from_bytes(AF_INET, packet + ARP_SENDER_ADDRESS_OFFSET)};
    memcpy(ret_claim->mac, packet + ARP_SENDER_MAC_OFFSET, NET_MAC_BYTES);
    return true;
}

/*
 * Copies the target link-layer address option, if present, to `mac`. Returns false if an option has
 * length 0 or is truncated (RFC 4861 section 4.6).
 */
static bool find_target_mac(const uint8_t *options, size_t length_bytes, uint8_t mac[NET_MAC_BYTES])
{
    while (length_bytes >= ND_OPTION_UNIT_BYTES) {
        const size_t option_bytes = (size_t)options[1] * ND_OPTION_UNIT_BYTES;

        if (option_bytes == 0 || option_bytes > length_bytes)
            return false;
        if (options[0] == ND_OPTION_TARGET_MAC)
            memcpy(mac, options + 2, NET_MAC_BYTES);
        options += option_bytes;
        length_bytes -= option_bytes;
    }
    return true;
}

/* Performs the validity checks of RFC 4861 section 7.1.2 that the kernel has not already done. */
bool vrrp_arp_packet_parse_neighbor_advert(const uint8_t *message, size_t length_bytes,
                                           const uint8_t *source, int hop_limit,
                                           struct vrrp_address_claim *ret_claim)
{
    struct vrrp_address_claim claim = {.address = {AF_INET6, 128, {0}},
                                       .source = {AF_INET6, 128, {0}}};

    /* A target that starts with 0xff is a multicast address, which is invalid. */
    if (length_bytes < ND_MESSAGE_BYTES || message[0] != ICMPV6_TYPE_NEIGHBOR_ADVERT ||
        message[1] != 0 || hop_limit != ND_HOP_LIMIT || message[ND_TARGET_OFFSET] == 0xff ||
        !find_target_mac(message + ND_MESSAGE_BYTES, length_bytes - ND_MESSAGE_BYTES, claim.mac))
        return false;
    memcpy(claim.address.bytes, message + ND_TARGET_OFFSET, ADDRESS_IPV6_BYTES);
    memcpy(claim.source.bytes, source, ADDRESS_IPV6_BYTES);
    *ret_claim = claim;
    return true;
}

static size_t write_arp_probe(const struct address *address, const uint8_t mac[NET_MAC_BYTES],
                              uint8_t *packet)
{
    static const uint8_t request[] = {0, 1, 0x08, 0x00, 6, 4, 0, 1};

    memcpy(packet, request, sizeof(request));
    memcpy(packet + ARP_SENDER_MAC_OFFSET, mac, NET_MAC_BYTES);
    memcpy(packet + ARP_TARGET_ADDRESS_OFFSET, address->bytes, ADDRESS_IPV4_BYTES);
    return ARP_PACKET_BYTES;
}

/*
 * Writes a Neighbor Solicitation to the solicited-node multicast group of `address` (RFC 4291
 * section 2.7.1).
 */
static size_t write_neighbor_solicitation(const struct address *address, uint8_t *packet)
{
    static const uint8_t ipv6_header_start[] = {0x60, 0,           0, 0, 0, ND_MESSAGE_BYTES,
                                                58,   ND_HOP_LIMIT};
    static const uint8_t solicited_node_prefix[SOLICITED_NODE_PREFIX_BYTES] = {
        0xff, 0x02, [11] = 1, [12] = 0xff};

    memcpy(packet, ipv6_header_start, sizeof(ipv6_header_start));
    memcpy(packet + IPV6_DESTINATION_OFFSET, address->bytes, ADDRESS_IPV6_BYTES);
    memcpy(packet + IPV6_DESTINATION_OFFSET, solicited_node_prefix, sizeof(solicited_node_prefix));
    packet[IPV6_HEADER_BYTES] = 135;
    memcpy(packet + IPV6_HEADER_BYTES + ND_TARGET_OFFSET, address->bytes, ADDRESS_IPV6_BYTES);
    checksum_write_icmpv6(packet, ND_MESSAGE_BYTES);
    return IPV6_HEADER_BYTES + ND_MESSAGE_BYTES;
}

size_t vrrp_arp_packet_build_probe(const struct address *address, const uint8_t mac[NET_MAC_BYTES],
                                   uint8_t packet[VRRP_ARP_PACKET_PROBE_BYTES],
                                   uint8_t ret_destination_mac[NET_MAC_BYTES])
{
    memset(packet, 0, VRRP_ARP_PACKET_PROBE_BYTES);
    if (address->family != AF_INET6) {
        memset(ret_destination_mac, 0xff, NET_MAC_BYTES);
        return write_arp_probe(address, mac, packet);
    }
    /*
     * An IPv6 multicast MAC address is 33:33 followed by the last four bytes of the group address
     * (RFC 2464 section 7).
     */
    memcpy(ret_destination_mac, (const uint8_t[]){0x33, 0x33, 0xff}, 3);
    memcpy(ret_destination_mac + 3, address->bytes + SOLICITED_NODE_PREFIX_BYTES, 3);
    return write_neighbor_solicitation(address, packet);
}
