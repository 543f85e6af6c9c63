/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/lock.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#define IF_ABSENT "If-None-Match: *"
#define IF_OTHER  "If-Match: \"00000000000000000000000000000000\""

bool gc_lock_is_unique_version(const char *version_id)
{
    return version_id[0] != '\0' && strcmp(version_id, "null") != 0;
}

/* Stores limit the number of versions of an object. Only a replaced version is ever deleted. */
static void delete_replaced_version(struct gc_lock *lock)
{
    char replaced[sizeof(lock->version_id)];

    memcpy(replaced, lock->version_id, sizeof(replaced));
    memcpy(lock->version_id, lock->http.response.version_id, sizeof(lock->version_id));
    if (!lock->keeps_versions && gc_lock_is_unique_version(replaced) &&
        strcmp(replaced, lock->version_id) != 0 &&
        !gc_http_try_delete(&lock->http, GC_STORE_LOCK, replaced))
        lock->keeps_versions = lock->http.response.status == 403;
}

static int write_lock(struct gc_lock *lock, const char *condition)
{
    char line[GC_LOCK_HOLDER_BYTES + 48];

    /* The nonce makes every ETag unique. */
    snprintf(line, sizeof(line), "%ld %08x%08x %s\n", lock->lifetime_s, randombytes_random(),
             randombytes_random(), lock->holder);
    const int r = gc_http_put(&lock->http, GC_STORE_LOCK, line, condition);
    if (r < 0)
        return r;
    snprintf(lock->condition, sizeof(lock->condition), "If-Match: %s", lock->http.response.etag);
    delete_replaced_version(lock);
    return 0;
}

/* A node runs one collector at a time, so a lock with its own name belongs to a dead collector. */
static int take_over(struct gc_lock *lock)
{
    const struct gc_http_response *response = &lock->http.response;
    char holder[GC_LOCK_HOLDER_BYTES], condition[GC_LOCK_CONDITION_BYTES];
    struct err *err = lock->http.store->err;
    int lifetime_s;

    if (response->status != 200)
        return gc_http_explain(&lock->http, GC_STORE_LOCK, "read");
    if (sscanf(response->body, "%6d %*16s %127[ -~]", &lifetime_s, holder) != 2 ||
        response->date_s <= 0 || response->modified_s <= 0)
        return err_set(err, EPROTO, GC_STORE_LOCK " in the store is not understood");
    const int64_t left_s = response->modified_s + lifetime_s + 1 - response->date_s;
    if (lifetime_s != 0 && left_s > 0 && strcmp(holder, lock->holder) != 0)
        return err_set(err, EBUSY,
                       "the collector of %s has the lock; if it is dead, the lock ends in %lld s",
                       holder, (long long)left_s);
    snprintf(condition, sizeof(condition), "If-Match: %s", response->etag);
    memcpy(lock->version_id, response->version_id, sizeof(lock->version_id));
    const int r = write_lock(lock, condition);
    /* After a network partition, MinIO can answer every conditional write with NoSuchKey. */
    return r < 0 && gc_http_is_missing(&lock->http) ? write_lock(lock, IF_ABSENT) : r;
}

static int expect_refusal(struct gc_lock *lock, const char *condition)
{
    const int r = write_lock(lock, condition);

    if (r == 0)
        return err_set(lock->http.store->err, ENOLCK,
                       "the store has no working lock: it ignores %.*s",
                       (int)strcspn(condition, ":"), condition);
    return r == -EBUSY ? 0 : r;
}

int gc_lock_acquire(struct gc_lock *lock, const char *holder, int64_t lifetime_ns)
{
    snprintf(lock->holder, sizeof(lock->holder), "%s", holder);
    lock->lifetime_s = (long)(lifetime_ns / NS_PER_S) + 1;
    int r = gc_http_perform(&lock->http, &(struct gc_http_request){.key = GC_STORE_LOCK});
    if (r == 0)
        r = gc_http_is_missing(&lock->http) ? write_lock(lock, IF_ABSENT) : take_over(lock);
    if (r == 0)
        r = expect_refusal(lock, IF_ABSENT);
    return r < 0 ? r : expect_refusal(lock, IF_OTHER);
}

int gc_lock_renew(struct gc_lock *lock)
{
    return write_lock(lock, lock->condition);
}

void gc_lock_release(struct gc_lock *lock)
{
    lock->lifetime_s = 0;
    if (lock->condition[0] != '\0')
        (void)gc_lock_renew(lock);
}
