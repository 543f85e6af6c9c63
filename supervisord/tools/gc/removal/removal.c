/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/removal/removal.h"

#include <stdio.h>

#include "base/macro.h"
#include "supervisord/tools/gc/lease.h"
#include "supervisord/tools/gc/problem.h"
#include "supervisord/tools/gc/removal/sweep.h"
#include "supervisord/tools/gc/tag_record.h"

struct gc_journal *gc_removal_new_journal(struct gc_run *gc_run)
{
    struct gc_journal *journal = gc_graph_allocate(&gc_run->mark, sizeof(*journal));

    if (journal)
        journal->start_ns = journal->written_ns = gc_run->start_ns;
    else
        (void)gc_graph_fail_no_memory(&gc_run->mark);
    return journal;
}

static int announce_dangling_tag(struct gc_run *gc_run, const struct gc_tag *tag)
{
    struct gc_storage_problem problem;

    if (gc_run->job->task != GC_TASK_COLLECT || !gc_plan_is_dangling_tag(tag))
        return 0;
    gc_problem_describe_dangling_tag(tag,
                                     gc_run->job->dry_run
                                         ? "no action needed, the tag would be removed"
                                         : "no action needed, the tag was removed",
                                     &problem);
    return gc_channel_send_problem(gc_run, &problem);
}

static int announce(struct gc_run *gc_run, const struct gc_journal *journal)
{
    int r = 0;

    for (const struct gc_entry *entry = journal->entries; entry && r == 0; entry = entry->next) {
        if (entry->is_revived || entry->kind == STORE_KEY_BLOB_DATA || entry->text[0] == '\0')
            continue;
        gc_run->report->removed_tag_count += entry->kind == STORE_KEY_TAG_CURRENT_LINK;
        gc_run->report->removed_repository_count += entry->kind == STORE_KEY_OTHER;
        r = gc_channel_send_removal(gc_run, entry->key, entry->blob, entry->text);
        if (r == 0 && entry->kind == STORE_KEY_TAG_CURRENT_LINK)
            r = announce_dangling_tag(gc_run, (const struct gc_tag *)entry->link);
    }
    return r;
}

static void prune_directories(struct store *store, const struct gc_repository *repository)
{
    static const char *const names[] = {STORE_KEY_MANIFESTS_DIR, STORE_KEY_LAYERS_DIR,
                                        STORE_KEY_UPLOADS_DIR};

    for (size_t i = 0; i < ARRAY_SIZE(names) && store->driver->prune; i++) {
        char directory[STORE_KEY_BYTES + sizeof(STORE_KEY_MANIFESTS_DIR)];

        snprintf(directory, sizeof(directory), "%s%s", repository->prefix, names[i]);
        store->driver->prune(store, directory, true);
    }
}

/* The report comes before the deletion of the state, so that a crash leaves no removal unlogged. */
static int finish(struct gc_run *gc_run, struct gc_journal *journal)
{
    const int r = announce(gc_run, journal);

    if (r < 0)
        return r;
    gc_removal_log_try_save(&gc_run->removal_log);
    /* After a failure, the tags only stay as long as new ones. */
    (void)gc_tag_record_note_rollback(&gc_run->mark, gc_run->start_ns,
                                      gc_run->job->settings.keep_deleted_ns);
    for (const struct gc_entry *entry = journal->entries; entry; entry = entry->next) {
        if (entry->kind != STORE_KEY_OTHER || entry->is_revived)
            continue;
        prune_directories(gc_run->store, entry->repository);
        entry->repository->is_removed = true;
    }
    gc_revival_forget_deleted(journal->entries, &gc_run->report->deleted);
    return gc_journal_delete_state(gc_run->store, journal);
}

static int save_record(struct gc_run *gc_run, struct gc_journal *journal)
{
    const int r = gc_journal_save_record(gc_run->store, journal);

    if (!store_is_out_of_space(r))
        return r;
    if (gc_run->job->settings.keep_deleted_ns == 0 || gc_run->job->task == GC_TASK_VERIFY)
        return 0;
    return err_set(gc_run->err, -r,
                   "the storage has no space for the record that reghactl undelete needs; add "
                   "--keep-deleted 0 to delete without an undo period");
}

int gc_removal_run(struct gc_run *gc_run, struct gc_journal *journal)
{
    gc_revival_detach(journal->entries);
    if (gc_run->job->dry_run || !journal->entries)
        return announce(gc_run, journal);
    int r = save_record(gc_run, journal);
    if (r < 0)
        return r;
    journal->next = gc_run->listing.journals;
    gc_run->listing.journals = journal;
    r = gc_lease_begin_removal(gc_run);
    if (r == 0)
        r = gc_sweep_run(gc_run, journal);
    if (r == 0)
        r = finish(gc_run, journal);
    gc_run->is_storage_settled |= r == 0;
    return r < 0 ? r : gc_lease_check_not_stopping(gc_run);
}

/* The first scan of this run cannot compare fingerprints with those that the old run saw. */
static void flag_pushes_since(const struct gc_blob_graph *graph, int64_t start_ns)
{
    for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next)
        blob->is_written_during_gc |= blob->is_manifest && blob->written_ns >= start_ns &&
                                      blob->content_state == GC_CONTENT_VALID_MANIFEST;
    for (struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        tag->is_written_during_gc |= tag->signed_blob && tag->written_ns >= start_ns;
}

int gc_removal_resume(struct gc_run *gc_run)
{
    int r = 0;

    for (struct gc_journal *each = gc_run->listing.journals; each && r == 0; each = each->next) {
        if (!each->has_state)
            continue;
        flag_pushes_since(&gc_run->mark.graph, each->start_ns);
        r = gc_journal_load(&gc_run->mark, each);
        if (r == 0)
            r = gc_sweep_resume(gc_run, each);
        if (r == 0)
            r = finish(gc_run, each);
    }
    return r;
}

int gc_removal_hide_unfinished(struct gc_run *gc_run)
{
    struct gc_blob_totals unused_totals = {0};

    for (struct gc_journal *each = gc_run->listing.journals; each; each = each->next) {
        if (!each->has_state)
            continue;
        const int r = gc_journal_load(&gc_run->mark, each);
        if (r < 0)
            return r;
        gc_revival_attach(each->entries);
        gc_revival_update(&gc_run->mark.graph, each->entries);
        gc_revival_detach(each->entries);
        gc_revival_forget_deleted(each->entries, &unused_totals);
    }
    return 0;
}
