/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/verify/unreadable.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/tools/gc/verify/checksum.h"

#define ROUND_COUNT        3
#define ROUND_INTERVAL_NS  (2 * NS_PER_S)
#define CONTROL_READ_COUNT 4
/* Less than Garage's block size of 1 MiB, because the last block of each uploaded part is shorter. */
#define BLOCK_SEARCH_STEP_BYTES (STORE_CHUNK_BYTES / 4)

#define NOT_REMOVED "unreadable objects were kept, because "

static struct store_read_failure *get_blob_failure(const struct gc_blob *blob)
{
    return gc_checksum_is_unreadable(blob) ? blob->read_failure : NULL;
}

static struct store_read_failure *get_link_failure(const struct gc_link_file *link)
{
    return link->fingerprint != 0 ? link->read_failure : NULL;
}

static bool suggests_damage(const struct store_read_failure *failure)
{
    return failure && failure->kind != STORE_FAILURE_OTHER;
}

bool gc_unreadable_is_lost_blob(const struct gc_blob *blob)
{
    return get_blob_failure(blob) && blob->read_failure->is_permanent;
}

bool gc_unreadable_is_lost_link(const struct gc_link_file *link)
{
    return get_link_failure(link) && link->read_failure->is_permanent;
}

static int check_storage_nodes(const struct gc_run *gc_run)
{
    struct err cause_err;
    const int r = gc_channel_send_request(gc_run, GC_REQUEST_CHECK_STORAGE_NODES, 0, &cause_err);

    return r < 0 ? err_set(gc_run->err, EBUSY, NOT_REMOVED "%s", cause_err.text) : 0;
}

static int fail_control_read(void *owner, const struct store_request *request,
                             const struct store_read_failure *failure)
{
    const struct gc_run *gc_run = owner;

    (void)request;
    return err_set(gc_run->err, EIO, NOT_REMOVED "reads of intact blobs fail too: %s",
                   failure->reason);
}

static int check_control_read(void *owner, const struct store_request *request, const char *bytes,
                              size_t length)
{
    const struct gc_blob *blob = request->context;

    return bytes && length >= MIN(blob->size_bytes, STORE_CHUNK_BYTES)
               ? 0
               : fail_control_read(owner, request,
                                   &(struct store_read_failure){.reason = "data is missing"});
}

/* Reads the largest intact blob, because stores keep small objects in their metadata. */
static int read_control_blob(struct gc_run *gc_run)
{
    const struct store_handlers handlers = {.owner = gc_run,
                                            .on_read = check_control_read,
                                            .on_read_error = fail_control_read,
                                            .is_single_attempt = true};
    struct gc_blob *largest = NULL;
    int r = 0;

    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        if (blob->has_stored_data && blob->size_bytes > (largest ? largest->size_bytes : 0) &&
            (blob->checksum_state == GC_CHECKSUM_CORRECT ||
             blob->content_state == GC_CONTENT_VALID_MANIFEST))
            largest = blob;
    if (!largest)
        return err_set(gc_run->err, EIO, NOT_REMOVED "no other blob can be read either");
    for (int i = 0; i < CONTROL_READ_COUNT && r == 0; i++)
        r = store_enqueue_chunk_read(gc_run->store, largest, largest->digest, 0);
    return r < 0 ? r : store_run_requests(gc_run->store, &handlers);
}

static int fail_changed_result(const struct gc_run *gc_run, const struct store_request *request,
                               const char *result)
{
    return err_set(gc_run->err, EIO,
                   NOT_REMOVED "the storage is unsteady: another read ended with %s for %s", result,
                   request->key);
}

static int check_repeated_failure(void *owner, const struct store_request *request,
                                  const struct store_read_failure *failure)
{
    return suggests_damage(failure) ? 0 : fail_changed_result(owner, request, failure->reason);
}

/* The request's context is the blob, or NULL for a link. */
static int check_repeated_read(void *owner, const struct store_request *request, const char *bytes,
                               size_t length)
{
    const struct gc_blob *blob = request->context;
    const uint64_t expected_bytes = blob
                                        ? MIN(blob->size_bytes - request->offset, STORE_CHUNK_BYTES)
                                        : strlen(STORE_KEY_SHA256_PREFIX) + DIGEST_TEXT_BYTES - 1;

    return bytes && length >= expected_bytes ? fail_changed_result(owner, request, "success") : 0;
}

static int queue_failed_reads(const struct gc_run *gc_run, struct gc_blob *blob)
{
    int r = 0;

    if (suggests_damage(get_blob_failure(blob)))
        r = store_enqueue_chunk_read(gc_run->store, blob, blob->digest, blob->read_failure->offset);
    for (const struct gc_link_file *link = blob->links; link && r == 0; link = link->next)
        if (suggests_damage(get_link_failure(link)))
            r = store_enqueue(gc_run->store, STORE_READ, NULL, "%s", link->key);
    return r;
}

