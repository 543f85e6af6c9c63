/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/login.h"

#include <crypt.h>
#include <stdlib.h>
#include <unistd.h>

#include <sodium.h>

#include "base/net/node_proxy.h"
#include "base/strbuf.h"
#include "supervisord/issuer/apr1.h"

/* A bucket holds this many failures, and loses one in each interval. */
#define USER_FAILURES_MAX           10
#define USER_FAILURE_INTERVAL_NS    (ISSUER_LOGIN_RETRY_AFTER_S * NS_PER_S)
#define ADDRESS_FAILURES_MAX        30
#define ADDRESS_FAILURE_INTERVAL_NS (2 * NS_PER_S)

#define CHEAP_COST              "04$" /* That of generated passwords; about as slow as a fork. */
#define NICENESS_AFTER_FAILURES 10
#define WORKER_AFTER_FAILURES   0 /* The only one for addresses with recent failures. */
#define TIMEOUT_NS              (10 * NS_PER_S)

static bool is_full(const struct monotime *bucket, int failures_max, int64_t interval_ns,
                    struct monotime now)
{
    return monotime_since(now, *bucket) > (failures_max - 1) * interval_ns;
}

static void add_failure(struct monotime *bucket, int64_t interval_ns, struct monotime now)
{
    *bucket = monotime_add(monotime_max(*bucket, now), interval_ns);
}

/* `texts` ends with NULL. */
static void compute_digest(const struct issuer_logins *logins, const char *const *texts,
                           uint8_t digest[ISSUER_DIGEST_BYTES])
{
    crypto_generichash_state state;

    crypto_generichash_init(&state, logins->key, sizeof(logins->key), ISSUER_DIGEST_BYTES);
    for (; *texts; texts++)
        crypto_generichash_update(&state, (const uint8_t *)*texts, strlen(*texts) + 1);
    crypto_generichash_final(&state, digest, ISSUER_DIGEST_BYTES);
    sodium_memzero(&state, sizeof(state));
}

static size_t find_bucket(const struct issuer_logins *logins, const struct address *address,
                          const char *name)
{
    char text[ADDRESS_TEXT_BYTES];
    uint8_t digest[ISSUER_DIGEST_BYTES];

    compute_digest(logins, (const char *[]){address_format_host(address, text), name, NULL},
                   digest);
    return ((size_t)digest[0] << 8 | digest[1]) % ISSUER_LOGIN_BUCKETS;
}

/* Returns false, and leaves `hash` alone, if no password can match the entry. */
static bool copy_hash(const struct htpasswd_entry *entry, char hash[HTPASSWD_HASH_LENGTH + 1])
{
    const size_t mark_length = strlen(HTPASSWD_ADOPTED_MARK);

    if (htpasswd_is_bcrypt(entry))
        memcpy(hash, entry->hash, HTPASSWD_HASH_LENGTH);
    else if (htpasswd_is_adopted_apr1(entry))
        memcpy(hash, entry->hash + mark_length, entry->hash_length - mark_length);
    else
        return false;
    return true;
}

/* An unknown user is checked against another user's hash, so that the rejection takes as long. */
static void prepare(struct issuer_logins *logins, struct issuer_login *login, const char *users)
{
    struct htpasswd_entry entry;

    memset(login->hash, 0, sizeof(login->hash));
    bool has_hash = htpasswd_find(users, login->name, &entry) && copy_hash(&entry, login->hash);
    login->is_known_user = has_hash && strlen(login->name) <= HTPASSWD_NAME_LENGTH_MAX;
    while (!has_hash && htpasswd_next(&users, &entry))
        has_hash = copy_hash(&entry, login->hash);
    compute_digest(logins,
                   (const char *[]){login->name, login->password, login->hash,
                                    login->is_known_user ? "known" : "", NULL},
                   login->digest.bytes);
    login->address_bucket = &logins->address_buckets[find_bucket(logins, &login->address, "")];
    login->user_bucket = &logins->user_buckets[find_bucket(logins, &login->address, login->name)];
}

