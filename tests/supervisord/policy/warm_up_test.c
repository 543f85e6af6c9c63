/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when a storage peer counts as warming up. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/macro.h"
#include "supervisord/policy/warm_up.h"

/*
 * One letter per second: the peer answers (a), is down (d), is silent but not cut off (s), or
 * answers while it is still cut off (c).
 */
static const struct row {
    const char *rule;
    int duration_s;
    const char *peer, *expected;
} rows[] = {
    {"a healthy peer", 3, "aaaa", "----"},
    {"a restart", 3, "addaaaa", "---www-"},
    {"a cold start", 3, "ddaa", "----"},
    {"a short silence", 3, "assaa", "-----"},
    {"the breaker closes before the peer is back", 3, "adssssaaaa", "------www-"},
    {"the breaker closes after the peer is back", 3, "adcsaaa", "---www-"},
    {"a second restart", 3, "adadaaaa", "--wwwww-"},
    {"a store without warm-up", 0, "adaa", "----"},
};

static void check_row(const struct row *row)
{
    struct warm_up warm_up = {{0}, {0}};
    struct warm_up_inputs inputs = {.duration_ns = row->duration_s * NS_PER_S};
    struct monotime now = {NS_PER_S};

    for (size_t i = 0; row->peer[i] != '\0'; i++) {
        now = monotime_add(now, NS_PER_S);
        inputs.is_down = strchr("dc", row->peer[i]) != NULL;
        if (strchr("ac", row->peer[i]))
            inputs.answered_at = now;
        if (warm_up_update(&warm_up, &inputs, now) != (row->expected[i] == 'w'))
            fail_msg("%s: wrong result in second %zu", row->rule, i);
    }
}

static void test_warm_up_follows_each_outage(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        check_row(&rows[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_warm_up_follows_each_outage),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
