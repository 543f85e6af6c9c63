/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests a node's state in a shared port, and when a leaving node has finished draining.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/share.h"

#define REPORTS_SERVING       .has_address = true, .reports_serving = true
#define REACHABLE_AND_SERVING REPORTS_SERVING, .is_reachable = true

static void test_share_state_follows_inputs(void **state)
{
    static const struct {
        const char *rule;
        struct share_inputs inputs;
        enum share_state wanted;
    } rows[] = {
        {"all is well", {REACHABLE_AND_SERVING, .ring_path = VRRP_RING_REACHABLE}, SHARE_SERVING},
        {"an older regha", {.is_reachable = true, .is_starting_up = true}, SHARE_ABSENT},
        {"it joins, and is not tested yet", {REACHABLE_AND_SERVING}, SHARE_ABSENT},
        {"this reghad has just started",
         {REACHABLE_AND_SERVING, .is_starting_up = true},
         SHARE_SUSPECT},
        {"drained",
         {.has_address = true, .is_reachable = true, .ring_path = VRRP_RING_REACHABLE},
         SHARE_STANDBY},
        {"it runs the former bundle",
         {REACHABLE_AND_SERVING, .is_skipped = true, .ring_path = VRRP_RING_REACHABLE},
         SHARE_STANDBY},
        {"a partition has just healed",
         {REACHABLE_AND_SERVING, .has_returned = true, .ring_path = VRRP_RING_REACHABLE},
         SHARE_SUSPECT},
        {"one frame is missed",
         {REACHABLE_AND_SERVING, .is_late = true, .ring_path = VRRP_RING_REACHABLE},
         SHARE_SUSPECT},
        {"its regha has crashed",
         {REPORTS_SERVING, .ring_path = VRRP_RING_REACHABLE},
         SHARE_SUSPECT},
        {"its reghad stays away",
         {REACHABLE_AND_SERVING, .is_late = true, .is_unmanaged = true,
          .ring_path = VRRP_RING_REACHABLE},
         SHARE_ABSENT},
        {"a full link loses test packets",
         {REACHABLE_AND_SERVING, .ring_path = VRRP_RING_LATE},
         SHARE_SUSPECT},
        {"a switch drops them",
         {REACHABLE_AND_SERVING, .ring_path = VRRP_RING_BROKEN},
         SHARE_PATH_DOWN},
        {"power-off", {REPORTS_SERVING, .ring_path = VRRP_RING_LATE}, SHARE_LOST},
        {"and it stays off",
         {REPORTS_SERVING, .is_unmanaged = true, .ring_path = VRRP_RING_BROKEN},
         SHARE_LOST},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        if (share_evaluate(&rows[i].inputs) != rows[i].wanted)
            fail_msg("%s: %s", rows[i].rule, share_state_name(share_evaluate(&rows[i].inputs)));
}

static void test_leave_ends_when_idle_or_at_limit(void **state)
{
    struct share_leave leave = {.last_busy_at = {5 * NS_PER_S}, .timeout_ns = 60 * NS_PER_S};

    (void)state;
    assert_int_equal(share_leave_deadline(&leave).ns, 0);
    leave.since.ns = 100 * NS_PER_S;
    assert_int_equal(share_leave_deadline(&leave).ns, 100 * NS_PER_S + SHARE_DRAIN_IDLE_NS);
    leave.last_busy_at.ns = 130 * NS_PER_S;
    assert_int_equal(share_leave_deadline(&leave).ns, 130 * NS_PER_S + SHARE_DRAIN_IDLE_NS);
    leave.last_busy_at.ns = 159 * NS_PER_S;
    assert_int_equal(share_leave_deadline(&leave).ns, 160 * NS_PER_S);
}

static void test_unanswered_syns_cause_backoff(void **state)
{
    struct share_syn_backoff backoff = {.counted_syns = 0};
    const struct monotime first = {NS_PER_S}, second = monotime_add(first, SHARE_SYN_BACKOFF_NS);

    (void)state;
    assert_false(share_syn_backoff_update(&backoff, 2, first));
    assert_true(share_syn_backoff_update(&backoff, 3, first));
    /* These SYNs were already in flight. */
    assert_false(share_syn_backoff_update(&backoff, 9, first));
    assert_int_equal(backoff.until.ns, second.ns);
    assert_false(share_syn_backoff_update(&backoff, 9, second));
    assert_true(share_syn_backoff_update(&backoff, 12, second));
    assert_int_equal(backoff.until.ns, second.ns + 2 * SHARE_SYN_BACKOFF_NS);
    assert_false(share_syn_backoff_update(&backoff, 0, second)); /* A SYN was answered. */
    assert_int_equal(backoff.until.ns, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_share_state_follows_inputs),
                                       cmocka_unit_test(test_leave_ends_when_idle_or_at_limit),
                                       cmocka_unit_test(test_unanswered_syns_cause_backoff)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