static bool matches_bcrypt(const struct issuer_login *login)
{
    struct crypt_data data = {.initialized = 0};
    const char *hash = crypt_rn(login->password, login->hash, &data, sizeof(data));
    const bool is_correct = hash && strlen(hash) == HTPASSWD_HASH_LENGTH &&
                            sodium_memcmp(hash, login->hash, HTPASSWD_HASH_LENGTH) == 0;

    sodium_memzero(&data, sizeof(data));
    return is_correct;
}

static bool is_apr1(const char *hash)
{
    return string_has_prefix(hash, HTPASSWD_APR1_PREFIX);
}

static enum issuer_login_result verify_password(const struct issuer_login *login)
{
    const bool is_correct = is_apr1(login->hash) ? issuer_apr1_matches(login->password, login->hash)
                                                 : matches_bcrypt(login);

    return is_correct && login->is_known_user ? ISSUER_LOGIN_ACCEPTED : ISSUER_LOGIN_REJECTED;
}

/* A probe retries every 20 ms, and gets its new password shortly before the issuer does. */
static bool is_local_probe(const struct issuer_login *login)
{
    char text[ADDRESS_TEXT_BYTES];

    return address_is_loopback(&login->address) && strcmp(login->name, HTPASSWD_PROBE_USER) == 0 &&
           strcmp(address_format_host(&login->address, text), NODE_PROXY_ADDRESS) != 0;
}

static void log_failure(const struct issuer_login *login, struct log_limit *limit,
                        int64_t interval_ns, struct monotime now)
{
    char address[ADDRESS_TEXT_BYTES], name[128];

    /* An unknown name is often a password in the wrong field. */
    log_limited(LOG_LEVEL_WARNING, limit, interval_ns, now, "a login failed",
                "user=\"%s\" address=%s",
                login->is_known_user ? log_quote(login->name, name, sizeof(name)) : "",
                address_format_host(&login->address, address));
}

static void record_result(struct issuer_logins *logins, const struct issuer_login *login,
                          struct monotime now)
{
    if (login->result == ISSUER_LOGIN_ACCEPTED)
        issuer_digest_cache_add(&logins->accepted, &login->digest);
    if (login->result != ISSUER_LOGIN_REJECTED || is_local_probe(login))
        return;
    issuer_digest_cache_add(&logins->rejected, &login->digest);
    add_failure(login->address_bucket, ADDRESS_FAILURE_INTERVAL_NS, now);
    add_failure(login->user_bucket, USER_FAILURE_INTERVAL_NS, now);
    log_failure(login, &logins->failure_log_limit, NS_PER_S, now);
}

/* The cache would have accepted the right password, so an attempt of a limited address is a guess. */
static void count_unverified_guess(struct issuer_logins *logins, const struct issuer_login *login,
                                   struct monotime now)
{
    if (!login->is_known_user || issuer_digest_cache_look_up(&logins->unverified, &login->digest))
        return;
    issuer_digest_cache_add(&logins->unverified, &login->digest);
    add_failure(login->user_bucket, USER_FAILURE_INTERVAL_NS, now);
}

/* If a cached result overtook the queue, a burst of guesses would be answered before it is counted. */
static enum issuer_login_result answer_in_turn(const struct issuer_logins *logins,
                                               const struct issuer_login *login,
                                               enum issuer_login_result cached_result)
{
    for (const struct issuer_login *earlier = TAILQ_FIRST(&logins->pending);
         earlier && earlier != login; earlier = TAILQ_NEXT(earlier, link))
        if (earlier->user_bucket == login->user_bucket)
            return ISSUER_LOGIN_PENDING;
    return cached_result;
}

/*
 * Returns ISSUER_LOGIN_PENDING if the login has to wait for a hash. Both limits come before the cache
 * of rejected passwords, or else a limited client could search it for former passwords.
 */
