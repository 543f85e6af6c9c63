/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/removal/reclaim.h"

#include <errno.h>
#include <stdlib.h>

#include "base/macro.h"
#include "supervisord/tools/gc/lease.h"
#include "supervisord/tools/gc/problem.h"
#include "supervisord/tools/gc/redis.h"
#include "supervisord/tools/gc/removal/sweep.h"

/*
 * Copies take space in most buckets. The trash holds this much or what the run has freed, whichever
 * is more, but at least one blob.
 */
#define TRASH_BYTES        (UINT64_C(1) << 30)
#define FAILED_COPIES_MAX  8        /* More in a row indicate an outage. */
#define RESCAN_INTERVAL_NS NS_PER_S /* While blobs are deleted without a copy. */

enum copy_result {
    COPY_DONE,
    COPY_SOURCE_GONE,
    COPY_SOURCE_DAMAGED,
    COPY_NO_SPACE,
    COPY_FAILED,
};

struct record_reader {
    const struct gc_mark_state *mark;
    int64_t written_ns;
    bool is_expired;
};

struct reclamation {
    struct gc_run *gc_run;
    struct gc_blob **blobs; /* Sorted by size, so that the first copies fit into a full storage. */
    size_t count, done_count;
    unsigned failed_copy_count; /* Since the last successful copy. */
    struct monotime next_rescan_at;
    bool has_deleted_without_copy;
};

static int flag_blob(void *owner, const struct gc_entry *entry)
{
    const struct record_reader *reader = owner;
    struct gc_blob *blob = gc_graph_find_blob(reader->mark, entry->digest);

    if (!blob)
        return 0;
    blob->is_named_by_record = true;
    blob->last_recorded_ns = MAX(blob->last_recorded_ns, reader->written_ns);
    blob->is_recorded |= entry->kind == STORE_KEY_BLOB_DATA && entry->round == GC_ENTRY_NO_ROUND;
    blob->is_undoable |= !reader->is_expired;
    return 0;
}

static bool is_expired(const struct gc_run *gc_run, const struct gc_journal *journal)
{
    return gc_journal_is_expired(journal, gc_run->job->settings.keep_deleted_ns, gc_run->start_ns);
}

int gc_reclaim_read_records(struct gc_run *gc_run)
{
    const bool frees_data = gc_run->job->task == GC_TASK_COLLECT;

    for (const struct gc_journal *each = gc_run->listing.journals; each; each = each->next) {
        struct record_reader reader = {&gc_run->mark, each->written_ns, is_expired(gc_run, each)};
        const int r = gc_journal_read(gc_run->store, each, flag_blob, &reader);

        /* Data that a damaged record omits is found again as garbage, and loses its undo period. */
        const bool may_be_damaged = reader.is_expired || !frees_data;
        if (r == -EBADMSG && may_be_damaged)
            continue;
        if (r < 0)
            return r;
    }
    return 0;
}

/* `adds_record`: this run starts an undo period for the garbage that it finds. */
static bool is_kept_for_undo(const struct gc_blob *blob, bool adds_record)
{
    if (!blob->has_stored_data || blob->must_keep || blob->is_manifest)
        return false;
    const bool has_link = gc_plan_has_link(blob);
    /* A record also protects data that is younger than gc.grace, and so is not garbage. */
    if (blob->is_undoable && !has_link)
        return true;
    const bool needs_record = blob->is_garbage && (has_link || !blob->is_recorded);
    return needs_record && adds_record;
}

void gc_reclaim_find_garbage(struct gc_run *gc_run)
{
    const struct gc_job *job = gc_run->job;
    const bool adds_record = job->task == GC_TASK_COLLECT && job->settings.keep_deleted_ns > 0;
    struct gc_report *report = gc_run->report;

    gc_plan_find_garbage(&gc_run->mark.graph, &job->settings, gc_run->start_ns, report);
    report->undoable = (struct gc_blob_totals){0};
    for (const struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next) {
        if (!is_kept_for_undo(blob, adds_record))
            continue;
        report->undoable.blobs++;
        report->undoable.bytes += blob->size_bytes;
        report->garbage.blobs -= blob->is_garbage;
        report->garbage.bytes -= blob->is_garbage ? blob->size_bytes : 0;
    }
}

static int compare_sizes(const void *a, const void *b)
{
    const struct gc_blob *left = *(struct gc_blob *const *)a, *right = *(struct gc_blob *const *)b;

    return (left->size_bytes > right->size_bytes) - (left->size_bytes < right->size_bytes);
}

