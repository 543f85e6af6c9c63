/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/transfers.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/strbuf.h"
#include "supervisord/tools/store/walk.h"

#define CONCURRENT_REQUESTS_MAX 8 /* Maximum number of concurrent S3 requests. */
#define RANGE_HEADER_BYTES      64
#define POLL_TIMEOUT_MS         100
#define RETRY_TIMEOUT_NS        (90 * NS_PER_S) /* Leaves room for MinIO's Retry-After of 60 s. */
#define DAMAGE_ATTEMPTS_MIN     8               /* They take about 5 s. */

struct request_slot {
    struct store_transfers *transfers;
    struct store_http_client http;
    struct store_request *request; /* The running request; NULL if this slot is free. */
    struct store_page_cursor cursor;
    bool has_entries; /* The listing has returned at least one key below the requested directory. */
    unsigned attempt_count;
    unsigned lone_failure_count; /* Failed reads in a row after which the bucket has answered. */
    struct monotime first_attempt_at;
    struct monotime retry_at; /* 0 unless the request is waiting to be repeated. */
};

struct store_transfers {
    struct store *store;
    struct store_http_client *blocking_http;
    CURLM *curl_multi;
    const struct store_handlers *handlers;
    struct store_walk *walks;
    struct monotime tags_settled_at; /* Until then, an unanswered write may replace a tag. */
    struct request_slot slots[CONCURRENT_REQUESTS_MAX];
};

/* Returns the kind of S3 listing that the slot's request needs, if any. */
static enum store_http_listing_kind get_listing_kind(const struct request_slot *slot)
{
    const enum store_operation operation = slot->request->verb;

    if (operation == STORE_LIST_VERSIONS ||
        (operation == STORE_LIST_ONE_LEVEL && slot->transfers->store->must_list_versions))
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
    struct store *store = slot->transfers->store;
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

    if (operation == STORE_LIST_PAGE)
        store_walk_select_page(slot->request, &request, &slot->cursor);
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
    if (curl_multi_add_handle(slot->transfers->curl_multi, slot->http.curl) != CURLM_OK)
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
        curl_multi_remove_handle(slot->transfers->curl_multi, slot->http.curl);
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
    const struct store_handlers *handlers = slot->transfers->handlers;

    if (!store_page_strip_prefix(slot->transfers->store, entry, slot->request->key))
        return -EBADMSG;
    slot->has_entries |= strcmp(entry->key, slot->request->key) != 0;
    return handlers->on_entry(handlers->owner, slot->request, entry);
}

static int handle_walk_page(struct request_slot *slot)
{
    struct store_transfers *transfers = slot->transfers;

    slot->cursor.token[0] = '\0'; /* The walk queues its next pages as new requests. */
    if (slot->http.response.status != 200)
        return store_http_set_error(&slot->http, slot->request->key, "listed");
    return store_walk_handle_page(&transfers->walks, slot->request, &slot->http.response,
                                  transfers->handlers);
}

static int handle_listing_page(struct request_slot *slot)
{
    const struct store_http_response *response = &slot->http.response;
    const struct store_listing_page page = {response->body, response->body_bytes,
                                            get_listing_kind(slot) == STORE_HTTP_LIST_VERSIONS};
    const struct store *store = slot->transfers->store;
    struct store_page_cursor next_cursor = {.is_key = false};

    if (response->status != 200)
        return store_http_set_error(&slot->http, slot->request->key, "listed");
    const int r = store_page_parse(&page, handle_listing_entry, slot, &next_cursor);
    if (r < 0)
        return r == -EBADMSG ? store_page_fail_incomplete(store, slot->request->key) : r;
    if (next_cursor.token[0] != '\0' && strcmp(next_cursor.token, slot->cursor.token) == 0 &&
        strcmp(next_cursor.version_id, slot->cursor.version_id) == 0)
        return store_page_fail_incomplete(store, slot->request->key);
    slot->cursor = next_cursor;
    slot->attempt_count = 0;
    if (next_cursor.token[0] != '\0' || slot->has_entries)
        return 0;
    return store_handle_empty_listing(store, slot->transfers->handlers, slot->request);
}

/*
 * Handles the response to a request that looks up an object's current version. Status 416 also
 * means that the object exists: it is empty, so the requested byte range is invalid.
 */
