/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/timers.h"

#include "base/macro.h"

/* Send slots per interval; each carries about a quarter of all adverts. */
#define SLOTS_PER_INTERVAL 4
#define VERSION_2          2
#define LEARNT_RATIO_MAX   10
/* Below this interval adverts alone suffice, and a frame costs more than an advert. */
#define FRAMES_MIN_NS (50 * NS_PER_MS)

int64_t vrrp_timers_learnt_ns(uint8_t version, int64_t own_ns, int64_t offered_ns, bool listed)
{
    int64_t max_ns = listed ? VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS : LEARNT_RATIO_MAX * own_ns;

    if (version == VERSION_2)
        return own_ns;
    if (max_ns > VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS)
        max_ns = VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS;
    return MIN(offered_ns, max_ns);
}

struct monotime vrrp_timers_next_advert(int64_t interval_ns, struct monotime now)
{
    const int64_t step_ns = interval_ns / SLOTS_PER_INTERVAL;
    const int64_t due_ns = now.ns + interval_ns;

    return (struct monotime){due_ns - due_ns % step_ns};
}

/* Returns the latest time midway between two adverts that is not after `latest`. */
static struct monotime midpoint_before(const struct vrrp_advert_schedule *adverts,
                                       struct monotime latest)
{
    const int64_t middle_ns = adverts->next.ns - adverts->interval_ns / 2;
    int64_t beyond_ns = (latest.ns - middle_ns) % adverts->interval_ns;

    if (beyond_ns < 0)
        beyond_ns += adverts->interval_ns;
    return monotime_add(latest, -beyond_ns);
}

struct monotime vrrp_timers_next_frame(int64_t heartbeat_ns,
                                       const struct vrrp_advert_schedule *adverts,
                                       struct monotime now)
{
    if (adverts->interval_ns < FRAMES_MIN_NS || adverts->interval_ns >= heartbeat_ns)
        return monotime_add(now, heartbeat_ns);
    return midpoint_before(adverts, monotime_add(now, adverts->interval_ns));
}