static int repeat_failed_reads(struct gc_run *gc_run)
{
    const struct store_handlers handlers = {.owner = gc_run,
                                            .on_read = check_repeated_read,
                                            .on_read_error = check_repeated_failure,
                                            .is_single_attempt = true};

    return store_run_requests(gc_run->store, &handlers);
}

static int run_round(struct gc_run *gc_run)
{
    int r = read_control_blob(gc_run);

    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob && r == 0; blob = blob->next)
        r = queue_failed_reads(gc_run, blob);
    if (r == 0)
        r = repeat_failed_reads(gc_run);
    if (r == 0)
        r = read_control_blob(gc_run);
    /* This check also starts reghad's probes, whose results the check after the wait then sees. */
    if (r == 0)
        r = check_storage_nodes(gc_run);
    if (r == 0)
        r = gc_lease_sleep(gc_run, ROUND_INTERVAL_NS);
    return r < 0 ? r : check_storage_nodes(gc_run);
}

/* Sets `is_permanent` of each failure that suggests damage. Returns false if there is none. */
static bool set_permanent(const struct gc_run *gc_run, bool is_permanent)
{
    bool has_failure = false;

    for (const struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next) {
        if (suggests_damage(get_blob_failure(blob))) {
            blob->read_failure->is_permanent = is_permanent;
            has_failure = true;
        }
        for (const struct gc_link_file *link = blob->links; link; link = link->next) {
            if (!suggests_damage(get_link_failure(link)))
                continue;
            link->read_failure->is_permanent = is_permanent;
            has_failure = true;
        }
    }
    return has_failure;
}

int gc_unreadable_confirm(struct gc_run *gc_run)
{
    if (!set_permanent(gc_run, false))
        return 0;
    int r = check_storage_nodes(gc_run);
    for (int round = 0; round < ROUND_COUNT && r == 0; round++)
        r = run_round(gc_run);
    (void)set_permanent(gc_run, r == 0);
    return r;
}

int gc_unreadable_recheck(struct gc_run *gc_run, struct gc_blob *const *blobs, size_t count)
{
    int r = 0;

    for (size_t i = 0; i < count && r == 0; i++)
        r = queue_failed_reads(gc_run, blobs[i]);
    if (r == 0)
        r = repeat_failed_reads(gc_run);
    return r < 0 ? r : check_storage_nodes(gc_run);
}

/* Queues a read `step_bytes` after that of `request`. The last read is that of the last byte. */
static int queue_next_block_read(const struct gc_run *gc_run, const struct store_request *request,
                                 uint64_t step_bytes)
{
    struct gc_blob *blob = request->context;

    return request->offset + 1 >= blob->size_bytes
               ? 0
               : store_enqueue_chunk_read(gc_run->store, blob, blob->digest,
                                          MIN(request->offset + step_bytes, blob->size_bytes - 1));
}

static int skip_intact_blocks(void *owner, const struct store_request *request, const char *bytes,
                              size_t length)
{
    const struct gc_blob *blob = request->context;
    const int r = request->offset == blob->read_failure->offset
                      ? check_repeated_read(owner, request, bytes, length)
                      : 0;

    gc_checksum_limit_rate(owner, length);
    return r == 0 && bytes ? queue_next_block_read(owner, request, STORE_CHUNK_BYTES) : r;
}

static int skip_damaged_block(void *owner, const struct store_request *request,
                              const struct store_read_failure *failure)
{
    if (failure->kind == STORE_FAILURE_OTHER)
        return fail_changed_result(owner, request, failure->reason);
    return failure->kind == STORE_FAILURE_DATA
               ? queue_next_block_read(owner, request, BLOCK_SEARCH_STEP_BYTES)
               : 0;
}

int gc_unreadable_expose_damaged_blocks(struct gc_run *gc_run)
{
    const struct store_handlers handlers = {.owner = gc_run,
                                            .on_read = skip_intact_blocks,
                                            .on_read_error = skip_damaged_block,
                                            .is_single_attempt = true};
    int r = 0;

    if (!gc_run->store->kind->reuses_damaged_blocks)
        return 0;
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob && r == 0; blob = blob->next)
        if (gc_unreadable_is_lost_blob(blob))
            r = store_enqueue_chunk_read(gc_run->store, blob, blob->digest,
                                         blob->read_failure->offset);
    return r < 0 ? r : store_run_requests(gc_run->store, &handlers);
}
