/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how many connections a node admits for its memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "vrrp/net/lb/capacity.h"

static uint32_t limit_for(uint32_t total_mib, uint32_t available_mib, uint32_t transfer_count)
{
    return net_lb_capacity_compute_limit((struct memory_amount){total_mib, available_mib},
                                         MEMORY_UNLIMITED, 12, transfer_count);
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
    assert_int_equal(limit_for(65536, 293, 30), 40);
    assert_int_equal(limit_for(65536, 100, 30), 30);
    assert_int_equal(limit_for(65536, 0, 0), NET_LB_CAPACITY_MIN);
    assert_int_equal(limit_for(256, 200, 0), NET_LB_CAPACITY_MIN);
}

static void running_transfers_keep_room_to_grow(void **unused)
{
    (void)unused;
    assert_int_equal(limit_for(2048, 278, 0), 12);
    assert_int_equal(limit_for(2048, 278, 100), 100);
}

static void unit_limit_applies_on_a_large_node(void **unused)
{
    const struct memory_amount node = {65536, 60000};

    (void)unused;
    assert_int_equal(net_lb_capacity_compute_limit(node, (struct memory_amount){1024, 1000}, 14, 0),
                     64);
    assert_int_equal(net_lb_capacity_compute_limit(node, (struct memory_amount){1024, 95}, 14, 20),
                     22);
    assert_int_equal(net_lb_capacity_compute_limit(node, MEMORY_UNLIMITED, 1, 100), 59960);
}

static bool has_transfer(uint64_t sent_bytes, uint64_t received_bytes, uint32_t idle_ms,
                         uint32_t unacked_bytes)
{
    const struct tcp_statistics statistics = {
        .acked_bytes = sent_bytes, .received_bytes = received_bytes, .idle_ms = idle_ms};

    return net_lb_capacity_has_transfer(&statistics, unacked_bytes);
}

static void small_requests_are_no_transfer(void **unused)
{
    (void)unused;
    assert_false(has_transfer(0, 0, 0, 0));
    assert_false(has_transfer(3000, 700, 0, 0));
    assert_false(has_transfer(30000000, 7000000, 0, 0));
    assert_false(has_transfer(3000, 700, 60000, 400)); /* The client has vanished. */
}

static void stalled_download_stays_a_transfer(void **unused)
{
    (void)unused;
    assert_true(has_transfer(3000, 700, 600000, 50000));
}

static void transfer_ends_after_a_pause_that_fits_its_size(void **unused)
{
    (void)unused;
    assert_true(has_transfer(100000, 2000, 200, 0));
    assert_false(has_transfer(100000, 2000, 500, 0));
    assert_true(has_transfer(40000000, 2000, 4999, 0));
    assert_false(has_transfer(40000000, 2000, 5000, 0));
    assert_true(has_transfer(2000, 40000000, 4999, 0));
    assert_false(has_transfer(2000, 40000000, 5000, 0));
}

static void upload_is_charged_extra_until_its_response(void **unused)
{
    const struct memory_amount node = {2048, 1800};
    struct tcp_statistics statistics = {.acked_bytes = 2000, .received_bytes = 40000000};

    (void)unused;
    assert_true(net_lb_capacity_is_upload(&statistics));
    statistics.awaits_response = true;
    assert_false(net_lb_capacity_is_upload(&statistics));
    assert_false(net_lb_capacity_is_upload(&(struct tcp_statistics){.acked_bytes = 40000000}));
    assert_int_equal(net_lb_capacity_charge_uploads(node, 14, 0).total_mib, 2048);
    assert_int_equal(net_lb_capacity_charge_uploads(node, 14, 10).total_mib, 1628);
    assert_int_equal(net_lb_capacity_charge_uploads(node, 14, 100).total_mib, 0);
    assert_int_equal(net_lb_capacity_charge_uploads(node, 100, 10).total_mib, 2048);
}