/* Returns true if no image uses the blob. Needs gc_plan_find_garbage() after the last rescan. */
static bool is_reclaimable(const struct gc_blob *blob)
{
    return blob->is_garbage && blob->is_recorded && !blob->is_undoable && !gc_plan_has_link(blob);
}

static int delete_without_copy(struct reclamation *reclamation, struct gc_blob *blob)
{
    struct gc_run *gc_run = reclamation->gc_run;
    int r = 0;

    if (monotime_is_deadline_reached(reclamation->next_rescan_at, monotime_now())) {
        r = gc_mark_rescan(&gc_run->mark, GC_RESCAN_MANIFESTS);
        gc_reclaim_find_garbage(gc_run);
        if (r == 0)
            r = gc_problem_report_all(&gc_run->mark, true, gc_channel_send_problem, gc_run);
        reclamation->next_rescan_at = monotime_add(monotime_now(), RESCAN_INTERVAL_NS);
    }
    if (r < 0 || !is_reclaimable(blob))
        return r;
    reclamation->has_deleted_without_copy = true;
    r = store_enqueue_blob_request(gc_run->store, STORE_DELETE, NULL, blob->digest);
    if (r == 0)
        r = gc_lease_run_deletions(gc_run);
    if (r < 0)
        return r;
    if (r == GC_LEASE_DELETIONS_DISCARDED)
        return gc_lease_check_not_stopping(gc_run);
    gc_plan_record_blob_deleted(blob, &gc_run->report->deleted);
    return gc_redis_evict_blobs(gc_run, &blob, 1);
}

/* Copies the blob and appends its entry. */
static int copy_to_trash(struct gc_run *gc_run, struct gc_journal *trash, struct gc_blob *blob)
{
    const struct monotime start = monotime_now();
    struct gc_journal single = {.entries = NULL};
    char key[STORE_KEY_BYTES];
    int r = gc_journal_append_data(&gc_run->mark, &single, blob, 0);

    gc_journal_format_trash_key(blob, key);
    if (r == 0)
        r = store_copy(gc_run->store, single.entries->key, key, blob->size_bytes);
    gc_run->report->waiting_ns += monotime_since(start, monotime_now());
    return r < 0 ? r : gc_journal_append(&gc_run->mark, trash, single.entries);
}

/* One damaged blob must not keep all larger ones. */
static int skip_blob(struct gc_run *gc_run, const struct gc_blob *blob)
{
    return gc_channel_send_warning(
        gc_run, "if the error stays, run reghactl verify --repair --remove-unreadable",
        "unused blob %s stays, because it cannot be copied: %s", blob->digest, gc_run->err->text);
}

static enum copy_result classify_copy(int status, unsigned failed_copy_count)
{
    if (status == 0)
        return COPY_DONE;
    if (status == -ENOENT)
        return COPY_SOURCE_GONE;
    if (store_is_out_of_space(status))
        return COPY_NO_SPACE;
    if (status == -EIO && failed_copy_count <= FAILED_COPIES_MAX)
        return COPY_SOURCE_DAMAGED;
    return COPY_FAILED;
}

/* Stops at the first blob that does not fit beside the others. The next cycle begins with it. */
static int fill_trash(struct reclamation *reclamation, struct gc_journal *trash)
{
    struct gc_run *gc_run = reclamation->gc_run;
    const uint64_t bytes_max =
        gc_run->store->bucket ? MAX(TRASH_BYTES, gc_run->report->deleted.bytes) : UINT64_MAX;
    uint64_t bytes = 0;
    int r = 0;

    for (; reclamation->done_count < reclamation->count && r == 0; reclamation->done_count++) {
        struct gc_blob *blob = reclamation->blobs[reclamation->done_count];

        if (!is_reclaimable(blob))
            continue;
        if (trash->entries && blob->size_bytes > bytes_max - MIN(bytes, bytes_max))
            return 0;
        const int status = copy_to_trash(gc_run, trash, blob);
        reclamation->failed_copy_count = status == -EIO ? reclamation->failed_copy_count + 1 : 0;
        switch (classify_copy(status, reclamation->failed_copy_count)) {
        case COPY_DONE:
            bytes += blob->size_bytes;
            break;
        case COPY_SOURCE_GONE:
            break;
        case COPY_SOURCE_DAMAGED:
            r = skip_blob(gc_run, blob);
            break;
        case COPY_NO_SPACE:
            if (trash->entries)
                return 0;
            r = delete_without_copy(reclamation, blob);
            break;
        case COPY_FAILED:
            return status;
        }
    }
    return r;
}

