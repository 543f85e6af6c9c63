/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/removal/sweep.h"

#include <errno.h>

#include "base/macro.h"
#include "supervisord/tools/gc/lease.h"
#include "supervisord/tools/gc/problem.h"
#include "supervisord/tools/gc/redis.h"

#define KEYS_PER_SLICE_MAX 256
/* Time between two rescans. With their duration, it bounds how long a racing push is incomplete. */
#define RESCAN_INTERVAL_NS (2 * NS_PER_S)

struct sweep {
    struct gc_run *gc_run;
    struct gc_journal *journal;
    bool is_interrupted;
    bool must_wait; /* A key was deleted after the last wait began. */
    struct monotime next_rescan_at;
};

/* Restoring the deleted keys that a concurrent push needs. */

static int restore_data(struct gc_run *gc_run, const struct gc_entry *entry)
{
    struct gc_blob *blob = entry->blob;
    char source[STORE_KEY_BYTES];

    blob->has_stored_data = true;
    if (blob->content_state == GC_CONTENT_MISSING)
        blob->content_state = GC_CONTENT_UNREAD;
    if (entry->text)
        return store_enqueue_write(gc_run->store, entry->key, entry->text);
    gc_journal_format_trash_key(blob, source);
    return store_copy(gc_run->store, source, entry->key, blob->size_bytes);
}

static int restore_link(struct gc_run *gc_run, struct gc_entry *entry)
{
    struct gc_blob *target = entry->blob;

    if (entry->kind == STORE_KEY_TAG_CURRENT_LINK) {
        struct gc_tag *tag = (struct gc_tag *)entry->link;

        target = gc_revival_get_last_push(entry);
        entry->written_target = tag->target = target;
        tag->is_written_back = true;
    }
    entry->link->fingerprint = GC_LINK_FINGERPRINT_UNLISTED;
    return store_enqueue_write(gc_run->store, entry->key, target->digest);
}

static int restore_keys_of_kind(struct gc_run *gc_run, struct gc_entry *entries,
                                enum store_key_kind kind)
{
    int r = 0;

    for (struct gc_entry *entry = entries; entry && r == 0; entry = entry->next) {
        if (entry->kind != kind)
            continue;
        if (gc_lease_has_replicas(gc_run))
            gc_revival_distrust_listing(entry);
        const bool must_restore = gc_revival_must_restore(entry);
        entry->written_target = NULL;
        if (!must_restore)
            continue;
        r = entry->link ? restore_link(gc_run, entry) : restore_data(gc_run, entry);
        entry->state = GC_ENTRY_UNTOUCHED;
        gc_run->report->restored_key_count++;
    }
    return r < 0 ? r : store_run_requests(gc_run->store, NULL);
}

/* Finds the pushes that the writes to the tags may have replaced. */
static int list_restored_tags(struct gc_mark_state *mark, const struct gc_entry *entries)
{
    int r = 0;

    for (const struct gc_entry *entry = entries; entry && r == 0; entry = entry->next)
        if (entry->written_target)
            r = gc_mark_queue_tag_listing(mark, (const struct gc_tag *)entry->link);
    return r < 0 ? r : gc_mark_run_listings(mark);
}

/* Revives entries by what the graph shows, and restores them, until nothing is left to restore. */
static int restore_revived_keys(struct gc_run *gc_run, struct gc_entry *entries)
{
    /* The order of a push, so that no tag leads to an incomplete image. */
    static const enum store_key_kind order[] = {STORE_KEY_BLOB_DATA, STORE_KEY_LAYER_LINK,
                                                STORE_KEY_REVISION_LINK,
                                                STORE_KEY_TAG_CURRENT_LINK};
    uint64_t count_before;
    int r;

    do {
        count_before = gc_run->report->restored_key_count;
        r = gc_mark_read_new_manifests(&gc_run->mark);
        if (r == 0)
            gc_revival_update(&gc_run->mark.graph, entries);
        for (size_t i = 0; i < ARRAY_SIZE(order) && r == 0; i++)
            r = restore_keys_of_kind(gc_run, entries, order[i]);
        if (r == 0)
            r = list_restored_tags(&gc_run->mark, entries);
    } while (r == 0 && gc_run->report->restored_key_count > count_before);
    return r;
}

