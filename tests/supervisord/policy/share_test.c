/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A node's part in a shared port, and when a node that leaves is done.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/share.h"

#define TOLD  .has_address = true, .reports_serving = true
#define HEARD TOLD, .is_reachable = true

static void test_states(void **state)
{
    static const struct {
        const char *what;
        struct share_evidence evidence;
        enum share_state wanted;
    } rows[] = {
        {"all is well", {HEARD, .path = VRRP_RING_REACHABLE}, SHARE_SERVING},
        {"an older regha", {.is_reachable = true, .is_starting_up = true}, SHARE_ABSENT},
        {"it joins, and is not tested yet", {HEARD}, SHARE_ABSENT},
        {"this reghad has just started", {HEARD, .is_starting_up = true}, SHARE_SUSPECT},
        {"drained",
         {.has_address = true, .is_reachable = true, .path = VRRP_RING_REACHABLE},
         SHARE_STANDBY},
        {"it runs the former bundle",
         {HEARD, .is_skipped = true, .path = VRRP_RING_REACHABLE},
         SHARE_STANDBY},
        {"a partition has just healed",
         {HEARD, .has_returned = true, .path = VRRP_RING_REACHABLE},
         SHARE_SUSPECT},
        {"one frame is missed",
         {HEARD, .is_late = true, .path = VRRP_RING_REACHABLE},
         SHARE_SUSPECT},
        {"its regha has crashed", {TOLD, .path = VRRP_RING_REACHABLE}, SHARE_SUSPECT},
        {"its reghad stays away",
         {HEARD, .is_late = true, .is_unmanaged = true, .path = VRRP_RING_REACHABLE},
         SHARE_ABSENT},
        {"a full link loses test packets", {HEARD, .path = VRRP_RING_LATE}, SHARE_SUSPECT},
        {"a switch drops them", {HEARD, .path = VRRP_RING_BROKEN}, SHARE_PATH_DOWN},
        {"power-off", {TOLD, .path = VRRP_RING_LATE}, SHARE_LOST},
        {"and it stays off", {TOLD, .is_unmanaged = true, .path = VRRP_RING_BROKEN}, SHARE_LOST},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++)
        if (share_evaluate(&rows[at].evidence) != rows[at].wanted)
            fail_msg("%s: %s", rows[at].what, share_state_name(share_evaluate(&rows[at].evidence)));
}

static void test_leave(void **state)
{
    struct share_leave leave = {.last_busy = {5 * NS_PER_S}, .limit_ns = 60 * NS_PER_S};

    (void)state;
    assert_int_equal(share_leave_end(&leave).ns, 0);
    leave.since.ns = 100 * NS_PER_S;
    assert_int_equal(share_leave_end(&leave).ns, 100 * NS_PER_S + SHARE_QUIET_NS);
    leave.last_busy.ns = 130 * NS_PER_S;
    assert_int_equal(share_leave_end(&leave).ns, 130 * NS_PER_S + SHARE_QUIET_NS);
    leave.last_busy.ns = 159 * NS_PER_S;
    assert_int_equal(share_leave_end(&leave).ns, 160 * NS_PER_S);
}

static void test_deaf(void **state)
{
    struct share_syn_backoff deaf = {.counted = 0};
    const struct monotime first = {NS_PER_S}, second = monotime_add(first, SHARE_SYN_BACKOFF_NS);

    (void)state;
    assert_false(share_syn_backoff_update(&deaf, 2, first));
    assert_true(share_syn_backoff_update(&deaf, 3, first));
    assert_false(share_syn_backoff_update(&deaf, 9, first)); /* these were under way */
    assert_int_equal(deaf.until.ns, second.ns);
    assert_false(share_syn_backoff_update(&deaf, 9, second));
    assert_true(share_syn_backoff_update(&deaf, 12, second));
    assert_int_equal(deaf.until.ns, second.ns + 2 * SHARE_SYN_BACKOFF_NS);
    assert_false(share_syn_backoff_update(&deaf, 0, second)); /* one was answered */
    assert_int_equal(deaf.until.ns, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_states), cmocka_unit_test(test_leave),
                                       cmocka_unit_test(test_deaf)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
