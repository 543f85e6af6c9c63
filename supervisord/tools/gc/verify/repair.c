/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/verify/repair.h"

#include <errno.h>
#include <stdarg.h>

#include "supervisord/tools/gc/mark.h"
#include "supervisord/tools/gc/problem.h"
#include "supervisord/tools/gc/redis.h"
#include "supervisord/tools/gc/removal/condemn.h"
#include "supervisord/tools/gc/removal/removal.h"
#include "supervisord/tools/gc/verify/checksum.h"
#include "supervisord/tools/gc/verify/unreadable.h"

#define BATCH_MAX 8
/* Garage keeps smaller objects in its metadata, where they survive the loss of its data disk. */
#define LARGE_BLOB_BYTES_MIN 4096

struct blob_batch {
    struct gc_blob *blobs[BATCH_MAX];
    size_t count;
};

static bool is_corrupt(const struct gc_blob *blob)
{
    return blob->has_stored_data && blob->checksum_state == GC_CHECKSUM_WRONG;
}

static bool must_delete_data(const struct gc_blob *blob)
{
    return is_corrupt(blob) || gc_unreadable_is_lost_blob(blob);
}

static bool is_bad_link(const struct gc_link_file *link)
{
    return link->is_damaged || gc_unreadable_is_lost_link(link);
}

/* A link is rewritten if its path shows its content. A deletion could hit a push that has healed it. */
static bool can_rewrite(const struct gc_link_file *link)
{
    return strcmp(store_key_parse(link->key).digest, link->blob->digest) == 0 &&
           store_key_is_sha256(link->blob->digest);
}

/* Fills the batch with blobs that need repair, and advances `*cursor` past them. */
static bool fill_batch(struct gc_blob **cursor, struct blob_batch *batch)
{
    for (batch->count = 0; *cursor && batch->count < BATCH_MAX; *cursor = (*cursor)->next)
        if ((*cursor)->needs_repair)
            batch->blobs[batch->count++] = *cursor;
    return batch->count > 0;
}

/* Reads the corrupt blobs of up to `size_max` bytes again. A different result is a read error. */
static int read_corrupt_blobs_again(struct gc_run *gc_run, const struct blob_batch *batch,
                                    uint64_t size_max)
{
    uint64_t previous_checksums[BATCH_MAX];

    for (size_t i = 0; i < batch->count; i++) {
        previous_checksums[i] = batch->blobs[i]->checksum_prefix;
        if (is_corrupt(batch->blobs[i]) && batch->blobs[i]->size_bytes <= size_max)
            batch->blobs[i]->checksum_state = GC_CHECKSUM_REQUESTED;
    }
    const int r = gc_checksum_read_blobs(gc_run);
    for (size_t i = 0; i < batch->count; i++)
        if (is_corrupt(batch->blobs[i]) &&
            batch->blobs[i]->checksum_prefix != previous_checksums[i])
            batch->blobs[i]->checksum_state = GC_CHECKSUM_UNREADABLE;
    return r;
}

/* Lists the blobs and their lost links again. What was replaced, such as from a backup, is kept. */
static int relist_blobs(struct gc_run *gc_run, const struct blob_batch *batch)
{
    int64_t previous_times_ns[BATCH_MAX] = {0}, previous_change_times_ns[BATCH_MAX] = {0};
    uint64_t previous_sizes[BATCH_MAX] = {0};
    int r = 0;

    for (size_t i = 0; i < batch->count && r == 0; i++) {
        previous_times_ns[i] = batch->blobs[i]->data_written_ns;
        previous_change_times_ns[i] = batch->blobs[i]->data_changed_ns;
        previous_sizes[i] = batch->blobs[i]->size_bytes;
        r = gc_mark_queue_blob_listing(&gc_run->mark, batch->blobs[i]);
        for (const struct gc_link_file *link = batch->blobs[i]->links; link && r == 0;
             link = link->next)
            r = gc_unreadable_is_lost_link(link)
                    ? gc_mark_queue_link_listing(&gc_run->mark, link->key)
                    : 0;
    }
    if (r == 0)
        r = gc_mark_run_listings(&gc_run->mark);
    for (size_t i = 0; i < batch->count && r == 0; i++)
        if (batch->blobs[i]->data_written_ns != previous_times_ns[i] ||
            batch->blobs[i]->data_changed_ns != previous_change_times_ns[i] ||
            batch->blobs[i]->size_bytes != previous_sizes[i])
            batch->blobs[i]->checksum_state = GC_CHECKSUM_UNKNOWN;
    return r;
}

