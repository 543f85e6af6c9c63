/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compares the encoded challenge segments with reference packets whose checksums were computed
 * independently.
 */
#include "vrrp/net/clients/challenge_ack.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/macro.h"

static const uint8_t ipv4_packet[] = {0x45, 0x00, 0x00, 0x28, 0x00, 0x00, 0x40, 0x00, 0x40, 0x06,
                                      0x6e, 0x6b, 0xc0, 0x00, 0x02, 0x0b, 0x0a, 0x58, 0x00, 0x02,
                                      0x23, 0x28, 0x9c, 0x40, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00,
                                      0x00, 0x00, 0x50, 0x12, 0x00, 0x00, 0x24, 0x05, 0x00, 0x00};

static const uint8_t ipv6_packet[] = {
    0x60, 0x00, 0x00, 0x00, 0x00, 0x14, 0x06, 0x40, 0x20, 0x01, 0x0d, 0xb8, 0x00, 0x00, 0x00,
    0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x11, 0xfd, 0x00, 0x00, 0x88, 0x00, 0x00,
    0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x02, 0x23, 0x29, 0x9c, 0x41, 0x00,
    0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x50, 0x12, 0x00, 0x00, 0xc5, 0x13, 0x00, 0x00};

static void segments_match_reference_bytes(void **state)
{
    static const struct {
        const char *description, *client, *peer;
        uint16_t client_port, peer_port;
        const uint8_t *bytes;
        size_t length;
    } rows[] = {
        {"IPv4", "10.88.0.2", "192.0.2.11", 40000, 9000, ipv4_packet, sizeof(ipv4_packet)},
        {"IPv6", "fd00:88::2", "2001:db8::11", 40001, 9001, ipv6_packet, sizeof(ipv6_packet)},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct net_challenge_ack_connection path = {.target_port = rows[i].client_port,
                                                    .peer_port = rows[i].peer_port};
        uint8_t bytes[TCP_SEGMENT_ENCODED_BYTES_MAX];

        print_message("%s\n", rows[i].description);
        assert_int_equal(address_parse(rows[i].client, &path.target), 0);
        assert_int_equal(address_parse(rows[i].peer, &path.peer), 0);
        const struct segment segment = net_challenge_ack_build_syn_ack(&path);
        assert_int_equal(tcp_segment_encode(&segment, bytes), rows[i].length);
        assert_memory_equal(bytes, rows[i].bytes, rows[i].length);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(segments_match_reference_bytes)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
