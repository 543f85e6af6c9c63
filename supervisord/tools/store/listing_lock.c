/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/listing_lock.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/macro.h"

#define DIRECTORY         STORE_LISTING_LOCK_DIRECTORY
#define RENEWAL_SUFFIX    ".renewed"
#define HOLDER_CHARACTERS "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_-"
#define CLAIMS_MAX        64
/* The storage nodes that timestamp a claim and a listing may have different clocks. */
#define CLOCK_SKEW_MARGIN_S 30
/* How long the contender with the smallest key waits for the others to withdraw. */
#define CONTENTION_TIMEOUT_NS (10 * NS_PER_S)
#define POLL_INTERVAL_NS      (100 * NS_PER_MS)

struct claim {
    char key[STORE_LISTING_LOCK_KEY_BYTES];
    int64_t expiry_s; /* By the storage's clock, including the margin. */
};

struct claims {
    const struct store *store;
    struct claim entries[CLAIMS_MAX];
    size_t count;
};

/* Returns the length of a claim's key up to and including the dot after the holder. */
static size_t get_holder_prefix_length(const char *key)
{
    return strcspn(key, ".") + 1;
}

static int record_claim(void *owner, struct store_listing_entry *entry)
{
    struct claims *claims = owner;
    const size_t prefix_length = strlen(claims->store->prefix);
    char lifetime[7];
    int length = 0;

    if (strncmp(entry->key, claims->store->prefix, prefix_length) != 0)
        return -EBADMSG;
    const char *key = entry->key + prefix_length;
    if (strcmp(key, DIRECTORY) == 0) /* A directory marker. */
        return 0;
    if (sscanf(key, DIRECTORY "%*100[0-9A-Za-z_-].%6[0-9].%*16[0-9a-f]%n", lifetime, &length) !=
            1 ||
        length == 0 || (key[length] != '\0' && strcmp(key + length, RENEWAL_SUFFIX) != 0))
        return -EBADMSG;
    struct claim claim = {.expiry_s = entry->written_ns / NS_PER_S + strtol(lifetime, NULL, 10) +
                                      CLOCK_SKEW_MARGIN_S};
    memcpy(claim.key, key, (size_t)length);
    for (size_t i = 0; i < claims->count; i++) {
        if (strcmp(claims->entries[i].key, claim.key) == 0) {
            claims->entries[i].expiry_s = MAX(claims->entries[i].expiry_s, claim.expiry_s);
            return 0;
        }
    }
    if (claims->count == CLAIMS_MAX)
        return -EBADMSG;
    claims->entries[claims->count++] = claim;
    return 0;
}

static int list_claims(struct store_listing_lock *lock, struct claims *ret_claims)
{
    const struct store_http_response *response = &lock->http.response;
    struct store_page_cursor next;
    const int r = store_http_perform(
        &lock->http,
        &(struct store_http_request){.key = DIRECTORY, .listing_kind = STORE_HTTP_LIST_OBJECTS});

    *ret_claims = (struct claims){.store = lock->http.store};
    if (r < 0)
        return r;
    if (response->status != 200)
        return store_http_set_error(&lock->http, DIRECTORY, "listed");
    if (store_page_parse(&(struct store_listing_page){response->body, response->body_bytes, false},
                         record_claim, ret_claims, &next) < 0 ||
        next.token[0] != '\0' || response->date_header_s <= 0)
        return err_set(lock->http.store->err, EPROTO,
                       "the listing of " DIRECTORY
                       " is invalid; empty that directory while no collector runs");
    return 0;
}

static bool delete_claim(struct store_listing_lock *lock, const char *claim_key)
{
    char renewal_key[STORE_LISTING_LOCK_KEY_BYTES + sizeof(RENEWAL_SUFFIX)];

    snprintf(renewal_key, sizeof(renewal_key), "%s" RENEWAL_SUFFIX, claim_key);
    return store_http_try_delete(&lock->http, claim_key, NULL) &&
           store_http_try_delete(&lock->http, renewal_key, NULL);
}

/*
 * Lists the claims once, and deletes those of dead collectors. Returns 0 if this collector's claim
 * is the only one, -EAGAIN if it should wait for the others to disappear, and -EBUSY if it must
 * withdraw.
 */
