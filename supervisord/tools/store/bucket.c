/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/bucket.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/tools/store/copy.h"
#include "supervisord/tools/store/listing_lock.h"
#include "supervisord/tools/store/lock.h"

#define TEST_TIMEOUT_NS (5 * NS_PER_S)

#define CONCURRENT_REQUESTS_MAX   8 /* Maximum number of concurrent S3 requests. */
#define RANGE_HEADER_BYTES        64
#define POLL_TIMEOUT_MS           100
#define RETRY_TIMEOUT_NS          (90 * NS_PER_S) /* Leaves room for MinIO's Retry-After of 60 s. */
#define DAMAGE_ATTEMPTS_MIN       8               /* They take about 5 s. */
#define UNLOCK_TIMEOUT_NS         (2 * NS_PER_S)
#define GC_OWN_OBJECTS_KEY_PREFIX "regha/gc-"
#define LISTING_TEST_KEY_PREFIX   GC_OWN_OBJECTS_KEY_PREFIX "markers/"

struct request_slot {
    struct bucket *bucket;
    struct store_http_client http;
    struct store_request *request; /* The running request; NULL if this slot is free. */
    struct store_page_cursor cursor;
    bool has_entries; /* The listing has returned at least one key below the requested directory. */
    unsigned attempt_count;
    unsigned lone_failure_count; /* Failed reads in a row after which the bucket has answered. */
    struct monotime first_attempt_at;
    struct monotime retry_at; /* 0 unless the request is waiting to be repeated. */
};

struct bucket {
    struct store store; /* Must be first: the driver casts struct store to this struct. */
    enum store_kind kind;
    char prefix[STORE_KEY_BYTES];
    bool may_have_versions; /* Bucket versioning is enabled, suspended or unknown. */
    CURLM *curl_multi;
    const struct store_handlers *handlers;
    struct request_slot slots[CONCURRENT_REQUESTS_MAX];
    /*
     * Clients for blocking requests. The second one deletes objects while a listing from the first
     * one is being parsed.
     */
    struct store_http_client blocking_http, cleanup_http;
    struct store_http_client copy_http; /* on_progress() may use the others during a copy. */
    struct store_lock lock;
    struct store_listing_lock listing_lock; /* Replaces `lock` without conditional writes. */
};

/*
 * Removes the registry's root prefix from the entry's key. Returns false if the key does not start
 * with the requested prefix.
 */
static bool strip_registry_key_prefix(const struct bucket *bucket,
                                      struct store_listing_entry *entry,
                                      const char *requested_prefix)
{
    if (!string_has_prefix(entry->key, bucket->prefix))
        return false;
    entry->key += strlen(bucket->prefix);
    return string_has_prefix(entry->key, requested_prefix);
}

static int fail_incomplete_listing(const struct bucket *bucket, const char *key)
{
    return err_set(bucket->store.err, EBADMSG, "the listing of %s is incomplete", key);
}

/* Returns the kind of S3 listing that the slot's request needs, if any. */

static enum store_http_listing_kind get_listing_kind(const struct request_slot *slot)
{
    const enum store_operation operation = slot->request->verb;

    if (operation == STORE_LIST_VERSIONS ||
        (operation == STORE_LIST_ONE_LEVEL && slot->bucket->store.must_list_versions))
        return STORE_HTTP_LIST_VERSIONS;
    return operation == STORE_LIST_RECURSIVE || operation == STORE_LIST_ONE_LEVEL
               ? STORE_HTTP_LIST_OBJECTS
               : STORE_HTTP_NO_LISTING;
}

/* Returns the request's Range header, or NULL if it needs none. */
static const char *format_range_header(const struct store_request *request,
                                       char ret_header[RANGE_HEADER_BYTES])
{
    const uint64_t length = store_get_range_length(request);

    if (length == 0)
        return NULL;
    snprintf(ret_header, RANGE_HEADER_BYTES, "Range: bytes=%" PRIu64 "-%" PRIu64, request->offset,
             request->offset + length - 1);
    return ret_header;
}

static const char *get_method(enum store_operation operation)
{
    if (operation == STORE_WRITE || operation == STORE_WRITE_PART)
        return "PUT";
    return operation == STORE_DELETE ? "DELETE" : "GET";
}

