/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/gc_lease.h"

#include "base/macro.h"

/* Leaves the collector time for its next request and for a ballot before the votes expire. */
#define HELD_WITHOUT_BALLOT_NS (8 * NS_PER_S)
/* Covers a release that is still in transit, and the nodes' writes of their marker files. */
#define RETRY_PERIOD_NS (4 * NS_PER_S)
/* A witness reports an unfinished removal in its heartbeats, which lag behind the job's end. */
#define RESUME_DELAY_MIN_NS (2 * NS_PER_S)
#define RESUME_DELAY_MAX_NS (5 * NS_PER_MINUTE)

bool gc_lease_is_granted(const struct gc_lease_grant *grant, struct monotime now)
{
    return now.ns < grant->expires_at.ns;
}

bool gc_lease_grant(struct gc_lease_grant *grant, uint64_t job_id, struct monotime now)
{
    if (job_id == 0 || job_id == grant->released_job_id ||
        (job_id != grant->job_id && gc_lease_is_granted(grant, now)))
        return false;
    grant->job_id = job_id;
    grant->expires_at = monotime_add(now, GC_LEASE_DURATION_NS);
    return true;
}

void gc_lease_release(struct gc_lease_grant *grant, uint64_t job_id)
{
    grant->released_job_id = job_id; /* A release can overtake the job's last request. */
    if (job_id == grant->job_id)
        grant->expires_at = (struct monotime){0};
}

enum gc_lease_vote gc_lease_count_votes(const enum gc_lease_vote *votes, size_t node_count)
{
    enum gc_lease_vote strongest = GC_LEASE_VOTE_ABSTAINED;
    size_t granted_count = 0;

    for (size_t i = 0; i < node_count; i++) {
        strongest = MAX(strongest, votes[i]);
        granted_count += votes[i] == GC_LEASE_VOTE_GRANTED;
    }
    return strongest == GC_LEASE_VOTE_ABSTAINED && 2 * granted_count > node_count
               ? GC_LEASE_VOTE_GRANTED
               : strongest;
}

bool gc_lease_has_expired(const struct gc_lease_tenure *tenure, struct monotime now)
{
    return tenure->confirmed_at.ns != 0 &&
           monotime_since(tenure->confirmed_at, now) >= GC_LEASE_DURATION_NS;
}

void gc_lease_record_ballot(struct gc_lease_tenure *tenure, enum gc_lease_vote result,
                            struct monotime started_at, struct monotime now)
{
    tenure->last_result = result;
    if (result == GC_LEASE_VOTE_GRANTED && !gc_lease_has_expired(tenure, now))
        tenure->confirmed_at = started_at;
}

bool gc_lease_is_held(const struct gc_lease_tenure *tenure, struct monotime now)
{
    return tenure->confirmed_at.ns != 0 && tenure->last_result != GC_LEASE_VOTE_REFUSED &&
           monotime_since(tenure->confirmed_at, now) < HELD_WITHOUT_BALLOT_NS;
}

bool gc_lease_should_retry(const struct gc_lease_tenure *tenure, int64_t waited_ns,
                           int64_t timeout_ns)
{
    if (tenure->last_result == GC_LEASE_VOTE_CACHE_IN_USE && tenure->confirmed_at.ns == 0)
        return waited_ns < timeout_ns;
    return tenure->last_result != GC_LEASE_VOTE_REFUSED && waited_ns < RETRY_PERIOD_NS;
}

int64_t gc_lease_get_resume_delay_ns(size_t turn, int64_t interrupted_for_ns)
{
    return (int64_t)turn * NS_PER_S +
           MIN(MAX(interrupted_for_ns / 16, RESUME_DELAY_MIN_NS), RESUME_DELAY_MAX_NS);
}
