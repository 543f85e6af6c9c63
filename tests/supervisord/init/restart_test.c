/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the delay before a program that has exited is restarted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/tools/init/restart.h"

struct row {
    const char *description;
    uint32_t exits_before; /* Number of earlier exits. */
    int64_t uptime_ns;
    int64_t wait_ns;
    uint32_t exits_after;
};

static const struct row rows[] = {
    {"the first death: at once", 0, NS_PER_MS, 0, 1},
    {"the second: 0.1 s", 1, NS_PER_MS, 100 * NS_PER_MS, 2},
    {"then twice as long", 2, NS_PER_MS, 200 * NS_PER_MS, 3},
    {"and again", 5, NS_PER_MS, 1600 * NS_PER_MS, 6},
    {"at most 5 s", 7, NS_PER_MS, 5 * NS_PER_S, 8},
    {"for ever", 16, NS_PER_MS, 5 * NS_PER_S, 16},
    {"just too short a life", 3, 10 * NS_PER_S - 1, 400 * NS_PER_MS, 4},
    {"10 s of life forgive", 9, 10 * NS_PER_S, 0, 1},
};

static void restart_delay_backs_off_and_resets(void **state)
{
    const struct monotime started = {1234567};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct row *row = &rows[i];
        struct init_restart_backoff restart = {row->exits_before};

        const int64_t wait_ns =
            init_restart_next_delay_ns(&restart, started, monotime_add(started, row->uptime_ns));
        if (wait_ns != row->wait_ns || restart.early_exit_count != row->exits_after)
            fail_msg("%s: waits %lld ns after %u deaths", row->description, (long long)wait_ns,
                     restart.early_exit_count);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(restart_delay_backs_off_and_resets),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
