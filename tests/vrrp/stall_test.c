/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the detection of a paused local clock, using a timestamp that a peer echoes back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/stall.h"

#define OWN_INCARNATION 7 /* The local node's incarnation. */

static struct monotime local_time(int64_t ms)
{
    return (struct monotime){100 * NS_PER_S + ms * NS_PER_MS};
}

static struct monotime peer_time(int64_t ms)
{
    return (struct monotime){9000 * NS_PER_S + ms * NS_PER_MS};
}

static struct vrrp_stall_detector make_peer_with_timestamp(void)
{
    struct vrrp_stall_detector peer = {0};

    vrrp_stall_record_peer_clock(&peer, OWN_INCARNATION, local_time(0).ns, peer_time(0));
    (void)vrrp_stall_build_timestamps(&peer, OWN_INCARNATION, peer_time(0), peer_time(0));
    return peer;
}

static void test_measures_time_lost_in_stall(void **state)
{
    static const struct {
        const char *description;
        uint64_t incarnation;
        int64_t peer_ms, local_ms, lost_ms;
    } rows[] = {
        {"all is well", OWN_INCARNATION, 200, 200, 0},
        {"we stood still for 2 s", OWN_INCARNATION, 2200, 200, 1950},
        {"we stood still for 300 ms", OWN_INCARNATION, 500, 200, 250},
        {"a partition of an hour heals", OWN_INCARNATION, 3600000, 3600000, 0},
        {"the same while both clocks are slewed", OWN_INCARNATION, 3960000, 3240000, 0},
        {"the peer stood still, or a frame was delayed", OWN_INCARNATION, 200, 5200, 0},
        {"we have started anew, with another clock", OWN_INCARNATION + 1, 60000, 200, 0},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct vrrp_stall_detector peer = make_peer_with_timestamp();
        const struct vrrp_stall_timestamps times = vrrp_stall_build_timestamps(
            &peer, rows[i].incarnation, peer_time(0), peer_time(rows[i].peer_ms));

        print_message("%s\n", rows[i].description);
        assert_int_equal(vrrp_stall_measure_clock_pause_ns(&times, local_time(rows[i].local_ms)),
                         rows[i].lost_ms * NS_PER_MS);
    }
}

static void test_detects_stall_if_local_node_sends_first(void **state)
{
    struct vrrp_stall_detector peer = make_peer_with_timestamp();

    (void)state;
    vrrp_stall_record_peer_clock(&peer, OWN_INCARNATION, local_time(100).ns, peer_time(2100));
    struct vrrp_stall_timestamps times =
        vrrp_stall_build_timestamps(&peer, OWN_INCARNATION, peer_time(50), peer_time(2200));
    assert_int_equal(vrrp_stall_measure_clock_pause_ns(&times, local_time(200)), 1950 * NS_PER_MS);
    assert_int_equal(times.last_advert_received_ns, local_time(50).ns);
    times = vrrp_stall_build_timestamps(&peer, OWN_INCARNATION, peer_time(50), peer_time(2400));
    assert_int_equal(vrrp_stall_measure_clock_pause_ns(&times, local_time(400)), 0);
}

/* No stall is detected with an older peer, a restarted peer or impossible values. */
static void test_ignores_missing_or_invalid_times(void **state)
{
    struct vrrp_stall_detector restarted = {0};
    const struct vrrp_stall_timestamps rows[] = {
        {0},
        vrrp_stall_build_timestamps(&restarted, OWN_INCARNATION, peer_time(0), peer_time(0)),
        {.echoed_clock_ns = INT64_MAX, .echo_delay_ns = INT64_MAX},
        {.echoed_clock_ns = INT64_MIN, .echo_delay_ns = INT64_MAX},
        {.echoed_clock_ns = 1, .echo_delay_ns = INT64_MIN},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(vrrp_stall_measure_clock_pause_ns(&rows[i], local_time(0)), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_measures_time_lost_in_stall),
        cmocka_unit_test(test_detects_stall_if_local_node_sends_first),
        cmocka_unit_test(test_ignores_missing_or_invalid_times),
    };

    return cmocka_run_group_tests_name("vrrp/standstill", tests, NULL, NULL);
}
