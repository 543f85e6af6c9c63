/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_bucket.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "supervisord/gc/gc_http.h"
#include "supervisord/gc/gc_page.h"

#define LANES        8 /* requests at a time */
#define POLL_MS      100
#define RETRY_NS     (20 * NS_PER_MS) /* times the number of the try */
#define UNLOCK_NS    (2 * NS_PER_S)
#define HOLDER_BYTES 128
#define IF_ABSENT    "If-None-Match: *"

struct lane {
    struct bucket *bucket;
    struct gc_http http;
    struct gc_store_request *request; /* NULL: the lane is free */
    char token[GC_PAGE_TOKEN_BYTES];
    int tries;
};

struct bucket {
    struct gc_store store; /* first, so that one is the other */
    const struct s3_config *config;
    char prefix[GC_KEY_BYTES];
    CURLM *multi;
    const struct gc_store_handlers *handlers;
    struct lane lanes[LANES];
    struct gc_http single; /* beside the lanes, for the lock is renewed during a run */
    char holder[HOLDER_BYTES];
    long life_s;
    char if_ours[GC_STORE_VERSION_BYTES + 16]; /* the condition to write the lock; "": not held */
};

static void finish_request(struct bucket *bucket, struct gc_http *http, CURLcode code)
{
    int64_t told_ns;

    gc_http_finish(http, code);
    if (!__builtin_mul_overflow(http->date_s, NS_PER_S, &told_ns))
        gc_store_note_told(&bucket->store, told_ns);
}

/* Queued requests. */

static int send_lane(struct lane *lane)
{
    struct gc_store *store = &lane->bucket->store;
    const enum gc_store_verb verb = lane->request->verb;
    int failed = gc_store_admit(store);
    const struct gc_http_request request = {
        .method = verb == GC_STORE_DELETE ? "DELETE" : "GET",
        .key = lane->request->key,
        .is_list = verb == GC_STORE_LIST || verb == GC_STORE_FOLDERS,
        .is_one_level = verb == GC_STORE_FOLDERS,
        .token = lane->token,
        .deadline = store->deadline,
        .store_time_ns = store->told_ns,
        .store_deadline_ns = verb == GC_STORE_DELETE ? store->told_deadline_ns : 0,
    };

    if (failed == 0)
        failed = gc_http_prepare(&lane->http, lane->bucket->config, &request, store->err);
    if (failed < 0)
        return failed;
    if (curl_multi_add_handle(lane->bucket->multi, lane->http.easy) != CURLM_OK)
        return err_set(store->err, ENOMEM, "out of memory");
    lane->tries++;
    store->unanswered += verb == GC_STORE_DELETE;
    return 0;
}

static void free_lane(struct lane *lane)
{
    if (lane->http.easy)
        curl_multi_remove_handle(lane->bucket->multi, lane->http.easy);
    free(lane->request);
    lane->request = NULL;
    lane->token[0] = '\0';
    lane->tries = 0;
}

static int take_entry(void *owner, struct gc_store_entry *entry)
{
    const struct lane *lane = owner;
    const struct bucket *bucket = lane->bucket;

    if (strncmp(entry->key, bucket->prefix, strlen(bucket->prefix)) != 0)
        return -EBADMSG;
    entry->key += strlen(bucket->prefix);
    if (strncmp(entry->key, lane->request->key, strlen(lane->request->key)) != 0)
        return -EBADMSG;
    return bucket->handlers->listed(bucket->handlers->owner, lane->request, entry);
}

static int take_page(struct lane *lane)
{
    struct err *err = lane->bucket->store.err;
    char token[GC_PAGE_TOKEN_BYTES] = "";

    if (lane->http.status != 200)
        return gc_http_explain(&lane->http, lane->request->key, "listed", err);
    const int failed =
        gc_page_read(lane->http.body, lane->http.body_bytes, take_entry, lane, token);
    if (failed == -EBADMSG || (token[0] && strcmp(token, lane->token) == 0))
        return err_set(err, EBADMSG, "the list of %.160s is not whole", lane->request->key);
    memcpy(lane->token, token, sizeof(token));
    lane->tries = 0;
    return failed;
}

