/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the scheduling of probe attempts: the bounds hold for every seed, and the jitter is
 * deterministic.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "probes/schedule.h"

#include "base/macro.h"
#include "probes/message.h"

#define SEEDS 2000
#define NOW   (100 * NS_PER_S)
/* Start times are rounded down to this grid, so that many probes start in one loop iteration. */
#define GRID_NS (4 * NS_PER_MS)

static const struct {
    const char *description;
    int64_t interval_ms, timeout_ms;
    uint64_t number;
    int64_t duration_ms;
    bool pending;
    int64_t min_ms, max_ms; /* Bounds of the next start, relative to the previous start. */
} rows[] = {
    {"an interval, 10 % more or less", 1000, 500, 7, 2, false, 900, 1100},
    {"the first two are apart by chance", 1000, 500, 1, 2, false, 499, 1000},
    {"a long interval too", 15000, 12000, 7, 2, false, 13500, 16500},
    {"pending: twice as often", 1000, 500, 7, 2, true, 449, 551},
    {"pending: also after the first", 1000, 500, 1, 2, true, 449, 551},
    {"pending: not more often than the timeout", 15000, 12000, 7, 2, true, 10800, 13200},
    {"pending: a timeout above the interval", 1000, 2000, 7, 2, true, 900, 1100},
    {"not before the end and a pause", 1000, 2000, 7, 2000, false, 2050, 2050},
    {"pending: not before the end and a pause", 1000, 2000, 7, 2000, true, 2050, 2050},
};

static void test_next_start_is_within_jitter_bounds(void **unused)
{
    (void)unused;
    for (size_t row = 0; row < ARRAY_SIZE(rows); row++) {
        const struct probe_params params = {.interval_ns = rows[row].interval_ms * NS_PER_MS,
                                            .timeout_ns = rows[row].timeout_ms * NS_PER_MS};
        const struct probe_schedule_last_attempt last = {
            .attempt_number = rows[row].number,
            .started_at = {NOW},
            .ended_at = {NOW + rows[row].duration_ms * NS_PER_MS},
            .health_change_pending = rows[row].pending,
        };
        int64_t min_ns = INT64_MAX, max_ns = 0;

        for (uint64_t seed = 0; seed < SEEDS; seed++) {
            const struct monotime next = probe_schedule_next_start_time(&params, seed, &last);
            const int64_t delay_ns = monotime_since(last.started_at, next);

            min_ns = MIN(delay_ns, min_ns);
            max_ns = MAX(delay_ns, max_ns);
        }
        if (min_ns < rows[row].min_ms * NS_PER_MS - GRID_NS ||
            max_ns > rows[row].max_ms * NS_PER_MS)
            fail_msg("%s: %ld to %ld us", rows[row].description, (long)min_ns / 1000,
                     (long)max_ns / 1000);
        /* The jitter must cover almost all of its range. */
        if (max_ns - min_ns < (rows[row].max_ms - rows[row].min_ms) * NS_PER_MS / 100 * 95)
            fail_msg("%s: chance has only %ld us", rows[row].description,
                     (long)(max_ns - min_ns) / 1000);
    }
}

/* Starts are on the grid, unless the minimum pause after the previous attempt prevents it. */
static void test_starts_are_aligned_to_grid(void **unused)
{
    const struct probe_params params = {.interval_ns = NS_PER_S, .timeout_ns = NS_PER_S};
    struct probe_schedule_last_attempt last = {
        .attempt_number = 7, .started_at = {NOW + 12345}, .ended_at = {NOW + NS_PER_MS}};

    (void)unused;
    for (uint64_t seed = 0; seed < SEEDS; seed++)
        assert_int_equal(probe_schedule_next_start_time(&params, seed, &last).ns % GRID_NS, 0);
    last.ended_at.ns = NOW + 2 * NS_PER_S + 1;
    assert_int_equal(probe_schedule_next_start_time(&params, 1, &last).ns,
                     last.ended_at.ns + NS_PER_S / 20);
}

