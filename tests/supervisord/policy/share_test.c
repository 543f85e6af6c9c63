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

#define TOLD  .has_address = true, .says_serves = true
#define HEARD TOLD, .is_heard = true

static void test_states(void **state)
{
    static const struct {
        const char *what;
        struct share_evidence evidence;
        enum share_state wanted;
    } rows[] = {
        {"all is well", {HEARD, .path = VRRP_RING_ANSWERS}, SHARE_SERVES},
        {"an older regha", {.is_heard = true, .is_beginning = true}, SHARE_ABSENT},
        {"it joins, and is not tested yet", {HEARD}, SHARE_ABSENT},
        {"this reghad has just started", {HEARD, .is_beginning = true}, SHARE_DOUBTED},
        {"drained",
         {.has_address = true, .is_heard = true, .path = VRRP_RING_ANSWERS},
         SHARE_RESTS},
        {"it runs the former bundle",
         {HEARD, .is_passed_over = true, .path = VRRP_RING_ANSWERS},
         SHARE_RESTS},
        {"a partition has just healed",
         {HEARD, .has_returned = true, .path = VRRP_RING_ANSWERS},
         SHARE_DOUBTED},
        {"one frame is missed", {HEARD, .is_late = true, .path = VRRP_RING_ANSWERS}, SHARE_DOUBTED},
        {"its regha has crashed", {TOLD, .path = VRRP_RING_ANSWERS}, SHARE_DOUBTED},
        {"its reghad stays away",
         {HEARD, .is_late = true, .is_unsteered = true, .path = VRRP_RING_ANSWERS},
         SHARE_ABSENT},
        {"a full link loses test packets", {HEARD, .path = VRRP_RING_LATE}, SHARE_DOUBTED},
        {"a switch drops them", {HEARD, .path = VRRP_RING_BROKEN}, SHARE_UNREACHED},
        {"power-off", {TOLD, .path = VRRP_RING_LATE}, SHARE_LOST},
        {"and it stays off", {TOLD, .is_unsteered = true, .path = VRRP_RING_BROKEN}, SHARE_LOST},
    };

    (void)state;
    for (size_t at = 0; at < ARRAY_SIZE(rows); at++)
        if (share_judge(&rows[at].evidence) != rows[at].wanted)
            fail_msg("%s: %s", rows[at].what, share_state_name(share_judge(&rows[at].evidence)));
}

static void test_leave(void **state)
{
    struct share_leave leave = {.busy = {5 * NS_PER_S}, .limit_ns = 60 * NS_PER_S};

    (void)state;
    assert_int_equal(share_leave_end(&leave).ns, 0);
    leave.since.ns = 100 * NS_PER_S;
    assert_int_equal(share_leave_end(&leave).ns, 100 * NS_PER_S + SHARE_QUIET_NS);
    leave.busy.ns = 130 * NS_PER_S;
    assert_int_equal(share_leave_end(&leave).ns, 130 * NS_PER_S + SHARE_QUIET_NS);
    leave.busy.ns = 159 * NS_PER_S;
    assert_int_equal(share_leave_end(&leave).ns, 160 * NS_PER_S);
}

static void test_deaf(void **state)
{
    struct share_deaf deaf = {.counted = 0};
    const struct monotime first = {NS_PER_S}, second = monotime_add(first, SHARE_DEAF_NS);

    (void)state;
    assert_false(share_deaf_hear(&deaf, 2, first));
    assert_true(share_deaf_hear(&deaf, 3, first));
    assert_false(share_deaf_hear(&deaf, 9, first)); /* these were under way */
    assert_int_equal(deaf.until.ns, second.ns);
    assert_false(share_deaf_hear(&deaf, 9, second));
    assert_true(share_deaf_hear(&deaf, 12, second));
    assert_int_equal(deaf.until.ns, second.ns + 2 * SHARE_DEAF_NS);
    assert_false(share_deaf_hear(&deaf, 0, second)); /* one was answered */
    assert_int_equal(deaf.until.ns, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_states), cmocka_unit_test(test_leave),
                                       cmocka_unit_test(test_deaf)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