static int take_answer(struct lane *lane)
{
    const struct gc_store_handlers *handlers = lane->bucket->handlers;
    const struct gc_store_request *request = lane->request;
    const struct gc_http *http = &lane->http;
    const bool is_missing = gc_http_is_missing(http);
    struct err *err = lane->bucket->store.err;

    if (request->verb == GC_STORE_DELETE)
        return http->status == 204 || http->status == 200 || is_missing
                   ? 0
                   : gc_http_explain(http, request->key, "deleted", err);
    if (request->verb != GC_STORE_READ)
        return take_page(lane);
    if (http->status != 200 && !is_missing)
        return gc_http_explain(http, request->key, "read", err);
    return handlers->read(handlers->owner, request, is_missing ? NULL : http->body,
                          http->body_bytes);
}

/* The error of a gateway does not say that the store behind it has given the request up. */
static bool is_last_word(const struct gc_http *http)
{
    return http->status != 0 && (http->status < 500 || strstr(http->body, "<Code>"));
}

static int finish_lane(struct lane *lane)
{
    if (lane->request->verb == GC_STORE_DELETE && !is_last_word(&lane->http))
        return gc_http_explain(&lane->http, lane->request->key, "deleted", lane->bucket->store.err);
    if (gc_http_may_pass(&lane->http) && lane->tries < GC_HTTP_TRIES) {
        gc_store_wait(monotime_add(monotime_now(), lane->tries * RETRY_NS));
        return send_lane(lane);
    }
    const int failed = take_answer(lane);
    if (failed == 0 && lane->token[0])
        return send_lane(lane);
    free_lane(lane);
    return failed;
}

/* Returns how many lanes are at work, or a negative errno. */
static int fill_lanes(struct bucket *bucket)
{
    int busy = 0, failed = 0;

    for (struct lane *lane = bucket->lanes; lane < bucket->lanes + LANES && failed == 0; lane++) {
        if (!lane->request && (lane->request = gc_store_take(&bucket->store)))
            failed = send_lane(lane);
        busy += lane->request != NULL;
    }
    return failed < 0 ? failed : busy;
}

/* The next lane whose request has ended; NULL: none. */
static struct lane *next_finished(struct bucket *bucket)
{
    int count;
    const CURLMsg *message = curl_multi_info_read(bucket->multi, &count);
    struct lane *lane = bucket->lanes;

    if (!message)
        return NULL;
    while (lane->http.easy != message->easy_handle)
        lane++;
    finish_request(bucket, &lane->http, message->data.result);
    curl_multi_remove_handle(bucket->multi, lane->http.easy);
    bucket->store.unanswered -= lane->request->verb == GC_STORE_DELETE && is_last_word(&lane->http);
    return lane;
}

/* Returns how many requests are still under way, or -1. */
static int transfer(struct bucket *bucket)
{
    int count;

    return curl_multi_poll(bucket->multi, NULL, 0, POLL_MS, NULL) == CURLM_OK &&
                   curl_multi_perform(bucket->multi, &count) == CURLM_OK
               ? count
               : -1;
}

/* After a failure: the nodes stay closed for long if a request to delete is left without an answer. */
static void await_answers(struct bucket *bucket)
{
    while (bucket->store.unanswered > 0 && transfer(bucket) > 0)
        continue;
    while (next_finished(bucket))
        continue;
}

static int advance(struct bucket *bucket)
{
    struct lane *lane;
    int failed = bucket->store.pulse(bucket->store.owner);

    if (failed == 0 && transfer(bucket) < 0)
        return err_set(bucket->store.err, EIO, "libcurl cannot go on");
    while (failed == 0 && (lane = next_finished(bucket)))
        failed = finish_lane(lane);
    return failed;
}

