/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fuzzes the parsers of ARP packets and Neighbor Advertisements. They must not over-read, and an
 * address claim must match a naive parse of the packet.
 *
 * Input: one byte (0 for ARP, otherwise the hop limit of an advertisement); the packet.
 */
#include <assert.h>
#include <stdlib.h>

#include "vrrp/conflict/arp_packet.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const uint8_t source[ADDRESS_IPV6_BYTES] = {0xfe, 0x80, [15] = 1};
    struct vrrp_address_claim claim;

    if (size == 0)
        return 0;
    /* Allocate exactly this size, so that ASan detects over-reads. */
    const size_t length = size - 1;
    uint8_t *const packet = malloc(length != 0 ? length : 1);
    assert(packet != NULL);
    memcpy(packet, bytes + 1, length);
    if (bytes[0] == 0 && vrrp_arp_packet_parse_arp(packet, length, &claim))
        assert(length >= 28 && claim.address.family == AF_INET &&
               memcmp(claim.address.bytes, packet + 14, ADDRESS_IPV4_BYTES) == 0);
    if (vrrp_arp_packet_parse_neighbor_advert(packet, length, source, bytes[0], &claim))
        assert(length >= 24 && bytes[0] == 255 &&
               memcmp(claim.address.bytes, packet + 8, ADDRESS_IPV6_BYTES) == 0);
    free(packet);
    return 0;
}
