/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/timers.h"

#include "base/macro.h"

/*
 * Adverts are aligned to this many send times per interval, so that many routers share one wake-up.
 */
#define ADVERT_SEND_SLOTS_PER_INTERVAL       4
#define VERSION_2                            2
#define UNKNOWN_SENDER_INTERVAL_MULTIPLE_MAX 10
/*
 * Below this advert interval no extra heartbeats are sent between adverts. Adverts alone reveal a
 * failure quickly enough, and they cost less than heartbeats.
 */
#define MIN_ADVERT_INTERVAL_FOR_EXTRA_HEARTBEAT_NS (50 * NS_PER_MS)

int64_t vrrp_timers_active_advert_interval_ns(uint8_t version, int64_t own_interval_ns,
                                              int64_t advertised_interval_ns,
                                              bool is_sender_configured)
{
    int64_t max_interval_ns = is_sender_configured
                                  ? VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS
                                  : UNKNOWN_SENDER_INTERVAL_MULTIPLE_MAX * own_interval_ns;

    if (version == VERSION_2)
        return own_interval_ns;
    if (max_interval_ns > VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS)
        max_interval_ns = VRRP_PARAMS_ADVERT_INTERVAL_MAX_NS;
    return MIN(advertised_interval_ns, max_interval_ns);
}

struct monotime vrrp_timers_next_advert_time(int64_t interval_ns, struct monotime now)
{
    const int64_t slot_ns = interval_ns / ADVERT_SEND_SLOTS_PER_INTERVAL;
    const int64_t due_ns = now.ns + interval_ns;

    return (struct monotime){due_ns - due_ns % slot_ns};
}

/* Returns the latest time midway between two adverts that is not after `latest_at`. */
static struct monotime
last_advert_midpoint_before(const struct vrrp_advert_schedule *advert_schedule,
                            struct monotime latest_at)
{
    const int64_t midpoint_ns =
        advert_schedule->next_advert_at.ns - advert_schedule->interval_ns / 2;
    int64_t past_midpoint_ns = (latest_at.ns - midpoint_ns) % advert_schedule->interval_ns;

    if (past_midpoint_ns < 0)
        past_midpoint_ns += advert_schedule->interval_ns;
    return monotime_add(latest_at, -past_midpoint_ns);
}

struct monotime vrrp_timers_next_heartbeat_time(int64_t heartbeat_interval_ns,
                                                const struct vrrp_advert_schedule *advert_schedule,
                                                struct monotime now)
{
    if (advert_schedule->interval_ns < MIN_ADVERT_INTERVAL_FOR_EXTRA_HEARTBEAT_NS ||
        advert_schedule->interval_ns >= heartbeat_interval_ns)
        return monotime_add(now, heartbeat_interval_ns);
    return last_advert_midpoint_before(advert_schedule,
                                       monotime_add(now, advert_schedule->interval_ns));
}
