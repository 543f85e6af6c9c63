/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the exponential backoff. */
#include "base/duration.h"

#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void test_backoff_doubles_up_to_its_limit(void **state)
{
    static const int64_t delays[] = {3, 6, 12, 21, 21};
    int64_t delay = 0;

    (void)state;
    for (unsigned i = 0; i < ARRAY_SIZE(delays); i++) {
        delay = duration_next_backoff_ns(delay, 3, 21);
        assert_int_equal(delay, delays[i]);
        assert_int_equal(duration_nth_backoff_ns(i, 3, 21), delays[i]);
    }
    assert_int_equal(duration_nth_backoff_ns(UINT_MAX, 3, INT64_MAX), INT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_backoff_doubles_up_to_its_limit)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
