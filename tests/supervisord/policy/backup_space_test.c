/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when the backup's file system is too small for the next snapshots. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "base/monotime.h"
#include "supervisord/policy/backup/space.h"

#define DAY_NS (24 * NS_PER_HOUR)

static void only_growth_needs_more_than_the_reserve(void **state)
{
    static const struct {
        struct backup_space space;
        struct backup_space_demand demand;
        bool is_low;
    } cases[] = {
        {{0, 0}, {.usual_bytes = 100}, false},
        {{20, 1000}, {.usual_bytes = 0}, false},
        {{19, 1000}, {.usual_bytes = 0}, true},
        {{220, 1000}, {.usual_bytes = 100}, false},
        {{219, 1000}, {.usual_bytes = 100}, true},
        {{100, 1000}, {.usual_bytes = 10}, false},
        {{99, 1000}, {.usual_bytes = 10}, true},
        {{20, 1000}, {.usual_bytes = 100, .displaced_bytes = 100}, false},
        {{120, 1000}, {.usual_bytes = 100, .freed_bytes = 500}, false},
        {{119, 1000}, {.usual_bytes = 100, .freed_bytes = 500}, true},
    };

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(backup_space_is_low(cases[i].space, &cases[i].demand), cases[i].is_low);
}

static void only_recent_and_repeated_sizes_are_usual(void **state)
{
    struct backup_space_demand demand = {.snapshot_count = 0};

    (void)state;
    backup_space_count_snapshot(&demand, 0, 0);
    backup_space_count_snapshot(&demand, DAY_NS, 500);
    backup_space_count_snapshot(&demand, 2 * DAY_NS, 5);
    backup_space_count_snapshot(&demand, 30 * DAY_NS, 900);
    assert_int_equal(demand.usual_bytes, 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_growth_needs_more_than_the_reserve),
                                       cmocka_unit_test(only_recent_and_repeated_sizes_are_usual)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
