/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a scheduled backup starts, and when it is overdue. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "supervisord/policy/backup/schedule.h"

#define HOUR_S        3600
#define WALL(seconds) ((20000 * 24 * HOUR_S + (seconds)) * NS_PER_S)

/* The schedule is daily at 02:00, and `seconds` count from a midnight. */
static bool starts(struct backup_schedule *schedule, int64_t seconds, bool is_active)
{
    const struct backup_schedule_inputs inputs = {24 * NS_PER_HOUR, 2 * NS_PER_HOUR, WALL(seconds),
                                                  is_active};

    return backup_schedule_evaluate(schedule, &inputs, (struct monotime){(1 + seconds) * NS_PER_S});
}

static void new_active_node_makes_up_a_missed_backup(void **state)
{
    struct backup_schedule schedule = {.success_wall_ns = WALL(0)};

    (void)state;
    assert_false(starts(&schedule, 2 * HOUR_S - 1, true));
    assert_false(starts(&schedule, 2 * HOUR_S, false));
    assert_true(starts(&schedule, 5 * HOUR_S, true));
    backup_schedule_record_success(&schedule, WALL(5 * HOUR_S), WALL(6 * HOUR_S));
    assert_false(starts(&schedule, 25 * HOUR_S, true));
    assert_true(starts(&schedule, 26 * HOUR_S, true));
}

static void retries_back_off_and_the_backup_becomes_overdue(void **state)
{
    struct backup_schedule schedule = {.success_wall_ns = WALL(0)};
    unsigned count = 0;

    (void)state;
    for (int64_t seconds = 0; seconds <= 48 * HOUR_S; seconds += 10) {
        backup_schedule_record_success(&schedule, WALL(0), WALL(seconds));
        count += starts(&schedule, seconds, true);
        assert_false(schedule.is_overdue);
    }
    assert_in_range(count, 46, 54);
    (void)starts(&schedule, 48 * HOUR_S + 1, true);
    assert_true(schedule.is_overdue);
}

static void success_in_the_future_counts_as_none(void **state)
{
    struct backup_schedule schedule = {.success_wall_ns = WALL(900 * HOUR_S)};

    (void)state;
    backup_schedule_record_success(&schedule, WALL(901 * HOUR_S), WALL(0));
    assert_true(starts(&schedule, 0, true));
    assert_false(schedule.is_overdue);
    assert_true(starts(&schedule, 25 * HOUR_S, true));
    assert_true(schedule.is_overdue);
}

static void nodes_stand_in_one_after_another(void **state)
{
    enum backup_schedule_peer nodes[] = {BACKUP_SCHEDULE_PEER_ABSENT, BACKUP_SCHEDULE_PEER_ABSENT,
                                         BACKUP_SCHEDULE_PEER_ABLE};

    (void)state;
    assert_false(backup_schedule_should_stand_in(nodes, 3, 1));
    nodes[2] = BACKUP_SCHEDULE_PEER_FAILED;
    assert_true(backup_schedule_should_stand_in(nodes, 3, 1));
    nodes[0] = BACKUP_SCHEDULE_PEER_ABLE;
    assert_false(backup_schedule_should_stand_in(nodes, 3, 1));
    nodes[0] = BACKUP_SCHEDULE_PEER_FAILED;
    assert_true(backup_schedule_should_stand_in(nodes, 3, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_active_node_makes_up_a_missed_backup),
        cmocka_unit_test(retries_back_off_and_the_backup_becomes_overdue),
        cmocka_unit_test(success_in_the_future_counts_as_none),
        cmocka_unit_test(nodes_stand_in_one_after_another),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
