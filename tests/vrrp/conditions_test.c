/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how the conditions of the virtual routers in a group are merged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "vrrp/protocol/conditions.h"

#define SECOND NS_PER_S

static void test_merges_group_conditions(void **state)
{
    const struct vrrp_conditions healthy = {.advert_interval_ns = SECOND,
                                            .priority = 100,
                                            .preempt = true,
                                            .candidate = true,
                                            .kernel_ready = true};
    struct vrrp_conditions other = healthy;

    (void)state;
    other.candidate = false;
    other.yield = true;
    other.priority = 5;
    struct vrrp_conditions merged = vrrp_conditions_merge(&healthy, &other);
    assert_true(!merged.candidate && merged.yield && merged.priority == 5 && !merged.successor);
    other.yield = false;
    assert_false(vrrp_conditions_merge(&other, &healthy).yield);
    other = healthy;
    other.successor = true;
    merged = vrrp_conditions_merge(&healthy, &other);
    assert_true(merged.candidate && merged.successor && merged.preempt);
}

/*
 * The result must not depend on the merge order, or nodes would compute different skew times and
 * disagree on the failover order.
 */
static void test_merge_picks_lowest_version(void **state)
{
    const struct vrrp_conditions version_2 = {.version = 2, .advert_interval_ns = SECOND};
    const struct vrrp_conditions version_3 = {.version = 3, .advert_interval_ns = SECOND};

    (void)state;
    assert_int_equal(vrrp_conditions_merge(&version_2, &version_3).version, 2);
    assert_int_equal(vrrp_conditions_merge(&version_3, &version_2).version, 2);
    assert_int_equal(vrrp_conditions_merge(&version_3, &version_3).version, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_merges_group_conditions),
        cmocka_unit_test(test_merge_picks_lowest_version),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
