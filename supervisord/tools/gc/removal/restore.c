/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/removal/restore.h"

#include "base/macro.h"
#include "supervisord/tools/gc/mark.h"

static int restore_data(struct gc_run *gc_run, const struct gc_entry *entry)
{
    struct gc_blob *blob = entry->blob;
    char source[GC_KEY_BYTES];

    blob->has_stored_data = true;
    if (blob->content_state == GC_CONTENT_MISSING)
        blob->content_state = GC_CONTENT_UNREAD;
    if (entry->text)
        return gc_store_enqueue_write(gc_run->store, entry->key, entry->text);
    gc_journal_format_trash_key(blob, source);
    return gc_store_copy(gc_run->store, source, entry->key, blob->size_bytes);
}

static int restore_link(struct gc_run *gc_run, struct gc_entry *entry)
{
    struct gc_blob *target = entry->blob;

    if (entry->kind == GC_KEY_TAG_CURRENT_LINK) {
        target = gc_revival_get_last_push(entry);
        entry->written_target = ((struct gc_tag *)entry->link)->target = target;
    }
    entry->link->fingerprint = GC_LINK_FINGERPRINT_UNLISTED;
    return gc_store_enqueue_write(gc_run->store, entry->key, target->digest);
}

static int restore_keys_of_kind(struct gc_run *gc_run, struct gc_entry *entries,
                                enum gc_key_kind kind)
{
    int r = 0;

    for (struct gc_entry *entry = entries; entry && r == 0; entry = entry->next) {
        if (entry->kind != kind)
            continue;
        const bool must_restore = gc_revival_must_restore(entry);
        entry->written_target = NULL;
        if (!must_restore)
            continue;
        r = entry->link ? restore_link(gc_run, entry) : restore_data(gc_run, entry);
        entry->state = GC_ENTRY_UNTOUCHED;
        gc_run->report->restored_key_count++;
    }
    return r < 0 ? r : gc_store_run_requests(gc_run->store, NULL);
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

int gc_restore_revived_keys(struct gc_run *gc_run, struct gc_entry *entries)
{
    /* The order of a push, so that no tag leads to an incomplete image. */
    static const enum gc_key_kind order[] = {GC_KEY_BLOB_DATA, GC_KEY_LAYER_LINK,
                                             GC_KEY_REVISION_LINK, GC_KEY_TAG_CURRENT_LINK};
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
