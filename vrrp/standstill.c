/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/standstill.h"

#define SLEW_PARTS   4 /* adjtimex(2) makes each of two clocks up to a tenth faster or slower */
#define LOST_MIN_NS  (50 * NS_PER_MS)
#define CLOCK_MAX_NS (INT64_MAX / 2)

void vrrp_standstill_hear(struct vrrp_standstill *standstill, uint64_t from, int64_t clock_ns,
                          struct monotime got)
{
    if (clock_ns > 0 && clock_ns < CLOCK_MAX_NS)
        standstill->last = (struct vrrp_standstill_reading){from, clock_ns, got};
}

int64_t vrrp_standstill_lost_ns(const struct vrrp_standstill_times *times, struct monotime got)
{
    if (times->returned_ns <= 0 || times->returned_ns > got.ns || times->kept_ns <= 0)
        return 0;
    const int64_t age_ns = got.ns - times->returned_ns;
    const int64_t lost_ns = times->kept_ns - age_ns - age_ns / SLEW_PARTS;

    return lost_ns >= LOST_MIN_NS ? lost_ns : 0;
}

/* Readings go back one frame late: a node that is the first to speak after its pause still gets
 * one from before it. */
struct vrrp_standstill_times vrrp_standstill_tell(struct vrrp_standstill *standstill, uint64_t to,
                                                  struct monotime followed, struct monotime now)
{
    const struct vrrp_standstill_reading reading = standstill->to_return;
    struct vrrp_standstill_times times = {.clock_ns = now.ns};

    standstill->to_return = standstill->last;
    if (to == 0 || to != reading.incarnation)
        return times;
    times.returned_ns = reading.clock_ns;
    times.kept_ns = monotime_since(reading.got, now);
    if (followed.ns != 0)
        times.followed_ns = reading.clock_ns + (followed.ns - reading.got.ns);
    return times;
}
