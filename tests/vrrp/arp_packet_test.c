/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests which ARP and Neighbor Discovery packets claim an address (RFC 5227, RFC 4861), and the
 * encoding of address probes.
 */
#include "vrrp/conflict/arp_packet.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/macro.h"

#define PACKET_BYTES 64
/* Offset for rows that change no byte. */
#define UNCHANGED -1

static const uint8_t arp_request[] = {
    0, 1, 8, 0, 6, 4, 0, 1, 2, 0, 0, 0, 0, 7, 10, 0, 0, 100, 0, 0, 0, 0, 0, 0, 10, 0, 0, 1,
};

/* Neighbor Advertisement for fd00::100 with the Override flag and a MAC address. */
static const uint8_t na[] = {
    136, 0, 0, 0, 0x20, 0, 0, 0, 0xfd, 0, 0, 0, 0, 0, 0, 0,
    0,   0, 0, 0, 0,    0, 1, 0, 2,    1, 2, 0, 0, 0, 0, 9,
};

struct row {
    const char *description;
    int offset; /* Offset of the byte that is set to `value`. */
    uint8_t value;
    size_t length;
    bool is_claim;
};

static const struct row arp_rows[] = {
    {"RFC 5227 2.4: a request whose sender is the address", UNCHANGED, 0, 28, true},
    {"RFC 5227 2.4: a reply, too", 7, 2, 28, true},
    {"padding of a short frame", UNCHANGED, 0, 46, true},
    {"one byte less", UNCHANGED, 0, 27, false},
    {"nothing", UNCHANGED, 0, 0, false},
    {"not Ethernet", 1, 6, 28, false},
    {"not IPv4", 2, 0x86, 28, false},
    {"other lengths", 4, 8, 28, false},
    {"RARP", 7, 3, 28, false},
    {"no operation", 7, 0, 28, false},
    {"operation 257", 6, 1, 28, false},
};

static const struct row na_rows[] = {
    {"RFC 4861 7.2.5: the target of an advertisement", UNCHANGED, 0, 32, true},
    {"without option", UNCHANGED, 0, 24, true},
    {"one byte less than without option", UNCHANGED, 0, 23, false},
    {"half an option at the end", UNCHANGED, 0, 28, true},
    {"RFC 4861 4.6: an option of length 0", 25, 0, 32, false},
    {"RFC 4861 4.6: an option longer than the message", 25, 2, 32, false},
    {"RFC 4861 7.1.2: code is 0", 1, 1, 32, false},
    {"RFC 4861 7.1.2: the target is no group", 8, 0xff, 32, false},
    {"a solicitation", 0, 135, 32, false},
};

static void validates_arp_claims(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(arp_rows); i++) {
        uint8_t packet[PACKET_BYTES] = {0};
        struct vrrp_address_claim claim = {0};
        char text[ADDRESS_TEXT_BYTES];

        memcpy(packet, arp_request, sizeof(arp_request));
        if (arp_rows[i].offset != UNCHANGED)
            packet[arp_rows[i].offset] = arp_rows[i].value;
        if (vrrp_arp_packet_parse_arp(packet, arp_rows[i].length, &claim) != arp_rows[i].is_claim)
            fail_msg("%s", arp_rows[i].description);
        if (!arp_rows[i].is_claim)
            continue;
        assert_string_equal(address_format(&claim.address, text), "10.0.0.100");
        assert_memory_equal(claim.mac, arp_request + 8, NET_MAC_BYTES);
        assert_int_equal(claim.source.family, 0);
    }
}

static void arp_probe_is_not_a_claim(void **state)
{
    uint8_t packet[sizeof(arp_request)];
    struct vrrp_address_claim claim;

    (void)state;
    memcpy(packet, arp_request, sizeof(packet));
    memset(packet + 14, 0, 4);
    assert_false(vrrp_arp_packet_parse_arp(packet, sizeof(packet), &claim));
}

static void validates_neighbor_advertisements(void **state)
{
    static const uint8_t source[ADDRESS_IPV6_BYTES] = {0xfe, 0x80, [15] = 9};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(na_rows); i++) {
        uint8_t packet[PACKET_BYTES] = {0};
        struct vrrp_address_claim claim = {0};
        char text[ADDRESS_TEXT_BYTES];

        memcpy(packet, na, sizeof(na));
        if (na_rows[i].offset != UNCHANGED)
            packet[na_rows[i].offset] = na_rows[i].value;
        if (vrrp_arp_packet_parse_neighbor_advert(packet, na_rows[i].length, source, 255, &claim) !=
            na_rows[i].is_claim)
            fail_msg("%s", na_rows[i].description);
        /* RFC 4861 7.1.2: a hop limit below 255 means that the packet crossed a router. */
        assert_false(
            vrrp_arp_packet_parse_neighbor_advert(packet, na_rows[i].length, source, 254, &claim));
        if (!na_rows[i].is_claim)
            continue;
        assert_string_equal(address_format(&claim.address, text), "fd00::100");
        assert_string_equal(address_format(&claim.source, text), "fe80::9");
        assert_int_equal(claim.mac[5], na_rows[i].length == 32 ? 9 : 0);
    }
}

/* RFC 5227 section 1.1, "ARP Probe", and RFC 4862 section 5.4.2 in the form that Linux sends. */
static void probes_use_unspecified_source(void **state)
{
    static const uint8_t mac[] = {0x02, 0, 0, 0, 0, 7};
    static const uint8_t broadcast_mac[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    static const uint8_t multicast_mac[] = {0x33, 0x33, 0xff, 0x00, 0x01, 0x00};
    static const uint8_t arp_probe[] = {
        0x00, 0x01, 0x08, 0x00, 0x06, 0x04, 0x00, 0x01, 0x02, 0x00, 0x00, 0x00, 0x00, 0x07,
        0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0xc0, 0x00, 0x02, 0x64,
    };
    static const uint8_t solicitation[] = {
        0x60, 0x00, 0x00, 0x00, 0x00, 0x18, 0x3a, 0xff, 0x00, 0x00, 0x00, 0x00, 0x00,
        0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0xff, 0x02,
        0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x01, 0xff, 0x00, 0x01,
        0x00, 0x87, 0x00, 0x7a, 0x27, 0x00, 0x00, 0x00, 0x00, 0xfe, 0x80, 0x00, 0x00,
        0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x01, 0x00,
    };
    uint8_t packet[VRRP_ARP_PACKET_PROBE_BYTES], destination_mac[NET_MAC_BYTES];
    struct address address;

    (void)state;
    assert_int_equal(address_parse("192.0.2.100", &address), 0);
    assert_int_equal(vrrp_arp_packet_build_probe(&address, mac, packet, destination_mac),
                     sizeof(arp_probe));
    assert_memory_equal(packet, arp_probe, sizeof(arp_probe));
    assert_memory_equal(destination_mac, broadcast_mac, sizeof(broadcast_mac));
    assert_int_equal(address_parse("fe80::100", &address), 0);
    assert_int_equal(vrrp_arp_packet_build_probe(&address, mac, packet, destination_mac),
                     sizeof(solicitation));
    assert_memory_equal(packet, solicitation, sizeof(solicitation));
    assert_memory_equal(destination_mac, multicast_mac, sizeof(multicast_mac));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(validates_arp_claims),
        cmocka_unit_test(arp_probe_is_not_a_claim),
        cmocka_unit_test(validates_neighbor_advertisements),
        cmocka_unit_test(probes_use_unspecified_source),
    };

    return cmocka_run_group_tests_name("vrrp/neighbour", tests, NULL, NULL);
}