static int run(struct gc_store *store, const struct gc_store_handlers *handlers)
{
    struct bucket *bucket = (struct bucket *)store;
    int result;

    bucket->handlers = handlers;
    while ((result = fill_lanes(bucket)) > 0 && (result = advance(bucket)) == 0)
        continue;
    await_answers(bucket);
    for (size_t at = 0; at < LANES; at++)
        free_lane(&bucket->lanes[at]);
    return result;
}

/* Single requests. */

/* Returns 0 if there is an answer in `single` that another try would not change. */
static int ask(struct bucket *bucket, struct gc_http_request request)
{
    struct gc_http *http = &bucket->single;

    request.method = request.body ? "PUT" : "GET";
    request.deadline = bucket->store.deadline;
    for (int tries = 0; tries == 0 || (tries < GC_HTTP_TRIES && gc_http_may_pass(http)); tries++) {
        gc_store_wait(monotime_add(monotime_now(), tries * RETRY_NS));
        const int failed = gc_http_prepare(http, bucket->config, &request, bucket->store.err);
        if (failed < 0)
            return failed;
        bucket->store.requests++;
        finish_request(bucket, http, curl_easy_perform(http->easy));
    }
    if (http->status != 0 && !gc_http_may_pass(http))
        return 0;
    return gc_http_explain(http, request.key ? request.key : "the bucket",
                           request.body ? "written" : "read", bucket->store.err);
}

/* -EBUSY: the condition does not hold. */
static int put(struct bucket *bucket, const char *key, const char *text, const char *condition)
{
    const int failed =
        ask(bucket, (struct gc_http_request){.key = key, .body = text, .condition = condition});

    if (failed < 0 || bucket->single.status == 200)
        return failed;
    if (bucket->single.status == 412)
        return err_set(
            bucket->store.err, EBUSY,
            "another collector has taken the lock, or the store failed while it was written");
    if (gc_http_is_full(&bucket->single))
        return err_set(
            bucket->store.err, ENOSPC,
            "the store is full and refuses even %.40s (status %ld); make a little room or raise its quota, and collect again; see regha-gc(8)",
            key, bucket->single.status);
    return gc_http_explain(&bucket->single, key, "written", bucket->store.err);
}

static int write_object(struct gc_store *store, const char *key, const char *text)
{
    return put((struct bucket *)store, key, text, NULL);
}

static int read_clock(struct gc_store *store, int64_t *ret_ns)
{
    struct bucket *bucket = (struct bucket *)store;
    const int failed = ask(bucket, (struct gc_http_request){.key = GC_STORE_LOCK});

    if (failed == 0 && (bucket->single.date_s <= 0 ||
                        __builtin_mul_overflow(bucket->single.date_s, NS_PER_S, ret_ns)))
        return err_set(store->err, EPROTO, "the store does not tell its time");
    return failed;
}

/* The lock. */

static int put_lock(struct bucket *bucket, const char *condition)
{
    char line[HOLDER_BYTES + 48];

    /* The nonce makes each ETag a new one. */
    snprintf(line, sizeof(line), "%ld %08x%08x %s\n", bucket->life_s, randombytes_random(),
             randombytes_random(), bucket->holder);
    const int failed = put(bucket, GC_STORE_LOCK, line, condition);
    if (failed == 0)
        snprintf(bucket->if_ours, sizeof(bucket->if_ours), "If-Match: %s", bucket->single.etag);
    return failed;
}

static int renew(struct gc_store *store)
{
    struct bucket *bucket = (struct bucket *)store;

    return put_lock(bucket, bucket->if_ours);
}

