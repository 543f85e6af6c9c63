/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * timers - when adverts and frames are due, and how long a Backup waits for an Active.
 *
 * Pure. Skew_Time is in vrrp/params.h, for reghad shows it, too.
 *
 * Source: RFC 9568 section 6.1, RFC 3768 section 6.1.
 */
#ifndef VRRP_PROTOCOL_TIMERS_H
#define VRRP_PROTOCOL_TIMERS_H

#include "vrrp/params.h"

/*
 * The interval to assume of an Active router that advertises `offered_ns`. In version 3 it is that
 * one, but of a router that the configuration does not list at most ten times ours: a stranger must
 * not make us wait for minutes. In version 2 it is always ours.
 */
int64_t vrrp_timers_learnt_ns(uint8_t version, int64_t own_ns, int64_t offered_ns, bool listed);

/*
 * When the second advert is due after a first one `now`: an interval later, or up to a quarter of
 * it earlier, at one of four moments in each interval that all virtual routers share. So a process
 * with hundreds of them wakes for many at once. From then on adverts are an interval apart.
 */
struct monotime vrrp_timers_next_advert(int64_t interval_ns, struct monotime now);

/* The most frequent adverts of this node; every_ns 0: it is not Active. */
struct vrrp_advert_schedule {
    int64_t interval_ns;
    struct monotime next;
};

/*
 * When the next peer frame is due after one `now`. A host that dies is noticed when its next packet
 * is missing. So an Active whose adverts are more frequent than the heartbeat sends frames as
 * often, midway between two adverts: one of both is due twice in each interval.
 */
struct monotime vrrp_timers_next_frame(int64_t heartbeat_ns,
                                       const struct vrrp_advert_schedule *adverts,
                                       struct monotime now);

#endif
