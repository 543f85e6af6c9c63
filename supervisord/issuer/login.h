/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * login - checks passwords, without letting one client delay the others.
 *
 * A password that was checked before needs no bcrypt computation. Other ones are hashed in child
 * processes, one at a time for each address, unless the hash is cheap.
 *
 * Failed logins have a rate limit per address and user, and a higher one per address. A wrong
 * password counts only once, however many clients behind a NAT repeat it.
 */
#ifndef SUPERVISORD_ISSUER_LOGIN_H
#define SUPERVISORD_ISSUER_LOGIN_H

#include <sys/queue.h>

#include "base/log.h"
#include "base/net/address.h"
#include "base/os/child_job.h"
#include "base/text/htpasswd.h"
#include "supervisord/issuer/digest_cache.h"

#define ISSUER_LOGIN_WORKERS       2
#define ISSUER_LOGIN_BUCKETS       16384
#define ISSUER_LOGIN_RETRY_AFTER_S 6 /* After this time a limited client has another attempt. */

/* Unlike bcrypt, apr1 uses the whole password, of which htpasswd(1) accepts 255 bytes. */
#define ISSUER_LOGIN_PASSWORD_BYTES 256

enum issuer_login_result {
    ISSUER_LOGIN_UNCHECKED,
    ISSUER_LOGIN_PENDING,
    ISSUER_LOGIN_ACCEPTED,
    ISSUER_LOGIN_REJECTED,
    ISSUER_LOGIN_REPEATED,    /* The same password was rejected before. */
    ISSUER_LOGIN_LIMITED,     /* Too many failures; the password was not checked. */
    ISSUER_LOGIN_UNAVAILABLE, /* The hash could not be computed in time. */
};

struct issuer_login {
    /* Set by the caller. */
    struct address address;
    char name[HTPASSWD_NAME_LENGTH_MAX + 2]; /* A name that was truncated is too long to exist. */
    char password[ISSUER_LOGIN_PASSWORD_BYTES];
    void (*on_done)(void *owner); /* A pending login has its result. */
    void *owner;

    enum issuer_login_result result;

    /* Private. */
    bool is_known_user;
    char hash[HTPASSWD_HASH_LENGTH + 1];
    struct issuer_digest digest; /* Of the name, the password and the hash. */
    struct monotime *address_bucket, *user_bucket, deadline;
    TAILQ_ENTRY(issuer_login) link;
};

TAILQ_HEAD(issuer_login_queue, issuer_login);

struct issuer_logins {
    struct loop *loop;
    struct loop_timer
        start_timer; /* Starts the workers, after the caller has suspended a request. */
    uint8_t key[ISSUER_DIGEST_BYTES]; /* Random, so that clients cannot aim at a bucket. */
    /* Leaky buckets of failures, each as the time at which it is empty. Collisions share one. */
    struct monotime address_buckets[ISSUER_LOGIN_BUCKETS], user_buckets[ISSUER_LOGIN_BUCKETS];
    struct issuer_digest_cache accepted, rejected;
    struct issuer_digest_cache unverified; /* Counted as guesses while their address was limited. */
    struct issuer_login_queue pending;
    struct issuer_login_worker {
        struct issuer_logins *logins;
        struct child_job job;
        struct issuer_login login; /* A copy, because the request may end first. */
    } workers[ISSUER_LOGIN_WORKERS];
    struct log_limit failure_log_limit, repetition_log_limit;
};

/* `logins` must be all zero. */
void issuer_login_init(struct issuer_logins *logins, struct loop *loop);
void issuer_login_fini(struct issuer_logins *logins);

/*
 * Sets `login->result` from the htpasswd file `users`. Call it again after on_done(), because the
 * users may have changed meanwhile.
 */
void issuer_login_check(struct issuer_logins *logins, struct issuer_login *login, const char *users,
                        struct monotime now);

/* Ends all pending logins as ISSUER_LOGIN_UNCHECKED. */
void issuer_login_release_pending(struct issuer_logins *logins);

#endif
