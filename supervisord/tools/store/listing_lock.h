/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * listing_lock - the gc lock for a store that lacks conditional writes but lists consistently.
 *
 * Each contender writes a claim, the empty object regha/gc-locks/HOLDER.SECONDS.NONCE, and then
 * lists that directory. It holds the lock once a listing shows its own claim and no other. Of two
 * contenders, the one that lists later sees the other's claim, so both cannot hold the lock. The
 * contender with the greater key withdraws, and the other waits for that, so one of them proceeds.
 *
 * A claim is written only once. Renewals write CLAIM.renewed and then check that the claim still
 * exists, so a collector whose claim was deleted cannot restore it. A contender deletes the claims
 * of its own node, whose process is dead, and those not renewed for SECONDS plus a margin for clock
 * skew. A holder stops if a renewal completes more than SECONDS after the previous one began.
 *
 * Functions return 0, or a negative errno with a message in `store->err`.
 */
#ifndef SUPERVISORD_STORE_LISTING_LOCK_H
#define SUPERVISORD_STORE_LISTING_LOCK_H

#include "supervisord/tools/store/http.h"

#define STORE_LISTING_LOCK_DIRECTORY "regha/gc-locks/"
#define STORE_LISTING_LOCK_KEY_BYTES 160

/* To initialize the lock, zero it and set `http`. */
struct store_listing_lock {
    struct store_http_client http;
    char claim_key[STORE_LISTING_LOCK_KEY_BYTES]; /* Empty before the first write. */
    char holder[101];
    bool has_claim;
    int64_t lifetime_s;
    /* When the claim expires, by this machine's clock and by the storage's. */
    struct monotime expires_at;
    int64_t storage_expiry_s;
};

int store_listing_lock_acquire(struct store_listing_lock *lock, const char *holder,
                               int64_t lifetime_ns);
int store_listing_lock_renew(struct store_listing_lock *lock);

/* Deletes this collector's claim, if it has one. If that fails, the claim expires by itself. */
void store_listing_lock_release(struct store_listing_lock *lock);

#endif
