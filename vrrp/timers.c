/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/timers.h"

#include "base/macro.h"

#define MOMENTS      4 /* in an interval, at each of which a quarter of all adverts leaves */
#define VERSION_2    2
#define LEARNT_RATIO 10
/* More frequent adverts are enough by themselves, and a frame costs more than an advert. */
#define FRAMES_MIN_NS (50 * NS_PER_MS)

int64_t vrrp_timers_learnt_ns(uint8_t version, int64_t own_ns, int64_t offered_ns, bool listed)
{
    int64_t most_ns = listed ? VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS : LEARNT_RATIO * own_ns;

    if (version == VERSION_2)
        return own_ns;
    if (most_ns > VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS)
        most_ns = VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS;
    return MIN(offered_ns, most_ns);
}

struct monotime vrrp_timers_next_advert(int64_t interval_ns, struct monotime now)
{
    const int64_t step_ns = interval_ns / MOMENTS;
    const int64_t due_ns = now.ns + interval_ns;

    return (struct monotime){due_ns - due_ns % step_ns};
}

/* The latest instant midway between two adverts that is not after `latest`. */
static struct monotime midway(const struct vrrp_timers_adverts *adverts, struct monotime latest)
{
    const int64_t middle_ns = adverts->next.ns - adverts->every_ns / 2;
    int64_t beyond_ns = (latest.ns - middle_ns) % adverts->every_ns;

    if (beyond_ns < 0)
        beyond_ns += adverts->every_ns;
    return monotime_add(latest, -beyond_ns);
}

struct monotime vrrp_timers_next_frame(int64_t heartbeat_ns,
                                       const struct vrrp_timers_adverts *adverts,
                                       struct monotime now)
{
    if (adverts->every_ns < FRAMES_MIN_NS || adverts->every_ns >= heartbeat_ns)
        return monotime_add(now, heartbeat_ns);
    return midway(adverts, monotime_add(now, adverts->every_ns));
}
