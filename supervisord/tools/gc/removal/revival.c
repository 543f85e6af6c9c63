/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/removal/revival.h"

static void set_back_pointers(struct gc_entry *entries, bool is_attached)
{
    for (struct gc_entry *entry = entries; entry; entry = entry->next) {
        struct gc_entry *value = is_attached ? entry : NULL;

        if (entry->link)
            entry->link->entry = value;
        else if (entry->blob)
            entry->blob->data_entry = value;
        else
            entry->repository->entry = value;
        if (entry->blob)
            entry->blob->is_condemned = is_attached;
        if (entry->repository)
            entry->repository->is_watched = is_attached;
    }
}

void gc_revival_attach(struct gc_entry *entries)
{
    set_back_pointers(entries, true);
}

void gc_revival_detach(struct gc_entry *entries)
{
    set_back_pointers(entries, false);
}

bool gc_revival_is_present(const struct gc_entry *entry)
{
    return entry->link ? entry->link->fingerprint != 0
                       : entry->blob && entry->blob->has_stored_data;
}

bool gc_revival_is_deleted_version(const struct gc_entry *entry, uint64_t fingerprint)
{
    return entry && entry->is_deletion_spreading && entry->state == GC_ENTRY_DELETED &&
           fingerprint == entry->stamp;
}

/* Returns true if the link stays in the storage, or will be restored. */
static bool is_live(const struct gc_link_file *link)
{
    return link->entry ? link->entry->is_revived : link->fingerprint != 0;
}

/* Returns true if the link was written after its tag was condemned. */
static bool is_new_history_link(const struct gc_link_file *link)
{
    return link->fingerprint != 0 && (!link->entry || link->fingerprint != link->entry->stamp);
}

/* Of links with equal times, the one that the tag points to counts as the later. */
static bool is_later_push(const struct gc_tag *tag, const struct gc_link_file *link,
                          const struct gc_link_file *other)
{
    if (link->written_ns == other->written_ns)
        return link->blob == tag->target;
    return link->written_ns > other->written_ns;
}

static const struct gc_link_file *find_newest_history_link(const struct gc_tag *tag)
{
    const struct gc_link_file *newest = NULL;

    for (const struct gc_tag_history_entry *each = tag->history; each; each = each->next) {
        const struct gc_link_file *link = each->link;

        if (is_new_history_link(link) && (!newest || is_later_push(tag, link, newest)))
            newest = link;
    }
    return newest;
}

struct gc_blob *gc_revival_get_last_push(const struct gc_entry *tag_entry)
{
    const struct gc_link_file *newest = find_newest_history_link((struct gc_tag *)tag_entry->link);

    return newest ? newest->blob : tag_entry->blob;
}

static bool has_live_link(const struct gc_repository *repository)
{
    for (const struct gc_link_file *link = repository->links; link; link = link->next_in_repository)
        if (is_live(link))
            return true;
    return false;
}

/* A manifest's data is in no round only if it was lost. A backup can restore it with its old time. */
static bool has_lost_manifest_returned(struct gc_blob *target)
{
    const struct gc_blob *blob = gc_plan_resolve_digest_alias(target);

    return blob->is_manifest && blob->data_entry && blob->data_entry->round == GC_ENTRY_NO_ROUND &&
           (blob->has_stored_data || blob->content_state == GC_CONTENT_VALID_MANIFEST);
}

static bool is_written_again(const struct gc_entry *entry)
{
    if (entry->kind == STORE_KEY_OTHER)
        return has_live_link(entry->repository);
    if (has_lost_manifest_returned(entry->blob))
        return true;
    if (entry->kind == STORE_KEY_TAG_CURRENT_LINK &&
        find_newest_history_link((struct gc_tag *)entry->link))
        return true;
    const uint64_t stamp =
        entry->link ? entry->link->fingerprint : (uint64_t)entry->blob->data_written_ns;
    return gc_revival_is_present(entry) &&
           (stamp != entry->stamp || entry->state == GC_ENTRY_DELETED);
}

/* The following functions return true if they have revived an entry. */

static bool revive(struct gc_entry *entry)
{
    if (!entry || entry->is_revived)
        return false;
    entry->is_revived = true;
    return true;
}

/* Revives what a pull of this manifest from this repository reads. */
static bool revive_image(const struct gc_repository *repository, struct gc_blob *manifest)
{
    bool has_changed = false;

    for (const struct gc_blob *blob = gc_plan_list_reachable_blobs(manifest, false); blob;
         blob = blob->next_reachable) {
        if (!blob->is_condemned)
            continue;
        has_changed |= revive(blob->data_entry);
        for (const struct gc_link_file *link = blob->links; link; link = link->next)
            if (link->repository == repository && link->kind != STORE_KEY_TAG_HISTORY_LINK)
                has_changed |= revive(link->entry);
    }
    return has_changed;
}

static bool has_revived_data(const struct gc_blob *blob)
{
    return blob->data_entry && blob->data_entry->is_revived;
}

/* A new or revived referrer keeps its subject. */
static bool revive_subject(const struct gc_blob *referrer)
{
    const bool is_new_or_revived = referrer->is_written_during_gc || has_revived_data(referrer);
    bool has_changed = false;

    for (const struct gc_reference *ref = referrer->references; ref; ref = ref->next)
        if (ref->kind == STORE_REFERENCE_OCI_SUBJECT && is_new_or_revived)
            has_changed |= revive(gc_plan_resolve_digest_alias(ref->blob)->data_entry);
    return has_changed;
}

