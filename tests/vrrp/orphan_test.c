/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests, segment by segment, how a TCP connection that no node owns is terminated.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/lb/orphan.h"

#define FIN (TCP_SEGMENT_FIN | TCP_SEGMENT_ACK)

static void test_answers_orphans_with_fin_or_rst(void **state)
{
    static const struct {
        const char *description;
        uint16_t port;
        uint8_t flags;
        uint32_t ack_number;
        uint16_t data_bytes;
        enum vrrp_orphan_reply_action verdict;
        uint8_t reply;
    } steps[] = {
        {"a client waits for data", 1, TCP_SEGMENT_ACK, 700, 0, VRRP_ORPHAN_SEND_FIRST_REPLY, FIN},
        {"it had got further", 1, TCP_SEGMENT_ACK, UINT32_MAX, 0, VRRP_ORPHAN_SEND_REPEATED_REPLY,
         FIN},
        {"the FIN was lost", 1, TCP_SEGMENT_ACK, UINT32_MAX, 0, VRRP_ORPHAN_SEND_REPEATED_REPLY,
         FIN},
        {"it acknowledges the FIN", 1, TCP_SEGMENT_ACK, 0, 0, VRRP_ORPHAN_IGNORE_SEGMENT, 0},
        {"it says more", 1, TCP_SEGMENT_ACK, 0, 24, VRRP_ORPHAN_SEND_REPEATED_REPLY,
         TCP_SEGMENT_RST},
        {"it closes", 1, FIN, 0, 0, VRRP_ORPHAN_SEND_REPEATED_REPLY, TCP_SEGMENT_RST},
        {"a window update of HTTP/2", 2, TCP_SEGMENT_ACK, 5, 48, VRRP_ORPHAN_SEND_FIRST_REPLY, FIN},
        {"an upload", 3, TCP_SEGMENT_ACK, 5, 1448, VRRP_ORPHAN_SEND_FIRST_REPLY, TCP_SEGMENT_RST},
        {"a client that was done costs nothing", 4, FIN, 5, 0, VRRP_ORPHAN_SEND_REPEATED_REPLY,
         TCP_SEGMENT_RST},
        {"a reset", 5, TCP_SEGMENT_RST | TCP_SEGMENT_ACK, 5, 0, VRRP_ORPHAN_IGNORE_SEGMENT, 0},
        {"a SYN", 6, TCP_SEGMENT_SYN, 0, 0, VRRP_ORPHAN_IGNORE_SEGMENT, 0},
    };
    static struct vrrp_orphan_connection_table orphans;
    struct segment segment = {.from = {AF_INET, 32, {192, 0, 2, 1}},
                              .to = {AF_INET, 32, {192, 0, 2, 100}},
                              .to_port = 5000,
                              .sequence_number = 90};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        struct segment reply = {.flags = 0};

        segment.from_port = steps[i].port;
        segment.flags = steps[i].flags;
        segment.ack_number = steps[i].ack_number;
        segment.data_bytes = steps[i].data_bytes;
        if (vrrp_orphan_build_reply(&orphans, &segment, &reply) != steps[i].verdict ||
            reply.flags != steps[i].reply)
            fail_msg("%s: flags 0x%x", steps[i].description, reply.flags);
        if (steps[i].verdict == VRRP_ORPHAN_IGNORE_SEGMENT)
            continue;
        assert_true(address_is_same(&reply.to, &segment.from) && reply.to_port == steps[i].port);
        assert_int_equal(reply.sequence_number, steps[i].ack_number);
        assert_int_equal(reply.ack_number, reply.flags == FIN ? 90 + steps[i].data_bytes : 0);
    }
}

/*
 * Each client is in TIME-WAIT and answers every FIN with the same ACK. The exchange must still end.
 */
static void test_stops_replying_to_repeated_acks(void **state)
{
    static struct vrrp_orphan_connection_table orphans;
    static bool is_ignored[2 * VRRP_ORPHAN_CONNECTION_TABLE_SIZE];
    struct segment reply, segment = {.from = {AF_INET, 32, {192, 0, 2, 1}},
                                     .flags = TCP_SEGMENT_ACK,
                                     .ack_number = 700};

    (void)state;
    for (int round = 0; round < 100; round++)
        for (segment.from_port = 0; segment.from_port < 2 * VRRP_ORPHAN_CONNECTION_TABLE_SIZE;
             segment.from_port++)
            if (!is_ignored[segment.from_port])
                is_ignored[segment.from_port] =
                    vrrp_orphan_build_reply(&orphans, &segment, &reply) ==
                    VRRP_ORPHAN_IGNORE_SEGMENT;
    for (size_t i = 0; i < 2 * VRRP_ORPHAN_CONNECTION_TABLE_SIZE; i++)
        assert_true(is_ignored[i]);
    assert_int_not_equal(vrrp_orphan_build_reply(&orphans, &segment, &reply),
                         VRRP_ORPHAN_IGNORE_SEGMENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_answers_orphans_with_fin_or_rst),
                                       cmocka_unit_test(test_stops_replying_to_repeated_acks)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
