/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lock - the lock in an S3 bucket that keeps two collectors apart.
 *
 * The lock is an object with one line, "SECONDS NONCE HOLDER", and is only replaced by conditional
 * writes. It expires SECONDS after it was written, in store time. Releasing writes 0 seconds, because
 * MinIO ignores the condition of a DELETE. Functions return 0, or a negative errno with a message in
 * the store's `err`.
 */
#ifndef SUPERVISORD_GC_LOCK_H
#define SUPERVISORD_GC_LOCK_H

#include "supervisord/gc/http.h"

#define GC_LOCK_HOLDER_BYTES    128
#define GC_LOCK_CONDITION_BYTES (GC_STORE_ID_BYTES + 16)

/* Initialise with zeros and `http`. */
struct gc_lock {
    struct gc_http http; /* its own connection, because it is renewed while other requests run */
    char holder[GC_LOCK_HOLDER_BYTES];
    long lifetime_s;
    char write_condition
        [GC_LOCK_CONDITION_BYTES];      /* for the next write; empty: the lock is not held */
    char version_id[GC_STORE_ID_BYTES]; /* of the version that the next write replaces */
    bool cannot_delete_versions;        /* the store has refused to delete an old version */
};

/* Also verifies that the store enforces the conditions of writes. */
int gc_lock_acquire(struct gc_lock *lock, const char *holder, int64_t lifetime_ns);
int gc_lock_renew(struct gc_lock *lock);

/* Does nothing if the lock is not held. After an error the lock expires by itself. */
void gc_lock_release(struct gc_lock *lock);

/*
 * Returns true if a version that was once noncurrent can never be the current one. The ID "null" can:
 * with versioning suspended, every write uses it again.
 */
bool gc_lock_is_unique_version(const char *version_id);

#endif