static void only_an_unread_body_is_queued(void **unused)
{
    const struct tcp_statistics paused = {.idle_ms = 1000}, flowing = {.idle_ms = 10};

    (void)unused;
    assert_true(net_lb_capacity_is_queued(&paused, 0, 100000));
    assert_false(net_lb_capacity_is_queued(&flowing, 0, 100000));
    assert_false(net_lb_capacity_is_queued(&paused, 0, 2000));       /* It may start a download. */
    assert_false(net_lb_capacity_is_queued(&paused, 50000, 100000)); /* A download has stalled. */
}

static void allowance_fills_but_never_exceeds_the_limit(void **unused)
{
    (void)unused;
    assert_int_equal(net_lb_capacity_grant(128, 0, 0).granted, 128);
    assert_int_equal(net_lb_capacity_grant(128, 127, 0).granted, 1);
    assert_int_equal(net_lb_capacity_grant(128, 200, 0).granted, 0);
}

static void waiting_requests_reserve_the_free_places(void **unused)
{
    const struct net_lb_allowance unreserved = net_lb_capacity_grant(128, 100, 0);
    const struct net_lb_allowance reserved = net_lb_capacity_grant(128, 100, 5);

    (void)unused;
    assert_int_equal(reserved.granted, 28);
    assert_int_equal(reserved.reserved, 5);
    assert_int_equal(net_lb_capacity_grant(128, 100, 500).reserved, 28);
    assert_false(net_lb_capacity_can_keep(unreserved, reserved));
    assert_false(net_lb_capacity_can_keep(reserved, unreserved));
}

static void allowance_is_renewed_long_before_it_runs_out(void **unused)
{
    struct net_lb_allowance allowance = net_lb_capacity_grant(36, 0, 0);

    (void)unused;
    assert_false(net_lb_capacity_is_running_low(allowance));
    allowance.used = 10;
    assert_true(net_lb_capacity_is_running_low(allowance));
    assert_true(net_lb_capacity_is_running_low(net_lb_capacity_grant(36, 36, 0)));
    assert_false(net_lb_capacity_is_running_low(net_lb_capacity_grant(NET_LB_CAPACITY_MIN, 0, 0)));
}

static void only_a_quiet_node_keeps_its_allowance(void **unused)
{
    const struct net_lb_allowance allowance = net_lb_capacity_grant(128, 40, 0);

    (void)unused;
    assert_true(net_lb_capacity_can_keep(allowance, net_lb_capacity_grant(127, 42, 0)));
    assert_false(net_lb_capacity_can_keep(allowance, net_lb_capacity_grant(128, 60, 0)));
    assert_false(net_lb_capacity_can_keep(allowance, net_lb_capacity_grant(128, 0, 0)));
    /* The kernel would still pass the requests of the 40 former transfers. */
    assert_false(net_lb_capacity_can_keep(allowance, net_lb_capacity_grant(88, 0, 0)));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(downloads_are_charged_before_they_use_memory),
        cmocka_unit_test(other_programs_lower_the_limit_but_never_to_zero),
        cmocka_unit_test(running_transfers_keep_room_to_grow),
        cmocka_unit_test(unit_limit_applies_on_a_large_node),
        cmocka_unit_test(small_requests_are_no_transfer),
        cmocka_unit_test(stalled_download_stays_a_transfer),
        cmocka_unit_test(transfer_ends_after_a_pause_that_fits_its_size),
        cmocka_unit_test(upload_is_charged_extra_until_its_response),
        cmocka_unit_test(only_an_unread_body_is_queued),
        cmocka_unit_test(allowance_fills_but_never_exceeds_the_limit),
        cmocka_unit_test(waiting_requests_reserve_the_free_places),
        cmocka_unit_test(allowance_is_renewed_long_before_it_runs_out),
        cmocka_unit_test(only_a_quiet_node_keeps_its_allowance),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
