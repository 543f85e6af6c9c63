/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc/holder - acquires, renews and releases the lease for the collector on this node, by ballots
 * among all reachable nodes (policy/gc_lease.h).
 *
 * A renewal is answered at once while the lease is held, so that a slow node does not delay the
 * collector. Once a removal has begun, each renewal repeats that fact for nodes that have returned.
 */
#ifndef SUPERVISORD_CORE_GC_HOLDER_H
#define SUPERVISORD_CORE_GC_HOLDER_H

#include "supervisord/core/gc/voter.h"

/* Answers the collector's request, possibly at once. `refusal` is empty on success. */
typedef void gc_holder_reply_fn(void *owner, const char *refusal);

struct gc_holder {
    struct gc_voter *voter;
    gc_holder_reply_fn *on_reply;
    void *owner;
    struct loop_timer retry_timer;
    struct gc_request request; /* For the next ballot. Its `id` is 0 between two jobs. */
    struct gc_ballot *ballot;  /* NULL unless a ballot is in progress. */
    struct gc_lease_tenure tenure;
    struct err objection; /* Why the last ballot failed. */
    bool is_resuming, is_collector_waiting;
    struct gc_request collector_request;
    struct monotime requested_at;
};

void gc_holder_init(struct gc_holder *holder, struct gc_voter *voter, gc_holder_reply_fn *on_reply,
                    void *owner);

/* Prepares for a job. `request` comes from gc_precondition_fill_request(). */
void gc_holder_begin_job(struct gc_holder *holder, const struct gc_request *request,
                         bool is_resuming);

/* Releases the lease, if the job has requested it. A waiting collector gets no reply. */
void gc_holder_end_job(struct gc_holder *holder, enum gc_outcome outcome, struct monotime now);

/* Handles GC_REQUEST_HOLD_LEASE, GC_REQUEST_BEGIN_REMOVAL or GC_REQUEST_END_REMOVAL. */
void gc_holder_handle_request(struct gc_holder *holder, const struct gc_request *request,
                              struct monotime now);

/* Makes the next failed ballot refuse a collector that waits for a cache to be turned off. */
void gc_holder_stop_waiting_for_lease(struct gc_holder *holder);

#endif
