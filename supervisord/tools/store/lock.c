/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/lock.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <sodium.h>

#define WRONG_ETAG "00000000000000000000000000000000"

bool store_lock_is_unique_version_id(const char *version_id)
{
    return version_id[0] != '\0' && strcmp(version_id, "null") != 0;
}

/*
 * Deletes the version of the lock object that the last write replaced, because storage products
 * limit the number of versions per object.
 */
static void delete_replaced_version(struct store_lock *lock)
{
    char replaced_version_id[sizeof(lock->version_id)];

    memcpy(replaced_version_id, lock->version_id, sizeof(replaced_version_id));
    memcpy(lock->version_id, lock->http.response.version_id, sizeof(lock->version_id));
    if (!lock->cannot_delete_versions && store_lock_is_unique_version_id(replaced_version_id) &&
        strcmp(replaced_version_id, lock->version_id) != 0 &&
        !store_http_try_delete(&lock->http, STORE_LOCK_KEY, replaced_version_id))
        lock->cannot_delete_versions = lock->http.response.status == 403;
}

/* Copies an ETag without its quotes, and without the "W/" that a compressing proxy adds. */
static void copy_bare_etag(const char *header_value, char ret_etag[STORE_HEADER_VALUE_BYTES])
{
    const char *quote = strchr(header_value, '"'), *start = quote ? quote + 1 : header_value;

    snprintf(ret_etag, STORE_HEADER_VALUE_BYTES, "%.*s", (int)strcspn(start, "\""), start);
}

/* Writes the lock object if it has this ETag or, if `etag` is NULL, if it does not exist. */
static int write_lock_object(struct store_lock *lock, const char *etag)
{
    char line[STORE_LOCK_OWNER_NAME_BYTES + 48],
        condition_header[STORE_HEADER_VALUE_BYTES + 16] = "If-None-Match: *";
    const char *quote = lock->omits_etag_quotes ? "" : "\"";

    if (etag)
        snprintf(condition_header, sizeof(condition_header), "If-Match: %s%s%s", quote, etag,
                 quote);
    /* Include a random nonce, so that every write gives the lock object a new ETag. */
    snprintf(line, sizeof(line), "%ld %08x%08x %s\n", lock->lifetime_s, randombytes_random(),
             randombytes_random(), lock->owner_name);
    const int r = store_http_put(&lock->http, STORE_LOCK_KEY, line, condition_header);
    if (store_is_out_of_space(r))
        lock->etag[0] = '\0';
    if (r < 0)
        return r;
    copy_bare_etag(lock->http.response.etag, lock->etag);
    delete_replaced_version(lock);
    return 0;
}

static int read_lock_object(struct store_lock *lock)
{
    return store_http_perform(&lock->http, &(struct store_http_request){.key = STORE_LOCK_KEY});
}

/* Returns true if the last write was rejected for its condition, although that still holds. */
static bool was_correct_etag_rejected(struct store_lock *lock, const char *etag)
{
    const struct store_http_response *response = &lock->http.response;
    char current_etag[STORE_HEADER_VALUE_BYTES];

    if ((response->status != 412 && response->status != 400) || read_lock_object(lock) < 0)
        return false;
    copy_bare_etag(response->etag, current_etag);
    return response->status == 200 && strcmp(current_etag, etag) == 0;
}

/* Replaces the lock object that the last response describes, with either form of its ETag. */
static int replace_lock_object(struct store_lock *lock)
{
    char etag[STORE_HEADER_VALUE_BYTES];

    copy_bare_etag(lock->http.response.etag, etag);
    for (int form = 0; form < 2; form++) {
        const int r = write_lock_object(lock, etag);

        if (r == 0 || store_is_out_of_space(r) || !was_correct_etag_rejected(lock, etag))
            return r;
        lock->omits_etag_quotes = !lock->omits_etag_quotes;
    }
    return err_set(lock->http.store->err, ENOLCK,
                   "the storage cannot provide a lock, because it rejects If-Match even with the "
                   "correct ETag");
}

/* The second write verifies that the lock can be renewed. */
static int create_lock_object(struct store_lock *lock)
{
    const int r = write_lock_object(lock, NULL);

    return r < 0 ? r : replace_lock_object(lock);
}

/*
 * Takes over an existing lock if it was released, has expired or names this node. A node runs one
 * regha-gc at a time, so a lock with its own name was left by a dead process.
 */
static int take_over_lock(struct store_lock *lock)
{
    const struct store_http_response *response = &lock->http.response;
    char owner_name[STORE_LOCK_OWNER_NAME_BYTES];
    struct err *err = lock->http.store->err;
    int lifetime_s;

    if (response->status != 200)
        return store_http_set_error(&lock->http, STORE_LOCK_KEY, "read");
    if (sscanf(response->body, "%6d %*16s %127[ -~]", &lifetime_s, owner_name) != 2 ||
        response->date_header_s <= 0 || response->last_modified_s <= 0)
        return err_set(err, EPROTO,
                       STORE_LOCK_KEY
                       " in the storage is damaged; remove it while no gc is running");
    const int64_t remaining_s =
        response->last_modified_s + lifetime_s + 1 - response->date_header_s;
    if (lifetime_s != 0 && remaining_s > 0 && strcmp(owner_name, lock->owner_name) != 0)
        return err_set(err, EBUSY,
                       "the garbage collector of %s has the lock; if it has died, the lock expires "
                       "in %lld s",
                       owner_name, (long long)remaining_s);
    memcpy(lock->version_id, response->version_id, sizeof(lock->version_id));
    const int r = replace_lock_object(lock);
    /*
     * After a network partition, MinIO can answer every If-Match write with NoSuchKey. In that
     * case, create the lock as if it did not exist.
     */
    return r < 0 && store_http_is_not_found(&lock->http) ? create_lock_object(lock) : r;
}

static int verify_conditional_write_fails(struct store_lock *lock, const char *etag)
{
    const int r = write_lock_object(lock, etag);

    if (r == 0)
        return err_set(lock->http.store->err, ENOLCK,
                       "the storage cannot provide a lock, because it ignores %s",
                       etag ? "If-Match" : "If-None-Match");
    return r == -EBUSY ? 0 : r;
}

static int take_lock(struct store_lock *lock)
{
    int r = read_lock_object(lock);

    if (r == 0)
        r = store_http_is_not_found(&lock->http) ? create_lock_object(lock) : take_over_lock(lock);
    if (r == 0)
        r = verify_conditional_write_fails(lock, NULL);
    return r < 0 ? r : verify_conditional_write_fails(lock, WRONG_ETAG);
}

int store_lock_acquire(struct store_lock *lock, const char *owner_name, int64_t lifetime_ns)
{
    snprintf(lock->owner_name, sizeof(lock->owner_name), "%s", owner_name);
    lock->lifetime_s = (long)(lifetime_ns / NS_PER_S) + 1;
    return take_lock(lock);
}

int store_lock_renew(struct store_lock *lock)
{
    const int r = lock->etag[0] != '\0' ? write_lock_object(lock, lock->etag) : 0;

    /* A full storage may not have checked the condition, so the lock is read again. */
    return lock->etag[0] != '\0' ? r : take_lock(lock);
}

void store_lock_release(struct store_lock *lock)
{
    lock->lifetime_s = 0;
    if (lock->etag[0] != '\0')
        (void)store_lock_renew(lock);
}