static int send_request_in_slot(struct request_slot *slot)
{
    char range_header[RANGE_HEADER_BYTES], part_number[24];
    struct store *store = &slot->bucket->store;
    const enum store_operation operation = slot->request->verb;
    struct store_http_request request = {
        .method = get_method(operation),
        .key = slot->request->key,
        .body = slot->request->content,
        .listing_kind = get_listing_kind(slot),
        .is_non_recursive = operation == STORE_LIST_ONE_LEVEL,
        .cursor = &slot->cursor,
        .extra_header = format_range_header(slot->request, range_header),
        .expires_at_storage_deadline = operation == STORE_DELETE,
        .buffer = slot->request->buffer,
        .data_bytes = slot->request->length,
    };

    if (operation == STORE_WRITE_PART) {
        const struct store_upload *upload = slot->request->context;

        snprintf(part_number, sizeof(part_number), "%" PRIu64,
                 slot->request->offset / upload->part_bytes + 1);
        request.query_parameter = (struct s3_parameter){"uploadId", upload->id};
        request.more_parameters[0] = (struct s3_parameter){"partNumber", part_number};
    }
    int r = store_begin_request(store);
    if (r == 0)
        r = store_http_prepare(&slot->http, &request);
    if (r < 0)
        return r;
    if (curl_multi_add_handle(slot->bucket->curl_multi, slot->http.curl) != CURLM_OK)
        return err_set(store->err, ENOMEM, "out of memory");
    if (slot->attempt_count++ == 0)
        slot->first_attempt_at = monotime_now();
    slot->retry_at.ns = 0;
    store->unanswered_delete_count += operation == STORE_DELETE;
    return 0;
}

static void release_slot(struct request_slot *slot)
{
    if (slot->http.curl)
        curl_multi_remove_handle(slot->bucket->curl_multi, slot->http.curl);
    free(slot->request);
    slot->request = NULL;
    slot->cursor.token[0] = '\0';
    slot->has_entries = false;
    slot->retry_at.ns = 0;
    slot->attempt_count = slot->lone_failure_count = 0;
}

static int handle_listing_entry(void *owner, struct store_listing_entry *entry)
{
    struct request_slot *slot = owner;
    const struct store_handlers *handlers = slot->bucket->handlers;

    if (!strip_registry_key_prefix(slot->bucket, entry, slot->request->key))
        return -EBADMSG;
    slot->has_entries |= strcmp(entry->key, slot->request->key) != 0;
    return handlers->on_entry(handlers->owner, slot->request, entry);
}

static int handle_listing_page(struct request_slot *slot)
{
    const struct store_http_response *response = &slot->http.response;
    const struct store_listing_page page = {response->body, response->body_bytes,
                                            get_listing_kind(slot) == STORE_HTTP_LIST_VERSIONS};
    const struct bucket *bucket = slot->bucket;
    struct store_page_cursor next_cursor;

    if (response->status != 200)
        return store_http_set_error(&slot->http, slot->request->key, "listed");
    const int r = store_page_parse(&page, handle_listing_entry, slot, &next_cursor);
    if (r < 0)
        return r == -EBADMSG ? fail_incomplete_listing(bucket, slot->request->key) : r;
    if (next_cursor.token[0] != '\0' && strcmp(next_cursor.token, slot->cursor.token) == 0 &&
        strcmp(next_cursor.version_id, slot->cursor.version_id) == 0)
        return fail_incomplete_listing(bucket, slot->request->key);
    slot->cursor = next_cursor;
    slot->attempt_count = 0;
    if (next_cursor.token[0] != '\0' || slot->has_entries || !bucket->store.may_hide_directories ||
        !bucket->handlers->on_empty_listing)
        return 0;
    return bucket->handlers->on_empty_listing(bucket->handlers->owner, slot->request);
}

/*
 * Handles the response to a request that looks up an object's current version. Status 416 also
 * means that the object exists: it is empty, so the requested byte range is invalid.
 */
static int handle_exact_key_response(struct request_slot *slot)
{
    const struct store_handlers *handlers = slot->bucket->handlers;
    const struct store_http_response *response = &slot->http.response;
    struct store_listing_entry entry = {.key = slot->request->key, .is_latest_version = true};

    if (!response->is_delete_marker && response->status / 100 != 2 && response->status != 416)
        return store_http_is_not_found(&slot->http)
                   ? 0
                   : store_http_set_error(&slot->http, entry.key, "read");
    memcpy(entry.version_id, response->version_id, sizeof(entry.version_id));
    return handlers->on_entry(handlers->owner, slot->request, &entry);
}

/*
 * Garage and MinIO close the connection if they cannot read the data, usually after the headers.
 * libcurl reports CURLE_SEND_ERROR once several reused connections were closed without a response.
 */
static enum store_failure_kind classify_read_failure(const struct store_http_response *response)
{
    const CURLcode code = response->curl_result;

    if (code == CURLE_OPERATION_TIMEDOUT)
        return STORE_FAILURE_TIMEOUT;
    return response->status == 500 || code == CURLE_PARTIAL_FILE || code == CURLE_RECV_ERROR ||
                   code == CURLE_GOT_NOTHING || code == CURLE_SEND_ERROR
               ? STORE_FAILURE_DATA
               : STORE_FAILURE_OTHER;
}

