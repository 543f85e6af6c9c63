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
    const struct vrrp_election_conditions healthy = {.advert_interval_ns = SECOND,
                                                     .priority = 100,
                                                     .preempt_mode = true,
                                                     .is_allowed_to_be_active = true,
                                                     .is_regha_net_ready = true};
    struct vrrp_election_conditions other = healthy;

    (void)state;
    other.is_allowed_to_be_active = false;
    other.should_hand_over_gracefully = true;
    other.priority = 5;
    struct vrrp_election_conditions merged = vrrp_conditions_merge(&healthy, &other);
    assert_true(!merged.is_allowed_to_be_active && merged.should_hand_over_gracefully &&
                merged.priority == 5 && !merged.is_handover_target);
    other.should_hand_over_gracefully = false;
    assert_false(vrrp_conditions_merge(&other, &healthy).should_hand_over_gracefully);
    other = healthy;
    other.is_handover_target = true;
    merged = vrrp_conditions_merge(&healthy, &other);
    assert_true(merged.is_allowed_to_be_active && merged.is_handover_target && merged.preempt_mode);
}

/*
 * The result must not depend on the merge order, or nodes would compute different skew times and
 * disagree on the failover order.
 */
static void test_merge_picks_lowest_version(void **state)
{
    const struct vrrp_election_conditions version_2 = {.version = 2, .advert_interval_ns = SECOND};
    const struct vrrp_election_conditions version_3 = {.version = 3, .advert_interval_ns = SECOND};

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
