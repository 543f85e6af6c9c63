/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "registry-launcher/restart.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/macro.h"

#define SECOND NS_PER_S
#define NEVER  INT64_C(-1)
#define END    INT64_C(-2)
#define STEPS  8

static const struct registry_restart_policy default_params = {5, 60 * SECOND, 100 * NS_PER_MS,
                                                              SECOND};
static const struct registry_restart_policy zero_budget_params = {0, 60 * SECOND, 100 * NS_PER_MS,
                                                                  SECOND};
static const struct registry_restart_policy huge_params = {UINT32_MAX, INT64_MAX, INT64_MAX / 2,
                                                           INT64_MAX};

struct row {
    const char *description;
    const struct registry_restart_policy *params;
    int64_t crash_interval_ns; /* Time between two crashes. */
    int64_t waits_ns[STEPS];
};

static const struct row rows[] = {
    {"the first at once, then first, doubled up to max, then the budget is spent",
     &default_params,
     NS_PER_MS,
     {0, 100 * NS_PER_MS, 200 * NS_PER_MS, 400 * NS_PER_MS, 800 * NS_PER_MS, NEVER, NEVER, END}},
    {"crashes in different windows are at once each",
     &default_params,
     61 * SECOND,
     {0, 0, 0, 0, 0, 0, 0, END}},
    {"the window slides: the oldest makes room, the others still count",
     &default_params,
     20 * SECOND,
     {0, 100 * NS_PER_MS, 200 * NS_PER_MS, 400 * NS_PER_MS, 400 * NS_PER_MS, 400 * NS_PER_MS, END}},
    {"a budget of none never restarts", &zero_budget_params, SECOND, {NEVER, NEVER, END}},
    {"nothing overflows",
     &huge_params,
     0,
     {0, INT64_MAX / 2, INT64_MAX - 1, INT64_MAX, INT64_MAX, END}},
};

static void computes_backoff_delays(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct registry_restart_history history = {.count = 0};
        struct monotime now = {1000 * SECOND};

        for (size_t step = 0; rows[i].waits_ns[step] != END; step++) {
            const int64_t wait_ns = registry_restart_record_crash(&history, rows[i].params, now);

            if (wait_ns != rows[i].waits_ns[step])
                print_error("%s: step %zu\n", rows[i].description, step);
            assert_int_equal(wait_ns, rows[i].waits_ns[step]);
            now = monotime_add(now, rows[i].crash_interval_ns);
        }
    }
}

static void history_is_bounded(void **state)
{
    struct registry_restart_history history = {.count = 0};
    const struct registry_restart_policy params = {1000, INT64_MAX, 0, 0};

    (void)state;
    for (size_t step = 0; step < REGISTRY_RESTART_LIMIT_MAX; step++)
        assert_int_equal(registry_restart_record_crash(&history, &params, (struct monotime){0}), 0);
    assert_int_equal(registry_restart_record_crash(&history, &params, (struct monotime){0}), NEVER);
    registry_restart_reset_history(&history);
    assert_int_equal(registry_restart_record_crash(&history, &params, (struct monotime){0}), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(computes_backoff_delays),
        cmocka_unit_test(history_is_bounded),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
