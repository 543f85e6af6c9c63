/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How a connection that no node has is ended, segment by segment.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/share/orphan.h"

#define FIN (SEGMENT_FIN | SEGMENT_ACK)

static void test_steps(void **state)
{
    static const struct {
        const char *what;
        uint16_t port;
        uint8_t flags;
        uint32_t expects;
        uint16_t data_bytes;
        enum vrrp_orphan_verdict verdict;
        uint8_t answer;
    } steps[] = {
        {"a client waits for data", 1, SEGMENT_ACK, 700, 0, VRRP_ORPHAN_FIRST, FIN},
        {"it had got further", 1, SEGMENT_ACK, UINT32_MAX, 0, VRRP_ORPHAN_AGAIN, FIN},
        {"the FIN was lost", 1, SEGMENT_ACK, UINT32_MAX, 0, VRRP_ORPHAN_AGAIN, FIN},
        {"it acknowledges the FIN", 1, SEGMENT_ACK, 0, 0, VRRP_ORPHAN_IGNORE, 0},
        {"it says more", 1, SEGMENT_ACK, 0, 24, VRRP_ORPHAN_AGAIN, SEGMENT_RST},
        {"it closes", 1, FIN, 0, 0, VRRP_ORPHAN_AGAIN, SEGMENT_RST},
        {"a window update of HTTP/2", 2, SEGMENT_ACK, 5, 48, VRRP_ORPHAN_FIRST, FIN},
        {"an upload", 3, SEGMENT_ACK, 5, 1448, VRRP_ORPHAN_FIRST, SEGMENT_RST},
        {"a client that was done costs nothing", 4, FIN, 5, 0, VRRP_ORPHAN_AGAIN, SEGMENT_RST},
        {"a reset", 5, SEGMENT_RST | SEGMENT_ACK, 5, 0, VRRP_ORPHAN_IGNORE, 0},
        {"a SYN", 6, SEGMENT_SYN, 0, 0, VRRP_ORPHAN_IGNORE, 0},
    };
    static struct vrrp_orphans orphans;
    struct segment segment = {.from = {AF_INET, 32, {192, 0, 2, 1}},
                              .to = {AF_INET, 32, {192, 0, 2, 100}},
                              .to_port = 5000,
                              .sequence = 90};

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(steps); at++) {
        struct segment answer = {.flags = 0};

        segment.from_port = steps[at].port;
        segment.flags = steps[at].flags;
        segment.acknowledged = steps[at].expects;
        segment.data_bytes = steps[at].data_bytes;
        if (vrrp_orphan_build_reply(&orphans, &segment, &answer) != steps[at].verdict ||
            answer.flags != steps[at].answer)
            fail_msg("%s: flags 0x%x", steps[at].what, answer.flags);
        if (steps[at].verdict == VRRP_ORPHAN_IGNORE)
            continue;
        assert_true(address_is_same(&answer.to, &segment.from) && answer.to_port == steps[at].port);
        assert_int_equal(answer.sequence, steps[at].expects);
        assert_int_equal(answer.acknowledged, answer.flags == FIN ? 90 + steps[at].data_bytes : 0);
    }
}

/* Each of these clients is in TIME-WAIT, and answers each FIN with the same ACK. */
static void test_no_exchange_goes_on_for_ever(void **state)
{
    static struct vrrp_orphans orphans;
    static bool is_silent[2 * VRRP_ORPHANS];
    struct segment answer, segment = {.from = {AF_INET, 32, {192, 0, 2, 1}},
                                      .flags = SEGMENT_ACK,
                                      .acknowledged = 700};

    (void)state;
    for (int round = 0; round < 100; round++)
        for (segment.from_port = 0; segment.from_port < 2 * VRRP_ORPHANS; segment.from_port++)
            if (!is_silent[segment.from_port])
                is_silent[segment.from_port] =
                    vrrp_orphan_build_reply(&orphans, &segment, &answer) == VRRP_ORPHAN_IGNORE;
    for (size_t at = 0; at < 2 * VRRP_ORPHANS; at++)
        assert_true(is_silent[at]);
    assert_int_not_equal(vrrp_orphan_build_reply(&orphans, &segment, &answer), VRRP_ORPHAN_IGNORE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_steps),
                                       cmocka_unit_test(test_no_exchange_goes_on_for_ever)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