static int handle_exact_key_response(struct request_slot *slot)
{
    const struct store_handlers *handlers = slot->transfers->handlers;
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

    if (slot->transfers->store->policy.tolerated_outage_ns > 0 && slot->lone_failure_count == 0)
        failure.kind = STORE_FAILURE_OTHER;
    if (response->status != 0)
        snprintf(failure.reason, sizeof(failure.reason), "status %ld", response->status);
    else
        strbuf_format_message(failure.reason, sizeof(failure.reason), "%s",
                              curl_easy_strerror(response->curl_result));
    return store_handle_read_error(slot->transfers->store, slot->transfers->handlers, slot->request,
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
    const struct store_handlers *handlers = slot->transfers->handlers;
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
    if (request->verb == STORE_LIST_PAGE)
        return handle_walk_page(slot);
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
        return store_handle_read(slot->transfers->store, handlers, request, request->buffer,
                                 response->buffered_bytes);
    return store_handle_read(slot->transfers->store, handlers, request,
                             is_missing ? NULL : response->body, response->body_bytes);
}

static int fail_pending_delete(const struct request_slot *slot)
{
    if (slot->http.response.send_count > 1)
        return err_set(slot->transfers->store->err, EIO,
                       "%s cannot be deleted: the connection broke before the response",
                       slot->request->key);
    return store_http_set_error(&slot->http, slot->request->key, "deleted");
}

static bool is_bucket_answering(struct store_transfers *transfers)
{
    const struct store_http_request request = {.key = STORE_LOCK_KEY, .is_single_attempt = true};
    struct store_http_client *http = transfers->blocking_http;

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
        (slot->transfers->store->has_read_error && slot->attempt_count >= DAMAGE_ATTEMPTS_MIN);

    if (!is_read || !has_waited ||
        classify_read_failure(&slot->http.response) == STORE_FAILURE_OTHER)
        return retry_at;
    if (!is_bucket_answering(slot->transfers)) {
        slot->lone_failure_count = 0;
        return retry_at;
    }
    return ++slot->lone_failure_count == 1 ? monotime_now() : MONOTIME_NEVER;
}

static int finish_request_in_slot(struct request_slot *slot)
{
    const struct store_handlers *handlers = slot->transfers->handlers;
    const struct store *store = slot->transfers->store;
    const bool tolerates_outage = store->policy.tolerated_outage_ns > 0;

    /* A repeated DELETE stays in `unanswered_delete_count`, so the lock is left to expire. */
    if (slot->request->verb == STORE_DELETE && store_http_may_still_execute(&slot->http) &&
        !tolerates_outage)
        return fail_pending_delete(slot);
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

static int start_next_request(struct request_slot *slot)
{
    struct store_transfers *transfers = slot->transfers;
    struct store *store = transfers->store;

    slot->request = store_dequeue(store);
    if (store->is_minio && get_listing_kind(slot) != STORE_HTTP_NO_LISTING) {
        const int r = store_walk_begin(&transfers->walks, store, slot->request);

        slot->request = r == 0 ? store_dequeue(store) : NULL;
        if (r < 0)
            return r;
    }
    return send_request_in_slot(slot);
}

/*
 * Repeats the requests that are due. Starts queued requests in the free slots, unless a throttled
 * request is waiting. Returns the number of busy slots, or a negative errno.
 */
static int start_queued_requests(struct store_transfers *transfers)
{
    const struct monotime now = monotime_now();
    bool is_throttled = false;
    int busy_slot_count = 0, r = 0;

    for (size_t i = 0; i < CONCURRENT_REQUESTS_MAX; i++)
        is_throttled |= transfers->slots[i].retry_at.ns != 0 &&
                        transfers->slots[i].http.response.limit == S3_RESPONSE_THROTTLED;
    for (struct request_slot *slot = transfers->slots;
         slot < transfers->slots + CONCURRENT_REQUESTS_MAX && r == 0; slot++) {
        const bool is_retry_due =
            slot->retry_at.ns != 0 && monotime_is_deadline_reached(slot->retry_at, now);

        if (is_retry_due)
            r = send_request_in_slot(slot);
        else if (!slot->request && !is_throttled && transfers->store->queue)
            r = start_next_request(slot);
        busy_slot_count += slot->request != NULL;
    }
    return r < 0 ? r : busy_slot_count;
}

/* A tag is the only one of the registry's keys whose content depends on who writes it last. */
static void track_pending_change(const struct request_slot *slot)
{
    const struct store_request *request = slot->request;
    struct store *store = slot->transfers->store;

    if (!store_http_may_still_execute(&slot->http))
        store->unanswered_delete_count -= request->verb == STORE_DELETE;
    else if (request->verb == STORE_WRITE && !store->policy.has_no_pushes &&
             store_key_parse(request->key).kind == STORE_KEY_TAG_CURRENT_LINK)
        slot->transfers->tags_settled_at = monotime_add(monotime_now(), store->settle_ns);
}

/* Returns the next slot whose transfer has ended, or NULL. */
static struct request_slot *get_next_finished_slot(struct store_transfers *transfers)
{
    int count;
    const CURLMsg *message = curl_multi_info_read(transfers->curl_multi, &count);
    struct request_slot *slot = transfers->slots;

    if (!message)
        return NULL;
    while (slot->http.curl != message->easy_handle)
        slot++;
    store_http_finish(&slot->http, message->data.result);
    curl_multi_remove_handle(transfers->curl_multi, slot->http.curl);
    track_pending_change(slot);
    return slot;
}

/*
 * Waits briefly for network activity and lets libcurl process it. Returns the number of transfers
 * still in progress, or -1.
 */
static int poll_transfers(struct store_transfers *transfers)
{
    int count;

    return curl_multi_poll(transfers->curl_multi, NULL, 0, POLL_TIMEOUT_MS, NULL) == CURLM_OK &&
                   curl_multi_perform(transfers->curl_multi, &count) == CURLM_OK
               ? count
               : -1;
}

/*
 * After an error, waits for the responses to running DELETE requests. An unanswered DELETE might
 * still be executed, so the lock could not be released.
 */
static void wait_for_pending_deletes(struct store_transfers *transfers)
{
    while (transfers->store->unanswered_delete_count > 0 && poll_transfers(transfers) > 0)
        continue;
    while (get_next_finished_slot(transfers))
        continue;
}

static int process_transfers(struct store_transfers *transfers)
{
    struct request_slot *slot;
    int r = transfers->store->on_progress(transfers->store->owner);

    if (r == 0 && poll_transfers(transfers) < 0)
        return err_set(transfers->store->err, EIO, "libcurl cannot continue its transfers");
    while (r == 0 && (slot = get_next_finished_slot(transfers)))
        r = finish_request_in_slot(slot);
    return r;
}

/* Keeps the first transmission of a repeated write from undoing a push that follows the call. */
static int wait_for_pending_tags(const struct store_transfers *transfers)
{
    int r = 0;

    while (r == 0 && !monotime_is_deadline_reached(transfers->tags_settled_at, monotime_now())) {
        store_sleep_until(monotime_add(monotime_now(), POLL_TIMEOUT_MS * NS_PER_MS));
        r = transfers->store->on_progress(transfers->store->owner);
    }
    return r;
}

int store_transfers_run(struct store_transfers *transfers, const struct store_handlers *handlers)
{
    int r;

    transfers->handlers = handlers;
    while ((r = start_queued_requests(transfers)) > 0 && (r = process_transfers(transfers)) == 0)
        continue;
    wait_for_pending_deletes(transfers);
    for (size_t i = 0; i < CONCURRENT_REQUESTS_MAX; i++)
        release_slot(&transfers->slots[i]);
    store_walk_free_all(&transfers->walks);
    return r < 0 ? r : wait_for_pending_tags(transfers);
}

struct store_transfers *store_transfers_new(struct store_http_client *blocking_http)
{
    struct store_transfers *transfers = calloc(1, sizeof(*transfers));

    if (!transfers || !(transfers->curl_multi = curl_multi_init())) {
        free(transfers);
        return NULL;
    }
    transfers->store = blocking_http->store;
    transfers->blocking_http = blocking_http;
    for (size_t i = 0; i < CONCURRENT_REQUESTS_MAX; i++) {
        transfers->slots[i].transfers = transfers;
        transfers->slots[i].http = (struct store_http_client){.store = blocking_http->store,
                                                              .config = blocking_http->config};
    }
    return transfers;
}

void store_transfers_free(struct store_transfers *transfers)
{
    for (size_t i = 0; i < CONCURRENT_REQUESTS_MAX; i++)
        store_http_fini(&transfers->slots[i].http);
    curl_multi_cleanup(transfers->curl_multi);
    free(transfers);
}
