/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/gc_plan.h"

static void count(struct gc_amount *amount, const struct gc_blob *blob)
{
    amount->blobs++;
    amount->bytes += blob->size_bytes;
    amount->manifests += blob->is_manifest;
}

/* Returns whether another manifest is needed now. A referrer and its subject keep each other. */
static bool spread_from(struct gc_blob *manifest)
{
    bool has_grown = false;

    for (const struct gc_name *name = manifest->names; name; name = name->next) {
        struct gc_blob *named = name->blob;

        if (named->is_needed == manifest->is_needed ||
            (name->is_subject ? !named->is_manifest : !manifest->is_needed))
            continue;
        named->is_needed = manifest->is_needed = true;
        has_grown |= named->is_manifest;
    }
    return has_grown;
}

static void spread(struct gc_blob *blobs)
{
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (struct gc_blob *blob = blobs; blob; blob = blob->next)
            has_grown |= blob->is_manifest && spread_from(blob);
    }
}

static bool is_young(const struct gc_blob *blob, const struct settings_gc *settings, int64_t now_ns)
{
    return blob->is_fresh || now_ns - blob->written_ns < settings->grace_ns;
}

static bool has_expired(const struct gc_blob *manifest, const struct settings_gc *settings,
                        int64_t now_ns)
{
    return settings->untagged_ns > 0 && manifest->is_read && manifest->is_stored &&
           manifest->untagged_ns > 0 && now_ns - manifest->untagged_ns >= settings->untagged_ns &&
           !is_young(manifest, settings, now_ns);
}

void gc_plan_make(struct gc_blob *blobs, const struct settings_gc *settings, int64_t now_ns,
                  struct gc_report *report)
{
    for (struct gc_blob *blob = blobs; blob; blob = blob->next) {
        blob->is_needed = blob->is_tagged;
        blob->users = 0;
    }
    spread(blobs);
    for (struct gc_blob *blob = blobs; blob; blob = blob->next) {
        blob->is_untagged = blob->is_manifest && !blob->is_needed;
        blob->is_needed |= blob->is_manifest && !has_expired(blob, settings, now_ns);
        for (const struct gc_name *name = blob->names; name; name = name->next)
            name->blob->users += !name->is_subject;
    }
    spread(blobs);
    report->stored = report->garbage = report->deleted;
    report->spared = report->untagged = 0;
    for (struct gc_blob *blob = blobs; blob; blob = blob->next) {
        const bool is_unused = blob->is_stored && !blob->is_needed;

        blob->is_garbage = is_unused && !is_young(blob, settings, now_ns);
        if (blob->is_stored)
            count(&report->stored, blob);
        if (blob->is_garbage)
            count(&report->garbage, blob);
        report->spared += is_unused && !blob->is_garbage;
        /* The tag of a manifest that came during the collection may not have been listed. */
        report->untagged += blob->is_untagged && blob->is_needed && !blob->is_fresh;
    }
}

static bool is_candidate(const struct gc_blob *blob)
{
    return blob->is_manifest && blob->is_garbage;
}

/* Returns whether another manifest is chosen now. */
static bool choose_relatives(struct gc_blob *manifest)
{
    bool has_grown = false;

    for (const struct gc_name *name = manifest->names; name; name = name->next)
        if (is_candidate(name->blob) && name->blob->is_chosen != manifest->is_chosen)
            has_grown = name->blob->is_chosen = manifest->is_chosen = true;
    return has_grown;
}

void gc_plan_choose(struct gc_blob *blobs, uint64_t count)
{
    for (struct gc_blob *blob = blobs; blob; blob = blob->next) {
        blob->is_chosen = count > 0 && is_candidate(blob);
        count -= blob->is_chosen;
    }
    for (bool has_grown = true; has_grown;) {
        has_grown = false;
        for (struct gc_blob *blob = blobs; blob; blob = blob->next)
            has_grown |= is_candidate(blob) && choose_relatives(blob);
    }
}

bool gc_plan_may_delete(const struct gc_blob *blob)
{
    return blob->is_garbage && blob->users == 0 && (!blob->is_manifest || blob->is_chosen);
}

void gc_plan_note_deleted(struct gc_blob *blob, struct gc_amount *deleted)
{
    count(deleted, blob);
    for (const struct gc_name *name = blob->names; name; name = name->next)
        name->blob->users -= !name->is_subject;
    blob->names = NULL;
    blob->is_stored = blob->is_manifest = blob->is_read = blob->is_garbage = false;
    blob->is_deleted = true;
}
