/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * protocol/liveness - determines from its heartbeat frames and adverts whether another node is
 * alive.
 *
 * Pure: no I/O, clock or global state. A node always sends heartbeats, and also adverts while it is
 * Active. The first late packet of either kind is reported immediately, long before the node counts
 * as silent. reghad can then start probing the storage node on that host early. The circuit breaker
 * measures the silence from the moment the packet was due. An orderly shutdown does not count as
 * silence.
 *
 * An Active node sends heartbeats more often (vrrp/protocol/timers), so its failure is noticed
 * sooner. It does not count as unreachable sooner than other nodes, because that timeout depends
 * only on the configured heartbeat interval.
 */
#ifndef VRRP_PROTOCOL_LIVENESS_H
#define VRRP_PROTOCOL_LIVENESS_H

#include "base/monotime.h"

/*
 * When another node's packets last arrived and how often they are expected. All zero means that the
 * node was never seen.
 */
struct vrrp_liveness {
    /*
     * Arrival times of the last heartbeat and the last advert; 0 if no further packet of that kind
     * is expected.
     */
    struct monotime last_heartbeat_at, last_advert_at;
    int64_t heartbeat_interval_ns, heartbeat_timeout_ns;
    int64_t advert_interval_ns;
};

struct vrrp_liveness_result {
    /* When the first missing packet was due; 0 if none is missing. */
    struct monotime missed_packet_due_at;
    bool is_reachable; /* A heartbeat arrived within the heartbeat timeout. */
    /*
     * The heartbeats have timed out, or three adverts are missing and no heartbeat has arrived
     * since.
     */
    bool is_presumed_down;
};

/*
 * Records an accepted heartbeat. The next one is due after `next_heartbeat_in_ns`, and the node
 * counts as silent after `timeout_ns` without one.
 */
void vrrp_liveness_record_heartbeat(struct vrrp_liveness *liveness, int64_t next_heartbeat_in_ns,
                                    int64_t timeout_ns, struct monotime now);

/*
 * Records an accepted advert. `interval_ns` is 0 for a resignation, after which no advert is
 * expected.
 */
void vrrp_liveness_record_advert(struct vrrp_liveness *liveness, int64_t interval_ns,
                                 struct monotime received_at);

struct vrrp_liveness_result vrrp_liveness_evaluate(const struct vrrp_liveness *liveness,
                                                   struct monotime now);

/*
 * Returns the time at which the result of vrrp_liveness_evaluate() will change if no packet
 * arrives, or MONOTIME_NEVER.
 */
struct monotime vrrp_liveness_next_change_time(const struct vrrp_liveness *liveness,
                                               struct monotime now);

#endif
