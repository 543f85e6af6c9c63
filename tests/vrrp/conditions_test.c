/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What virtual routers that are bound together want, as one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "vrrp/protocol/conditions.h"

#define SECOND NS_PER_S

static void test_merge(void **state)
{
    const struct vrrp_conditions well = {.advert_interval_ns = SECOND,
                                         .priority = 100,
                                         .preempt = true,
                                         .candidate = true,
                                         .kernel_ready = true};
    struct vrrp_conditions other = well;

    (void)state;
    other.candidate = false;
    other.yield = true;
    other.priority = 5;
    struct vrrp_conditions both = vrrp_conditions_merge(&well, &other);
    assert_true(!both.candidate && both.yield && both.priority == 5 && !both.successor);
    other.yield = false;
    assert_false(vrrp_conditions_merge(&other, &well).yield);
    other = well;
    other.successor = true;
    both = vrrp_conditions_merge(&well, &other);
    assert_true(both.candidate && both.successor && both.preempt);
}

/* Whichever is merged first: nodes that skew otherwise would have another order of succession. */
static void test_merge_versions(void **state)
{
    const struct vrrp_conditions old = {.version = 2, .advert_interval_ns = SECOND};
    const struct vrrp_conditions new = {.version = 3, .advert_interval_ns = SECOND};

    (void)state;
    assert_int_equal(vrrp_conditions_merge(&old, &new).version, 2);
    assert_int_equal(vrrp_conditions_merge(&new, &old).version, 2);
    assert_int_equal(vrrp_conditions_merge(&new, &new).version, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_merge),
        cmocka_unit_test(test_merge_versions),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