static void test_same_seed_same_time(void **unused)
{
    const struct probe_params params = {.interval_ns = NS_PER_S, .timeout_ns = NS_PER_S};
    struct probe_schedule_last_attempt last = {
        .attempt_number = 3, .started_at = {NOW}, .ended_at = {NOW + 1}};
    const struct monotime first_result = probe_schedule_next_start_time(&params, 42, &last);

    (void)unused;
    assert_int_equal(first_result.ns, probe_schedule_next_start_time(&params, 42, &last).ns);
    assert_int_not_equal(first_result.ns, probe_schedule_next_start_time(&params, 43, &last).ns);
    last.attempt_number = 4;
    assert_int_not_equal(first_result.ns, probe_schedule_next_start_time(&params, 42, &last).ns);
    assert_int_not_equal(probe_schedule_compute_jitter_seed(1, "a"),
                         probe_schedule_compute_jitter_seed(1, "b"));
    assert_int_not_equal(probe_schedule_compute_jitter_seed(1, "a"),
                         probe_schedule_compute_jitter_seed(2, "a"));
    assert_int_equal(probe_schedule_compute_jitter_seed(1, "a"),
                     probe_schedule_compute_jitter_seed(1, "a"));
}

static void test_probe_now_is_rate_limited(void **unused)
{
    const struct probe_params params = {.interval_ns = NS_PER_S};
    const struct monotime now = {NOW};

    (void)unused;
    assert_int_equal(probe_schedule_earliest_start_time(&params, (struct monotime){0}, now).ns,
                     NOW);
    assert_int_equal(
        probe_schedule_earliest_start_time(&params, (struct monotime){NOW - NS_PER_S}, now).ns,
        NOW);
    /* Immediate probes are rate-limited, however often they are requested. */
    assert_int_equal(
        probe_schedule_earliest_start_time(&params, (struct monotime){NOW - NS_PER_MS}, now).ns,
        NOW + 49 * NS_PER_MS);
}

/* The reported worst-case detection time holds for any jitter and any response time. */
static void test_worst_case_bound_holds(void **unused)
{
    static const struct {
        int64_t interval_ms, timeout_ms;
        unsigned attempts;
    } cases[] = {{1000, 500, 3}, {1000, 2000, 2}, {15000, 12000, 3}, {200, 200, 1}};

    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct probe_params params = {.interval_ns = cases[i].interval_ms * NS_PER_MS,
                                            .timeout_ns = cases[i].timeout_ms * NS_PER_MS};
        const int64_t bound_ns =
            probe_schedule_max_time_for_attempts_ns(&params, cases[i].attempts);
        int64_t longest_ns = 0;

        for (uint64_t seed = 0; seed < SEEDS; seed++) {
            /*
             * Worst case: the server fails just after the start of a slow but successful attempt.
             */
            struct probe_schedule_last_attempt last = {
                .attempt_number = 7, .started_at = {NOW}, .ended_at = {NOW + params.timeout_ns}};
            for (unsigned attempt = 0; attempt < cases[i].attempts; attempt++) {
                last.started_at = probe_schedule_next_start_time(&params, seed, &last);
                last.ended_at = monotime_add(last.started_at, params.timeout_ns);
                last.health_change_pending = true;
                last.attempt_number++;
            }
            if (last.ended_at.ns - NOW > longest_ns)
                longest_ns = last.ended_at.ns - NOW;
        }
        assert_true(longest_ns <= bound_ns);
        assert_true(longest_ns >= bound_ns / 100 * 90);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_next_start_is_within_jitter_bounds),
        cmocka_unit_test(test_starts_are_aligned_to_grid),
        cmocka_unit_test(test_same_seed_same_time),
        cmocka_unit_test(test_probe_now_is_rate_limited),
        cmocka_unit_test(test_worst_case_bound_holds),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
