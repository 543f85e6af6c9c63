/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/bundle/outcome.h"

static void test_only_the_keyword_counts(void **unused)
{
    (void)unused;
    assert_int_equal(bundle_outcome_parse("serving\n"), BUNDLE_OUTCOME_SERVING);
    assert_int_equal(bundle_outcome_parse("deferred: failed"), BUNDLE_OUTCOME_DEFERRED);
    assert_int_equal(bundle_outcome_parse("failed: serving"), BUNDLE_OUTCOME_FAILED);
    assert_int_equal(bundle_outcome_parse("failed to connect: x"), BUNDLE_OUTCOME_PENDING);
    assert_int_equal(bundle_outcome_parse(""), BUNDLE_OUTCOME_PENDING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_only_the_keyword_counts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
