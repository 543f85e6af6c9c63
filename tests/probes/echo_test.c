/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the encoding of ICMP echo requests and the matching of replies. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "probes/prober/echo.h"

static const struct probe_echo_request echo4 = {false, 0x1234, UINT64_C(0x0102030405060708)};
static const struct probe_echo_request echo6 = {true, 0x1234, UINT64_C(0x0102030405060708)};

static void test_encodes_echo_request(void **unused)
{
    static const uint8_t expected[] = {8, 0, 0, 0, 0, 0, 0x12, 0x34, 1, 2, 3, 4, 5, 6, 7, 8, 0};
    uint8_t request[PROBE_ECHO_PACKET_BYTES];

    (void)unused;
    probe_echo_encode(&echo4, request);
    assert_memory_equal(request, expected, sizeof(expected));
    probe_echo_encode(&echo6, request);
    assert_int_equal(request[0], 128); /* RFC 4443 section 4.1 */
    assert_memory_equal(request + 1, expected + 1, sizeof(expected) - 1);
}

static const struct {
    const char *description;
    /* Offset of the byte that differs from a valid reply; PROBE_ECHO_PACKET_BYTES for none. */
    size_t offset;
    uint8_t byte;
    size_t size;
    bool expected;
} rows[] = {
    {"the answer", PROBE_ECHO_PACKET_BYTES, 0, PROBE_ECHO_PACKET_BYTES, true},
    {"the least that can be told", PROBE_ECHO_PACKET_BYTES, 0, 16, true},
    {"too short", PROBE_ECHO_PACKET_BYTES, 0, 15, false},
    {"nothing", PROBE_ECHO_PACKET_BYTES, 0, 0, false},
    {"a request", 0, 8, PROBE_ECHO_PACKET_BYTES, false},
    {"unreachable", 0, 3, PROBE_ECHO_PACKET_BYTES, false},
    {"a code", 1, 1, PROBE_ECHO_PACKET_BYTES, false},
    {"the checksum is the kernel's", 2, 99, PROBE_ECHO_PACKET_BYTES, true},
    {"the identifier is the kernel's", 4, 99, PROBE_ECHO_PACKET_BYTES, true},
    {"of a former attempt", 7, 0x33, PROBE_ECHO_PACKET_BYTES, false},
    {"of another one by 256", 6, 0x11, PROBE_ECHO_PACKET_BYTES, false},
    {"who guesses", 15, 9, PROBE_ECHO_PACKET_BYTES, false},
    {"what follows does not count", 16, 1, PROBE_ECHO_PACKET_BYTES, true},
};

static void test_accepts_only_matching_replies(void **unused)
{
    uint8_t reply[PROBE_ECHO_PACKET_BYTES];

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        print_message("%s\n", rows[i].description);
        probe_echo_encode(&echo4, reply);
        reply[0] = 0; /* RFC 792: echo reply */
        if (rows[i].offset < sizeof(reply))
            reply[rows[i].offset] = rows[i].byte;
        assert_int_equal(probe_echo_is_reply(&echo4, reply, rows[i].size), rows[i].expected);
    }
}

/* IPv4 and IPv6 use different ICMP types for the echo reply. */
static void test_reply_type_depends_on_family(void **unused)
{
    uint8_t reply[PROBE_ECHO_PACKET_BYTES];

    (void)unused;
    probe_echo_encode(&echo6, reply);
    reply[0] = 129;
    assert_true(probe_echo_is_reply(&echo6, reply, sizeof(reply)));
    assert_false(probe_echo_is_reply(&echo4, reply, sizeof(reply)));
    reply[0] = 0;
    assert_false(probe_echo_is_reply(&echo6, reply, sizeof(reply)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_encodes_echo_request),
        cmocka_unit_test(test_accepts_only_matching_replies),
        cmocka_unit_test(test_reply_type_depends_on_family),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
