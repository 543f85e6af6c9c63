/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/conflict/arp_packet.h"

#include "base/net/checksum.h"

#define ARP_BYTES          28
#define ARP_OPERATION_LOW  7
#define ARP_REPLY          2
#define ARP_SENDER_MAC     8
#define ARP_SENDER_ADDRESS 14
#define ARP_TARGET_ADDRESS 24

#define ND_BYTES      24 /* A solicitation or advertisement without options. */
#define ND_TARGET     8
#define NA_TYPE       136
#define HOP_LIMIT     255
#define OPTION_UNIT   8
#define OPTION_TARGET 2

#define IPV6_BYTES       40
#define IPV6_DESTINATION 24
#define SOLICITED_BYTES  13 /* Length of the solicited-node multicast prefix. */

bool vrrp_arp_packet_parse_arp(const uint8_t *packet, size_t length_bytes,
                               struct vrrp_address_claim *ret_claim)
{
    /*
     * Hardware type Ethernet, protocol IPv4, their address lengths, and the high byte of the
     * operation.
     */
    static const uint8_t fixed[] = {0, 1, 0x08, 0x00, 6, 4, 0};
    static const uint8_t zero_address[ADDRESS_IPV4_BYTES];

    if (length_bytes < ARP_BYTES || memcmp(packet, fixed, sizeof(fixed)) != 0 ||
        packet[ARP_OPERATION_LOW] == 0 || packet[ARP_OPERATION_LOW] > ARP_REPLY ||
        memcmp(packet + ARP_SENDER_ADDRESS, zero_address, sizeof(zero_address)) == 0)
        return false;
    *ret_claim = (struct vrrp_address_claim){.address = {AF_INET, 32, {0}}};
    memcpy(ret_claim->address.bytes, packet + ARP_SENDER_ADDRESS, ADDRESS_IPV4_BYTES);
    memcpy(ret_claim->mac, packet + ARP_SENDER_MAC, KERNEL_MAC_BYTES);
    return true;
}

/* RFC 4861 section 4.6: each option carries its length, which must not be 0. */
static bool find_target_mac(const uint8_t *options, size_t length_bytes,
                            uint8_t mac[KERNEL_MAC_BYTES])
{
    while (length_bytes >= OPTION_UNIT) {
        const size_t bytes = (size_t)options[1] * OPTION_UNIT;

        if (bytes == 0 || bytes > length_bytes)
            return false;
        if (options[0] == OPTION_TARGET)
            memcpy(mac, options + 2, KERNEL_MAC_BYTES);
        options += bytes;
        length_bytes -= bytes;
    }
    return true;
}

/* The checks of RFC 4861 section 7.1.2 that the kernel has not already done. */
bool vrrp_arp_packet_parse_na(const uint8_t *message, size_t length_bytes, const uint8_t *source,
                              int hop_limit, struct vrrp_address_claim *ret_claim)
{
    struct vrrp_address_claim found = {.address = {AF_INET6, 128, {0}},
                                       .source = {AF_INET6, 128, {0}}};

    /* The target is a multicast address. */
    if (length_bytes < ND_BYTES || message[0] != NA_TYPE || message[1] != 0 ||
        hop_limit != HOP_LIMIT || message[ND_TARGET] == 0xff ||
        !find_target_mac(message + ND_BYTES, length_bytes - ND_BYTES, found.mac))
        return false;
    memcpy(found.address.bytes, message + ND_TARGET, ADDRESS_IPV6_BYTES);
    memcpy(found.source.bytes, source, ADDRESS_IPV6_BYTES);
    *ret_claim = found;
    return true;
}

static size_t write_arp_probe(const struct address *address, const uint8_t mac[KERNEL_MAC_BYTES],
                              uint8_t *packet)
{
    static const uint8_t request[] = {0, 1, 0x08, 0x00, 6, 4, 0, 1};

    memcpy(packet, request, sizeof(request));
    memcpy(packet + ARP_SENDER_MAC, mac, KERNEL_MAC_BYTES);
    memcpy(packet + ARP_TARGET_ADDRESS, address->bytes, ADDRESS_IPV4_BYTES);
    return ARP_BYTES;
}

/* Addressed to the solicited-node multicast group of the address (RFC 4291 section 2.7.1). */
static size_t write_solicitation(const struct address *address, uint8_t *packet)
{
    static const uint8_t ipv6[] = {0x60, 0, 0, 0, 0, ND_BYTES, 58, HOP_LIMIT};
    static const uint8_t group[SOLICITED_BYTES] = {0xff, 0x02, [11] = 1, [12] = 0xff};

    memcpy(packet, ipv6, sizeof(ipv6));
    memcpy(packet + IPV6_DESTINATION, address->bytes, ADDRESS_IPV6_BYTES);
    memcpy(packet + IPV6_DESTINATION, group, sizeof(group));
    packet[IPV6_BYTES] = 135;
    memcpy(packet + IPV6_BYTES + ND_TARGET, address->bytes, ADDRESS_IPV6_BYTES);
    checksum_write_icmpv6(packet, ND_BYTES);
    return IPV6_BYTES + ND_BYTES;
}

size_t vrrp_arp_packet_build_probe(const struct address *address,
                                   const uint8_t mac[KERNEL_MAC_BYTES],
                                   uint8_t packet[VRRP_ARP_PACKET_PROBE_BYTES],
                                   uint8_t to[KERNEL_MAC_BYTES])
{
    memset(packet, 0, VRRP_ARP_PACKET_PROBE_BYTES);
    if (address->family != AF_INET6) {
        memset(to, 0xff, KERNEL_MAC_BYTES);
        return write_arp_probe(address, mac, packet);
    }
    /* RFC 2464 section 7: 33-33 followed by the last bytes of the group address. */
    memcpy(to, (const uint8_t[]){0x33, 0x33, 0xff}, 3);
    memcpy(to + 3, address->bytes + SOLICITED_BYTES, 3);
    return write_solicitation(address, packet);
}
