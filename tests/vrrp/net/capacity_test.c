/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how many connections a node admits for its memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "vrrp/net/lb/capacity.h"

static uint32_t limit_for(uint32_t total_mib, uint32_t available_mib, uint32_t busy_count)
{
    return net_lb_capacity_compute_limit((struct memory_amount){total_mib, available_mib}, 12,
                                         busy_count);
}

static void downloads_are_charged_before_they_use_memory(void **unused)
{
    (void)unused;
    assert_int_equal(limit_for(2048, 1800, 0), 128);
    assert_int_equal(limit_for(2048, 1800, 120), 128);
}

static void other_programs_lower_the_limit_but_never_to_zero(void **unused)
{
    (void)unused;
    assert_int_equal(limit_for(65536, 248, 30), 40);
    assert_int_equal(limit_for(65536, 100, 30), 30);
    assert_int_equal(limit_for(65536, 0, 0), NET_LB_CAPACITY_MIN);
    assert_int_equal(limit_for(256, 200, 0), NET_LB_CAPACITY_MIN);
}

static void stalled_download_is_busy_and_idle_connection_is_not(void **unused)
{
    const struct tcp_statistics answered = {.idle_ms = 10000, .awaits_response = true};

    (void)unused;
    assert_false(net_lb_capacity_is_busy(&answered, 0, false));
    assert_true(net_lb_capacity_is_busy(&answered, 1, false));
    assert_true(net_lb_capacity_is_busy(&(struct tcp_statistics){.idle_ms = 10000}, 0, false));
    assert_false(net_lb_capacity_is_busy(&(struct tcp_statistics){.idle_ms = 60000}, 0, false));
}

static void slow_login_keeps_its_place_during_an_overload(void **unused)
{
    struct tcp_statistics paused = {.acked_bytes = 2000, .idle_ms = 20000, .awaits_response = true};

    (void)unused;
    assert_true(net_lb_capacity_is_busy(&paused, 0, true));
    assert_false(net_lb_capacity_is_busy(&paused, 0, false));
    paused.acked_bytes = 40000000;
    assert_false(net_lb_capacity_is_busy(&paused, 0, true));
    assert_false(net_lb_capacity_is_busy(&(struct tcp_statistics){.idle_ms = 60000}, 0, true));
}

static void allowance_fills_but_never_exceeds_the_limit(void **unused)
{
    (void)unused;
    for (uint32_t busy_count = 0; busy_count < 200; busy_count++) {
        const struct net_lb_capacity capacity = {
            .limit = 128, .open_count = 500, .busy_count = busy_count};
        const uint32_t allowance = net_lb_capacity_compute_allowance(&capacity);

        if (busy_count < capacity.limit)
            assert_in_range(allowance, 1, capacity.limit - busy_count);
        else
            assert_int_equal(allowance, 0);
    }
}

static void only_a_quiet_node_keeps_its_allowance(void **unused)
{
    struct net_lb_capacity capacity = {.limit = 128};
    const uint32_t allowance = net_lb_capacity_compute_allowance(&capacity);

    (void)unused;
    capacity = (struct net_lb_capacity){.limit = 120, .open_count = 10, .busy_count = 10};
    assert_true(net_lb_capacity_can_keep_allowance(&capacity, allowance));
    assert_false(net_lb_capacity_can_keep_allowance(&capacity, 0));
    capacity.open_count = 40;
    assert_false(net_lb_capacity_can_keep_allowance(&capacity, allowance));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(downloads_are_charged_before_they_use_memory),
        cmocka_unit_test(other_programs_lower_the_limit_but_never_to_zero),
        cmocka_unit_test(stalled_download_is_busy_and_idle_connection_is_not),
        cmocka_unit_test(slow_login_keeps_its_place_during_an_overload),
        cmocka_unit_test(allowance_fills_but_never_exceeds_the_limit),
        cmocka_unit_test(only_a_quiet_node_keeps_its_allowance),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
