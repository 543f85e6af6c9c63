/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/transfer.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/evp.h>
#include <sodium.h>

#include "base/macro.h"
#include "supervisord/tools/backup/layout.h"

/* For more blobs, one listing of all is likely to be faster. */
#define SINGLE_LOOKUPS_MAX  100
#define WINDOW_BYTES        STORE_PART_BYTES_MAX
#define WINDOW_SEGMENTS_MAX 256

/* A whole blob, or one part of a large one. */
struct segment {
    struct backup_blob *blob;
    struct store_range range;
    struct store_upload *upload; /* The last segment of a large blob owns its upload. */
};

/* The segments of a window are read concurrently, hashed in order, and written concurrently. */
struct transfer {
    struct backup_job *job;
    enum backup_side side;         /* The store that is read. */
    struct store *target;          /* NULL if the blobs are only verified. */
    struct backup_blob *next_blob; /* With `next_offset`, where the next window starts. */
    uint64_t next_offset;
    /* These belong to the blob that is being hashed, which can span several windows. */
    EVP_MD_CTX *hash;
    struct store_upload *upload;
    bool has_denied_read, is_denial_damage; /* See read_window(). */
    size_t segment_count, window_bytes;
    struct segment segments[WINDOW_SEGMENTS_MAX];
    char buffer[WINDOW_BYTES];
};

struct lookup {
    struct backup_job *job;
    enum backup_side side;
};

static int record_listed_blob(void *owner, const struct store_request *request,
                              const struct store_listing_entry *entry)
{
    const struct lookup *lookup = owner;
    const struct store_parsed_key parsed = store_key_parse(entry->key);

    (void)request;
    /* A write could follow the link. In the source, the blobs behind a link count as missing. */
    if (entry->is_special_file && (lookup->side == BACKUP_TARGET ||
                                   lookup->job->stores[lookup->side]->policy.requires_all_objects))
        return err_set(lookup->job->err, ELOOP, "%s is a symbolic link or a special file",
                       entry->key);
    if (entry->is_special_file || parsed.kind != STORE_KEY_BLOB_DATA)
        return 0;
    struct backup_blob *blob = backup_inventory_add_blob(&lookup->job->inventory, parsed.digest);
    if (!blob)
        return backup_job_fail_no_memory(lookup->job);
    if (entry->is_archived && lookup->job->is_archive[lookup->side])
        blob->is_archived = lookup->job->has_archived_blobs = true;
    if (blob->in[lookup->side].presence <= BACKUP_PRESENCE_ABSENT) {
        blob->in[lookup->side].presence = BACKUP_PRESENCE_LISTED;
        blob->in[lookup->side].size_bytes = entry->size_bytes;
    }
    return 0;
}

int backup_transfer_look_up(struct backup_job *job, enum backup_side side)
{
    struct lookup lookup = {job, side};
    const struct store_handlers handlers = {.owner = &lookup, .on_entry = record_listed_blob};
    struct store *store = job->stores[side];
    size_t count = 0;
    int r = 0;

    for (struct backup_blob *blob = job->inventory.blobs; blob && r == 0; blob = blob->next) {
        if (!blob->is_wanted || blob->in[side].presence != BACKUP_PRESENCE_UNKNOWN)
            continue;
        blob->in[side].presence = BACKUP_PRESENCE_ABSENT;
        if (++count <= SINGLE_LOOKUPS_MAX)
            r = store_enqueue(store, STORE_LIST_RECURSIVE, NULL, "%s",
                              backup_layout_blob(blob, "").text);
    }
    if (r == 0 && count > SINGLE_LOOKUPS_MAX) {
        store_discard_queue(store);
        r = store_enqueue(store, STORE_LIST_RECURSIVE, NULL, STORE_KEY_BLOBS_DIR);
    }
    if (r == 0)
        r = store_run_requests(store, &handlers);
    return r < 0 ? err_set(job->err, -r, "%s: %s", job->locations[side]->name, job->err->text) : 0;
}

static bool is_to_read(enum backup_side side, const struct backup_blob *blob)
{
    return blob->is_wanted && blob->in[side].presence == BACKUP_PRESENCE_LISTED;
}

static bool is_last(const struct transfer *transfer, const struct segment *segment)
{
    return segment->range.offset + segment->range.length ==
           segment->blob->in[transfer->side].size_bytes;
}

