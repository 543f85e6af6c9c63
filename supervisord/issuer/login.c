/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/issuer/login.h"

#include <crypt.h>
#include <stdlib.h>
#include <unistd.h>

#include <sodium.h>

#include "base/os/system.h"

/* A bucket holds this many failures, and loses one in each interval. */
#define USER_FAILURES_MAX           10
#define USER_FAILURE_INTERVAL_NS    (ISSUER_LOGIN_RETRY_AFTER_S * NS_PER_S)
#define ADDRESS_FAILURES_MAX        30
#define ADDRESS_FAILURE_INTERVAL_NS (2 * NS_PER_S)

#define CHEAP_COST              "04$" /* That of generated passwords; about as slow as a fork. */
#define NICENESS_AFTER_FAILURES 10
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

static uint8_t *get_cache_entry(struct issuer_logins *logins, const struct issuer_login *login)
{
    const unsigned index = (unsigned)login->digest[0] << 8 | login->digest[1];

    return logins->accepted_digests[index % ISSUER_LOGIN_CACHE_ENTRIES];
}

/* `texts` ends with NULL. */
static void compute_digest(const struct issuer_logins *logins, const char *const *texts,
                           uint8_t digest[ISSUER_LOGIN_DIGEST_BYTES])
{
    crypto_generichash_state state;

    crypto_generichash_init(&state, logins->key, sizeof(logins->key), ISSUER_LOGIN_DIGEST_BYTES);
    for (; *texts; texts++)
        crypto_generichash_update(&state, (const uint8_t *)*texts, strlen(*texts) + 1);
    crypto_generichash_final(&state, digest, ISSUER_LOGIN_DIGEST_BYTES);
    sodium_memzero(&state, sizeof(state));
}

static size_t find_bucket(const struct issuer_logins *logins, const struct address *address,
                          const char *name)
{
    char text[ADDRESS_TEXT_BYTES];
    uint8_t digest[ISSUER_LOGIN_DIGEST_BYTES];

    compute_digest(logins, (const char *[]){address_format_host(address, text), name, NULL},
                   digest);
    return ((size_t)digest[0] << 8 | digest[1]) % ISSUER_LOGIN_BUCKETS;
}

/* An unknown user is checked against another user's hash, so that the rejection takes as long. */
static void prepare(struct issuer_logins *logins, struct issuer_login *login, const char *users)
{
    struct htpasswd_entry entry;
    bool has_hash = htpasswd_find(users, login->name, &entry) && htpasswd_is_bcrypt(&entry);

    login->is_known_user = has_hash && strlen(login->name) <= HTPASSWD_NAME_LENGTH_MAX;
    while (!has_hash && htpasswd_next(&users, &entry))
        has_hash = htpasswd_is_bcrypt(&entry);
    memset(login->hash, 0, sizeof(login->hash));
    if (has_hash)
        memcpy(login->hash, entry.hash, HTPASSWD_HASH_LENGTH);
    compute_digest(logins,
                   (const char *[]){login->name, login->password, login->hash,
                                    login->is_known_user ? "known" : "", NULL},
                   login->digest);
    login->address_bucket = &logins->address_buckets[find_bucket(logins, &login->address, "")];
    login->user_bucket = &logins->user_buckets[find_bucket(logins, &login->address, login->name)];
}

static enum issuer_login_result verify_password(const struct issuer_login *login)
{
    struct crypt_data data = {.initialized = 0};
    const char *hash = crypt_rn(login->password, login->hash, &data, sizeof(data));
    const bool is_correct = hash && strlen(hash) == HTPASSWD_HASH_LENGTH &&
                            sodium_memcmp(hash, login->hash, HTPASSWD_HASH_LENGTH) == 0;

    sodium_memzero(&data, sizeof(data));
    return is_correct && login->is_known_user ? ISSUER_LOGIN_ACCEPTED : ISSUER_LOGIN_REJECTED;
}

static void record_result(struct issuer_logins *logins, const struct issuer_login *login,
                          struct monotime now)
{
    char address[ADDRESS_TEXT_BYTES], name[128];

    if (login->result == ISSUER_LOGIN_ACCEPTED)
        memcpy(get_cache_entry(logins, login), login->digest, sizeof(login->digest));
    /* A probe retries every 20 ms, and gets its new password shortly before the issuer does. */
    if (login->result != ISSUER_LOGIN_REJECTED ||
        (address_is_loopback(&login->address) && strcmp(login->name, HTPASSWD_PROBE_USER) == 0))
        return;
    add_failure(login->address_bucket, ADDRESS_FAILURE_INTERVAL_NS, now);
    add_failure(login->user_bucket, USER_FAILURE_INTERVAL_NS, now);
    /* An unknown name is often a password in the wrong field. */
    log_limited(LOG_LEVEL_WARNING, &logins->failure_log_limit, NS_PER_S, now, "a login failed",
                "user=\"%s\" address=%s",
                login->is_known_user ? log_quote(login->name, name, sizeof(name)) : "",
                address_format_host(&login->address, address));
}