static int empty_trash(struct gc_run *gc_run, const struct gc_journal *trash)
{
    gc_revival_forget_deleted(trash->entries, &gc_run->report->deleted);
    return gc_journal_delete_copies(gc_run->store, trash);
}

static int run_cycle(struct reclamation *reclamation)
{
    struct gc_run *gc_run = reclamation->gc_run;
    struct gc_journal trash = {.deletes_layer_data = true};
    int r = gc_lease_begin_removal(gc_run);

    if (r < 0)
        return r;
    r = fill_trash(reclamation, &trash);
    if (r < 0) {
        const struct err cause = *gc_run->err;

        /* No copied blob was deleted, so nothing is left to resume. */
        gc_run->is_storage_settled = gc_journal_delete_copies(gc_run->store, &trash) == 0;
        *gc_run->err = cause;
        return r;
    }
    if (trash.entries)
        r = gc_sweep_run(gc_run, &trash);
    if (r == 0 && trash.entries)
        r = empty_trash(gc_run, &trash);
    gc_run->is_storage_settled = r == 0;
    gc_reclaim_find_garbage(gc_run);
    return r < 0 ? r : gc_lease_check_not_stopping(gc_run);
}

static int check_no_push_has_lost_data(struct gc_run *gc_run)
{
    int r = gc_lease_sleep(gc_run, gc_run->job->settings.unanswered_request_wait_ns);

    if (r == 0)
        r = gc_mark_rescan(&gc_run->mark, GC_RESCAN_MANIFESTS);
    gc_reclaim_find_garbage(gc_run);
    if (r == 0)
        r = gc_mark_recheck_deleted_blobs(&gc_run->mark);
    return r < 0 ? r : gc_problem_check_deleted_blob_references(&gc_run->mark);
}

static int delete_data(struct gc_run *gc_run)
{
    struct reclamation reclamation = {
        .gc_run = gc_run, .blobs = calloc(gc_run->mark.blob_count + 1, sizeof(struct gc_blob *))};
    int r = 0;

    if (!reclamation.blobs)
        return gc_graph_fail_no_memory(&gc_run->mark);
    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob; blob = blob->next)
        if (is_reclaimable(blob))
            reclamation.blobs[reclamation.count++] = blob;
    qsort(reclamation.blobs, reclamation.count, sizeof(struct gc_blob *), compare_sizes);
    while (r == 0 && reclamation.done_count < reclamation.count)
        r = run_cycle(&reclamation);
    free(reclamation.blobs);
    return r == 0 && reclamation.has_deleted_without_copy ? check_no_push_has_lost_data(gc_run) : r;
}

/* Without the records, the next run would take blobs without any repository for a partial listing. */
static bool has_blobs_but_no_link(const struct gc_blob_graph *graph)
{
    bool has_data = false;

    for (const struct gc_blob *blob = graph->blobs; blob; blob = blob->next) {
        if (gc_plan_has_link(blob))
            return false;
        has_data |= blob->has_stored_data;
    }
    return has_data;
}

int gc_reclaim_run(struct gc_run *gc_run)
{
    /* The journal of this run has its entries in memory, and may have no record. */
    for (const struct gc_journal *each = gc_run->listing.journals; each; each = each->next)
        for (const struct gc_entry *entry = each->entries; entry; entry = entry->next)
            (void)flag_blob(
                &(struct record_reader){&gc_run->mark, each->written_ns, is_expired(gc_run, each)},
                entry);
    gc_reclaim_find_garbage(gc_run);
    int r = delete_data(gc_run);
    if (r < 0 || has_blobs_but_no_link(&gc_run->mark.graph))
        return r;
    for (struct gc_journal *each = gc_run->listing.journals; each && r == 0; each = each->next)
        r = is_expired(gc_run, each) ? gc_journal_delete_record(gc_run->store, each) : 0;
    return r;
}

int gc_reclaim_resume(struct gc_run *gc_run)
{
    struct gc_journal *trash = &gc_run->listing.trash;

    if (!trash->entries)
        return 0;
    /* A copy can outlive its run, and a later removal may need the blob for its undo period. */
    for (struct gc_entry *entry = trash->entries; entry; entry = entry->next) {
        entry->is_revived = entry->blob->is_undoable && entry->blob->has_stored_data;
        entry->was_in_interrupted_round = true;
    }
    const int r = gc_sweep_resume(gc_run, trash);
    return r < 0 ? r : empty_trash(gc_run, trash);
}
