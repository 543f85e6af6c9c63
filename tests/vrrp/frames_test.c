/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that encoded adverts match tests/golden/vrrp_frames.txt byte for byte. frames_test.py
 * checks that file with independent decoders.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/macro.h"
#include "tests/vrrp/packets.h"

#define FRAMES_PATH       "../golden/vrrp_frames.txt"
#define ETHERNET_BYTES    14
#define ETHER_TYPE_OFFSET 12
#define IPV6_HEAD_BYTES   40

static const struct {
    const char *name;
    uint8_t version, family, vrid, priority;
    int64_t interval_ns;
    enum vrrp_checksum_mode checksum;
    const char *password;
} cases[] = {
    {"v2", 2, AF_INET, 1, 100, NS_PER_S, VRRP_CHECKSUM_AUTO, ""},
    {"v2-password", 2, AF_INET, 1, 100, NS_PER_S, VRRP_CHECKSUM_AUTO, "1111"},
    {"v2-resign", 2, AF_INET, 1, 0, NS_PER_S, VRRP_CHECKSUM_AUTO, ""},
    {"v3-rfc5798", 3, AF_INET, 1, 100, 10 * NS_PER_CENTISECOND, VRRP_CHECKSUM_RFC5798, ""},
    {"v3-rfc9568", 3, AF_INET, 1, 100, 10 * NS_PER_CENTISECOND, VRRP_CHECKSUM_RFC9568, ""},
    {"v3-resign", 3, AF_INET, 1, 0, 10 * NS_PER_CENTISECOND, VRRP_CHECKSUM_RFC5798, ""},
    {"v3-longest", 3, AF_INET, 255, 254, 4095 * NS_PER_CENTISECOND, VRRP_CHECKSUM_RFC5798, ""},
    {"v3-ipv6", 3, AF_INET6, 1, 100, 10 * NS_PER_CENTISECOND, VRRP_CHECKSUM_RFC5798, ""},
    {"v3-ipv6-resign", 3, AF_INET6, 1, 0, 10 * NS_PER_CENTISECOND, VRRP_CHECKSUM_RFC5798, ""},
    {"v3-ipv6-owner", 3, AF_INET6, 1, 255, NS_PER_CENTISECOND, VRRP_CHECKSUM_RFC5798, ""},
};

#define CASE_COUNT ARRAY_SIZE(cases)

static struct vrrp_params params_of(size_t row)
{
    static const char *const addresses[2][2] = {{"192.0.2.1", "192.0.2.5"},
                                                {"fe80::1", "2001:db8::1"}};
    const bool is_ipv6 = cases[row].family == AF_INET6;
    struct vrrp_params params = {
        .vrid = cases[row].vrid,
        .family = cases[row].family,
        .version = cases[row].version,
        .advert_interval_ns = cases[row].interval_ns,
        .address_count = 2,
        .password_bytes = (uint8_t)strlen(cases[row].password),
    };

    memcpy(params.password, cases[row].password, params.password_bytes);
    assert_int_equal(address_parse(is_ipv6 ? "fe80::2" : "192.0.2.2", &params.source), 0);
    for (size_t j = 0; j < 2; j++)
        assert_int_equal(address_parse(addresses[is_ipv6][j], &params.addresses[j]), 0);
    return params;
}

/* Reads the VRRP message of the named golden frame. */
static size_t read_frame(const char *name, uint8_t *bytes)
{
    char line[1024], found[32], hex[960];
    uint8_t frame[PACKETS_BYTES];
    FILE *file = fopen(FRAMES_PATH, "re");
    size_t length = 0;

    assert_non_null(file);
    while (length == 0 && fgets(line, sizeof(line), file))
        if (sscanf(line, "%31s %959s", found, hex) == 2 && strcmp(found, name) == 0)
            length = packets_from_hex(hex, frame);
    fclose(file);
    if (length == 0)
        fail_msg("there is no frame %s", name);
    const size_t header_bytes =
        ETHERNET_BYTES + (frame[ETHER_TYPE_OFFSET] == 0x86 ? IPV6_HEAD_BYTES : PACKETS_VRRP_OFFSET);
    memcpy(bytes, frame + header_bytes, length - header_bytes);
    return length - header_bytes;
}

static void test_adverts_match_golden_frames(void **state)
{
    (void)state;
    for (size_t i = 0; i < CASE_COUNT; i++) {
        const struct vrrp_params params = params_of(i);
        const struct vrrp_advert advert = {.priority = cases[i].priority,
                                           .checksum_form = cases[i].checksum};
        const struct address group = vrrp_packet_multicast_group(cases[i].family);
        uint8_t expected[PACKETS_BYTES], got[VRRP_PACKET_BYTES_MAX];
        const size_t length = read_frame(cases[i].name, expected);

        if (vrrp_packet_encode(&params, &advert, &group, got) != length ||
            memcmp(got, expected, length) != 0)
            fail_msg("%s is encoded otherwise", cases[i].name);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_adverts_match_golden_frames)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