/* Returns ISSUER_LOGIN_PENDING if the password has to be hashed. */
static enum issuer_login_result check_without_hash(struct issuer_logins *logins,
                                                   const struct issuer_login *login,
                                                   struct monotime now)
{
    if (is_full(login->user_bucket, USER_FAILURES_MAX, USER_FAILURE_INTERVAL_NS, now))
        return ISSUER_LOGIN_LIMITED;
    if (sodium_memcmp(get_cache_entry(logins, login), login->digest, sizeof(login->digest)) == 0)
        return ISSUER_LOGIN_ACCEPTED;
    if (!is_full(login->address_bucket, ADDRESS_FAILURES_MAX, ADDRESS_FAILURE_INTERVAL_NS, now))
        return ISSUER_LOGIN_PENDING;
    /* The cache would have accepted the right password, so this was a guess too. */
    if (login->is_known_user)
        add_failure(login->user_bucket, USER_FAILURE_INTERVAL_NS, now);
    return ISSUER_LOGIN_LIMITED;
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

/* Selects the oldest login of the addresses with the fewest recent failures. */
static struct issuer_login *select_login(const struct issuer_logins *logins, struct monotime now)
{
    struct issuer_login *selected = NULL;

    for (struct issuer_login *login = TAILQ_FIRST(&logins->pending); login;
         login = TAILQ_NEXT(login, link))
        if (!is_address_being_served(logins, login) &&
            (!selected ||
             monotime_max(*login->address_bucket, now).ns < selected->address_bucket->ns))
            selected = login;
    return selected;
}

/* Addresses with recent failures get only the first worker. */
static void start_workers(struct issuer_logins *logins, struct monotime now)
{
    for (size_t i = ISSUER_LOGIN_WORKERS; i-- > 0;) {
        struct issuer_login_worker *worker = &logins->workers[i];
        struct issuer_login *login =
            child_job_is_busy(&worker->job) ? NULL : select_login(logins, now);

        if (!login || (i > 0 && has_recent_failures(login, now)))
            continue;
        worker->login = *login;
        if (child_job_start(&worker->job, now) < 0)
            worker->job.on_done(worker, -1, now);
    }
}

static int run_worker(void *argument)
{
    const struct issuer_login_worker *worker = argument;

    /* The connections must end with the issuer, not with this child. */
    (void)close_range(STDERR_FILENO + 1, ~0U, 0);
    if (has_recent_failures(&worker->login, monotime_now()))
        (void)!nice(NICENESS_AFTER_FAILURES);
    return (int)verify_password(&worker->login);
}

static void handle_worker_done(void *argument, int status, struct monotime now)
{
    struct issuer_login_worker *worker = argument;
    struct issuer_logins *logins = worker->logins;
    struct issuer_login *done = &worker->login;

    done->result = status == ISSUER_LOGIN_ACCEPTED || status == ISSUER_LOGIN_REJECTED
                       ? (enum issuer_login_result)status
                       : ISSUER_LOGIN_UNAVAILABLE;
    record_result(logins, done, now);
    sodium_memzero(done->password, sizeof(done->password));
    for (struct issuer_login *login = TAILQ_FIRST(&logins->pending), *next; login; login = next) {
        next = TAILQ_NEXT(login, link);
        if (memcmp(login->digest, done->digest, sizeof(done->digest)) == 0 &&
            login->address_bucket == done->address_bucket)
            finish(logins, login, done->result);
        else if (monotime_is_deadline_reached(login->deadline, now))
            finish(logins, login, ISSUER_LOGIN_UNAVAILABLE);
        else if (check_without_hash(logins, login, now) != ISSUER_LOGIN_PENDING)
            finish(logins, login, ISSUER_LOGIN_UNCHECKED);
    }
    (void)loop_timer_set(logins->loop, &logins->start_timer, now);
}

void issuer_login_check(struct issuer_logins *logins, struct issuer_login *login, const char *users,
                        struct monotime now)
{
    if (login->result != ISSUER_LOGIN_UNCHECKED && login->result != ISSUER_LOGIN_ACCEPTED)
        return;
    prepare(logins, login, users);
    login->result = check_without_hash(logins, login, now);
    if (login->result != ISSUER_LOGIN_PENDING)
        return;
    if (login->hash[0] == '\0' || memcmp(login->hash + strlen("$2y$"), CHEAP_COST, 3) == 0) {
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