/* Sweeping. */

static int restore_all(const struct sweep *sweep)
{
    for (struct gc_entry *entry = sweep->journal->entries; entry; entry = entry->next)
        entry->is_revived = true;
    return restore_revived_keys(sweep->gc_run, sweep->journal->entries);
}

/* A replica that has missed a deletion still lists the key, so no listing shows that a key is back. */
static int rewrite_all_deleted_keys(const struct sweep *sweep)
{
    for (struct gc_entry *entry = sweep->journal->entries; entry; entry = entry->next)
        if (entry->state == GC_ENTRY_DELETED)
            entry->state = GC_ENTRY_IN_DOUBT;
    return restore_all(sweep);
}

/* Undoes the sweep, and ends the run with the current error. */
static int abort_sweep(struct sweep *sweep)
{
    sweep->gc_run->stop_cause = *sweep->gc_run->err;
    sweep->must_wait = false;
    return restore_all(sweep);
}

/* Returns true if a manifest cannot be listed or read. It may need any of the keys. */
static bool has_unknown_manifest(const struct gc_mark_state *mark)
{
    for (const struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next)
        if (blob->content_state == GC_CONTENT_UNREADABLE)
            return true;
    return gc_problem_report_all(mark, true, NULL, NULL) < 0;
}

static int restore_all_if_manifest_is_unknown(struct sweep *sweep)
{
    struct gc_run *gc_run = sweep->gc_run;
    const bool is_verifying = gc_run->job->task == GC_TASK_VERIFY;

    /* `verify --repair` goes on in a damaged storage. Its own journal has only dangling tags. */
    if (is_verifying && !sweep->is_interrupted)
        return 0;
    if (!has_unknown_manifest(&gc_run->mark))
        return 0;
    if (is_verifying || gc_lease_is_stopping(gc_run))
        return restore_all(sweep);
    const int r = gc_problem_report_all(&gc_run->mark, true, gc_channel_send_problem, gc_run);
    return r < 0 ? abort_sweep(sweep) : restore_all(sweep);
}

static int repair(struct sweep *sweep, enum gc_rescan_depth depth)
{
    struct gc_run *gc_run = sweep->gc_run;
    int r = gc_mark_rescan(&gc_run->mark, depth);

    if (r == 0)
        r = gc_lease_check_replicas(gc_run);
    if (r == 0 && gc_run->may_have_stale_replica)
        r = rewrite_all_deleted_keys(sweep);
    if (r == 0)
        r = restore_revived_keys(gc_run, sweep->journal->entries);
    sweep->next_rescan_at = monotime_add(monotime_now(), RESCAN_INTERVAL_NS);
    return r < 0 ? r : restore_all_if_manifest_is_unknown(sweep);
}

static int repair_thoroughly(struct sweep *sweep)
{
    struct gc_run *gc_run = sweep->gc_run;
    int r = gc_run->store->driver->check_listing_consistency(gc_run->store);

    if (r == -ESTALE) /* A listing that lags may omit any push. */
        r = abort_sweep(sweep);
    if (r < 0)
        return r;
    return repair(sweep, sweep->journal->deletes_layer_data ? GC_RESCAN_LAYERS : GC_RESCAN_TAGS);
}

/* Waits until every request that the storage or a registry has begun is over. */
static int wait_and_repair(struct sweep *sweep)
{
    struct gc_run *gc_run = sweep->gc_run;
    const int64_t settle_ns = gc_run->job->settings.unanswered_request_wait_ns;
    const struct monotime end = monotime_add(monotime_now(), settle_ns);
    int r = 0;

    while (r == 0 && !monotime_is_deadline_reached(end, monotime_now())) {
        const struct monotime until = monotime_min(end, sweep->next_rescan_at);

        r = gc_lease_sleep(gc_run, monotime_since(monotime_now(), until));
        if (r == 0 && !monotime_is_deadline_reached(end, monotime_now()))
            r = repair(sweep, GC_RESCAN_MANIFESTS);
    }
    gc_run->report->waiting_ns += settle_ns;
    /* A key that is still listed after this wait stops the removal of its image. */
    for (struct gc_entry *entry = sweep->journal->entries; entry; entry = entry->next)
        entry->is_deletion_spreading = false;
    return r < 0 ? r : repair_thoroughly(sweep);
}