static void plan_window(struct transfer *transfer)
{
    transfer->segment_count = transfer->window_bytes = 0;
    while (transfer->next_blob && transfer->segment_count < WINDOW_SEGMENTS_MAX) {
        struct backup_blob *blob = transfer->next_blob;
        const uint64_t remaining_bytes =
            blob->in[transfer->side].size_bytes - transfer->next_offset;
        const uint64_t part_bytes = store_get_part_bytes(blob->in[transfer->side].size_bytes);
        const size_t length = (size_t)MIN(remaining_bytes, part_bytes);

        if (is_to_read(transfer->side, blob)) {
            if (length > WINDOW_BYTES - transfer->window_bytes)
                return;
            const struct store_range range = {transfer->next_offset, length,
                                              transfer->buffer + transfer->window_bytes};
            transfer->segments[transfer->segment_count++] = (struct segment){blob, range, NULL};
            transfer->window_bytes += length;
            transfer->next_offset += length;
        }
        if (!is_to_read(transfer->side, blob) || length == remaining_bytes) {
            transfer->next_blob = blob->next;
            transfer->next_offset = 0;
        }
    }
}

static int handle_range(void *owner, const struct store_request *request, const char *bytes,
                        size_t length)
{
    const struct transfer *transfer = owner;
    struct backup_blob *blob = request->context;

    if (!bytes || length != request->length)
        blob->in[transfer->side].presence = BACKUP_PRESENCE_ABSENT;
    transfer->job->read_bytes += request->length;
    return 0;
}

static int record_read_error(enum backup_side side, const struct store_request *request,
                             const struct store_read_failure *failure)
{
    struct backup_blob *blob = request->context;

    if (failure->kind == STORE_FAILURE_OTHER)
        return -EIO;
    blob->in[side].presence = BACKUP_PRESENCE_UNREADABLE;
    return 0;
}

int backup_transfer_handle_read_error(void *owner, const struct store_request *request,
                                      const struct store_read_failure *failure)
{
    (void)owner;
    return record_read_error(BACKUP_SOURCE, request, failure);
}

static int handle_range_error(void *owner, const struct store_request *request,
                              const struct store_read_failure *failure)
{
    struct transfer *transfer = owner;
    struct backup_blob *blob = request->context;

    if (!failure->is_denied || !transfer->job->is_archive[transfer->side] || blob->is_archived)
        return record_read_error(transfer->side, request, failure);
    transfer->has_denied_read = true;
    if (transfer->is_denial_damage)
        blob->in[transfer->side].presence = BACKUP_PRESENCE_UNREADABLE;
    return 0;
}

static int read_segments(struct transfer *transfer)
{
    const struct store_handlers handlers = {
        .owner = transfer, .on_read = handle_range, .on_read_error = handle_range_error};
    struct store *source = transfer->job->stores[transfer->side];
    int r = 0;

    /* The request that is queued last runs first. */
    for (size_t i = transfer->segment_count; i > 0 && r == 0; i--) {
        const struct segment *segment = &transfer->segments[i - 1];

        if (segment->range.length > 0)
            r = store_enqueue_range(source, STORE_READ_RANGE, segment->blob,
                                    backup_layout_blob(segment->blob, "data").text, segment->range);
    }
    return r < 0 ? r : store_run_requests(source, &handlers);
}

static int ignore_content(void *owner, const char *bytes, size_t length)
{
    (void)owner;
    (void)bytes;
    (void)length;
    return 0;
}

static int check_access(const struct transfer *transfer)
{
    return store_read_file(transfer->job->stores[transfer->side], BACKUP_LAYOUT_BACKUP_MARKER,
                           ignore_content, NULL);
}

/*
 * One blob with a wrong owner or ACL must not stop the others, but a revoked key is no damage. A denied
 * blob of a backup is therefore unreadable only if it is denied again between two permitted reads.
 */
static int read_window(struct transfer *transfer)
{
    const uint64_t read_bytes = transfer->job->read_bytes;

    transfer->has_denied_read = transfer->is_denial_damage = false;
    int r = read_segments(transfer);
    if (r < 0 || !transfer->has_denied_read)
        return r;
    transfer->job->read_bytes = read_bytes;
    transfer->is_denial_damage = true;
    r = check_access(transfer);
    if (r == 0)
        r = read_segments(transfer);
    return r < 0 ? r : check_access(transfer);
}

static int hash_segment(const struct transfer *transfer, const struct segment *segment)
{
    uint8_t hash[DIGEST_TEXT_BYTES / 2];
    char hex[DIGEST_TEXT_BYTES];

    if ((segment->range.offset == 0 && !EVP_DigestInit_ex(transfer->hash, EVP_sha256(), NULL)) ||
        !EVP_DigestUpdate(transfer->hash, segment->range.buffer, segment->range.length) ||
        (is_last(transfer, segment) && !EVP_DigestFinal_ex(transfer->hash, hash, NULL)))
        return err_set(transfer->job->err, EIO, "OpenSSL cannot compute SHA-256");
    if (!is_last(transfer, segment))
        return 0;
    sodium_bin2hex(hex, sizeof(hex), hash, sizeof(hash));
    if (strcmp(hex, segment->blob->digest + strlen(STORE_KEY_SHA256_PREFIX)) != 0)
        segment->blob->in[transfer->side].presence = BACKUP_PRESENCE_CORRUPT;
    return 0;
}