static int handle_read_error(struct request_slot *slot)
{
    const struct store_http_response *response = &slot->http.response;
    struct store_read_failure failure = {.kind = classify_read_failure(response),
                                         .is_denied = response->status == 403};

    if (slot->bucket->store.policy.tolerated_outage_ns > 0 && slot->lone_failure_count == 0)
        failure.kind = STORE_FAILURE_OTHER;
    if (response->status != 0)
        snprintf(failure.reason, sizeof(failure.reason), "status %ld", response->status);
    else
        strbuf_format_message(failure.reason, sizeof(failure.reason), "%s",
                              curl_easy_strerror(response->curl_result));
    return store_handle_read_error(&slot->bucket->store, slot->bucket->handlers, slot->request,
                                   &failure,
                                   store_http_set_error(&slot->http, slot->request->key, "read"));
}

static int handle_write_response(const struct request_slot *slot)
{
    const struct store_request *request = slot->request;
    const struct store_http_response *response = &slot->http.response;

    if (response->status != 200)
        return store_http_set_error(&slot->http, request->key, "written");
    if (request->verb == STORE_WRITE_PART) {
        struct store_upload *upload = request->context;

        memcpy(upload->etags[request->offset / upload->part_bytes], response->etag,
               sizeof(response->etag));
    }
    return 0;
}

static int handle_response(struct request_slot *slot)
{
    const struct store_handlers *handlers = slot->bucket->handlers;
    const struct store_request *request = slot->request;
    const struct store_http_response *response = &slot->http.response;
    const bool is_missing = store_http_is_not_found(&slot->http),
               is_partial_read = store_get_range_length(request) > 0;

    if (request->verb == STORE_DELETE)
        return response->status == 204 || response->status == 200 || is_missing
                   ? 0
                   : store_http_set_error(&slot->http, request->key, "deleted");
    if (request->verb == STORE_WRITE || request->verb == STORE_WRITE_PART)
        return handle_write_response(slot);
    if (get_listing_kind(slot) != STORE_HTTP_NO_LISTING)
        return handle_listing_page(slot);
    if (request->verb == STORE_LOOKUP_EXACT_KEY)
        return handle_exact_key_response(slot);
    /* A range request for an empty object fails with 416. */
    if (is_partial_read && response->status == 416)
        return handlers->on_read(handlers->owner, request, "", 0);
    /* Status 200 comes with the start of the object, whichever range was requested. */
    if (!(response->status == 200 && request->offset == 0) && !is_missing &&
        !(is_partial_read && response->status == 206))
        return handle_read_error(slot);
    if (request->buffer && !is_missing)
        return store_handle_read(&slot->bucket->store, handlers, request, request->buffer,
                                 response->buffered_bytes);
    return store_handle_read(&slot->bucket->store, handlers, request,
                             is_missing ? NULL : response->body, response->body_bytes);
}

/*
 * Returns true if the response is the storage's final result. After a 5xx from a gateway or from a
 * storage whose failed writes persist, or without a response, the request may still take effect.
 */
static bool is_definitive_storage_response(const struct request_slot *slot)
{
    const struct store_http_response *response = &slot->http.response;

    if (response->status < 500)
        return response->status != 0;
    return strstr(response->body, "<Code>") && !slot->bucket->store.kind->failed_writes_may_persist;
}

static bool is_bucket_answering(struct bucket *bucket)
{
    const struct store_http_request request = {.key = STORE_LOCK_KEY, .is_single_attempt = true};
    struct store_http_client *http = &bucket->cleanup_http;

    return store_http_perform(http, &request) == 0 &&
           (http->response.status == 200 || store_http_is_not_found(http));
}

/*
 * Damage and an outage cause the same errors. An object is damaged if its read fails between two
 * requests that the bucket answers. Only the first such object gets the whole time of an outage.
 */
static struct monotime distinguish_damage(struct request_slot *slot, struct monotime retry_at)
{
    const bool is_read =
        slot->request->verb == STORE_READ || store_get_range_length(slot->request) > 0;
    const bool has_waited =
        retry_at.ns == MONOTIME_NEVER.ns || slot->lone_failure_count > 0 ||
        (slot->bucket->store.has_read_error && slot->attempt_count >= DAMAGE_ATTEMPTS_MIN);

    if (!is_read || !has_waited ||
        classify_read_failure(&slot->http.response) == STORE_FAILURE_OTHER)
        return retry_at;
    if (!is_bucket_answering(slot->bucket)) {
        slot->lone_failure_count = 0;
        return retry_at;
    }
    return ++slot->lone_failure_count == 1 ? monotime_now() : MONOTIME_NEVER;
}

