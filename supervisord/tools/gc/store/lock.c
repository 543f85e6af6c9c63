/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/store/lock.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#define IF_ABSENT_HEADER     "If-None-Match: *"
#define IF_WRONG_ETAG_HEADER "If-Match: \"00000000000000000000000000000000\""

bool gc_lock_is_unique_version_id(const char *version_id)
{
    return version_id[0] != '\0' && strcmp(version_id, "null") != 0;
}

/*
 * Deletes the version of the lock object that the last write replaced, because storage products
 * limit the number of versions per object.
 */
static void delete_replaced_version(struct gc_lock *lock)
{
    char replaced_version_id[sizeof(lock->version_id)];

    memcpy(replaced_version_id, lock->version_id, sizeof(replaced_version_id));
    memcpy(lock->version_id, lock->http.response.version_id, sizeof(lock->version_id));
    if (!lock->cannot_delete_versions && gc_lock_is_unique_version_id(replaced_version_id) &&
        strcmp(replaced_version_id, lock->version_id) != 0 &&
        !gc_http_try_delete(&lock->http, GC_STORE_LOCK_KEY, replaced_version_id))
        lock->cannot_delete_versions = lock->http.response.status == 403;
}

static int write_lock_object(struct gc_lock *lock, const char *condition_header)
{
    char line[GC_LOCK_OWNER_NAME_BYTES + 48];

    /* Include a random nonce, so that every write gives the lock object a new ETag. */
    snprintf(line, sizeof(line), "%ld %08x%08x %s\n", lock->lifetime_s, randombytes_random(),
             randombytes_random(), lock->owner_name);
    const int r = gc_http_put(&lock->http, GC_STORE_LOCK_KEY, line, condition_header);
    if (r < 0)
        return r;
    snprintf(lock->condition_header, sizeof(lock->condition_header), "If-Match: %s",
             lock->http.response.etag);
    delete_replaced_version(lock);
    return 0;
}

/*
 * Takes over an existing lock if it was released, has expired or names this node. A node runs one
 * regha-gc at a time, so a lock with its own name was left by a dead process.
 */
static int take_over_lock(struct gc_lock *lock)
{
    const struct gc_http_response *response = &lock->http.response;
    char owner_name[GC_LOCK_OWNER_NAME_BYTES], condition_header[GC_LOCK_CONDITION_HEADER_BYTES];
    struct err *err = lock->http.store->err;
    int lifetime_s;

    if (response->status != 200)
        return gc_http_set_error(&lock->http, GC_STORE_LOCK_KEY, "read");
    if (sscanf(response->body, "%6d %*16s %127[ -~]", &lifetime_s, owner_name) != 2 ||
        response->date_header_s <= 0 || response->last_modified_s <= 0)
        return err_set(err, EPROTO,
                       GC_STORE_LOCK_KEY
                       " in the storage is damaged; remove it while no gc is running");
    const int64_t remaining_s =
        response->last_modified_s + lifetime_s + 1 - response->date_header_s;
    if (lifetime_s != 0 && remaining_s > 0 && strcmp(owner_name, lock->owner_name) != 0)
        return err_set(err, EBUSY,
                       "the garbage collector of %s has the lock; if it has died, the lock expires "
                       "in %lld s",
                       owner_name, (long long)remaining_s);
    snprintf(condition_header, sizeof(condition_header), "If-Match: %s", response->etag);
    memcpy(lock->version_id, response->version_id, sizeof(lock->version_id));
    const int r = write_lock_object(lock, condition_header);
    /*
     * After a network partition, MinIO can answer every If-Match write with NoSuchKey. In that
     * case, create the lock as if it did not exist.
     */
    return r < 0 && gc_http_is_not_found(&lock->http) ? write_lock_object(lock, IF_ABSENT_HEADER)
                                                      : r;
}

static int verify_conditional_write_fails(struct gc_lock *lock, const char *condition_header)
{
    const int r = write_lock_object(lock, condition_header);

    if (r == 0)
        return err_set(lock->http.store->err, ENOLCK,
                       "the storage cannot provide a lock, because it ignores %.*s",
                       (int)strcspn(condition_header, ":"), condition_header);
    return r == -EBUSY ? 0 : r;
}

int gc_lock_acquire(struct gc_lock *lock, const char *owner_name, int64_t lifetime_ns)
{
    snprintf(lock->owner_name, sizeof(lock->owner_name), "%s", owner_name);
    lock->lifetime_s = (long)(lifetime_ns / NS_PER_S) + 1;
    int r = gc_http_perform(&lock->http, &(struct gc_http_request){.key = GC_STORE_LOCK_KEY});
    if (r == 0)
        r = gc_http_is_not_found(&lock->http) ? write_lock_object(lock, IF_ABSENT_HEADER)
                                              : take_over_lock(lock);
    if (r == 0)
        r = verify_conditional_write_fails(lock, IF_ABSENT_HEADER);
    return r < 0 ? r : verify_conditional_write_fails(lock, IF_WRONG_ETAG_HEADER);
}

int gc_lock_renew(struct gc_lock *lock)
{
    return write_lock_object(lock, lock->condition_header);
}

void gc_lock_release(struct gc_lock *lock)
{
    lock->lifetime_s = 0;
    if (lock->condition_header[0] != '\0')
        (void)gc_lock_renew(lock);
}
