/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that the scheduled backups read each blob within the period, and not much more often. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/policy/backup/pass.h"

#define DAY_S      INT64_C(86400)
#define PERIOD_S   (30 * DAY_S)
#define START_S    INT64_C(1800000000)
#define BLOB_COUNT 52 /* Their positions include 0 and UINT32_MAX. */

/* Returns how many times the backup was read in 360 days. The clock is wrong on days 100 to 109. */
static uint64_t simulate(int64_t interval_s, int64_t clock_error_s)
{
    struct backup_pass pass = {.position = 0};
    int64_t read_s[BLOB_COUNT] = {0};
    uint64_t total_length = 0;

    for (int64_t time_s = interval_s; time_s <= 360 * DAY_S; time_s += interval_s) {
        const int64_t clock_s =
            START_S + time_s + (time_s / (10 * DAY_S) == 10 ? clock_error_s : 0);
        const struct backup_pass_slice slice =
            backup_pass_advance(&pass, PERIOD_S, interval_s, clock_s);

        total_length += slice.length;
        for (uint32_t i = 0; i < BLOB_COUNT; i++) {
            assert_true(time_s - read_s[i] <= PERIOD_S);
            if (backup_pass_is_in_slice(slice, UINT32_MAX / (BLOB_COUNT - 1) * i))
                read_s[i] = time_s;
        }
    }
    assert_true(pass.advanced_s - pass.completed_s < PERIOD_S);
    return total_length / BACKUP_PASS_LENGTH;
}

static void each_blob_is_read_once_per_period(void **state)
{
    (void)state;
    assert_int_equal(simulate(3600, 0), 12);
    assert_int_equal(simulate(DAY_S, 0), 12);
    assert_int_equal(simulate(7 * DAY_S, 0), 15);
    assert_int_equal(simulate(PERIOD_S, 0), 12);
}

static void wrong_clock_costs_one_more_pass(void **state)
{
    (void)state;
    assert_int_equal(simulate(DAY_S, 3650 * DAY_S), 13);
    assert_int_equal(simulate(DAY_S, -3650 * DAY_S), 13);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_blob_is_read_once_per_period),
        cmocka_unit_test(wrong_clock_costs_one_more_pass),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