static int finish_request_in_slot(struct request_slot *slot)
{
    const struct store_handlers *handlers = slot->bucket->handlers;
    const struct store *store = &slot->bucket->store;
    const bool tolerates_outage = store->policy.tolerated_outage_ns > 0;

    /* A repeated DELETE stays in `unanswered_delete_count`, so the lock is left to expire. */
    if (slot->request->verb == STORE_DELETE && !is_definitive_storage_response(slot) &&
        !tolerates_outage)
        return store_http_set_error(&slot->http, slot->request->key, "deleted");
    if (slot->http.response.status == 0 && slot->attempt_count == 1 &&
        slot->first_attempt_at.ns < store->resumed_at.ns) {
        slot->attempt_count = 0;
        return send_request_in_slot(slot);
    }
    struct monotime retry_at = store_http_get_retry_time(
        &slot->http, slot->attempt_count, monotime_add(slot->first_attempt_at, RETRY_TIMEOUT_NS));
    if (tolerates_outage)
        retry_at = distinguish_damage(slot, retry_at);
    if (retry_at.ns != MONOTIME_NEVER.ns && !(handlers && handlers->is_single_attempt)) {
        slot->retry_at = retry_at;
        return 0;
    }
    const int r = handle_response(slot);
    if (r == 0 && slot->cursor.token[0] != '\0')
        return send_request_in_slot(slot);
    release_slot(slot);
    return r;
}

/*
 * Repeats the requests that are due. Starts queued requests in the free slots, unless a throttled
 * request is waiting. Returns the number of busy slots, or a negative errno.
 */
static int start_queued_requests(struct bucket *bucket)
{
    const struct monotime now = monotime_now();
    bool is_throttled = false;
    int busy_slot_count = 0, r = 0;

    for (size_t i = 0; i < CONCURRENT_REQUESTS_MAX; i++)
        is_throttled |= bucket->slots[i].retry_at.ns != 0 &&
                        bucket->slots[i].http.response.limit == S3_RESPONSE_THROTTLED;
    for (struct request_slot *slot = bucket->slots;
         slot < bucket->slots + CONCURRENT_REQUESTS_MAX && r == 0; slot++) {
        const bool is_retry_due =
            slot->retry_at.ns != 0 && monotime_is_deadline_reached(slot->retry_at, now);

        if (is_retry_due ||
            (!slot->request && !is_throttled && (slot->request = store_dequeue(&bucket->store))))
            r = send_request_in_slot(slot);
        busy_slot_count += slot->request != NULL;
    }
    return r < 0 ? r : busy_slot_count;
}

/* Returns the next slot whose transfer has ended, or NULL. */
static struct request_slot *get_next_finished_slot(struct bucket *bucket)
{
    int count;
    const CURLMsg *message = curl_multi_info_read(bucket->curl_multi, &count);
    struct request_slot *slot = bucket->slots;

    if (!message)
        return NULL;
    while (slot->http.curl != message->easy_handle)
        slot++;
    store_http_finish(&slot->http, message->data.result);
    curl_multi_remove_handle(bucket->curl_multi, slot->http.curl);
    bucket->store.unanswered_delete_count -=
        slot->request->verb == STORE_DELETE && is_definitive_storage_response(slot);
    return slot;
}

/*
 * Waits briefly for network activity and lets libcurl process it. Returns the number of transfers
 * still in progress, or -1.
 */
static int poll_transfers(struct bucket *bucket)
{
    int count;

    return curl_multi_poll(bucket->curl_multi, NULL, 0, POLL_TIMEOUT_MS, NULL) == CURLM_OK &&
                   curl_multi_perform(bucket->curl_multi, &count) == CURLM_OK
               ? count
               : -1;
}

/*
 * After an error, waits for the responses to running DELETE requests. An unanswered DELETE might
 * still be executed, so the lock could not be released.
 */
static void wait_for_pending_deletes(struct bucket *bucket)
{
    while (bucket->store.unanswered_delete_count > 0 && poll_transfers(bucket) > 0)
        continue;
    while (get_next_finished_slot(bucket))
        continue;
}

static int process_transfers(struct bucket *bucket)
{
    struct request_slot *slot;
    int r = bucket->store.on_progress(bucket->store.owner);

    if (r == 0 && poll_transfers(bucket) < 0)
        return err_set(bucket->store.err, EIO, "libcurl cannot continue its transfers");
    while (r == 0 && (slot = get_next_finished_slot(bucket)))
        r = finish_request_in_slot(slot);
    return r;
}

static int run_requests(struct store *store, const struct store_handlers *handlers)
{
    struct bucket *bucket = (struct bucket *)store;
    int r;

    bucket->handlers = handlers;
    while ((r = start_queued_requests(bucket)) > 0 && (r = process_transfers(bucket)) == 0)
        continue;
    wait_for_pending_deletes(bucket);
    for (size_t i = 0; i < CONCURRENT_REQUESTS_MAX; i++)
        release_slot(&bucket->slots[i]);
    return r;
}

/*
 * A blocking listing of the objects that regha-gc itself writes, such as its lock and its test
 * objects.
 */

struct own_objects_listing {
    struct bucket *bucket;
    const char *prefix;
    enum store_http_listing_kind kind;
    /* Called for each entry of the listing; may be NULL. */
    int (*on_entry)(struct own_objects_listing *listing, const struct store_listing_entry *entry);
    const char *expected_key;
    unsigned match_count; /* Number of entries that on_entry() has found or deleted. */
    struct store_page_cursor cursor, next; /* The start of the page, and of the following one. */
};

