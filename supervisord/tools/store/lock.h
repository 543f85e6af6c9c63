/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lock - a lock in an S3 bucket that prevents two regha-gc processes from running at once.
 *
 * The lock is an object with one line, "SECONDS NONCE HOLDER", and is only replaced by conditional
 * writes. It expires SECONDS after it was written, by the storage's clock. It is released by
 * writing 0 seconds, because MinIO ignores the condition of a DELETE. Functions return 0, or a
 * negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_STORE_LOCK_H
#define SUPERVISORD_STORE_LOCK_H

#include "supervisord/tools/store/http.h"

#define STORE_LOCK_OWNER_NAME_BYTES 128

/* To initialize the lock, zero it and set `http`. */
struct store_lock {
    /* A separate connection, because the lock is renewed while other requests run. */
    struct store_http_client http;
    char owner_name[STORE_LOCK_OWNER_NAME_BYTES];
    long lifetime_s;
    char etag[STORE_HEADER_VALUE_BYTES]; /* Of the last own write; "" if the lock is not held. */
    /* RFC 9110, 13.1.1 quotes the ETag in If-Match, but Ceph 16 and 18 accept it only unquoted. */
    bool omits_etag_quotes;
    /* Version of the lock object that the next write replaces. */
    char version_id[STORE_HEADER_VALUE_BYTES];
    /* The storage has refused to delete an old version of the lock object. */
    bool cannot_delete_versions;
};

/* Acquires the lock, and verifies that a write succeeds exactly if its condition holds. */
int store_lock_acquire(struct store_lock *lock, const char *owner_name, int64_t lifetime_ns);
int store_lock_renew(struct store_lock *lock);

/* Releases the lock if it is held. If that fails, the lock expires by itself. */
void store_lock_release(struct store_lock *lock);

/*
 * Returns true if the S3 version ID is never reused. The ID "null" is reused by every write while
 * versioning is suspended.
 */
bool store_lock_is_unique_version_id(const char *version_id);

#endif
