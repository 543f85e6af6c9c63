/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/backup/guard.h"

#include <errno.h>
#include <inttypes.h>

#include "base/cleanup.h"
#include "supervisord/tools/gc/tag_record.h"

/* A partial manifest is left out, because the first lists do not show whether it is a referrer. */
static bool is_image(const struct backup_blob *blob)
{
    return blob->is_wanted && blob->is_manifest && !blob->subject && !blob->is_partial;
}

/* Also prepares is_image(). */
static uint64_t count_images(struct backup_inventory *inventory, enum backup_name_state state)
{
    uint64_t count = 0;

    backup_inventory_want_images(inventory, state);
    for (const struct backup_name *name = inventory->names.first; name; name = name->next)
        if (name->state == state && name->manifest)
            for (const struct backup_part *part = name->manifest->parts; part; part = part->next)
                part->blob->is_wanted = false;
    for (const struct backup_blob *blob = inventory->blobs; blob; blob = blob->next)
        count += is_image(blob);
    return count;
}

static struct backup_loss_counts count_names(struct backup_inventory *inventory,
                                             enum backup_name_state state)
{
    return (struct backup_loss_counts){
        .is_empty = !inventory->names.first,
        .tag_count = backup_inventory_count_tags(&inventory->names, state),
        .image_count = count_images(inventory, state),
    };
}

void backup_guard_fini(struct backup_guard *guard)
{
    backup_inventory_fini(&guard->own_inventory);
}

void backup_guard_take_snapshot(struct backup_guard *guard, bool is_inherited)
{
    struct backup_inventory *inventory = &guard->job->inventory;

    guard->counts = count_names(inventory, BACKUP_NAME_PENDING);
    guard->names = inventory->names;
    guard->written_ns = inventory->written_ns;
    for (struct backup_blob *blob = inventory->blobs; blob; blob = blob->next)
        blob->is_former_image = is_image(blob);
    if (is_inherited)
        return;
    guard->own_inventory = *inventory;
    *inventory = (struct backup_inventory){.arena = NULL};
}

static bool is_gone(const struct backup_job *job, const char *repository, const char *reference)
{
    const struct backup_name *name =
        backup_inventory_find_name(&job->inventory.names, repository, reference);

    return !name || name->state == BACKUP_NAME_DELETED;
}

/* The record has an entry for each image that a tag has had, and an image can have several tags. */
static void count_entry(const struct backup_guard *guard, const struct gc_tag_entry *entry,
                        bool includes_requests, struct backup_loss_expiry *expiry)
{
    struct backup_name *tag =
        backup_inventory_find_name(&guard->names, entry->repository, entry->tag);

    if (entry->state != GC_TAG_EXPIRED || (entry->is_removed_on_request && !includes_requests)) {
        if (!tag && entry->state != GC_TAG_OVERWRITTEN &&
            (entry->ended_ns == 0 || entry->ended_ns > guard->written_ns))
            expiry->newer_tag_count++;
        return;
    }
    /* An earlier expiry does not explain the loss of a tag that was pushed again. */
    if (!tag || tag->is_expired || tag->pushed_ns > entry->link_written_ns ||
        !is_gone(guard->job, tag->repository, tag->reference))
        return;
    tag->is_expired = true;
    expiry->tag_count++;
    struct backup_blob *image = tag->manifest;
    if (image->is_former_image && !image->is_expired &&
        is_gone(guard->job, tag->repository, image->digest)) {
        image->is_expired = true;
        expiry->image_count++;
    }
}

/*
 * Evaluates the loss that gc's record does not explain; an unreadable record explains nothing. gc updates
 * the record before it removes a tag, so it must be read after the names.
 */
static enum backup_loss evaluate_with_record(const struct backup_guard *guard,
                                             const struct backup_loss_counts *counts,
                                             bool includes_requests)
{
    CLEANUP(gc_graph_fini)
    struct gc_mark_state mark = {.store = guard->job->stores[BACKUP_SOURCE], .arena = arena_new()};
    struct gc_tag_record record = {.mark = &mark};
    struct backup_loss_expiry expiry = {.tag_count = 0};

    if (!mark.arena || gc_tag_record_read(&record) < 0)
        record.entries = NULL;
    /* Every name of a list has a manifest. */
    for (struct backup_name *name = guard->names.first; name; name = name->next)
        name->is_expired = name->manifest->is_expired = false;
    for (const struct gc_tag_entry *entry = record.entries; entry; entry = entry->next)
        count_entry(guard, entry, includes_requests, &expiry);
    const struct backup_loss_counts expected = backup_loss_deduct_expiry(&guard->counts, &expiry);
    return backup_loss_evaluate(&expected, counts, guard->job->expires_untagged);
}

int backup_guard_check(const struct backup_guard *guard, enum backup_name_state state)
{
    struct backup_job *job = guard->job;
    const struct backup_loss_counts *former = &guard->counts;
    const struct backup_loss_counts counts = count_names(&job->inventory, state);
    const char *source = job->locations[BACKUP_SOURCE]->name;

    if (job->is_confirmed ||
        backup_loss_evaluate(former, &counts, job->expires_untagged) == BACKUP_LOSS_NONE)
        return 0;
    const enum backup_loss loss = evaluate_with_record(guard, &counts, false);
    if (loss == BACKUP_LOSS_NONE)
        return 0;
    job->is_source_empty = loss == BACKUP_LOSS_EVERYTHING;
    if (job->is_source_empty)
        return err_set(
            job->err, EPERM,
            "%s has no images: check rootdirectory, or run reghactl restore; if it should be empty, run reghactl backup --confirm",
            source);
    if (loss == BACKUP_LOSS_TAGS) {
        const char *advice =
            evaluate_with_record(guard, &counts, true) == BACKUP_LOSS_TAGS
                ? "run reghactl restore, or if that is intended, reghactl backup --confirm"
                : "gc has deleted them on request; to accept that, run reghactl backup --confirm";

        return err_set(job->err, EPERM,
                       "%s has %" PRIu64 " tags, but the last snapshot has %" PRIu64 "; %s", source,
                       counts.tag_count, former->tag_count, advice);
    }
    /* A refusal would stop the backups of every site whose own script deletes untagged images. */
    (void)err_set(&job->loss_warning, EPERM,
                  "%s has %" PRIu64 " images, but the previous snapshot has %" PRIu64
                  "; unless that is intended, restore that snapshot",
                  source, counts.image_count, former->image_count);
    return 0;
}