/* A request that began before a deletion can cache the key again, hence the second eviction. */
static int settle(struct sweep *sweep)
{
    struct gc_run *gc_run = sweep->gc_run;
    const int pass_count = gc_run->config->redis.address[0] != '\0' ? 2 : 1;
    int r = 0;

    for (int pass = 0; pass < pass_count && sweep->must_wait && r == 0; pass++) {
        r = gc_redis_evict_entries(gc_run, sweep->journal->entries);
        /* Stale entries do no harm once all keys are restored. */
        r = r < 0 ? abort_sweep(sweep) : wait_and_repair(sweep);
    }
    sweep->must_wait = false;
    return r;
}

static bool must_delete(const struct sweep *sweep, const struct gc_entry *entry)
{
    return entry->round == sweep->journal->round && !entry->is_revived &&
           (entry->state == GC_ENTRY_IN_DOUBT || gc_revival_is_present(entry));
}

static int queue_witness_listing(struct gc_mark_state *mark, const struct gc_entry *entry)
{
    if (entry->kind == STORE_KEY_TAG_CURRENT_LINK)
        return gc_mark_queue_tag_listing(mark, (const struct gc_tag *)entry->link);
    /* Every rescan lists the witnesses in a repository that is being removed. */
    return entry->kind == STORE_KEY_REVISION_LINK && entry->blob->data_entry
               ? gc_mark_queue_blob_listing(mark, entry->blob)
               : 0;
}

/* Deletes the next keys of the round, and advances `*cursor` past them. */
static int delete_slice(struct sweep *sweep, struct gc_entry **cursor)
{
    struct gc_run *gc_run = sweep->gc_run;
    const uint32_t rate = gc_run->job->settings.max_requests_per_s;
    const size_t count_max = rate > 0 ? MIN(rate, KEYS_PER_SLICE_MAX) : KEYS_PER_SLICE_MAX;
    struct gc_entry *slice[KEYS_PER_SLICE_MAX];
    size_t count = 0;
    int r = 0;

    for (; *cursor && count < count_max; *cursor = (*cursor)->next)
        if (must_delete(sweep, *cursor))
            slice[count++] = *cursor;
    for (size_t i = 0; i < count && r == 0; i++)
        r = store_enqueue(gc_run->store, STORE_DELETE, NULL, "%s", slice[i]->key);
    if (r == 0)
        r = gc_lease_run_deletions(gc_run);
    if (r < 0)
        return r;
    if (r == GC_LEASE_DELETIONS_DISCARDED)
        return 0;
    sweep->must_wait |= count > 0;
    for (size_t i = 0; i < count && r == 0; i++) {
        slice[i]->state = GC_ENTRY_DELETED;
        slice[i]->is_deletion_spreading = gc_lease_has_replicas(gc_run);
        if (slice[i]->link)
            slice[i]->link->fingerprint = 0;
        else
            slice[i]->blob->has_stored_data = false;
        r = queue_witness_listing(&gc_run->mark, slice[i]);
    }
    return r < 0 ? r : gc_mark_run_listings(&gc_run->mark);
}

/* Returns the first round from `round` on that has keys, or GC_ENTRY_NO_ROUND. */
static unsigned find_round(const struct gc_journal *journal, unsigned round)
{
    unsigned first = GC_ENTRY_NO_ROUND;

    for (const struct gc_entry *entry = journal->entries; entry; entry = entry->next)
        if (!entry->is_revived && entry->round >= round)
            first = MIN(first, entry->round);
    return first;
}

