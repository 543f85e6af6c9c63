/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/store/store.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/macro.h"

/* More refused reads in a row than this indicate an outage. A timeout counts as several. */
#define OUTAGE_SCORE_MAX     1000
#define TIMEOUT_OUTAGE_SCORE 10

#define UPLOAD_PARTS_MAX           100000 /* Most S3 stores accept only 10,000. */
#define UPLOAD_PARTS_PREFERRED_MAX 1000   /* Scaleway's limit. */

int store_enqueue(struct store *store, enum store_operation verb, void *context, const char *format,
                  ...)
{
    char key[STORE_KEY_BYTES];
    va_list args;

    va_start(args, format);
    const size_t length = (size_t)vsnprintf(key, sizeof(key), format, args);
    va_end(args);
    if (length >= sizeof(key))
        return err_set(store->err, ENAMETOOLONG, "an object key is too long: %s", key);
    struct store_request *request = malloc(sizeof(*request) + length + 1);
    if (!request)
        return err_set(store->err, ENOMEM, "out of memory");
    *request = (struct store_request){.next = store->queue, .verb = verb, .context = context};
    memcpy(request->key, key, length + 1);
    store->queue = request;
    return 0;
}

int store_enqueue_blob_request(struct store *store, enum store_operation verb, void *context,
                               const char *digest)
{
    const int algorithm_length = (int)strcspn(digest, ":");
    const char *hex = digest + algorithm_length + 1;

    return store_enqueue(store, verb, context, STORE_KEY_BLOBS_DIR "%.*s/%.2s/%s/data",
                         algorithm_length, digest, hex, hex);
}

int store_enqueue_chunk_read(struct store *store, void *context, const char *digest,
                             uint64_t offset)
{
    const int r = store_enqueue_blob_request(store, STORE_READ_CHUNK, context, digest);

    if (r == 0)
        store->queue->offset = offset;
    return r;
}

int store_enqueue_write(struct store *store, const char *key, const char *content)
{
    const int r = store_enqueue(store, STORE_WRITE, NULL, "%s", key);

    if (r < 0)
        return r;
    store->queue->content = content;
    store->queue->length = strlen(content);
    return 0;
}

int store_enqueue_range(struct store *store, enum store_operation verb, void *context,
                        const char *key, struct store_range range)
{
    const int r = store_enqueue(store, verb, context, "%s", key);

    if (r < 0)
        return r;
    store->queue->offset = range.offset;
    store->queue->length = range.length;
    if (verb == STORE_READ_RANGE)
        store->queue->buffer = range.buffer;
    else
        store->queue->content = range.length > 0 ? range.buffer : "";
    return 0;
}

size_t store_get_part_bytes(uint64_t size_bytes)
{
    const uint64_t factor = size_bytes / UPLOAD_PARTS_PREFERRED_MAX / STORE_PART_BYTES + 1;

    return (size_t)MIN(factor * STORE_PART_BYTES, (uint64_t)STORE_PART_BYTES_MAX);
}

int store_begin_upload(struct store *store, const char *key, uint64_t size_bytes,
                       struct store_upload **ret_upload)
{
    const size_t part_bytes = store_get_part_bytes(size_bytes);
    const uint64_t part_count = (size_bytes + part_bytes - 1) / part_bytes;

    if (part_count > UPLOAD_PARTS_MAX)
        return err_set(store->err, EFBIG, "%s is too large for an upload", key);
    struct store_upload *upload =
        calloc(1, sizeof(*upload) + (size_t)part_count * sizeof(upload->etags[0]));
    if (!upload)
        return err_set(store->err, ENOMEM, "out of memory");
    snprintf(upload->key, sizeof(upload->key), "%s", key);
    upload->part_count = (size_t)part_count;
    upload->part_bytes = part_bytes;
    const int r = store->driver->begin_upload(store, upload);
    if (r < 0)
        free(upload);
    else
        *ret_upload = upload;
    return r;
}

int store_complete_upload(struct store *store, struct store_upload *upload)
{
    const int r = store->driver->complete_upload(store, upload);

    if (r < 0)
        store->driver->abort_upload(store, upload);
    free(upload);
    return r;
}

void store_abort_upload(struct store *store, struct store_upload *upload)
{
    if (upload)
        store->driver->abort_upload(store, upload);
    free(upload);
}

int store_copy(struct store *store, const char *source_key, const char *target_key,
               uint64_t size_bytes)
{
    return store->driver->copy(store, source_key, target_key, size_bytes);
}

int store_purge_versions(struct store *store, const char *prefix)
{
    return store->driver->purge_versions ? store->driver->purge_versions(store, prefix) : 0;
}

int store_handle_read(struct store *store, const struct store_handlers *handlers,
                      const struct store_request *request, const char *bytes, size_t length)
{
    if (bytes) {
        store->has_read_object = true;
        store->outage_score = 0;
    }
    return handlers->on_read(handlers->owner, request, bytes, length);
}