static int handle_own_object_entry(void *owner, struct store_listing_entry *entry)
{
    struct own_objects_listing *listing = owner;

    if (!strip_registry_key_prefix(listing->bucket, entry, listing->prefix))
        return -EBADMSG;
    return listing->on_entry ? listing->on_entry(listing, entry) : 0;
}

/*
 * Lists one page of regha-gc's own objects. Returns 1 if more pages follow, 0 if not, or a
 * negative errno: -EBADMSG if the response is not a valid page.
 */
static int list_own_objects(struct own_objects_listing *listing)
{
    struct store_http_client *http = &listing->bucket->blocking_http;
    int r = store_http_perform(http, &(struct store_http_request){.key = listing->prefix,
                                                                  .listing_kind = listing->kind,
                                                                  .cursor = &listing->cursor});

    listing->match_count = 0;
    if (r < 0)
        return r;
    if (http->response.status != 200) {
        (void)store_http_set_error(http, listing->prefix, "listed");
        return -EBADMSG;
    }
    const struct store_listing_page page = {http->response.body, http->response.body_bytes,
                                            listing->kind == STORE_HTTP_LIST_VERSIONS};
    r = store_page_parse(&page, handle_own_object_entry, listing, &listing->next);
    if (r < 0)
        return r == -EBADMSG ? fail_incomplete_listing(listing->bucket, listing->prefix) : r;
    return listing->next.token[0] != '\0';
}

static int delete_listed_entry(struct own_objects_listing *listing,
                               const struct store_listing_entry *entry)
{
    struct bucket *bucket = listing->bucket;

    if (!store_http_try_delete(&bucket->cleanup_http, entry->key,
                               entry->version_id[0] != '\0' ? entry->version_id : NULL))
        return -EBADMSG;
    listing->match_count++;
    return bucket->store.on_progress(bucket->store.owner);
}

/*
 * Deletes an object version unless it is the current one. This is safe without the gc lock, because
 * the object's current content does not change. Each claim of the listing lock has a new key, so
 * its delete marker is removed too.
 */
static int delete_if_old_version(struct own_objects_listing *listing,
                                 const struct store_listing_entry *entry)
{
    const bool is_deleted_claim =
        entry->is_delete_marker && string_has_prefix(entry->key, STORE_LISTING_LOCK_DIRECTORY);

    return (!entry->is_latest_version || is_deleted_claim) &&
                   store_lock_is_unique_version_id(entry->version_id)
               ? delete_listed_entry(listing, entry)
               : 0;
}

/*
 * Lists one page, whose entries `listing.on_entry` deletes. Deleting moves the remaining objects to
 * the first page, so the listing is repeated while more pages follow and something was deleted. If
 * the credentials may not list or delete object versions, those versions stay in the bucket, which
 * is not an error.
 */
static int delete_listed_objects(struct own_objects_listing listing)
{
    int r;

    do
        r = list_own_objects(&listing);
    while (r > 0 && listing.match_count > 0);
    return r > 0 || r == -EBADMSG ? 0 : r;
}

static int purge_old_versions(struct bucket *bucket, const char *prefix)
{
    return bucket->may_have_versions
               ? delete_listed_objects((struct own_objects_listing){
                     bucket, prefix, STORE_HTTP_LIST_VERSIONS, .on_entry = delete_if_old_version})
               : 0;
}

static int delete_if_not_latest(struct own_objects_listing *listing,
                                const struct store_listing_entry *entry)
{
    return entry->is_latest_version ? 0 : delete_listed_entry(listing, entry);
}

static int delete_if_marker(struct own_objects_listing *listing,
                            const struct store_listing_entry *entry)
{
    return entry->is_delete_marker ? delete_listed_entry(listing, entry) : 0;
}

/* Deleting shifts the pages, so this moves on only from a page in which nothing was deleted. */
static int delete_in_all_pages(struct own_objects_listing listing)
{
    int r;

    while ((r = list_own_objects(&listing)) > 0) {
        if (listing.match_count > 0)
            continue;
        if (strcmp(listing.next.token, listing.cursor.token) == 0)
            return -EBADMSG;
        listing.cursor = listing.next;
    }
    return r;
}

/* Removing a delete marker would bring back an old version, so all of those must be gone first. */
static int purge_versions(struct store *store, const char *prefix)
{
    struct own_objects_listing listing = {(struct bucket *)store, prefix, STORE_HTTP_LIST_VERSIONS,
                                          .on_entry = delete_if_not_latest};

    if (!listing.bucket->may_have_versions)
        return 0;
    int r = delete_in_all_pages(listing);
    listing.on_entry = delete_if_marker;
    if (r == 0)
        r = delete_in_all_pages(listing);
    return r == -EBADMSG ? 0 : r; /* The credentials may not list or delete versions. */
}

static int copy_object(struct store *store, const char *source_key, const char *target_key,
                       uint64_t size_bytes)
{
    return store_copy_object(&((struct bucket *)store)->copy_http, source_key, target_key,
                             size_bytes);
}

