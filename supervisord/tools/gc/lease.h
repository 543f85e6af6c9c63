/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lease - mutual exclusion between the collectors that write to the storage.
 *
 * Two collectors would delete what the other is about to restore. The lock in the storage excludes
 * all others. A run continues while the storage has no space for the lock, because a majority of the
 * nodes also grants a lease to one collector at a time.
 *
 * A collector that has lost the lock must not delete. While it deletes, each renewal sets these limits:
 *
 * - After DELETION_WINDOW_NS, no request starts, and requests without a response are abandoned.
 * - SELF_KILL_DELAY_NS later, a timer kills regha-gc, in case it has stalled before sending a DELETE.
 * - gc.settle later, the lock expires.
 *
 * The collector's clock stops while its virtual machine is suspended, so the first limit is also
 * checked against the storage's clock. Functions block, and return 0 or a negative errno with a
 * message.
 */
#ifndef SUPERVISORD_GC_LEASE_H
#define SUPERVISORD_GC_LEASE_H

#include "supervisord/tools/gc/channel.h"

#define GC_LEASE_STORAGE_CLOCK_RESOLUTION_NS NS_PER_S

/* From now on, storage requests also renew the lease and the lock, and send progress reports. */
int gc_lease_init(struct gc_run *gc_run);
void gc_lease_fini(struct gc_run *gc_run);

/* Obtains reghad's permission for the job, which includes the lease if the job writes. */
int gc_lease_request(struct gc_run *gc_run);

/* Fails unless deleting from the storage is safe and no other collector runs. */
int gc_lease_acquire_lock(struct gc_run *gc_run);

/* Whether the storage is a replicated Garage. */
bool gc_lease_has_replicas(const struct gc_run *gc_run);

/*
 * Fails if a node of a replicated Garage is down or behind, or sets `may_have_stale_replica` and `stop_cause`
 * during a sweep. A node that misses a DELETE adds the object to listings until it has synchronized.
 * The registry looks for data with a listing, so it would discard an upload and accept the push.
 * The check also applies to a bucket on MinIO that may have versions.
 */
int gc_lease_check_replicas(struct gc_run *gc_run);

/* Call before a removal writes its state or a copy. The nodes resume it if this collector dies. */
int gc_lease_begin_removal(struct gc_run *gc_run);

enum gc_lease_deletion_result {
    GC_LEASE_DELETIONS_DONE,
    GC_LEASE_DELETIONS_DISCARDED, /* None was sent, because the run must stop. */
};

/*
 * Executes the queued deletions of the registry's keys. Returns an enum gc_lease_deletion_result or
 * a negative errno.
 */
int gc_lease_run_deletions(struct gc_run *gc_run);

/* Returns true if `stop_cause` is set: a sweep must repair what it can, and end. */
bool gc_lease_is_stopping(const struct gc_run *gc_run);

/* Returns -ECANCELED with `stop_cause` as the message, if that is set. */
int gc_lease_check_not_stopping(const struct gc_run *gc_run);

/* Sleeps, and keeps renewing meanwhile. */
int gc_lease_sleep(struct gc_run *gc_run, int64_t duration_ns);

#endif