static bool revive_from_tag(const struct gc_tag *tag)
{
    const struct gc_link_file *link = &tag->current_link;
    const bool is_restored = link->entry && gc_revival_must_restore(link->entry);
    struct gc_blob *target = is_restored ? gc_revival_get_last_push(link->entry) : tag->target;
    bool has_changed = target && revive_image(link->repository, target);

    /* A new signature keeps the signed image. */
    if (tag->signed_blob && (tag->is_written_during_gc || link->entry))
        has_changed |= revive(tag->signed_blob->data_entry);
    if (!link->entry)
        return has_changed;
    for (const struct gc_tag_history_entry *each = tag->history; each; each = each->next)
        has_changed |= revive(each->link->entry);
    return has_changed;
}

static bool revive_from_link(const struct gc_link_file *link)
{
    if (!is_live(link) || link->kind == STORE_KEY_TAG_HISTORY_LINK)
        return false;
    if (link->kind == STORE_KEY_TAG_CURRENT_LINK)
        return revive_from_tag((const struct gc_tag *)link);
    if (link->kind == STORE_KEY_LAYER_LINK)
        return revive(link->blob->data_entry);
    const bool has_changed = revive_subject(link->blob);
    return revive_image(link->repository, link->blob) || has_changed;
}

static bool has_revived_subject(const struct gc_blob *referrer)
{
    for (const struct gc_reference *ref = referrer->references; ref; ref = ref->next) {
        const struct gc_blob *subject = gc_plan_resolve_digest_alias(ref->blob);

        /* A subject that was absent has no entry. */
        if (ref->kind == STORE_REFERENCE_OCI_SUBJECT &&
            (has_revived_data(subject) || subject->is_written_during_gc))
            return true;
    }
    return false;
}

/* A repository that is deleted on request comes back whole, an empty one with its layers. */
static bool follows_revived_repository(const struct gc_entry *entry)
{
    const struct gc_entry *repository = entry->repository->entry;

    if (!repository || !repository->is_revived)
        return false;
    if (repository->stamp == GC_ENTRY_STAMP_REQUESTED)
        return true;
    return entry->kind == STORE_KEY_LAYER_LINK && !entry->blob->data_entry;
}

/* Returns true if the entry belongs to something that is revived. */
static bool follows_revived_entry(const struct gc_entry *entry)
{
    if (entry->kind == STORE_KEY_BLOB_DATA)
        return entry->blob->is_manifest && has_revived_subject(entry->blob);
    if (follows_revived_repository(entry))
        return true;
    /* While a manifest has data, nothing would show a push whose revision link is then deleted. */
    if (entry->kind == STORE_KEY_REVISION_LINK)
        return has_revived_data(entry->blob);
    const struct gc_tag *tag =
        entry->kind == STORE_KEY_TAG_CURRENT_LINK ? (const struct gc_tag *)entry->link : NULL;
    return tag && tag->signed_blob && has_revived_data(tag->signed_blob);
}

void gc_revival_update(const struct gc_blob_graph *graph, struct gc_entry *entries)
{
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (struct gc_entry *entry = entries; entry; entry = entry->next)
            if (!entry->is_revived && (is_written_again(entry) || follows_revived_entry(entry)))
                has_changed |= revive(entry);
        for (const struct gc_repository *each = graph->repositories; each; each = each->next)
            for (const struct gc_link_file *link = each->links; link;
                 link = link->next_in_repository)
                has_changed |= revive_from_link(link);
    }
}

/* A listed tag is also read, which needs a quorum. The other keys always have the same content. */
void gc_revival_distrust_listing(struct gc_entry *entry)
{
    if (entry->is_revived && entry->state == GC_ENTRY_DELETED &&
        entry->kind != STORE_KEY_TAG_CURRENT_LINK)
        entry->state = GC_ENTRY_IN_DOUBT;
}

/* A restored history link would have a new time, and would then pass for the tag's last push. */
bool gc_revival_must_restore(const struct gc_entry *entry)
{
    if (!entry->is_revived || entry->kind == STORE_KEY_TAG_HISTORY_LINK)
        return false;
    /* The collector's own write may have replaced that of a later push. */
    if (entry->written_target && entry->written_target != gc_revival_get_last_push(entry))
        return true;
    return entry->state == GC_ENTRY_IN_DOUBT ||
           (entry->state == GC_ENTRY_DELETED && !gc_revival_is_present(entry));
}

void gc_revival_forget_deleted(const struct gc_entry *entries, struct gc_blob_totals *deleted)
{
    for (const struct gc_entry *entry = entries; entry; entry = entry->next) {
        if (entry->is_revived || entry->round == GC_ENTRY_NO_ROUND)
            continue;
        if (entry->link)
            entry->link->fingerprint = 0;
        else
            gc_plan_record_blob_deleted(entry->blob, deleted);
        if (entry->kind == STORE_KEY_TAG_CURRENT_LINK)
            gc_plan_record_tag_removed((struct gc_tag *)entry->link);
    }
}