static int begin_upload(struct store *store, struct store_upload *upload)
{
    return store_copy_begin_upload(&((struct bucket *)store)->copy_http, upload);
}

static int complete_upload(struct store *store, struct store_upload *upload)
{
    return store_copy_complete_upload(&((struct bucket *)store)->copy_http, upload,
                                      (uint64_t)upload->part_count * upload->part_bytes);
}

static void abort_upload(struct store *store, struct store_upload *upload)
{
    store_copy_abort_upload(&((struct bucket *)store)->copy_http, upload);
}

/* S3 acknowledges only durable writes. */
static int skip_flush(struct store *store)
{
    (void)store;
    return 0;
}

/*
 * Deletes the test objects (see check_listing_consistency()) that a crashed regha-gc may have left.
 */
static int delete_leftover_test_objects(struct bucket *bucket)
{
    struct own_objects_listing listing = {bucket, LISTING_TEST_KEY_PREFIX, STORE_HTTP_LIST_VERSIONS,
                                          .on_entry = delete_listed_entry};
    const int r = bucket->may_have_versions ? delete_listed_objects(listing) : 0;

    listing.kind = STORE_HTTP_LIST_OBJECTS;
    return r < 0 ? r : delete_listed_objects(listing);
}

/* Requests a bucket subresource such as "versioning" or "replication". */

static int request_bucket_setting(struct bucket *bucket, const char *name)
{
    return store_http_perform(&bucket->blocking_http,
                              &(struct store_http_request){.query_parameter = {name, ""}});
}

/*
 * Reads the bucket's versioning state. Credentials with the registry's minimal policy get 403,
 * which leaves the state unknown.
 */
static int read_versioning_state(struct bucket *bucket)
{
    const struct store_http_response *response = &bucket->blocking_http.response;
    const int r = request_bucket_setting(bucket, "versioning");

    if (r < 0)
        return r;
    bucket->store.is_versioned = strstr(response->body, "<Status>Enabled<");
    bucket->may_have_versions = response->status != 200 || strstr(response->body, "<Status>") ||
                                !strstr(response->body, "<VersioningConfiguration");
    return 0;
}

/*
 * Identifies the S3 server software by the Server header. A reverse proxy may replace that header,
 * so MinIO is also recognized by the x-minio-error-code header of a failed HEAD request. Garage
 * and Ceph are recognized by their response to an unsigned request.
 */
static int identify_s3_product(struct bucket *bucket)
{
    struct store_http_client *http = &bucket->blocking_http;
    struct store_http_request request = {"HEAD", .key = GC_OWN_OBJECTS_KEY_PREFIX "absent"};
    int r = 0;

    bucket->kind = store_kind_recognize(http->response.server_header, "");
    if (bucket->kind == STORE_KIND_AUTO && (r = store_http_perform(http, &request)) == 0 &&
        http->response.has_minio_error_header)
        bucket->kind = STORE_KIND_MINIO;
    request.method = "GET";
    request.is_unsigned = true;
    if (r == 0 && bucket->kind == STORE_KIND_AUTO && (r = store_http_perform(http, &request)) == 0)
        bucket->kind = store_kind_recognize("", http->response.body);
    const struct store_kind_info *info = store_kind_get(bucket->kind);
    bucket->store.kind = info;
    bucket->store.may_hide_directories = info->may_hide_directories;
    bucket->store.is_minio =
        bucket->kind != STORE_KIND_AUTO && info->health_api == STORE_HEALTH_API_MINIO;
    return r;
}

static bool is_wrong_key_or_bucket(const struct store_http_response *response)
{
    return s3_response_has_code(response->body, "SignatureDoesNotMatch") ||
           s3_response_has_code(response->body, "InvalidAccessKeyId") ||
           s3_response_has_code(response->body, "NoSuchBucket");
}

/*
 * Switches to listing object versions if S3 delete markers could hide directories from a plain
 * listing. If the server refuses a version listing, that is an error for MinIO, which allows it to
 * every user who may list objects. An unknown S3 server may refuse.
 */
static int enable_version_listings_if_needed(struct bucket *bucket)
{
    if (!bucket->store.may_hide_directories || !bucket->may_have_versions)
        return 0;
    const int r = list_own_objects(&(struct own_objects_listing){bucket, LISTING_TEST_KEY_PREFIX,
                                                                 .kind = STORE_HTTP_LIST_VERSIONS});
    bucket->store.must_list_versions = r >= 0;
    if (r != -EBADMSG)
        return MIN(r, 0);
    if (!bucket->store.is_minio)
        return 0;
    if (is_wrong_key_or_bucket(&bucket->blocking_http.response))
        return store_http_set_error(&bucket->blocking_http, "the bucket", "listed");
    return err_set(bucket->store.err, EACCES,
                   "cannot list object versions (status %ld), so a delete marker could hide "
                   "images on %s; grant s3:ListBucket and s3:ListBucketVersions to the "
                   "registry's access key",
                   bucket->blocking_http.response.status, store_kind_get(bucket->kind)->product);
}