static enum issuer_login_result check_without_hash(struct issuer_logins *logins,
                                                   const struct issuer_login *login,
                                                   struct monotime now)
{
    if (is_full(login->user_bucket, USER_FAILURES_MAX, USER_FAILURE_INTERVAL_NS, now))
        return ISSUER_LOGIN_LIMITED;
    if (issuer_digest_cache_look_up(&logins->accepted, &login->digest))
        return answer_in_turn(logins, login, ISSUER_LOGIN_ACCEPTED);
    if (is_full(login->address_bucket, ADDRESS_FAILURES_MAX, ADDRESS_FAILURE_INTERVAL_NS, now)) {
        count_unverified_guess(logins, login, now);
        return ISSUER_LOGIN_LIMITED;
    }
    if (issuer_digest_cache_look_up(&logins->rejected, &login->digest))
        return answer_in_turn(logins, login, ISSUER_LOGIN_REPEATED);
    return ISSUER_LOGIN_PENDING;
}

static void finish(struct issuer_logins *logins, struct issuer_login *login,
                   enum issuer_login_result result)
{
    TAILQ_REMOVE(&logins->pending, login, link);
    login->result = result;
    login->on_done(login->owner);
}

static bool has_recent_failures(const struct issuer_login *login, struct monotime now)
{
    return !monotime_is_deadline_reached(*login->address_bucket, now);
}

static bool is_address_being_served(const struct issuer_logins *logins,
                                    const struct issuer_login *login)
{
    for (size_t i = 0; i < ISSUER_LOGIN_WORKERS; i++)
        if (child_job_is_busy(&logins->workers[i].job) &&
            logins->workers[i].login.address_bucket == login->address_bucket)
            return true;
    return false;
}

static bool has_fewer_failures(const struct issuer_login *login, const struct issuer_login *other,
                               struct monotime now)
{
    return has_recent_failures(other, now) && login->address_bucket->ns < other->address_bucket->ns;
}

/* Selects the oldest login of the addresses with the fewest recent failures. */
static struct issuer_login *select_login(const struct issuer_logins *logins, struct monotime now)
{
    struct issuer_login *selected = NULL;

    for (struct issuer_login *login = TAILQ_FIRST(&logins->pending); login;
         login = TAILQ_NEXT(login, link)) {
        if (is_address_being_served(logins, login))
            continue;
        if (!selected || has_fewer_failures(login, selected, now))
            selected = login;
    }
    return selected;
}

static void start_workers(struct issuer_logins *logins, struct monotime now)
{
    for (size_t i = ISSUER_LOGIN_WORKERS; i-- > 0;) {
        struct issuer_login_worker *worker = &logins->workers[i];

        if (child_job_is_busy(&worker->job))
            continue;
        const struct issuer_login *login = select_login(logins, now);
        if (!login)
            return;
        if (has_recent_failures(login, now) && i != WORKER_AFTER_FAILURES)
            continue;
        worker->login = *login;
        if (child_job_start(&worker->job, now) < 0)
            worker->job.on_done(worker, ISSUER_LOGIN_UNAVAILABLE, now);
    }
}

/* The exit status of the child is an enum issuer_login_result. */
static int run_worker(void *argument)
{
    const struct issuer_login_worker *worker = argument;

    if (has_recent_failures(&worker->login, monotime_now()))
        (void)!nice(NICENESS_AFTER_FAILURES);
    return (int)verify_password(&worker->login);
}

static enum issuer_login_result get_worker_result(int status)
{
    if (status == ISSUER_LOGIN_ACCEPTED || status == ISSUER_LOGIN_REJECTED)
        return (enum issuer_login_result)status;
    return ISSUER_LOGIN_UNAVAILABLE;
}

