/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_lease - decides which garbage collector of the cluster may write to the storage, and when an
 * interrupted removal is resumed.
 *
 * Pure: no I/O, clock or global state. Each node votes for one job at a time, for
 * GC_LEASE_DURATION_NS after that job's last request. A job has the lease if a majority votes for it
 * and no node objects. The lock in the storage does the same, but a full storage has no room for it.
 */
#ifndef SUPERVISORD_POLICY_GC_LEASE_H
#define SUPERVISORD_POLICY_GC_LEASE_H

#include <stddef.h>
#include <stdint.h>

#include "base/monotime.h"

#define GC_LEASE_DURATION_NS (15 * NS_PER_S)

/* The values are sent between nodes. */
enum gc_lease_vote {
    GC_LEASE_VOTE_GRANTED,
    GC_LEASE_VOTE_UNSUPPORTED, /* How an older release replies to a request that it cannot decode. */
    GC_LEASE_VOTE_ABSTAINED,   /* Also counted for a node that does not reply. */
    /* The objections, from the weakest to the strongest. */
    GC_LEASE_VOTE_CACHE_IN_USE, /* A registry process with an in-memory cache has yet to exit. */
    GC_LEASE_VOTE_POSTPONED,    /* The cause may be brief, such as a failover. */
    GC_LEASE_VOTE_REFUSED,
};

/* The job for which a node votes. To initialize it, zero it. */
struct gc_lease_grant {
    uint64_t job_id, released_job_id;
    struct monotime expires_at;
};

/* Starts or extends the vote for a job. Returns false if the job has ended or another has the vote. */
bool gc_lease_grant(struct gc_lease_grant *grant, uint64_t job_id, struct monotime now);
void gc_lease_release(struct gc_lease_grant *grant, uint64_t job_id);
bool gc_lease_is_granted(const struct gc_lease_grant *grant, struct monotime now);

/* Returns the strongest objection, or else GRANTED with a majority and ABSTAINED without one. */
enum gc_lease_vote gc_lease_count_votes(const enum gc_lease_vote *votes, size_t node_count);

/* The lease as seen by the node of the collector. To initialize it, zero it. */
struct gc_lease_tenure {
    struct monotime confirmed_at; /* Start of the last successful ballot; 0 if there was none. */
    enum gc_lease_vote last_result;
};

void gc_lease_record_ballot(struct gc_lease_tenure *tenure, enum gc_lease_vote result,
                            struct monotime started_at, struct monotime now);

/* Whether the collector may go on without waiting for a ballot, even if the last one has failed. */
bool gc_lease_is_held(const struct gc_lease_tenure *tenure, struct monotime now);

/* An expired lease is never renewed, because another collector may have changed the storage. */
bool gc_lease_has_expired(const struct gc_lease_tenure *tenure, struct monotime now);

/* Whether to repeat a failed ballot for a collector that has waited `waited_ns` of `timeout_ns`. */
bool gc_lease_should_retry(const struct gc_lease_tenure *tenure, int64_t waited_ns,
                           int64_t timeout_ns);

/*
 * Returns how long no job must have had the lease before a node resumes a removal. The first node
 * has `turn` 0. The delay grows while the removal stays interrupted.
 */
int64_t gc_lease_get_resume_delay_ns(size_t turn, int64_t interrupted_for_ns);

#endif
