/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests when a node counts as overdue and as silent. Frames are due every 200 ms, or every 100 ms
 * like the adverts of an Active node.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/macro.h"
#include "vrrp/protocol/liveness.h"

#define MS                     NS_PER_MS
#define START_NS               (100 * NS_PER_S)
#define FRAME_INTERVAL_NS      (200 * MS)
#define FAST_FRAME_INTERVAL_NS (100 * MS)
#define SILENCE_TIMEOUT_NS     (700 * MS)
#define ADVERT_INTERVAL_NS     (100 * MS)

/* All times are in ms after START_NS; -1 means never. */
static const struct row {
    const char *description;
    int frame, advert, resigned, second_frame, fast_frame, departed;
    int now;
    int missed; /* When the missed message was due; 0 if none is missing. */
    bool silent;
    int next; /* Next deadline; -1 for none. */
} rows[] = {
    {"never heard: nothing is missed", -1, -1, -1, -1, -1, -1, 5000, 0, false, -1},
    {"a frame is not late for a quarter", 0, -1, -1, -1, -1, -1, 249, 0, false, 250},
    {"a frame is missed, and was due then", 0, -1, -1, -1, -1, -1, 250, 200, false, 700},
    {"three frames and a half: silent", 0, -1, -1, -1, -1, -1, 700, 200, true, -1},
    {"an advert is missed sooner", 0, 50, -1, -1, -1, -1, 175, 150, false, 250},
    {"three adverts are missed, and no frame came", 0, 50, -1, -1, -1, -1, 375, 150, true, 700},
    {"not a moment before", 0, 50, -1, -1, -1, -1, 374, 150, false, 375},
    {"a frame after the missing advert: it lives", 0, 50, -1, 200, -1, -1, 375, 150, false, 450},
    {"and is no longer Active", 0, 50, -1, 250, -1, -1, 375, 0, false, 500},
    {"resigned: no advert is due", 0, 50, 60, -1, -1, -1, 240, 0, false, 250},
    {"adverts alone are enough, without frames", -1, 50, -1, -1, -1, -1, 375, 150, true, -1},
    {"leaving is not silence", 0, 50, -1, -1, -1, 60, 5000, 0, false, -1},
    {"an Active's frames: missed sooner", -1, -1, -1, -1, 0, -1, 125, 100, false, 700},
    {"and not yet", -1, -1, -1, -1, 0, -1, 124, 0, false, 125},
    {"but silent no sooner", -1, -1, -1, -1, 0, -1, 699, 100, false, 700},
    {"silent as any other", -1, -1, -1, -1, 0, -1, 700, 100, true, -1},
    {"midway between adverts: the advert is due first", -1, 50, -1, -1, 100, -1, 175, 150, false,
     225},
    {"or the frame", -1, 100, -1, -1, 50, -1, 175, 150, false, 225},
    {"both voices gone: as its adverts", -1, 50, -1, -1, 100, -1, 375, 150, true, 800},
    {"back after silence", 0, -1, -1, 900, -1, -1, 910, 0, false, 1150},
};

static struct monotime time_at(int ms)
{
    return ms < 0 ? MONOTIME_NEVER : (struct monotime){START_NS + ms * MS};
}

static void test_detects_overdue_and_silent_nodes(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct row *row = &rows[i];
        struct vrrp_liveness liveness = {0};

        if (row->frame >= 0)
            vrrp_liveness_record_heartbeat(&liveness, FRAME_INTERVAL_NS, SILENCE_TIMEOUT_NS,
                                           time_at(row->frame));
        if (row->advert >= 0)
            vrrp_liveness_record_advert(&liveness, ADVERT_INTERVAL_NS, time_at(row->advert));
        if (row->resigned >= 0)
            vrrp_liveness_record_advert(&liveness, 0, time_at(row->resigned));
        if (row->second_frame >= 0)
            vrrp_liveness_record_heartbeat(&liveness, FRAME_INTERVAL_NS, SILENCE_TIMEOUT_NS,
                                           time_at(row->second_frame));
        if (row->fast_frame >= 0)
            vrrp_liveness_record_heartbeat(&liveness, FAST_FRAME_INTERVAL_NS, SILENCE_TIMEOUT_NS,
                                           time_at(row->fast_frame));
        if (row->departed >= 0)
            liveness = (struct vrrp_liveness){0};
        const struct vrrp_liveness_result view =
            vrrp_liveness_evaluate(&liveness, time_at(row->now));
        const struct monotime next = vrrp_liveness_next_change_time(&liveness, time_at(row->now));
        if (view.missed_packet_due_at.ns != (row->missed ? time_at(row->missed).ns : 0) ||
            view.is_presumed_down != row->silent || next.ns != time_at(row->next).ns)
            fail_msg("%s: missed %lld, %s, next %lld", row->description,
                     (long long)(view.missed_packet_due_at.ns
                                     ? (view.missed_packet_due_at.ns - START_NS) / MS
                                     : 0),
                     view.is_presumed_down ? "silent" : "heard",
                     (long long)((next.ns - START_NS) / MS));
    }
}

/*
 * A status update is sent 1 ms before a regular heartbeat. That heartbeat still gets a tolerance
 * for being late.
 */
static void test_extra_frame_keeps_heartbeat_tolerance(void **unused)
{
    struct vrrp_liveness liveness = {0};

    (void)unused;
    vrrp_liveness_record_heartbeat(&liveness, 1 * MS, SILENCE_TIMEOUT_NS, time_at(0));
    assert_int_equal(vrrp_liveness_evaluate(&liveness, time_at(13)).missed_packet_due_at.ns, 0);
    assert_int_equal(vrrp_liveness_evaluate(&liveness, time_at(14)).missed_packet_due_at.ns,
                     time_at(1).ns);
    assert_false(vrrp_liveness_evaluate(&liveness, time_at(699)).is_presumed_down);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_detects_overdue_and_silent_nodes),
        cmocka_unit_test(test_extra_frame_keeps_heartbeat_tolerance)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