static int queue_write(struct transfer *transfer, struct segment *segment)
{
    const struct backup_key key = backup_layout_blob(segment->blob, "data");
    const uint64_t size_bytes = segment->blob->in[transfer->side].size_bytes;
    int r = 0;

    if (!is_to_read(transfer->side, segment->blob)) {
        /* The whole window is already hashed, so no part of this upload is in the queue. */
        store_abort_upload(transfer->target, transfer->upload);
        transfer->upload = NULL;
        return 0;
    }
    if (size_bytes <= STORE_PART_BYTES)
        return store_enqueue_range(transfer->target, STORE_WRITE, NULL, key.text, segment->range);
    if (segment->range.offset == 0)
        r = store_begin_upload(transfer->target, key.text, size_bytes, &transfer->upload);
    if (r == 0)
        r = store_enqueue_range(transfer->target, STORE_WRITE_PART, transfer->upload, key.text,
                                segment->range);
    if (is_last(transfer, segment)) {
        segment->upload = transfer->upload;
        transfer->upload = NULL;
    }
    return r;
}

static void record_copy(struct backup_job *job, struct backup_blob *blob)
{
    if (blob->snapshot_count > 0)
        backup_job_report(job, BACKUP_OUTCOME_HEALED, blob->digest,
                          backup_inventory_describe_fault(blob->in[BACKUP_TARGET].presence));
    blob->size_bytes = blob->in[BACKUP_SOURCE].size_bytes;
    blob->in[BACKUP_TARGET] = blob->in[BACKUP_SOURCE];
    job->copied_bytes += blob->size_bytes;
}

static int write_window(struct transfer *transfer)
{
    struct backup_job *job = transfer->job;
    int r = job->callbacks.check_space(job->callbacks.owner, transfer->window_bytes, job->err);

    for (size_t i = 0; i < transfer->segment_count && r == 0; i++)
        r = queue_write(transfer, &transfer->segments[i]);
    if (r == 0)
        r = store_run_requests(transfer->target, NULL);
    store_discard_queue(transfer->target);
    for (size_t i = 0; i < transfer->segment_count; i++) {
        const struct segment *segment = &transfer->segments[i];

        if (r < 0)
            store_abort_upload(transfer->target, segment->upload);
        else if (segment->upload)
            r = store_complete_upload(transfer->target, segment->upload);
        if (r == 0 && is_last(transfer, segment) && is_to_read(transfer->side, segment->blob))
            record_copy(job, segment->blob);
    }
    return r < 0 ? err_set(job->err, -r, "%s: %s", job->locations[BACKUP_TARGET]->name,
                           job->err->text)
                 : 0;
}

static int copy_window(struct transfer *transfer)
{
    plan_window(transfer);
    int r = read_window(transfer);
    for (size_t i = 0; i < transfer->segment_count && r == 0; i++)
        if (is_to_read(transfer->side, transfer->segments[i].blob))
            r = hash_segment(transfer, &transfer->segments[i]);
    return r == 0 && transfer->target && transfer->segment_count > 0 ? write_window(transfer) : r;
}

static int read_all(struct backup_job *job, enum backup_side side, struct store *target)
{
    struct transfer *transfer = calloc(1, sizeof(*transfer));

    if (!transfer)
        return backup_job_fail_no_memory(job);
    transfer->job = job;
    transfer->side = side;
    transfer->target = target;
    transfer->next_blob = job->inventory.blobs;
    transfer->hash = EVP_MD_CTX_new();
    int r = transfer->hash ? 0 : backup_job_fail_no_memory(job);
    while (r == 0 && transfer->next_blob)
        r = copy_window(transfer);
    store_abort_upload(transfer->target, transfer->upload);
    EVP_MD_CTX_free(transfer->hash);
    free(transfer);
    return r;
}

static int read_if_any(struct backup_job *job, enum backup_side side, struct store *target)
{
    uint64_t total_bytes = job->read_bytes;
    bool has_work = false;

    for (const struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next) {
        if (is_to_read(side, blob)) {
            total_bytes += blob->in[side].size_bytes;
            has_work = true;
        }
    }
    job->bytes_to_read = MAX(job->bytes_to_read, total_bytes);
    return has_work ? read_all(job, side, target) : 0;
}

int backup_transfer_run(struct backup_job *job)
{
    if (!job->is_dry_run)
        return read_if_any(job, BACKUP_SOURCE, job->stores[BACKUP_TARGET]);
    for (struct backup_blob *blob = job->inventory.blobs; blob; blob = blob->next)
        if (is_to_read(BACKUP_SOURCE, blob))
            record_copy(job, blob);
    return 0;
}

int backup_transfer_verify(struct backup_job *job, enum backup_side side)
{
    return read_if_any(job, side, NULL);
}