static int detect_bucket_properties(struct store *store)
{
    struct bucket *bucket = (struct bucket *)store;
    int r = read_versioning_state(bucket);

    if (r == 0)
        r = identify_s3_product(bucket);
    return r < 0 ? r : enable_version_listings_if_needed(bucket);
}

/* Listing callback that counts the entries with the expected key. */

static int count_entry_if_key_matches(struct own_objects_listing *listing,
                                      const struct store_listing_entry *entry)
{
    listing->match_count += strcmp(entry->key, listing->expected_key) == 0;
    return 0;
}

/*
 * Fails unless the listing shows the test object that was just written. There is no retry, because
 * storage that lists this object late may also list a new manifest late.
 */
static int verify_test_object_is_listed(struct own_objects_listing listing)
{
    const int r = list_own_objects(&listing);

    if (r < 0 || listing.match_count > 0)
        return MIN(r, 0);
    return err_set(
        listing.bucket->store.err, ESTALE,
        "the storage's listings lag behind its writes: a new object in " LISTING_TEST_KEY_PREFIX
        " was not listed; bypass any cache or proxy that delays listings; see regha-gc(8)");
}

static void delete_test_object(struct bucket *bucket, const char *key, const char *version_id)
{
    if (!bucket->may_have_versions ||
        !store_http_try_delete(&bucket->cleanup_http, key,
                               version_id[0] != '\0' ? version_id : "null"))
        (void)store_http_try_delete(&bucket->cleanup_http, key, NULL);
}

/*
 * Verifies that listings are up to date: writes a test object, lists it and deletes it. The object
 * listing always has the same URL, so this also detects a caching proxy.
 */
static int check_listing_consistency(struct store *store)
{
    struct bucket *bucket = (struct bucket *)store;
    char key[sizeof(LISTING_TEST_KEY_PREFIX) + 16], version_id[STORE_HEADER_VALUE_BYTES];
    int r = 0;

    if (store->may_hide_directories &&
        !bucket->may_have_versions) { /* Versioning may have been enabled since the last check. */
        r = read_versioning_state(bucket);
        r = r < 0 ? r : enable_version_listings_if_needed(bucket);
    }
    snprintf(key, sizeof(key), LISTING_TEST_KEY_PREFIX "%08x%08x", randombytes_random(),
             randombytes_random());
    if (r == 0)
        r = store_http_put(&bucket->blocking_http, key, "", NULL);
    if (r < 0)
        return store_is_out_of_space(r) ? 0 : r;
    memcpy(version_id, bucket->blocking_http.response.version_id, sizeof(version_id));
    r = verify_test_object_is_listed(
        (struct own_objects_listing){bucket, LISTING_TEST_KEY_PREFIX, STORE_HTTP_LIST_OBJECTS,
                                     count_entry_if_key_matches, .expected_key = key});
    if (r == 0 && store->must_list_versions)
        r = verify_test_object_is_listed(
            (struct own_objects_listing){bucket, key, STORE_HTTP_LIST_VERSIONS,
                                         count_entry_if_key_matches, .expected_key = key});
    delete_test_object(bucket, key, version_id);
    return r;
}

/* Writes one of regha-gc's own objects and deletes its old versions. */

static int write_object(struct store *store, const char *key, const char *content)
{
    struct bucket *bucket = (struct bucket *)store;
    const int r = store_http_put(&bucket->blocking_http, key, content, NULL);

    return r < 0 ? r : purge_old_versions(bucket, key);
}

static int read_storage_server_time(struct store *store, int64_t *ret_ns)
{
    struct store_http_client *http = &((struct bucket *)store)->blocking_http;
    const int r = store_http_perform(http, &(struct store_http_request){.key = STORE_LOCK_KEY});

    if (r == 0 && (http->response.date_header_s <= 0 ||
                   __builtin_mul_overflow(http->response.date_header_s, NS_PER_S, ret_ns)))
        return err_set(store->err, EPROTO, "the storage's responses contain no valid Date header");
    return r;
}

static bool uses_listing_lock(const struct bucket *bucket)
{
    const enum store_conditional_writes support = store_kind_get(bucket->kind)->conditional_writes;

    return bucket->store.policy.avoids_conditional_writes ||
           support == STORE_CONDITIONAL_WRITES_IGNORED ||
           (support == STORE_CONDITIONAL_WRITES_ENFORCED_UNLESS_VERSIONED &&
            bucket->may_have_versions);
}

