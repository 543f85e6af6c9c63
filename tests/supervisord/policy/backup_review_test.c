/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/monotime.h"
#include "supervisord/policy/backup/review.h"

#define NOW_NS (INT64_C(1800000000) * NS_PER_S)

static void test_review_lasts_less_than_a_day_and_only_for_the_same_lists(void **state)
{
    const struct backup_review review = {.surveyed_wall_ns = NOW_NS, .fingerprint = 7};

    (void)state;
    assert_true(backup_review_is_current(&review, 7, NOW_NS + 19 * NS_PER_HOUR));
    assert_false(backup_review_is_current(&review, 7, NOW_NS + 21 * NS_PER_HOUR));
    assert_false(backup_review_is_current(&review, 7, NOW_NS - 1));
    assert_false(backup_review_is_current(&review, 8, NOW_NS));
    assert_false(backup_review_is_current(&(struct backup_review){0}, 0, NOW_NS));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_review_lasts_less_than_a_day_and_only_for_the_same_lists),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