/* Half-removed images come back. Data that is gone stays deleted, because nothing uses it. */
static int roll_back(struct sweep *sweep)
{
    const bool restores_everything = !sweep->journal->deletes_layer_data;

    for (struct gc_entry *entry = sweep->journal->entries; entry; entry = entry->next)
        if (restores_everything || entry->state != GC_ENTRY_DELETED)
            entry->is_revived = true;
    if (restores_everything)
        sweep->must_wait = false;
    const int r = repair_thoroughly(sweep);
    return r < 0 ? r : settle(sweep);
}

static int run_round(struct sweep *sweep)
{
    struct gc_run *gc_run = sweep->gc_run;
    struct gc_entry *cursor = sweep->journal->entries;
    int r = gc_journal_save_state(gc_run->store, sweep->journal);

    /* Freeing space matters more than the chance that another collector must take over. */
    if (store_is_out_of_space(r))
        r = 0;
    while (r == 0 && cursor && !gc_lease_is_stopping(gc_run)) {
        r = delete_slice(sweep, &cursor);
        if (r == 0 && monotime_is_deadline_reached(sweep->next_rescan_at, monotime_now()))
            r = repair(sweep, GC_RESCAN_MANIFESTS);
        else if (r == 0)
            r = restore_revived_keys(gc_run, sweep->journal->entries);
    }
    if (r < 0)
        return r;
    /* Most races are over at once, so the first rescan does not wait. */
    sweep->next_rescan_at = monotime_now();
    return gc_lease_is_stopping(gc_run) ? roll_back(sweep) : settle(sweep);
}

static int run_rounds(struct sweep *sweep)
{
    struct gc_journal *journal = sweep->journal;
    int r = 0;

    for (journal->round = find_round(journal, journal->round);
         journal->round != GC_ENTRY_NO_ROUND && r == 0;
         journal->round = find_round(journal, journal->round + 1))
        r = run_round(sweep);
    return r;
}

/* Lets the old collector's requests end, and then treats its round's keys as deleted but visible. */
static int take_over(struct sweep *sweep)
{
    const struct gc_journal *journal = sweep->journal;
    struct gc_entry *entry;

    for (entry = journal->entries; entry; entry = entry->next) {
        if (entry->is_revived || entry->round == GC_ENTRY_NO_ROUND)
            continue;
        if (entry->round < journal->round || !gc_revival_is_present(entry))
            entry->state = GC_ENTRY_DELETED;
        /* The old collector may also have ended between restoring a tag and checking it. */
        entry->was_in_interrupted_round =
            entry->round == journal->round ||
            (entry->round < journal->round && entry->kind == STORE_KEY_TAG_CURRENT_LINK);
    }
    int r = restore_revived_keys(sweep->gc_run, journal->entries);
    if (r == 0)
        r = wait_and_repair(sweep);
    for (entry = journal->entries; entry; entry = entry->next)
        if (entry->was_in_interrupted_round)
            entry->state = GC_ENTRY_IN_DOUBT;
    return r < 0 ? r : restore_revived_keys(sweep->gc_run, journal->entries);
}

static int sweep_journal(struct gc_run *gc_run, struct gc_journal *journal, bool is_interrupted)
{
    struct sweep sweep = {.gc_run = gc_run,
                          .journal = journal,
                          .is_interrupted = is_interrupted,
                          .next_rescan_at = monotime_now()};
    int r = 0;

    gc_run->is_sweeping = true;
    gc_revival_attach(journal->entries);
    if (is_interrupted)
        r = take_over(&sweep);
    else
        r = repair(&sweep, journal->deletes_layer_data ? GC_RESCAN_LAYERS : GC_RESCAN_MANIFESTS);
    if (r == 0)
        r = run_rounds(&sweep);
    gc_revival_detach(journal->entries);
    gc_run->is_sweeping = false;
    return r;
}

int gc_sweep_run(struct gc_run *gc_run, struct gc_journal *journal)
{
    return sweep_journal(gc_run, journal, false);
}

int gc_sweep_resume(struct gc_run *gc_run, struct gc_journal *journal)
{
    return sweep_journal(gc_run, journal, true);
}
