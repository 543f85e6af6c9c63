/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests that the adverts of hundreds of virtual routers are aligned to a few phases, so that the
 * process wakes rarely.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/timers.h"

#define ROUTERS 255
#define PHASES  4

static const int64_t intervals_ns[] = {
    VRRP_PARAMS_ADVERT_INTERVAL_MIN_NS,
    100 * NS_PER_MS,
    NS_PER_S,
    VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS,
};

#define INTERVALS ARRAY_SIZE(intervals_ns)

/* Returns unrelated start times. */
static struct monotime scattered_time(int64_t number)
{
    return (struct monotime){1000 * NS_PER_S + number * number * INT64_C(7919333)};
}

static void test_second_advert_is_never_late(void **state)
{
    (void)state;
    for (size_t i = 0; i < INTERVALS; i++)
        for (int64_t router = 0; router < ROUTERS; router++) {
            const struct monotime now = scattered_time(router);
            const int64_t wait_ns =
                monotime_since(now, vrrp_timers_next_advert_time(intervals_ns[i], now));
            assert_in_range(wait_ns, intervals_ns[i] - intervals_ns[i] / PHASES, intervals_ns[i]);
        }
}

static void test_adverts_are_aligned_to_few_phases(void **state)
{
    (void)state;
    for (size_t i = 0; i < INTERVALS; i++) {
        bool seen[PHASES] = {false};
        for (int64_t router = 0; router < ROUTERS; router++) {
            const struct monotime due =
                vrrp_timers_next_advert_time(intervals_ns[i], scattered_time(router));
            const int64_t phase_ns = due.ns % intervals_ns[i];
            assert_int_equal(phase_ns % (intervals_ns[i] / PHASES), 0);
            seen[phase_ns / (intervals_ns[i] / PHASES)] = true;
        }
        for (size_t phase = 0; phase < PHASES; phase++)
            assert_true(seen[phase]); /* Every phase is used, so the adverts are not one burst. */
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_second_advert_is_never_late),
        cmocka_unit_test(test_adverts_are_aligned_to_few_phases),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