static int acquire_lock(struct store *store, const char *lock_owner, int64_t lifetime_ns)
{
    struct bucket *bucket = (struct bucket *)store;
    const struct store_http_response *response = &bucket->blocking_http.response;
    int r = request_bucket_setting(bucket, "replication");

    if (r == 0 && !store->policy.allows_replication && response->status == 200 &&
        strstr(response->body, "<Rule>"))
        return err_set(
            store->err, ENOTSUP,
            "the bucket is replicated, and gc cannot see pushes to the other bucket in time");
    /*
     * Delete old versions first, because the lock object cannot be written if it has reached the
     * storage's version limit.
     */
    if (r == 0)
        r = purge_old_versions(bucket, GC_OWN_OBJECTS_KEY_PREFIX);
    if (r == 0)
        r = uses_listing_lock(bucket)
                ? store_listing_lock_acquire(&bucket->listing_lock, lock_owner, lifetime_ns)
                : store_lock_acquire(&bucket->lock, lock_owner, lifetime_ns);
    return r < 0 ? r : delete_leftover_test_objects(bucket);
}

static int renew_lock(struct store *store)
{
    struct bucket *bucket = (struct bucket *)store;

    return uses_listing_lock(bucket) ? store_listing_lock_renew(&bucket->listing_lock)
                                     : store_lock_renew(&bucket->lock);
}

static void close_bucket(struct store *store)
{
    struct bucket *bucket = (struct bucket *)store;

    store->policy.tolerated_outage_ns = 0;
    store->deadline = monotime_add(monotime_now(), UNLOCK_TIMEOUT_NS);
    if (store->unanswered_delete_count == 0) {
        store_lock_release(&bucket->lock);
        store_listing_lock_release(&bucket->listing_lock);
    }
    for (size_t i = 0; i < CONCURRENT_REQUESTS_MAX; i++)
        store_http_fini(&bucket->slots[i].http);
    store_http_fini(&bucket->blocking_http);
    store_http_fini(&bucket->cleanup_http);
    store_http_fini(&bucket->copy_http);
    store_http_fini(&bucket->lock.http);
    store_http_fini(&bucket->listing_lock.http);
    curl_multi_cleanup(bucket->curl_multi);
    free(bucket);
}

static bool build_registry_key_prefix(const char *root_directory, char ret_prefix[STORE_KEY_BYTES])
{
    const char *root = root_directory + strspn(root_directory, "/");
    size_t length = strlen(root);

    while (length > 0 && root[length - 1] == '/')
        length--;
    return strbuf_format_exact(ret_prefix, STORE_KEY_BYTES, "%.*s%sdocker/registry/v2/",
                               (int)length, root, length > 0 ? "/" : "") == 0;
}

int store_bucket_open(const struct s3_config *config, struct store **ret_store, struct err *err)
{
    static const struct store_driver driver = {detect_bucket_properties,
                                               run_requests,
                                               write_object,
                                               acquire_lock,
                                               renew_lock,
                                               check_listing_consistency,
                                               read_storage_server_time,
                                               close_bucket,
                                               NULL,
                                               copy_object,
                                               purge_versions,
                                               begin_upload,
                                               complete_upload,
                                               abort_upload,
                                               skip_flush};
    struct bucket *bucket = calloc(1, sizeof(*bucket));

    if (!bucket || !build_registry_key_prefix(config->root_directory, bucket->prefix) ||
        curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK ||
        !(bucket->curl_multi = curl_multi_init())) {
        free(bucket);
        return err_set(err, ENOMEM,
                       "out of memory, or the storage option rootdirectory is too long");
    }
    const struct store_http_client http = {.store = &bucket->store, .config = config};
    bucket->store = (struct store){.driver = &driver,
                                   .err = err,
                                   .deadline = MONOTIME_NEVER,
                                   .bucket = config->bucket,
                                   .prefix = bucket->prefix};
    bucket->blocking_http = bucket->cleanup_http = bucket->copy_http = http;
    bucket->lock.http = bucket->listing_lock.http = http;
    for (size_t i = 0; i < CONCURRENT_REQUESTS_MAX; i++) {
        bucket->slots[i].bucket = bucket;
        bucket->slots[i].http = http;
    }
    *ret_store = &bucket->store;
    return 0;
}

static bool is_tls_failure(CURLcode code)
{
    return code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CONNECT_ERROR ||
           code == CURLE_SSL_CACERT_BADFILE;
}

int store_bucket_test(const struct s3_config *config)
{
    const struct store_http_request request = {.key = GC_OWN_OBJECTS_KEY_PREFIX "absent",
                                               .listing_kind = STORE_HTTP_LIST_OBJECTS,
                                               .is_single_attempt = true};
    struct store *store = NULL;
    struct err ignored_err;
    int r = store_bucket_open(config, &store, &ignored_err);

    if (!store)
        return r;
    struct store_http_client *http = &((struct bucket *)store)->blocking_http;
    store->deadline = monotime_add(monotime_now(), TEST_TIMEOUT_NS);
    r = store_http_perform(http, &request);
    if (r < 0 || http->response.status != 200)
        r = is_tls_failure(http->response.curl_result) ? -EKEYREJECTED : -EIO;
    store_close(store);
    return r;
}
