/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/timers - computes when adverts and heartbeats are due, and how long a Backup waits.
 *
 * Pure: no I/O, clock or global state. Skew_Time is in vrrp/params.h, because reghad also displays
 * it.
 *
 * Source: RFC 9568 section 6.1, RFC 3768 section 6.1.
 */
#ifndef VRRP_PROTOCOL_TIMERS_H
#define VRRP_PROTOCOL_TIMERS_H

#include "vrrp/params.h"

/*
 * Returns the Active_Adver_Interval to use for an Active router that advertises
 * `advertised_interval_ns`. VRRP version 2 always uses our own interval, and version 3 the
 * advertised one.
 *
 * For a sender that is not in the configuration, the result is at most ten times our own interval,
 * so that an unknown sender cannot delay a failover for minutes.
 */
int64_t vrrp_timers_active_advert_interval_ns(uint8_t version, int64_t own_interval_ns,
                                              int64_t advertised_interval_ns,
                                              bool is_sender_configured);

/*
 * Returns the time at which the next advert is due after an unscheduled advert sent `now`. The time
 * is rounded down to one of four slots per interval, so that hundreds of routers need few wake-ups.
 * Later adverts are exactly one interval apart.
 */
struct monotime vrrp_timers_next_advert_time(int64_t interval_ns, struct monotime now);

/* Schedule of this node's most frequent adverts; `interval_ns` is 0 if it is not Active. */
struct vrrp_advert_schedule {
    int64_t interval_ns;
    struct monotime next_advert_at;
};

/*
 * Returns the time at which the next heartbeat is due if one is sent `now`.
 *
 * An Active node whose advert interval is shorter than the heartbeat interval sends a heartbeat
 * midway between consecutive adverts. Its peers receive a packet twice per advert interval, so they
 * detect a dead host sooner.
 */
struct monotime vrrp_timers_next_heartbeat_time(int64_t heartbeat_interval_ns,
                                                const struct vrrp_advert_schedule *advert_schedule,
                                                struct monotime now);

#endif