static int check_claims(struct store_listing_lock *lock)
{
    struct err *err = lock->http.store->err;
    struct claims claims;
    bool is_own_claim_listed = false;
    int r = list_claims(lock, &claims);
    const int64_t now_s = lock->http.response.date_header_s;

    if (r < 0)
        return r;
    for (size_t i = 0; i < claims.count && r != -EBUSY; i++) {
        const struct claim *claim = &claims.entries[i];
        const size_t length = get_holder_prefix_length(claim->key);
        const int order = strcmp(claim->key, lock->claim_key);
        const bool is_dead =
            claim->expiry_s < now_s || strncmp(claim->key, lock->claim_key, length) == 0;

        is_own_claim_listed |= order == 0;
        if (order == 0)
            continue;
        if (is_dead && !delete_claim(lock, claim->key))
            return store_http_set_error(&lock->http, claim->key, "deleted");
        r = err_set(err, is_dead || order > 0 ? EAGAIN : EBUSY,
                    "the garbage collector of %.*s has the lock; if it has died, the lock "
                    "expires in %lld s",
                    (int)(length - 1 - strlen(DIRECTORY)), claim->key + strlen(DIRECTORY),
                    (long long)MAX(claim->expiry_s + 1 - now_s, 0));
    }
    if (r == 0 && lock->has_claim && !is_own_claim_listed)
        return err_set(err, ESTALE,
                       "the storage's listings lag behind its writes: a new object in " DIRECTORY
                       " was not listed");
    return r;
}

/* Writes the claim or its renewal, and advances both expiry times. */
static int write_and_extend(struct store_listing_lock *lock, const char *key)
{
    const struct monotime start = monotime_now();
    const int r = store_http_put(&lock->http, key, "", NULL);

    if (r < 0)
        return r;
    if (lock->http.response.date_header_s <= 0)
        return err_set(lock->http.store->err, EPROTO,
                       "the storage's responses contain no valid Date header");
    lock->expires_at = monotime_add(start, lock->lifetime_s * NS_PER_S);
    lock->storage_expiry_s = lock->http.response.date_header_s + lock->lifetime_s;
    return 0;
}

static int renew_claim(struct store_listing_lock *lock)
{
    const struct monotime previous_expiry = lock->expires_at;
    const int64_t previous_storage_expiry_s = lock->storage_expiry_s;
    char renewal_key[STORE_LISTING_LOCK_KEY_BYTES + sizeof(RENEWAL_SUFFIX)];
    struct err *err = lock->http.store->err;

    snprintf(renewal_key, sizeof(renewal_key), "%s" RENEWAL_SUFFIX, lock->claim_key);
    int r = write_and_extend(lock, renewal_key);
    lock->has_claim = !store_is_out_of_space(r);
    if (r < 0)
        return r;
    /* The storage's clock is checked too, because this machine's clock stops in a suspension. */
    if (monotime_is_deadline_reached(previous_expiry, monotime_now()) ||
        lock->http.response.date_header_s > previous_storage_expiry_s)
        return err_set(
            err, EBUSY,
            "the lock was renewed too late, so another garbage collector may have taken it");
    r = store_http_perform(&lock->http, &(struct store_http_request){.key = lock->claim_key});
    if (r < 0 || lock->http.response.status == 200)
        return r;
    return store_http_is_not_found(&lock->http)
               ? err_set(err, EBUSY, "another garbage collector has taken the lock")
               : store_http_set_error(&lock->http, lock->claim_key, "read");
}

/* Waits for the other claims to disappear even if the storage has no space for this one. */
static int claim_lock(struct store_listing_lock *lock)
{
    const struct monotime give_up_at = monotime_add(monotime_now(), CONTENTION_TIMEOUT_NS);
    struct store *store = lock->http.store;

    store_listing_lock_release(lock);
    snprintf(lock->claim_key, sizeof(lock->claim_key), DIRECTORY "%s.%d.%08x%08x", lock->holder,
             (int)lock->lifetime_s, randombytes_random(), randombytes_random());
    const int write_result = write_and_extend(lock, lock->claim_key);
    const struct err write_err = *store->err;
    int r = store_is_out_of_space(write_result) ? 0 : write_result;

    lock->has_claim = write_result == 0;
    while (r == 0 && (r = check_claims(lock)) == -EAGAIN &&
           !monotime_is_deadline_reached(give_up_at, monotime_now())) {
        store_sleep_until(monotime_add(monotime_now(), POLL_INTERVAL_NS));
        r = store->on_progress(store->owner);
    }
    /* A claim that has not won must not be renewed as if it had. */
    lock->has_claim &= r == 0;
    if (r < 0)
        return r;
    *store->err = write_err;
    return lock->has_claim ? renew_claim(lock) : write_result;
}

int store_listing_lock_acquire(struct store_listing_lock *lock, const char *holder,
                               int64_t lifetime_ns)
{
    snprintf(lock->holder, sizeof(lock->holder), "%s", holder);
    for (char *c = lock->holder; *(c += strspn(c, HOLDER_CHARACTERS)) != '\0';)
        *c = '_';
    lock->lifetime_s = lifetime_ns / NS_PER_S + 1;
    return claim_lock(lock);
}

int store_listing_lock_renew(struct store_listing_lock *lock)
{
    const int r = lock->has_claim ? renew_claim(lock) : 0;

    return lock->has_claim ? r : claim_lock(lock);
}

void store_listing_lock_release(struct store_listing_lock *lock)
{
    if (lock->claim_key[0] != '\0')
        (void)delete_claim(lock, lock->claim_key);
}