static int read_damaged_links_again(struct gc_run *gc_run, const struct blob_batch *batch)
{
    int r = 0;

    for (size_t i = 0; i < batch->count; i++)
        for (struct gc_link_file *link = batch->blobs[i]->links; link && r == 0; link = link->next)
            r = link->is_damaged ? gc_checksum_queue_link(gc_run->store, link) : 0;
    return r < 0 ? r : gc_checksum_read_links(&gc_run->mark);
}

static int announce_blob(struct gc_run *gc_run, const struct gc_blob *blob)
{
    int r = 0;

    for (const struct gc_link_file *link = blob->links; link && r == 0; link = link->next)
        if (is_bad_link(link))
            r = gc_channel_send_removal(
                gc_run, link->key, blob,
                can_rewrite(link) ? "the damaged link file is written again"
                                  : "only the damaged link file is removed, not the blob");
    if (r < 0 || !must_delete_data(blob))
        return r;
    gc_run->report->deleted.blobs++;
    gc_run->report->deleted.bytes += blob->size_bytes;
    return gc_channel_send_removal(gc_run, "", blob,
                                   is_corrupt(blob) ? "the blob's data does not match its digest"
                                                    : "the blob's data cannot be read");
}

/* The intact links of a corrupt blob stay, so that one push heals all repositories that use it. */
static int queue_repair(struct gc_run *gc_run, const struct gc_blob *blob)
{
    int r = announce_blob(gc_run, blob);

    for (const struct gc_link_file *link = blob->links; link && r == 0; link = link->next)
        if (is_bad_link(link))
            r = can_rewrite(link)
                    ? store_enqueue_write(gc_run->store, link->key, blob->digest)
                    : store_enqueue(gc_run->store, STORE_DELETE, NULL, "%s", link->key);
    return r < 0 || !must_delete_data(blob)
               ? r
               : store_enqueue_blob_request(gc_run->store, STORE_DELETE, NULL, blob->digest);
}

static void record_repair(struct gc_blob *blob)
{
    for (struct gc_link_file *link = blob->links; link; link = link->next) {
        if (!is_bad_link(link))
            continue;
        link->fingerprint = can_rewrite(link) ? GC_LINK_FINGERPRINT_UNLISTED : 0;
        link->is_damaged = link->has_unexpected_size = false;
        link->read_failure = NULL;
    }
    if (must_delete_data(blob)) {
        blob->has_stored_data = false;
        blob->checksum_state = GC_CHECKSUM_UNKNOWN;
        blob->content_state = GC_CONTENT_MISSING;
    }
}

static bool has_lost_object(const struct blob_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++) {
        if (gc_unreadable_is_lost_blob(batch->blobs[i]))
            return true;
        for (const struct gc_link_file *link = batch->blobs[i]->links; link; link = link->next)
            if (gc_unreadable_is_lost_link(link))
                return true;
    }
    return false;
}

static int repair_blobs(struct gc_run *gc_run, const struct blob_batch *batch)
{
    int r = relist_blobs(gc_run, batch);

    if (r == 0)
        r = read_corrupt_blobs_again(gc_run, batch, STORE_CHUNK_BYTES);
    if (r == 0)
        r = read_damaged_links_again(gc_run, batch);
    if (r == 0 && has_lost_object(batch))
        r = gc_unreadable_recheck(gc_run, batch->blobs, batch->count);
    for (size_t i = 0; i < batch->count && r == 0; i++)
        r = queue_repair(gc_run, batch->blobs[i]);
    if (r == 0)
        r = gc_lease_run_deletions(gc_run);
    for (size_t i = 0; i < batch->count && r == 0; i++)
        record_repair(batch->blobs[i]);
    return r < 0 ? r : gc_redis_evict_blobs(gc_run, batch->blobs, batch->count);
}