/* A node runs one collector at a time, so a lock with its own name is that of a dead one. */
static int take_over(struct bucket *bucket)
{
    const struct gc_http *http = &bucket->single;
    char holder[HOLDER_BYTES], condition[sizeof(bucket->if_ours)];
    int life_s;

    if (http->status != 200)
        return gc_http_explain(http, GC_STORE_LOCK, "read", bucket->store.err);
    if (sscanf(http->body, "%6d %*16s %127[ -~]", &life_s, holder) != 2 || http->date_s <= 0 ||
        http->modified_s <= 0)
        return err_set(bucket->store.err, EPROTO, GC_STORE_LOCK " in the store is not understood");
    const int64_t left_s = http->modified_s + life_s + 1 - http->date_s;
    if (life_s != 0 && left_s > 0 && strcmp(holder, bucket->holder) != 0)
        return err_set(bucket->store.err, EBUSY,
                       "the collector of %s has the lock; if it is dead, the lock ends in %lld s",
                       holder, (long long)left_s);
    snprintf(condition, sizeof(condition), "If-Match: %s", http->etag);
    const int failed = put_lock(bucket, condition);
    /* After a partition MinIO may answer a write of the lock with "no such key", again and again. */
    return failed < 0 && gc_http_is_missing(http) ? put_lock(bucket, IF_ABSENT) : failed;
}

static int expect_refusal(struct bucket *bucket, const char *condition)
{
    const int failed = put_lock(bucket, condition);

    if (failed == 0)
        return err_set(bucket->store.err, ENOLCK, "the store has no working lock: it ignores %.*s",
                       (int)strcspn(condition, ":"), condition);
    return failed == -EBUSY ? 0 : failed;
}

/* Keys that may not ask this get 403, which tells nothing. */
static int inspect(struct bucket *bucket)
{
    const struct gc_http *http = &bucket->single;
    int failed = ask(bucket, (struct gc_http_request){.query = {{"replication", ""}}});

    if (failed == 0 && http->status == 200 && strstr(http->body, "<Rule>"))
        return err_set(bucket->store.err, ENOTSUP,
                       "the bucket is replicated, and writers at the other end cannot be closed");
    if (failed == 0)
        failed = ask(bucket, (struct gc_http_request){.query = {{"versioning", ""}}});
    bucket->store.is_versioned = failed == 0 && strstr(http->body, "<Status>Enabled<");
    return failed;
}

static int lock(struct gc_store *store, const char *holder, int64_t life_ns)
{
    struct bucket *bucket = (struct bucket *)store;
    int failed = inspect(bucket);

    snprintf(bucket->holder, sizeof(bucket->holder), "%s", holder);
    bucket->life_s = (long)(life_ns / NS_PER_S) + 1;
    if (failed == 0)
        failed = ask(bucket, (struct gc_http_request){.key = GC_STORE_LOCK});
    if (failed == 0)
        failed =
            gc_http_is_missing(&bucket->single) ? put_lock(bucket, IF_ABSENT) : take_over(bucket);
    if (failed == 0)
        failed = expect_refusal(bucket, IF_ABSENT);
    return failed < 0 ? failed
                      : expect_refusal(bucket, "If-Match: \"00000000000000000000000000000000\"");
}

static void close_bucket(struct gc_store *store)
{
    struct bucket *bucket = (struct bucket *)store;

    bucket->life_s = 0;
    store->deadline = monotime_add(monotime_now(), UNLOCK_NS);
    if (bucket->if_ours[0] && store->unanswered == 0)
        (void)renew(store); /* else it ends by itself */
    for (size_t at = 0; at < LANES; at++)
        gc_http_fini(&bucket->lanes[at].http);
    gc_http_fini(&bucket->single);
    curl_multi_cleanup(bucket->multi);
    free(bucket);
}

int gc_bucket_open(const struct s3_config *config, struct gc_store **ret_store, struct err *err)
{
    static const struct gc_store_driver driver = {run,   write_object, lock,
                                                  renew, read_clock,   close_bucket};
    struct bucket *bucket = calloc(1, sizeof(*bucket));

    if (!bucket || !gc_http_prefix(config, bucket->prefix) ||
        curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK || !(bucket->multi = curl_multi_init())) {
        free(bucket);
        return err_set(err, ENOMEM, "out of memory, or rootdirectory is too long");
    }
    bucket->store = (struct gc_store){.driver = &driver, .err = err, .deadline = MONOTIME_NEVER};
    bucket->config = config;
    for (size_t at = 0; at < LANES; at++)
        bucket->lanes[at].bucket = bucket;
    *ret_store = &bucket->store;
    return 0;
}
