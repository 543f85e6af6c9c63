/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/verify/checksum.h"

#include <string.h>

#include <sodium.h>

#include "base/macro.h"
#include "supervisord/tools/gc/mark.h"

#define BLOBS_PER_BATCH_MAX 256
#define BYTES_PER_MIB       (1024 * 1024)

struct blob_reader {
    struct gc_blob *blob;
    crypto_hash_sha256_state hash;
    uint64_t offset;
};

struct checksum_run {
    struct gc_run *gc_run;
    struct blob_reader readers[BLOBS_PER_BATCH_MAX];
};

static const struct store_read_failure short_read = {.kind = STORE_FAILURE_DATA,
                                                     .reason = "the size differs from the listing"};
static const struct store_read_failure not_found = {.kind = STORE_FAILURE_DATA,
                                                    .reason = "listed but not found"};

void gc_checksum_limit_rate(struct gc_run *gc_run, size_t length)
{
    const int64_t bytes_per_s = (int64_t)gc_run->job->settings.verify_mib_per_s * BYTES_PER_MIB;

    if (bytes_per_s == 0)
        return;
    store_sleep_until(gc_run->next_blob_read_at);
    gc_run->next_blob_read_at =
        monotime_add(monotime_now(), (int64_t)length * NS_PER_S / bytes_per_s);
}

/* A manifest is valid only if a read of it has matched its digest. */
bool gc_checksum_is_unreadable(const struct gc_blob *blob)
{
    return blob->has_stored_data && blob->checksum_state == GC_CHECKSUM_UNREADABLE &&
           blob->content_state != GC_CONTENT_VALID_MANIFEST;
}

static void finish_blob(struct blob_reader *reader)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    char hex[2 * sizeof(hash) + 1];
    struct gc_blob *blob = reader->blob;

    crypto_hash_sha256_final(&reader->hash, hash);
    sodium_bin2hex(hex, sizeof(hex), hash, sizeof(hash));
    memcpy(&blob->checksum_prefix, hash, sizeof(blob->checksum_prefix));
    blob->checksum_state = strcmp(hex, blob->digest + strlen(STORE_KEY_SHA256_PREFIX)) == 0
                               ? GC_CHECKSUM_CORRECT
                               : GC_CHECKSUM_WRONG;
}

static int handle_read_error(void *owner, const struct store_request *request,
                             const struct store_read_failure *failure)
{
    const struct checksum_run *run = owner;
    const struct blob_reader *reader = request->context;
    const int r =
        gc_graph_copy_read_failure(&run->gc_run->mark, failure, &reader->blob->read_failure);

    if (r < 0)
        return r;
    reader->blob->checksum_state = GC_CHECKSUM_UNREADABLE;
    reader->blob->read_failure->offset = request->offset;
    /* The rest of the blob is not read. */
    run->gc_run->report->bytes_to_checksum -= reader->blob->size_bytes - reader->offset;
    return 0;
}

static int handle_chunk(void *owner, const struct store_request *request, const char *bytes,
                        size_t length)
{
    struct checksum_run *run = owner;
    struct blob_reader *reader = request->context;
    struct gc_blob *blob = reader->blob;
    const uint64_t remaining_bytes = blob->size_bytes - reader->offset;

    if (!bytes)
        return handle_read_error(owner, request, &not_found);
    /* A server that ignores the range sends the whole object. */
    if (length != MIN(remaining_bytes, STORE_CHUNK_BYTES) && length != remaining_bytes)
        return handle_read_error(owner, request, &short_read);
    crypto_hash_sha256_update(&reader->hash, (const uint8_t *)bytes, length);
    reader->offset += length;
    run->gc_run->report->checksummed_bytes += length;
    gc_checksum_limit_rate(run->gc_run, length);
    if (reader->offset < blob->size_bytes)
        return store_enqueue_chunk_read(run->gc_run->store, reader, blob->digest, reader->offset);
    finish_blob(reader);
    return 0;
}

/* Reads one batch of blobs, and advances `*cursor` past them. */
static int read_batch(struct checksum_run *run, struct gc_blob **cursor)
{
    const struct store_handlers handlers = {
        .owner = run, .on_read = handle_chunk, .on_read_error = handle_read_error};
    int r = 0;

    for (size_t count = 0; *cursor && count < BLOBS_PER_BATCH_MAX && r == 0;
         *cursor = (*cursor)->next) {
        if ((*cursor)->checksum_state != GC_CHECKSUM_REQUESTED)
            continue;
        struct blob_reader *reader = &run->readers[count++];
        *reader = (struct blob_reader){.blob = *cursor};
        reader->blob->read_failure = NULL;
        crypto_hash_sha256_init(&reader->hash);
        r = store_enqueue_chunk_read(run->gc_run->store, reader, reader->blob->digest, 0);
    }
    return r < 0 ? r : store_run_requests(run->gc_run->store, &handlers);
}

int gc_checksum_read_blobs(struct gc_run *gc_run)
{
    struct checksum_run run = {.gc_run = gc_run};
    int r = 0;

    for (const struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        if (blob->checksum_state == GC_CHECKSUM_REQUESTED)
            gc_run->report->bytes_to_checksum += blob->size_bytes;
    for (struct gc_blob *cursor = gc_run->mark.graph.blobs; cursor && r == 0;)
        r = read_batch(&run, &cursor);
    return r;
}

int gc_checksum_queue_link(struct store *store, struct gc_link_file *link)
{
    if ((link->kind != STORE_KEY_LAYER_LINK && link->kind != STORE_KEY_REVISION_LINK) ||
        link->fingerprint == 0 || !store_key_is_sha256(store_key_parse(link->key).digest))
        return 0;
    return store_enqueue(store, STORE_READ, link, "%s", link->key);
}

static int handle_link_content(void *owner, const struct store_request *request, const char *bytes,
                               size_t length)
{
    struct gc_link_file *link = request->context;
    const struct store_parsed_key key = store_key_parse(link->key);

    if (bytes && length != strlen(key.digest) && !link->has_unexpected_size)
        return gc_mark_record_link_failure(owner, request, &short_read);
    link->read_failure = NULL;
    link->is_damaged =
        bytes && (length != strlen(key.digest) || memcmp(bytes, key.digest, length) != 0);
    if (!bytes)
        link->fingerprint = 0;
    return 0;
}

int gc_checksum_read_links(struct gc_mark_state *mark)
{
    const struct store_handlers handlers = {.owner = mark,
                                            .on_read = handle_link_content,
                                            .on_read_error = gc_mark_record_link_failure};

    return store_run_requests(mark->store, &handlers);
}
