/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/core/state/push_activity.h"

#define NONE  PUSH_ACTIVITY_WRITER_NONE
#define TOKEN PUSH_ACTIVITY_WRITER_TOKEN
#define IDLE  PUSH_ACTIVITY_IDLE
#define LIGHT PUSH_ACTIVITY_LIGHT
#define HEAVY PUSH_ACTIVITY_HEAVY

struct step {
    const char *event;
    int64_t at_s;
    uint64_t used_mib;
    enum push_activity_writer writer;
    enum push_activity_level level;
};

static void check_steps(const struct step *steps, size_t count)
{
    struct push_activity activity = {0};

    for (size_t i = 0; i < count; i++) {
        const struct monotime now = {steps[i].at_s * NS_PER_S};

        if (push_activity_update(&activity, steps[i].writer, steps[i].used_mib << 20, now) !=
            steps[i].level)
            fail_msg("wrong result after: %s", steps[i].event);
    }
}

static void test_activity_lasts_from_a_token_until_the_store_stops_growing(void **state)
{
    static const struct step steps[] = {
        {"the start", 1, 100, NONE, IDLE},
        {"growth without a token", 2, 500, NONE, IDLE},
        {"a token", 10, 500, TOKEN, LIGHT},
        {"the token has expired", 100, 500, NONE, LIGHT},
        {"the upload continues", 129, 510, NONE, LIGHT},
        {"the store frees other data", 200, 300, NONE, LIGHT},
        {"the upload continues below the former usage", 248, 310, NONE, LIGHT},
        {"only the probe writes", 367, 311, NONE, LIGHT},
        {"the quiet time is over", 368, 311, NONE, IDLE},
    };

    (void)state;
    check_steps(steps, ARRAY_SIZE(steps));
}

static void test_only_fast_growth_and_unannounced_writers_are_heavy(void **state)
{
    static const struct step steps[] = {
        {"the usage is unknown", 1, 0, TOKEN, LIGHT},
        {"the first measurement", 2, 100, TOKEN, LIGHT},
        {"a small push", 40, 120, TOKEN, LIGHT},
        {"another one, in the next window", 80, 140, TOKEN, LIGHT},
        {"a large upload begins", 85, 160, TOKEN, LIGHT},
        {"it continues", 90, 180, TOKEN, HEAVY},
        {"the store refuses it, and stops growing", 119, 180, TOKEN, HEAVY},
        {"a window has passed", 120, 180, TOKEN, LIGHT},
        {"gc deletes", 130, 100, PUSH_ACTIVITY_WRITER_UNANNOUNCED, HEAVY},
        {"gc has ended", 160, 100, NONE, LIGHT},
        {"an upload outlasts its token", 165, 140, NONE, HEAVY},
    };

    (void)state;
    check_steps(steps, ARRAY_SIZE(steps));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_activity_lasts_from_a_token_until_the_store_stops_growing),
        cmocka_unit_test(test_only_fast_growth_and_unannounced_writers_are_heavy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