int store_handle_empty_listing(const struct store *store, const struct store_handlers *handlers,
                               const struct store_request *request)
{
    return store->may_hide_directories && handlers->on_empty_listing
               ? handlers->on_empty_listing(handlers->owner, request)
               : 0;
}

int store_handle_read_error(struct store *store, const struct store_handlers *handlers,
                            const struct store_request *request,
                            const struct store_read_failure *failure, int error)
{
    const bool is_timeout = failure->kind == STORE_FAILURE_TIMEOUT;

    store->has_read_error = true;
    if (failure->kind != STORE_FAILURE_DATA)
        store->outage_score += is_timeout ? TIMEOUT_OUTAGE_SCORE : 1;
    /* Throttling concerns all objects. */
    if (!handlers->on_read_error || store->policy.requires_all_objects || error == -EAGAIN ||
        store->outage_score > OUTAGE_SCORE_MAX)
        return error;
    return handlers->on_read_error(handlers->owner, request, failure);
}

size_t store_get_range_length(const struct store_request *request)
{
    if (request->verb == STORE_READ_FIRST_BYTES || request->verb == STORE_LOOKUP_EXACT_KEY)
        return STORE_PARTIAL_READ_BYTES;
    if (request->verb == STORE_READ_CHUNK)
        return STORE_CHUNK_BYTES;
    return request->verb == STORE_READ_RANGE ? request->length : 0;
}

struct store_request *store_dequeue(struct store *store)
{
    struct store_request *request = store->queue;

    if (request)
        store->queue = request->next;
    return request;
}

static int parse_file(void *owner, const struct store_request *request, const char *bytes,
                      size_t length)
{
    const store_parser *parse = request->context;

    return bytes ? (*parse)(owner, bytes, length) : 0;
}

int store_read_file(struct store *store, const char *key, store_parser parse, void *owner)
{
    const struct store_handlers handlers = {.owner = owner, .on_read = parse_file};
    const int r = store_enqueue(store, STORE_READ, &parse, "%s", key);

    return r < 0 ? r : store_run_requests(store, &handlers);
}

int store_write_file(struct store *store, const char *key,
                     void (*print)(const void *owner, FILE *out), const void *owner)
{
    char *content = NULL;
    size_t length;
    FILE *out = open_memstream(&content, &length);

    if (out)
        print(owner, out);
    const bool has_failed = !out || ferror(out);
    const int r = (out && fclose(out) != 0) || has_failed
                      ? err_set(store->err, ENOMEM, "out of memory")
                      : store->driver->write_object(store, key, content);
    free(content);
    return r;
}

bool store_is_out_of_space(int error)
{
    return error == -ENOSPC || error == -EDQUOT;
}

void store_discard_queue(struct store *store)
{
    while (store->queue)
        free(store_dequeue(store));
}

int store_run_requests(struct store *store, const struct store_handlers *handlers)
{
    const int r = store->driver->run_requests(store, handlers);

    store_discard_queue(store);
    return r;
}

int store_run_request(struct store *store, enum store_operation verb, const char *key,
                      const struct store_handlers *handlers)
{
    const int r = store_enqueue(store, verb, NULL, "%s", key);

    return r < 0 ? r : store_run_requests(store, handlers);
}

void store_close(struct store *store)
{
    if (!store)
        return;
    store_discard_queue(store);
    store->driver->close(store);
}

void store_sleep_until(struct monotime until)
{
    const struct timespec end = {until.ns / NS_PER_S, until.ns % NS_PER_S};

    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR)
        continue;
}

void store_record_storage_time(struct store *store, int64_t time_ns)
{
    if (time_ns > store->storage_time_ns)
        store->storage_time_ns = time_ns;
}

int store_check_storage_deadline(const struct store *store)
{
    if (store->storage_deadline_ns == 0 || store->storage_time_ns <= store->storage_deadline_ns)
        return 0;
    return err_set(store->err, ESTALE,
                   "the storage's clock shows that the gc lock may have expired: this machine "
                   "was suspended, or that clock jumped; see CAVEATS in regha-gc(8)");
}

int store_wait_for_turn(struct store *store)
{
    if (store->max_requests_per_s > 0) {
        store_sleep_until(store->next_request_at);
        store->next_request_at = monotime_add(monotime_now(), NS_PER_S / store->max_requests_per_s);
    }
    int r = store->on_progress(store->owner);
    if (r == 0)
        r = store_check_storage_deadline(store);
    if (r < 0)
        return r;
    if (monotime_is_deadline_reached(store->deadline, monotime_now()))
        return err_set(store->err, ETIME, "the storage did not respond in time");
    return 0;
}

int store_begin_request(struct store *store)
{
    const int r = store_wait_for_turn(store);

    store->request_count += r == 0;
    return r;
}
