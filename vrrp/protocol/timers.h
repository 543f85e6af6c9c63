/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/timers - computes when adverts and peer frames are due, and how long a Backup waits.
 *
 * Pure. Skew_Time is in vrrp/params.h, because reghad also displays it.
 *
 * Source: RFC 9568 section 6.1, RFC 3768 section 6.1.
 */
#ifndef VRRP_PROTOCOL_TIMERS_H
#define VRRP_PROTOCOL_TIMERS_H

#include "vrrp/params.h"

/*
 * Returns the interval to assume for an Active router that advertises `offered_ns`. Version 3 uses
 * the advertised value, but caps it at ten times ours for a router that is not listed in the
 * configuration, so that an unknown sender cannot make us wait for minutes. Version 2 always uses
 * our own interval.
 */
int64_t vrrp_timers_learned_interval_ns(uint8_t version, int64_t own_interval_ns,
                                        int64_t advertised_ns, bool is_sender_listed);

/*
 * Returns when the second advert is due if the first is sent `now`: up to a quarter interval early,
 * aligned to one of four slots per interval that all virtual routers share. A process with hundreds
 * of routers thus serves many per wake-up. Later adverts are exactly one interval apart.
 */
struct monotime vrrp_timers_next_advert(int64_t interval_ns, struct monotime now);

/* Schedule of this node's most frequent adverts; `interval_ns` is 0 if it is not Active. */
struct vrrp_advert_schedule {
    int64_t interval_ns;
    struct monotime next_advert_at;
};

/*
 * Returns when the next peer frame is due if one is sent `now`. A dead host is detected when its
 * next packet is missing. An Active node whose advert interval is shorter than the heartbeat
 * therefore sends frames at the advert interval, midway between adverts, so that a packet is due
 * twice per interval.
 */
struct monotime vrrp_timers_next_frame(int64_t heartbeat_ns,
                                       const struct vrrp_advert_schedule *advert_schedule,
                                       struct monotime now);

#endif
