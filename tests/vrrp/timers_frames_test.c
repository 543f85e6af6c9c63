/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests when heartbeat frames are sent: at the heartbeat interval, or midway between an Active
 * router's adverts.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/timers.h"

#define US           NS_PER_US
#define MS           NS_PER_MS
#define START_NS     (1000 * NS_PER_S)
#define HEARTBEAT_MS 200

/*
 * All values are in ms. The next advert and the next frame are relative to START_NS, the current
 * time.
 */
static const struct row {
    const char *description;
    int advert_interval_ms, next_advert_ms;
    int next_frame_ms;
} rows[] = {
    {"Active of nothing: the heartbeat", 0, 0, HEARTBEAT_MS},
    {"adverts half as far apart: midway between them", 100, 50, 100},
    {"an advert is due soon", 100, 10, 60},
    {"an advert is due now", 100, 0, 50},
    {"an advert has just left", 100, 100, 50},
    {"the middle has just gone by", 100, 49, 99},
    {"the middle is just to come", 100, 51, 1},
    {"an advert that ought to have left", 100, -30, 20},
    {"one that leaves early, after a loss", 100, 3, 53},
    {"just fast enough for it", 198, 0, 99},
    {"adverts as often as frames: no more than those", HEARTBEAT_MS, 50, HEARTBEAT_MS},
    {"version 2", 1000, 50, HEARTBEAT_MS},
    {"each 50 ms", 50, 20, 45},
    {"adverts tell enough by themselves", 49, 20, HEARTBEAT_MS},
    {"10 ms", 10, 5, HEARTBEAT_MS},
};

static struct monotime time_at(int ms)
{
    return (struct monotime){START_NS + ms * MS};
}

static void test_schedules_frames_between_adverts(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct row *row = &rows[i];
        const struct vrrp_advert_schedule adverts = {row->advert_interval_ms * MS,
                                                     time_at(row->next_advert_ms)};
        const struct monotime next =
            vrrp_timers_next_heartbeat_time(HEARTBEAT_MS * MS, &adverts, time_at(0));

        if (next.ns != time_at(row->next_frame_ms).ns)
            fail_msg("%s: next after %lld us", row->description,
                     (long long)((next.ns - START_NS) / US));
    }
}

/* For any advert schedule there is a next heartbeat, and it is no later than without adverts. */
static void test_heartbeat_is_never_delayed(void **unused)
{
    struct monotime now = time_at(0);
    uint32_t random = 1;

    (void)unused;
    for (int count = 0; count < 10000; count++) {
        random = random * 1664525 + 1013904223;
        const struct vrrp_advert_schedule adverts = {
            (random >> 8) % 300 * MS, monotime_add(now, (random >> 16) % 300 * MS - 20 * MS)};
        const struct monotime next =
            vrrp_timers_next_heartbeat_time(HEARTBEAT_MS * MS, &adverts, now);

        assert_true(next.ns > now.ns);
        assert_true(monotime_since(now, next) <= HEARTBEAT_MS * MS);
        now = next;
    }
}

/*
 * Whenever a host dies, an advert or a frame is due within half an interval, on average within a
 * quarter.
 */
static void test_frames_stay_midway_between_adverts(void **unused)
{
    struct monotime frame = time_at(-37), advert = time_at(0);

    (void)unused;
    for (int count = 0; count < 100; count++) {
        const struct vrrp_advert_schedule adverts = {100 * MS, monotime_add(advert, 100 * MS)};
        frame = vrrp_timers_next_heartbeat_time(HEARTBEAT_MS * MS, &adverts, frame);
        /* The process wakes slightly late; the delays must not accumulate. */
        frame = monotime_add(frame, 300 * US);
        if (count > 0)
            assert_in_range(monotime_since(advert, frame), 50 * MS, 51 * MS);
        advert = adverts.next_advert_at;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_schedules_frames_between_adverts),
        cmocka_unit_test(test_heartbeat_is_never_delayed),
        cmocka_unit_test(test_frames_stay_midway_between_adverts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