/* Returns true if the manifest's data is missing, or will be deleted. */
static bool is_lost_manifest(const struct gc_blob *blob)
{
    if (must_delete_data(blob))
        return blob->is_manifest;
    /* A link that cannot be read may be an alias, which leads to an intact manifest. */
    for (const struct gc_link_file *link = blob->links; link; link = link->next)
        if (link->fingerprint != 0 && link->read_failure)
            return false;
    return blob->is_manifest && blob->content_state == GC_CONTENT_MISSING &&
           !blob->has_stored_data && !blob->is_written_during_gc;
}

static bool is_lost(const struct gc_tag *tag)
{
    return tag->target && tag->current_link.fingerprint != 0 && !tag->is_written_during_gc &&
           is_lost_manifest(gc_plan_resolve_digest_alias(tag->target));
}

static int handle_manifest_lookup(void *owner, const struct store_request *request,
                                  const char *bytes, size_t length)
{
    struct gc_blob *manifest = request->context;

    (void)owner;
    (void)length;
    if (bytes)
        manifest->content_state = GC_CONTENT_UNREAD;
    return 0;
}

/* Looks for the lost manifests once more, in case they were restored meanwhile. */
static int look_up_lost_manifests(struct gc_run *gc_run)
{
    const struct store_handlers handlers = {.on_read = handle_manifest_lookup};
    int r = 0;

    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob && r == 0; blob = blob->next)
        if (is_lost_manifest(blob))
            r = store_enqueue_blob_request(gc_run->store, STORE_READ_FIRST_BYTES, blob,
                                           blob->digest);
    return r < 0 ? r : store_run_requests(gc_run->store, &handlers);
}

static int remove_lost_images(struct gc_run *gc_run)
{
    struct gc_journal *journal = gc_removal_new_journal(gc_run);
    int r = journal ? 0 : -ENOMEM;

    if (r == 0 && !gc_run->job->dry_run)
        r = look_up_lost_manifests(gc_run);
    for (struct gc_tag *tag = gc_run->mark.graph.tags; tag && r == 0; tag = tag->next)
        r = is_lost(tag) ? gc_condemn_tag(gc_run, journal, tag) : 0;
    gc_plan_find_parents(&gc_run->mark.graph);
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob && r == 0; blob = blob->next)
        r = is_lost_manifest(blob) ? gc_condemn_lost_manifest(gc_run, journal, blob) : 0;
    return r < 0 ? r : gc_removal_run(gc_run, journal);
}

/* A request that began before a deletion can cache the blob again, hence the second eviction. */
static int repair_all_blobs(struct gc_run *gc_run)
{
    struct gc_blob *cursor = gc_run->mark.graph.blobs;
    struct blob_batch batch;
    bool must_wait = false;
    int r = 0;

    gc_run->mark.scan_number++;
    while (r == 0 && fill_batch(&cursor, &batch)) {
        must_wait = gc_run->config->redis.address[0] != '\0';
        r = repair_blobs(gc_run, &batch);
    }
    if (r == 0 && must_wait)
        r = gc_lease_sleep(gc_run, gc_run->job->settings.unanswered_request_wait_ns);
    for (cursor = gc_run->mark.graph.blobs; r == 0 && fill_batch(&cursor, &batch);) {
        r = gc_redis_evict_blobs(gc_run, batch.blobs, batch.count);
        for (size_t i = 0; i < batch.count; i++)
            batch.blobs[i]->needs_repair = false;
    }
    return r;
}

/* A dry run only reports the reason. */
__attribute__((format(printf, 2, 3))) static int require_confirmation(struct gc_run *gc_run,
                                                                      const char *format, ...)
{
    char *reason = gc_run->report->retention_warning;
    va_list arguments;

    va_start(arguments, format);
    strbuf_vformat_message(reason, sizeof(gc_run->report->retention_warning), format, arguments);
    va_end(arguments);
    return gc_run->job->dry_run ? 0 : err_set(gc_run->err, EPERM, "%s, then add --confirm", reason);
}

