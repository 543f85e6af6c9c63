/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/protocol/liveness.h"

#include <stddef.h>

#include "base/macro.h"

/* A heartbeat or advert counts as late 1.25 intervals after the previous one. */
#define PACKET_LATE_IN_QUARTER_INTERVALS 5
/* Adverts time out after 3.25 intervals, when three in a row are missing. */
#define ADVERT_TIMEOUT_IN_QUARTER_INTERVALS 13
/*
 * A heartbeat counts as late only if it is overdue by at least this much. The usual margin, a
 * quarter of the announced interval, is too small for normal jitter if that interval is very short.
 */
#define HEARTBEAT_LATE_MARGIN_MIN_NS (25 * NS_PER_MS / 2)

static struct monotime add_quarter_intervals(struct monotime last_packet_at, int64_t interval_ns,
                                             int64_t quarter_intervals)
{
    return last_packet_at.ns == 0
               ? MONOTIME_NEVER
               : monotime_add(last_packet_at, interval_ns * quarter_intervals / 4);
}

static struct monotime heartbeat_due_at(const struct vrrp_liveness *liveness)
{
    return add_quarter_intervals(liveness->last_heartbeat_at, liveness->heartbeat_interval_ns, 4);
}

static struct monotime heartbeat_late_at(const struct vrrp_liveness *liveness)
{
    const struct monotime earliest_late_at =
        monotime_add(heartbeat_due_at(liveness), HEARTBEAT_LATE_MARGIN_MIN_NS);
    const struct monotime late_at =
        add_quarter_intervals(liveness->last_heartbeat_at, liveness->heartbeat_interval_ns,
                              PACKET_LATE_IN_QUARTER_INTERVALS);

    return late_at.ns < earliest_late_at.ns ? earliest_late_at : late_at;
}

static struct monotime advert_due_at(const struct vrrp_liveness *liveness)
{
    return add_quarter_intervals(liveness->last_advert_at, liveness->advert_interval_ns, 4);
}

static struct monotime advert_late_at(const struct vrrp_liveness *liveness)
{
    return add_quarter_intervals(liveness->last_advert_at, liveness->advert_interval_ns,
                                 PACKET_LATE_IN_QUARTER_INTERVALS);
}

void vrrp_liveness_record_heartbeat(struct vrrp_liveness *liveness, int64_t next_heartbeat_in_ns,
                                    int64_t timeout_ns, struct monotime now)
{
    const struct monotime adverts_stopped_at =
        add_quarter_intervals(liveness->last_advert_at, liveness->advert_interval_ns, 8);

    liveness->last_heartbeat_at = now;
    liveness->heartbeat_interval_ns = next_heartbeat_in_ns;
    liveness->heartbeat_timeout_ns = timeout_ns;
    /* Heartbeats continue but adverts have stopped, so the node is no longer Active. */
    if (monotime_is_deadline_reached(adverts_stopped_at, now))
        liveness->last_advert_at.ns = 0;
}

void vrrp_liveness_record_advert(struct vrrp_liveness *liveness, int64_t interval_ns,
                                 struct monotime received_at)
{
    liveness->last_advert_at = interval_ns > 0 ? received_at : (struct monotime){0};
    liveness->advert_interval_ns = interval_ns;
}

static struct monotime heartbeat_timeout_at(const struct vrrp_liveness *liveness)
{
    return liveness->last_heartbeat_at.ns == 0
               ? MONOTIME_NEVER
               : monotime_add(liveness->last_heartbeat_at, liveness->heartbeat_timeout_ns);
}

static struct monotime advert_timeout_at(const struct vrrp_liveness *liveness)
{
    return add_quarter_intervals(liveness->last_advert_at, liveness->advert_interval_ns,
                                 ADVERT_TIMEOUT_IN_QUARTER_INTERVALS);
}

struct vrrp_liveness_result vrrp_liveness_evaluate(const struct vrrp_liveness *liveness,
                                                   struct monotime now)
{
    const bool heartbeats_timed_out =
        monotime_is_deadline_reached(heartbeat_timeout_at(liveness), now);
    /*
     * One process sends both heartbeats and adverts, so a heartbeat after the missing advert proves
     * that the node is alive.
     */
    const bool adverts_timed_out = monotime_is_deadline_reached(advert_timeout_at(liveness), now) &&
                                   liveness->last_heartbeat_at.ns < advert_due_at(liveness).ns;
    struct monotime missed_packet_due_at = MONOTIME_NEVER;

    if (monotime_is_deadline_reached(heartbeat_late_at(liveness), now))
        missed_packet_due_at = heartbeat_due_at(liveness);
    if (monotime_is_deadline_reached(advert_late_at(liveness), now))
        missed_packet_due_at = monotime_min(missed_packet_due_at, advert_due_at(liveness));
    return (struct vrrp_liveness_result){
        .missed_packet_due_at.ns =
            missed_packet_due_at.ns == MONOTIME_NEVER.ns ? 0 : missed_packet_due_at.ns,
        .is_reachable = liveness->last_heartbeat_at.ns != 0 && !heartbeats_timed_out,
        .is_presumed_down = heartbeats_timed_out || adverts_timed_out,
    };
}

struct monotime vrrp_liveness_next_change_time(const struct vrrp_liveness *liveness,
                                               struct monotime now)
{
    const struct monotime state_change_times[] = {
        heartbeat_late_at(liveness), heartbeat_timeout_at(liveness), advert_late_at(liveness),
        advert_timeout_at(liveness)};
    struct monotime next_change_at = MONOTIME_NEVER;

    for (size_t i = 0; i < ARRAY_SIZE(state_change_times); i++)
        if (!monotime_is_deadline_reached(state_change_times[i], now))
            next_change_at = monotime_min(next_change_at, state_change_times[i]);
    return next_change_at;
}
