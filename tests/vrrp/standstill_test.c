/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A reading of our clock goes to a peer and comes back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/stall.h"

#define US 7 /* our incarnation */

static struct monotime ours(int64_t ms)
{
    return (struct monotime){100 * NS_PER_S + ms * NS_PER_MS};
}

static struct monotime theirs(int64_t ms)
{
    return (struct monotime){9000 * NS_PER_S + ms * NS_PER_MS};
}

static struct vrrp_stall peer_with_reading(void)
{
    struct vrrp_stall peer = {0};

    vrrp_stall_record_reading(&peer, US, ours(0).ns, theirs(0));
    (void)vrrp_stall_make_times(&peer, US, theirs(0), theirs(0));
    return peer;
}

static void test_round_trips(void **state)
{
    static const struct {
        const char *rule;
        uint64_t to;
        int64_t their_ms, our_ms, lost_ms;
    } rows[] = {
        {"all is well", US, 200, 200, 0},
        {"we stood still for 2 s", US, 2200, 200, 1950},
        {"we stood still for 300 ms", US, 500, 200, 250},
        {"a partition of an hour heals", US, 3600000, 3600000, 0},
        {"the same while both clocks are slewed", US, 3960000, 3240000, 0},
        {"the peer stood still, or a frame was delayed", US, 200, 5200, 0},
        {"we have started anew, with another clock", US + 1, 60000, 200, 0},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++) {
        struct vrrp_stall peer = peer_with_reading();
        const struct vrrp_stall_times times =
            vrrp_stall_make_times(&peer, rows[at].to, theirs(0), theirs(rows[at].their_ms));

        print_message("%s\n", rows[at].rule);
        assert_int_equal(vrrp_stall_lost_ns(&times, ours(rows[at].our_ms)),
                         rows[at].lost_ms * NS_PER_MS);
    }
}

static void test_we_speak_first(void **state)
{
    struct vrrp_stall peer = peer_with_reading();

    (void)state;
    vrrp_stall_record_reading(&peer, US, ours(100).ns, theirs(2100));
    struct vrrp_stall_times times = vrrp_stall_make_times(&peer, US, theirs(50), theirs(2200));
    assert_int_equal(vrrp_stall_lost_ns(&times, ours(200)), 1950 * NS_PER_MS);
    assert_int_equal(times.followed_ns, ours(50).ns);
    times = vrrp_stall_make_times(&peer, US, theirs(50), theirs(2400));
    assert_int_equal(vrrp_stall_lost_ns(&times, ours(400)), 0);
}

/* An older peer, a restarted one, and numbers that no clock has. */
static void test_nothing_said(void **state)
{
    struct vrrp_stall restarted = {0};
    const struct vrrp_stall_times rows[] = {
        {0},
        vrrp_stall_make_times(&restarted, US, theirs(0), theirs(0)),
        {.returned_ns = INT64_MAX, .kept_ns = INT64_MAX},
        {.returned_ns = INT64_MIN, .kept_ns = INT64_MAX},
        {.returned_ns = 1, .kept_ns = INT64_MIN},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++)
        assert_int_equal(vrrp_stall_lost_ns(&rows[at], ours(0)), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_round_trips),
        cmocka_unit_test(test_we_speak_first),
        cmocka_unit_test(test_nothing_said),
    };

    return cmocka_run_group_tests_name("vrrp/standstill", tests, NULL, NULL);
}