/* Damage to most of the storage suggests an unfinished restore or a fault on the read path. */
static int check_extent_of_damage(struct gc_run *gc_run)
{
    unsigned long long tag_count = 0, lost_tag_count = 0, blob_count = 0, damaged_count = 0;
    size_t large_count = 0, lost_large_count = 0, manifest_count = 0, lost_manifest_count = 0;

    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag; tag = tag->next) {
        tag_count += tag->target != NULL;
        lost_tag_count += is_lost(tag);
    }
    for (const struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next) {
        blob_count += blob->has_stored_data;
        damaged_count += must_delete_data(blob);
        manifest_count += blob->is_manifest;
        lost_manifest_count += is_lost_manifest(blob);
        large_count += blob->has_stored_data && blob->size_bytes >= LARGE_BLOB_BYTES_MIN;
        lost_large_count +=
            gc_unreadable_is_lost_blob(blob) && blob->size_bytes >= LARGE_BLOB_BYTES_MIN;
    }
    if (gc_run->job->is_confirmed)
        return 0;
    if (2 * lost_large_count > large_count)
        return require_confirmation(
            gc_run,
            "%zu of the %zu blobs of at least 4 KiB cannot be read; check that the storage has all its disks",
            lost_large_count, large_count);
    if (2 * lost_tag_count > tag_count || 2 * damaged_count > blob_count)
        return require_confirmation(
            gc_run,
            "the repair would remove %llu of %llu tags and %llu of %llu blobs; check that the storage is complete",
            lost_tag_count, tag_count, damaged_count, blob_count);
    return 2 * lost_manifest_count > manifest_count
               ? require_confirmation(
                     gc_run, "%zu of %zu manifests are lost; check that the storage is complete",
                     lost_manifest_count, manifest_count)
               : 0;
}

static int plan_repair(struct gc_run *gc_run)
{
    struct blob_batch batch;
    int r = gc_problem_report_hidden_content(&gc_run->mark, NULL, NULL);

    if (r > 0)
        return err_set(gc_run->err, EPROTO, "part of the storage cannot be listed");
    if (r == 0 && gc_run->job->should_remove_unreadable)
        r = gc_unreadable_confirm(gc_run);
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next) {
        blob->needs_repair |= must_delete_data(blob);
        for (const struct gc_link_file *link = blob->links; link; link = link->next)
            blob->needs_repair |= is_bad_link(link);
    }
    if (r == 0)
        r = check_extent_of_damage(gc_run);
    for (struct gc_blob *cursor = gc_run->mark.graph.blobs; r == 0 && fill_batch(&cursor, &batch);)
        r = read_corrupt_blobs_again(gc_run, &batch, UINT64_MAX);
    return r;
}

/* Reads the manifests that were restored during the repair, so that the report is current. */
static int read_restored_manifests(struct gc_run *gc_run)
{
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        if ((blob->content_state == GC_CONTENT_DIGEST_MISMATCH && !is_corrupt(blob)) ||
            (blob->content_state == GC_CONTENT_UNREADABLE && !gc_checksum_is_unreadable(blob)))
            blob->content_state = GC_CONTENT_UNREAD;
    return gc_mark_read_manifests(&gc_run->mark);
}

static int announce_repair(struct gc_run *gc_run)
{
    int r = 0;

    for (const struct gc_blob *blob = gc_run->mark.graph.blobs; blob && r == 0; blob = blob->next)
        r = announce_blob(gc_run, blob);
    return r < 0 ? r : remove_lost_images(gc_run);
}

int gc_repair_run(struct gc_run *gc_run)
{
    int r = plan_repair(gc_run);

    if (r == 0 && gc_run->job->dry_run)
        return announce_repair(gc_run);
    if (r == 0)
        r = gc_unreadable_expose_damaged_blocks(gc_run);
    if (r == 0) {
        gc_run->report->phase = GC_PHASE_SWEEPING;
        r = repair_all_blobs(gc_run);
    }
    if (r == 0)
        r = remove_lost_images(gc_run);
    return r < 0 ? r : read_restored_manifests(gc_run);
}
