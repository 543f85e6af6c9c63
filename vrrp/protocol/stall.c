/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/stall.h"

/*
 * A quarter of the measured time is tolerated, because adjtimex(2) can make each of the two clocks
 * up to 10% faster or slower.
 */
#define SLEW_DIVISOR 4
#define STALL_MIN_NS (50 * NS_PER_MS)
#define CLOCK_MAX_NS (INT64_MAX / 2)

void vrrp_stall_record_reading(struct vrrp_stall *stall, uint64_t sender_incarnation,
                               int64_t clock_ns, struct monotime received_at)
{
    if (clock_ns > 0 && clock_ns < CLOCK_MAX_NS)
        stall->latest_reading =
            (struct vrrp_stall_reading){sender_incarnation, clock_ns, received_at};
}

int64_t vrrp_stall_lost_ns(const struct vrrp_stall_times *times, struct monotime received_at)
{
    if (times->returned_ns <= 0 || times->returned_ns > received_at.ns || times->kept_ns <= 0)
        return 0;
    const int64_t age_ns = received_at.ns - times->returned_ns;
    const int64_t lost_ns = times->kept_ns - age_ns - age_ns / SLEW_DIVISOR;

    return lost_ns >= STALL_MIN_NS ? lost_ns : 0;
}

/*
 * Timestamps are echoed one heartbeat late. A node that sends a heartbeat right after a stall thus
 * still gets back a timestamp from before the stall.
 */
struct vrrp_stall_times vrrp_stall_make_times(struct vrrp_stall *stall,
                                              uint64_t receiver_incarnation,
                                              struct monotime last_advert_at, struct monotime now)
{
    const struct vrrp_stall_reading reading = stall->reading_to_echo;
    struct vrrp_stall_times times = {.clock_ns = now.ns};

    stall->reading_to_echo = stall->latest_reading;
    if (receiver_incarnation == 0 || receiver_incarnation != reading.incarnation)
        return times;
    times.returned_ns = reading.clock_ns;
    times.kept_ns = monotime_since(reading.received_at, now);
    if (last_advert_at.ns != 0)
        times.followed_ns = reading.clock_ns + (last_advert_at.ns - reading.received_at.ns);
    return times;
}
