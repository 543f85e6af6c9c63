/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/announce_frame.h"

#include <string.h>

#include "base/net/checksum.h"

#define ETHERNET_HEADER_BYTES 14
/* Size of a Neighbor Advertisement with a Target Link-Layer Address option. */
#define NEIGHBOR_ADVERT_BYTES 32

static uint8_t *append_bytes(uint8_t *out, const void *bytes, size_t length_bytes)
{
    memcpy(out, bytes, length_bytes);
    return out + length_bytes;
}

static size_t encode_gratuitous_arp(const struct address *address, const uint8_t mac[NET_MAC_BYTES],
                                    uint8_t *frame)
{
    static const uint8_t broadcast_mac[NET_MAC_BYTES] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    /*
     * EtherType ARP; hardware Ethernet, protocol IPv4, address lengths 6 and 4, operation request.
     */
    static const uint8_t arp_header[] = {0x08, 0x06, 0, 1, 0x08, 0x00, 6, 4, 0, 1};
    uint8_t *out = frame;

    out = append_bytes(out, broadcast_mac, sizeof(broadcast_mac));
    out = append_bytes(out, mac, NET_MAC_BYTES);
    out = append_bytes(out, arp_header, sizeof(arp_header));
    out = append_bytes(out, mac, NET_MAC_BYTES);
    out = append_bytes(out, address->bytes, ADDRESS_IPV4_BYTES);
    out = append_bytes(out, mac, NET_MAC_BYTES);
    out = append_bytes(out, address->bytes, ADDRESS_IPV4_BYTES);
    return (size_t)(out - frame);
}

/*
 * Builds an unsolicited Neighbor Advertisement (RFC 4861 section 7.2.6). It goes to all nodes, with
 * Solicited clear and Override set so that caches are updated.
 *
 * The Router flag must be accurate (section 4.4). A host that set it would become a default router
 * for its neighbours, and a router that cleared it would stop being one.
 */
static size_t encode_neighbor_advert(const struct address *address,
                                     const uint8_t mac[NET_MAC_BYTES], bool is_router,
                                     uint8_t *frame)
{
    static const uint8_t all_nodes_mac[NET_MAC_BYTES] = {0x33, 0x33, 0, 0, 0, 1};
    static const uint8_t all_nodes_address[ADDRESS_IPV6_BYTES] = {0xff, 0x02, [15] = 1};
    static const uint8_t ether_type[] = {0x86, 0xdd};
    static const uint8_t ipv6_header[] = {0x60, 0, 0, 0, 0, NEIGHBOR_ADVERT_BYTES, 58, 255};
    const uint8_t na_header[] = {136, 0, 0, 0, is_router ? 0xa0 : 0x20, 0, 0, 0};
    static const uint8_t mac_option_header[] = {2, 1};
    uint8_t *out = frame;

    out = append_bytes(out, all_nodes_mac, sizeof(all_nodes_mac));
    out = append_bytes(out, mac, NET_MAC_BYTES);
    out = append_bytes(out, ether_type, sizeof(ether_type));
    out = append_bytes(out, ipv6_header, sizeof(ipv6_header));
    out = append_bytes(out, address->bytes, ADDRESS_IPV6_BYTES);
    out = append_bytes(out, all_nodes_address, sizeof(all_nodes_address));
    out = append_bytes(out, na_header, sizeof(na_header));
    out = append_bytes(out, address->bytes, ADDRESS_IPV6_BYTES);
    out = append_bytes(out, mac_option_header, sizeof(mac_option_header));
    out = append_bytes(out, mac, NET_MAC_BYTES);

    checksum_write_icmpv6(frame + ETHERNET_HEADER_BYTES, NEIGHBOR_ADVERT_BYTES);
    return (size_t)(out - frame);
}

size_t net_announce_frame_encode(const struct address *address, const uint8_t mac[NET_MAC_BYTES],
                                 bool is_router, uint8_t frame[NET_ANNOUNCE_FRAME_BYTES])
{
    if (address->family == AF_INET6)
        return encode_neighbor_advert(address, mac, is_router, frame);
    return encode_gratuitous_arp(address, mac, frame);
}
