/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/state/push_activity.h"

static void test_activity_lasts_from_a_token_until_the_store_stops_growing(void **state)
{
    static const struct {
        const char *event;
        int64_t at_s;
        uint64_t used_mib;
        bool has_writer, is_active;
    } steps[] = {
        {"the start", 1, 100, false, false},
        {"growth without a token", 2, 500, false, false},
        {"a token", 10, 500, true, true},
        {"the token has expired", 100, 500, false, true},
        {"the upload continues", 129, 510, false, true},
        {"the store frees other data", 200, 300, false, true},
        {"the upload continues below the former usage", 248, 310, false, true},
        {"only the probe writes", 367, 311, false, true},
        {"the quiet time is over", 368, 311, false, false},
    };
    struct push_activity activity = {0};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        const struct monotime now = {steps[i].at_s * NS_PER_S};

        if (push_activity_update(&activity, steps[i].has_writer, steps[i].used_mib << 20, now) !=
            steps[i].is_active)
            fail_msg("wrong result after: %s", steps[i].event);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_activity_lasts_from_a_token_until_the_store_stops_growing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
