/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which snapshots a prune keeps, also in simulated years. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <time.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "supervisord/policy/backup/retention.h"

#define HOUR_S        INT64_C(3600)
#define DAY_S         (24 * HOUR_S)
#define START_S       INT64_C(1704067200) /* Monday, 1 January 2024. */
#define SNAPSHOTS_MAX 100

static const struct backup_retention_rules defaults = {14, {14, 4, 3}};

struct history {
    struct backup_retention_rules rules;
    struct backup_retention_snapshot snapshots[SNAPSHOTS_MAX];
    int64_t true_times_s[SNAPSHOTS_MAX]; /* Since START_S. */
    size_t count;
};

static void back_up(struct history *history, int64_t time_s, int64_t clock_error_s,
                    bool is_complete)
{
    size_t kept_count = 0;

    assert_true(history->count < SNAPSHOTS_MAX);
    for (size_t i = history->count++; i > 0; i--) {
        history->snapshots[i] = history->snapshots[i - 1];
        history->true_times_s[i] = history->true_times_s[i - 1];
    }
    history->snapshots[0].written_ns = (START_S + time_s + clock_error_s) * NS_PER_S;
    history->snapshots[0].is_complete = is_complete;
    history->true_times_s[0] = time_s;
    backup_retention_select(&history->rules, history->snapshots, history->count);
    assert_true(history->snapshots[0].is_kept);
    for (size_t i = 0; i < history->count; i++) {
        if (!history->snapshots[i].is_kept)
            continue;
        history->snapshots[kept_count] = history->snapshots[i];
        history->true_times_s[kept_count++] = history->true_times_s[i];
    }
    history->count = kept_count;
}

static int64_t get_true_period(enum backup_period kind, int64_t time_s)
{
    const time_t absolute_s = (time_t)(START_S + time_s);
    struct tm fields;

    if (kind != BACKUP_PERIOD_MONTH)
        return time_s / (kind == BACKUP_PERIOD_DAY ? DAY_S : 7 * DAY_S);
    gmtime_r(&absolute_s, &fields);
    return (fields.tm_year - 124) * 12 + fields.tm_mon;
}

/* A clock that is wrong by a part of a period begins each period that much earlier or later. */
static bool stands_for(const struct history *history, size_t index, enum backup_period kind,
                       int64_t period)
{
    static const int64_t lengths_s[BACKUP_PERIOD_COUNT] = {DAY_S, 7 * DAY_S, 31 * DAY_S};
    const int64_t time_s = history->true_times_s[index];
    const int64_t error_s = history->snapshots[index].written_ns / NS_PER_S - START_S - time_s;

    return get_true_period(kind, time_s) == period ||
           get_true_period(kind, time_s + error_s % lengths_s[kind]) == period;
}

/* Each past period of each rule has a snapshot. */
static void check_periods(const struct history *history)
{
    for (enum backup_period kind = 0; kind < BACKUP_PERIOD_COUNT; kind++) {
        const int64_t current = get_true_period(kind, history->true_times_s[0]);
        const int64_t oldest = MAX(current - history->rules.period_counts[kind], 0);
        int64_t reached = current;

        for (size_t i = 0; i < history->count && reached > oldest; i++)
            while (reached > oldest && stands_for(history, i, kind, reached - 1))
                reached--;
        assert_int_equal(reached, oldest);
    }
}

/* The interval changes every five days, and the clock is wrong on three of every 47 days. */
static void simulate_year(int64_t clock_error_s)
{
    static const int64_t intervals_s[] = {DAY_S, HOUR_S,     12 * HOUR_S,
                                          DAY_S, 6 * HOUR_S, 8 * HOUR_S};
    struct history history = {.rules = defaults};

    for (int64_t day = 0; day < 366; day++) {
        const int64_t interval_s = intervals_s[(size_t)day / 5 % ARRAY_SIZE(intervals_s)];

        for (int64_t offset_s = 0; offset_s < DAY_S; offset_s += interval_s) {
            back_up(&history, day * DAY_S + offset_s, day % 47 >= 44 ? clock_error_s : 0, true);
            check_periods(&history);
        }
    }
    for (int64_t day = 366; day < 500; day++)
        back_up(&history, day * DAY_S, 0, true);
    assert_in_range(history.count, 16, 16 + 4 + 5); /* No misdated snapshot stays for ever. */
}

static void year_with_changing_intervals_has_all_periods(void **state)
{
    (void)state;
    simulate_year(0);
}

static void year_with_a_wrong_clock_has_all_periods(void **state)
{
    static const int64_t errors_s[] = {2 * HOUR_S, DAY_S, 9 * DAY_S + 5 * HOUR_S, 45 * DAY_S,
                                       3650 * DAY_S};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(errors_s); i++) {
        simulate_year(errors_s[i]);
        simulate_year(-errors_s[i]);
    }
}

static void first_snapshot_of_each_calendar_period_stays(void **state)
{
    /* 6, 5 and 4 March, two Mondays before, and the first days of three months. */
    static const int64_t days[] = {65, 64, 63, 60, 56, 49, 31, 0};
    struct history history = {.rules = {1, {1, 1, 1}}};

    (void)state;
    for (int64_t time_s = 0; time_s <= 65 * DAY_S; time_s += HOUR_S)
        back_up(&history, time_s, 0, true);
    assert_int_equal(history.count, ARRAY_SIZE(days));
    for (size_t i = 0; i < ARRAY_SIZE(days); i++)
        assert_int_equal(history.true_times_s[i], days[i] * DAY_S);
}

static void count_alone_ignores_the_age(void **state)
{
    struct history history = {.rules = {.newest_count = 3}};

    (void)state;
    for (int64_t day = 0; day < 40; day++)
        back_up(&history, day * DAY_S, 0, day < 30);
    assert_int_equal(history.count, 6);
    assert_int_equal(history.true_times_s[2], 37 * DAY_S);
    assert_int_equal(history.true_times_s[5], 27 * DAY_S);
}

static void lasting_damage_keeps_both_histories(void **state)
{
    struct history history = {.rules = defaults};

    (void)state;
    for (int64_t time_s = 0; time_s < 200 * DAY_S; time_s += 4 * HOUR_S) {
        back_up(&history, time_s, 0, time_s < 10 * DAY_S);
        check_periods(&history);
    }
    for (size_t day = 0; day < 7; day++)
        assert_int_equal(history.true_times_s[history.count - 1 - day], (int64_t)day * DAY_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(year_with_changing_intervals_has_all_periods),
        cmocka_unit_test(year_with_a_wrong_clock_has_all_periods),
        cmocka_unit_test(first_snapshot_of_each_calendar_period_stays),
        cmocka_unit_test(count_alone_ignores_the_age),
        cmocka_unit_test(lasting_damage_keeps_both_histories),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
