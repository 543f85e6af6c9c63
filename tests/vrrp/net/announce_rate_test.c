/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the schedule and rate limits of announcements, with a simulated clock. */
#include "vrrp/net/address/announce_rate.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#include "base/macro.h"

#define MS         NS_PER_MS
#define SENT_MAX   64
#define START_TIME ((struct monotime){1000 * NS_PER_S})

/* Simulates `duration_ns` and records when one address is announced, in ms after the start. */
static size_t simulate(struct net_announce_schedule *pace, int64_t duration_ns,
                       int64_t sent_ms[SENT_MAX])
{
    struct net_announce_rate_limits limits = {0};
    const struct monotime end = monotime_add(START_TIME, duration_ns);
    struct monotime now = START_TIME;
    size_t count = 0;

    for (; now.ns <= end.ns && count < SENT_MAX;
         now = net_announce_rate_next_send_time(pace, &limits))
        if (net_announce_rate_try_send(pace, &limits, now))
            sent_ms[count++] = monotime_since(START_TIME, now) / MS;
    return count;
}

static void follows_announcement_schedule(void **state)
{
    const int64_t expected_ms[] = {0, 20, 40, 1000, 1020, 1040, 5000, 5020, 5040, 65040, 125040};
    int64_t sent_ms[SENT_MAX];
    struct net_announce_schedule pace = {0};

    (void)state;
    net_announce_rate_start_schedule(&pace, 3, 60 * NS_PER_S, START_TIME);
    assert_int_equal(simulate(&pace, 150 * NS_PER_S, sent_ms), ARRAY_SIZE(expected_ms));
    assert_memory_equal(sent_ms, expected_ms, sizeof(expected_ms));
}

static void stops_without_refresh_interval(void **state)
{
    const int64_t expected_ms[] = {0, 1000, 5000};
    int64_t sent_ms[SENT_MAX];
    struct net_announce_schedule pace = {0};

    (void)state;
    /* A repeat count of 0 still sends one announcement per round. */
    net_announce_rate_start_schedule(&pace, 0, 0, START_TIME);
    assert_int_equal(simulate(&pace, 3600 * NS_PER_S, sent_ms), ARRAY_SIZE(expected_ms));
    assert_memory_equal(sent_ms, expected_ms, sizeof(expected_ms));
}

static void sends_nothing_after_stop(void **state)
{
    struct net_announce_rate_limits limits = {0};
    struct net_announce_schedule pace = {0};

    (void)state;
    net_announce_rate_start_schedule(&pace, 5, NS_PER_S, START_TIME);
    assert_true(net_announce_rate_try_send(&pace, &limits, START_TIME));
    net_announce_rate_stop_schedule(&pace);
    assert_false(
        net_announce_rate_try_send(&pace, &limits, monotime_add(START_TIME, 10 * NS_PER_S)));
    assert_true(net_announce_rate_next_send_time(&pace, &limits).ns == MONOTIME_NEVER.ns);
}

/*
 * With 255 virtual routers, every first announcement goes out immediately, even if repeats have
 * used up their limit.
 */
static void first_announcements_bypass_repeat_limit(void **state)
{
    static struct net_announce_schedule firsts[255];
    struct net_announce_rate_limits limits = {0};
    struct net_announce_schedule busy = {0};
    size_t repeats = 0;

    (void)state;
    net_announce_rate_start_schedule(&busy, 5, 1, START_TIME);
    assert_true(net_announce_rate_try_send(&busy, &limits, START_TIME));
    busy.due_at = START_TIME;
    for (; net_announce_rate_try_send(&busy, &limits, START_TIME); repeats++)
        busy.due_at = START_TIME;
    assert_int_equal(repeats, NET_ANNOUNCE_REPEAT_BUCKET_FRAMES);
    for (size_t i = 0; i < ARRAY_SIZE(firsts); i++) {
        net_announce_rate_start_schedule(&firsts[i], 5, 0, START_TIME);
        assert_true(net_announce_rate_is_first_frame_pending(&firsts[i]));
        assert_true(net_announce_rate_try_send(&firsts[i], &limits, START_TIME));
        assert_false(net_announce_rate_is_first_frame_pending(&firsts[i]));
    }
}

/* With 255 x 20 addresses, the number of frames never exceeds the rate and burst limits. */
static void rate_is_bounded(void **state)
{
    static struct net_announce_schedule schedules[5100];
    struct net_announce_rate_limits limits = {0};
    int64_t sent = 0, last_first_ms = 0, last_ms = 0;

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(schedules); i++)
        net_announce_rate_start_schedule(&schedules[i], 5, 0, START_TIME);
    for (int64_t ms = 0; ms < 30000; ms++) {
        const struct monotime now = monotime_add(START_TIME, ms * MS);
        const int64_t allowed =
            NET_ANNOUNCE_INITIAL_BUCKET_FRAMES + NET_ANNOUNCE_REPEAT_BUCKET_FRAMES +
            ms * (NET_ANNOUNCE_INITIAL_FRAMES_PER_S + NET_ANNOUNCE_REPEAT_FRAMES_PER_S) / 1000;

        for (size_t i = 0; i < ARRAY_SIZE(schedules); i++) {
            const bool first = net_announce_rate_is_first_frame_pending(&schedules[i]);

            if (!net_announce_rate_try_send(&schedules[i], &limits, now))
                continue;
            sent++;
            last_ms = ms;
            last_first_ms = first ? ms : last_first_ms;
        }
        assert_true(sent <= allowed);
    }
    assert_int_equal(sent, 5100 * 15); /* No address starves. */
    assert_true(last_first_ms <= (5100 - NET_ANNOUNCE_INITIAL_BUCKET_FRAMES) * 1000 /
                                         NET_ANNOUNCE_INITIAL_FRAMES_PER_S +
                                     1);
    assert_true(last_ms <= 5100 * 14 * INT64_C(1000) / NET_ANNOUNCE_REPEAT_FRAMES_PER_S + 1000);
}

static void new_refresh_interval_applies_after_the_bursts(void **unused)
{
    struct net_announce_rate_limits limits = {0};
    struct net_announce_schedule schedule;
    const struct monotime later = {100 * NS_PER_S};

    (void)unused;
    net_announce_rate_start_schedule(&schedule, 1, NS_PER_MINUTE, (struct monotime){NS_PER_S});
    net_announce_rate_set_refresh_interval(&schedule, 0);
    for (int64_t second = 10; second < 13; second++)
        assert_true(
            net_announce_rate_try_send(&schedule, &limits, (struct monotime){second * NS_PER_S}));
    assert_false(net_announce_rate_try_send(&schedule, &limits, later));
    net_announce_rate_set_refresh_interval(&schedule, 2 * NS_PER_S);
    assert_true(net_announce_rate_try_send(&schedule, &limits, later));
    assert_int_equal(net_announce_rate_next_send_time(&schedule, &limits).ns, 102 * NS_PER_S);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(follows_announcement_schedule),
        cmocka_unit_test(stops_without_refresh_interval),
        cmocka_unit_test(sends_nothing_after_stop),
        cmocka_unit_test(first_announcements_bypass_repeat_limit),
        cmocka_unit_test(new_refresh_interval_applies_after_the_bursts),
        cmocka_unit_test(rate_is_bounded),
    };

    return cmocka_run_group_tests_name("vrrp/net/pace", tests, NULL, NULL);
}