static bool is_same_attempt(const struct issuer_login *a, const struct issuer_login *b)
{
    return a->address_bucket == b->address_bucket &&
           memcmp(&a->digest, &b->digest, sizeof(a->digest)) == 0;
}

static void handle_worker_done(void *argument, int status, struct monotime now)
{
    struct issuer_login_worker *worker = argument;
    struct issuer_logins *logins = worker->logins;
    struct issuer_login *done = &worker->login;

    done->result = get_worker_result(status);
    record_result(logins, done, now);
    sodium_memzero(done->password, sizeof(done->password));
    enum issuer_login_result result = done->result;
    for (struct issuer_login *login = TAILQ_FIRST(&logins->pending), *next; login; login = next) {
        next = TAILQ_NEXT(login, link);
        if (is_same_attempt(login, done)) {
            finish(logins, login, result);
            if (result == ISSUER_LOGIN_REJECTED)
                result = ISSUER_LOGIN_REPEATED;
        } else if (monotime_is_deadline_reached(login->deadline, now)) {
            finish(logins, login, ISSUER_LOGIN_UNAVAILABLE);
        } else if (check_without_hash(logins, login, now) != ISSUER_LOGIN_PENDING) {
            finish(logins, login, ISSUER_LOGIN_UNCHECKED);
        }
    }
    (void)loop_timer_set(logins->loop, &logins->start_timer, now);
}

static bool is_cheap_to_verify(const char *hash)
{
    return hash[0] == '\0' || is_apr1(hash) ||
           memcmp(hash + strlen("$2y$"), CHEAP_COST, strlen(CHEAP_COST)) == 0;
}

void issuer_login_check(struct issuer_logins *logins, struct issuer_login *login, const char *users,
                        struct monotime now)
{
    if (login->result != ISSUER_LOGIN_UNCHECKED && login->result != ISSUER_LOGIN_ACCEPTED)
        return;
    prepare(logins, login, users);
    login->result = check_without_hash(logins, login, now);
    if (login->result == ISSUER_LOGIN_REPEATED)
        log_failure(login, &logins->repetition_log_limit, NS_PER_MINUTE, now);
    if (login->result != ISSUER_LOGIN_PENDING)
        return;
    if (is_cheap_to_verify(login->hash)) {
        login->result = verify_password(login);
        record_result(logins, login, now);
        return;
    }
    login->deadline = monotime_add(now, TIMEOUT_NS);
    TAILQ_INSERT_TAIL(&logins->pending, login, link);
    (void)loop_timer_set(logins->loop, &logins->start_timer, now);
}

static void handle_start_timer(struct loop_timer *timer, struct monotime now)
{
    start_workers(timer->owner, now);
}

void issuer_login_release_pending(struct issuer_logins *logins)
{
    while (!TAILQ_EMPTY(&logins->pending))
        finish(logins, TAILQ_FIRST(&logins->pending), ISSUER_LOGIN_UNCHECKED);
}

void issuer_login_init(struct issuer_logins *logins, struct loop *loop)
{
    logins->loop = loop;
    randombytes_buf(logins->key, sizeof(logins->key));
    TAILQ_INIT(&logins->pending);
    loop_timer_init(&logins->start_timer, "login", handle_start_timer, logins);
    for (size_t i = 0; i < ISSUER_LOGIN_WORKERS; i++) {
        struct issuer_login_worker *worker = &logins->workers[i];

        worker->logins = logins;
        child_job_init(&worker->job, loop, "bcrypt");
        worker->job.timeout_ns = TIMEOUT_NS;
        worker->job.run = run_worker;
        worker->job.on_done = handle_worker_done;
        worker->job.argument = worker;
    }
}

void issuer_login_fini(struct issuer_logins *logins)
{
    loop_timer_cancel(logins->loop, &logins->start_timer);
    for (size_t i = 0; i < ISSUER_LOGIN_WORKERS; i++)
        child_job_fini(&logins->workers[i].job);
}
