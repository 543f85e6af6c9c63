/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/gc/plan.h"

static bool is_parsed_manifest(const struct gc_blob *blob)
{
    return blob->content == GC_CONTENT_MANIFEST;
}

struct gc_blob *gc_plan_resolve_alias(struct gc_blob *blob)
{
    return blob->canonical && !is_parsed_manifest(blob) ? blob->canonical : blob;
}

static void append_if_unvisited(struct gc_blob **last, struct gc_blob *blob)
{
    if (!blob || blob->is_visited)
        return;
    blob->is_visited = true;
    blob->next_reachable = NULL;
    (*last)->next_reachable = blob;
    *last = blob;
}

struct gc_blob *gc_plan_list_reachable(struct gc_blob *root, bool follow_signatures)
{
    struct gc_blob *last = root;

    root->is_visited = true;
    root->next_reachable = NULL;
    for (const struct gc_blob *blob = root; blob; blob = blob->next_reachable) {
        for (const struct gc_reference *ref = blob->references; ref; ref = ref->next)
            append_if_unvisited(&last, ref->kind == GC_REFERENCE_SUBJECT ? NULL : ref->blob);
        for (const struct gc_tag *tag = blob->signature_tags; tag; tag = tag->next_signature)
            append_if_unvisited(&last, follow_signatures ? tag->target : NULL);
    }
    for (struct gc_blob *blob = root; blob; blob = blob->next_reachable)
        blob->is_visited = false;
    return root;
}

bool gc_plan_is_dangling_tag(const struct gc_tag *tag)
{
    const struct gc_blob *manifest = tag->target ? gc_plan_resolve_alias(tag->target) : NULL;

    return manifest && manifest->content == GC_CONTENT_ABSENT && !manifest->is_stored &&
           !manifest->is_recent && !tag->is_recent;
}

static bool can_reach(struct gc_blob *from, const struct gc_blob *to, bool follows_signatures)
{
    for (const struct gc_blob *blob = gc_plan_list_reachable(from, follows_signatures); blob;
         blob = blob->next_reachable)
        if (blob == to)
            return true;
    return false;
}

/*
 * Returns true if a tag named "sha256-HEX..." really points to a signature of the image HEX. If it
 * points to that image itself, to an index that contains it or to one of its children, it is an
 * ordinary tag.
 */
static bool is_signature(const struct gc_tag *tag)
{
    return tag->subject && tag->subject->is_stored && is_parsed_manifest(tag->subject) &&
           tag->target && is_parsed_manifest(tag->target) &&
           !can_reach(tag->target, tag->subject, true) &&
           !can_reach(tag->subject, tag->target, false);
}

/*
 * Marks the blob as needed. Returns true if the mark is new and must be propagated to related
 * blobs.
 */
static bool mark_needed(struct gc_blob *blob)
{
    const bool was_needed = blob->is_needed;

    blob->is_needed = true;
    return !was_needed && (blob->references || blob->signature_tags || blob->is_manifest);
}

/*
 * Keeps an OCI referrer (such as a signature) and its subject (the signed image) together: if one
 * is needed, marks the other as needed too. A subject that a client has deleted is not marked.
 */
static bool propagate_subject(struct gc_blob *referrer, struct gc_blob *subject)
{
    if (referrer->is_needed && subject->is_manifest)
        return mark_needed(subject);
    return referrer->is_manifest && subject->is_needed &&
           (subject->is_manifest || is_parsed_manifest(subject)) && mark_needed(referrer);
}

static bool propagate_from_blob(struct gc_blob *blob)
{
    bool has_changed = false;

    for (const struct gc_reference *ref = blob->references; ref; ref = ref->next) {
        if (ref->kind == GC_REFERENCE_SUBJECT)
            has_changed |= propagate_subject(blob, gc_plan_resolve_alias(ref->blob));
        else if (blob->is_needed)
            has_changed |= mark_needed(ref->blob);
    }
    for (const struct gc_tag *tag = blob->signature_tags; tag; tag = tag->next_signature)
        has_changed |= blob->is_needed && tag->is_signature && mark_needed(tag->target);
    return has_changed;
}

static void propagate_needed(struct gc_blob *blobs)
{
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (struct gc_blob *blob = blobs; blob; blob = blob->next)
            has_changed |= propagate_from_blob(blob);
    }
}

static bool is_in_grace_period(const struct gc_blob *blob, const struct settings_gc *settings,
                               int64_t now_ns)
{
    return blob->is_recent || now_ns - blob->written_ns < settings->min_blob_age_ns;
}

/*
 * Returns true if this manifest must be kept even without a tag, together with everything that it
 * references.
 */
static bool is_gc_root(const struct gc_blob *blob, const struct settings_gc *settings,
                       int64_t now_ns)
{
    if (!blob->is_manifest && !is_parsed_manifest(blob))
        return false;
    if (!is_parsed_manifest(blob) || !blob->is_stored || is_in_grace_period(blob, settings, now_ns))
        return true;
    return blob->is_manifest &&
           (settings->untagged_retention_ns == 0 || blob->untagged_since_ns == 0 ||
            now_ns - blob->untagged_since_ns < settings->untagged_retention_ns);
}

/*
 * Adds `delta` to the reference count of each blob that the manifest references. A reference to an
 * alias digest also counts for the canonical blob, which has the data.
 */
static void adjust_reference_counts(const struct gc_blob *manifest, int delta)
{
    for (const struct gc_reference *ref = manifest->references; ref; ref = ref->next) {
        if (ref->kind == GC_REFERENCE_SUBJECT || ref->kind == GC_REFERENCE_ALIAS)
            continue;
        ref->blob->reference_count += (uint32_t)delta;
        if (ref->blob->canonical)
            ref->blob->canonical->reference_count += (uint32_t)delta;
    }
}

static void add_to_totals(struct gc_totals *totals, const struct gc_blob *blob)
{
    totals->blobs++;
    totals->bytes += blob->size_bytes;
    totals->manifests += blob->is_manifest;
}

static void mark_tagged_as_needed(const struct gc_graph *graph)
{
    for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next) {
        blob->is_needed = blob->was_tagged;
        blob->reference_count = 0;
    }
    for (struct gc_tag *tag = graph->tags; tag; tag = tag->next) {
        tag->is_signature = is_signature(tag);
        if (tag->is_signature)
            tag->target->reference_count++;
        else if (tag->target)
            tag->target->is_needed = true;
    }
    propagate_needed(graph->blobs);
}

void gc_plan_make(const struct gc_graph *graph, const struct settings_gc *settings, int64_t now_ns,
                  struct gc_report *report)
{
    mark_tagged_as_needed(graph);
    for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next) {
        blob->is_untagged = blob->is_manifest && !blob->is_needed;
        blob->is_needed |= is_gc_root(blob, settings, now_ns);
        adjust_reference_counts(blob, 1);
    }
    for (const struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        if (tag->is_signature &&
            (tag->is_recent || now_ns - tag->written_ns < settings->min_blob_age_ns))
            tag->subject->is_needed = true;
    propagate_needed(graph->blobs);
    report->stored = report->garbage = report->deleted;
    report->grace_period_blobs = report->untagged_manifests = 0;
    for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next) {
        const bool is_unused = blob->is_stored && !blob->is_needed;

        blob->is_garbage = is_unused && !is_in_grace_period(blob, settings, now_ns);
        if (blob->is_stored)
            add_to_totals(&report->stored, blob);
        if (blob->is_garbage)
            add_to_totals(&report->garbage, blob);
        report->grace_period_blobs += is_unused && !blob->is_garbage;
        /*
         * Do not count a manifest that was pushed during this gc run, because its tag may not have
         * been listed.
         */
        report->untagged_manifests += blob->is_untagged && blob->is_needed && !blob->is_recent;
    }
}

static bool is_garbage_manifest(const struct gc_blob *blob)
{
    return blob->is_garbage && is_parsed_manifest(blob);
}

/*
 * Ensures that two related garbage manifests are deleted together: if only one is selected, selects
 * the other too and returns true.
 */
static bool select_both_manifests(struct gc_blob *manifest, struct gc_blob *related_manifest)
{
    if (!is_garbage_manifest(related_manifest) ||
        related_manifest->is_selected == manifest->is_selected)
        return false;
    related_manifest->is_selected = manifest->is_selected = true;
    return true;
}

static bool select_related_manifests(struct gc_blob *manifest)
{
    bool has_changed = false;

    for (const struct gc_reference *ref = manifest->references; ref; ref = ref->next)
        has_changed |= select_both_manifests(manifest, gc_plan_resolve_alias(ref->blob));
    for (const struct gc_tag *tag = manifest->signature_tags; tag; tag = tag->next_signature)
        has_changed |= tag->is_signature && select_both_manifests(manifest, tag->target);
    return has_changed;
}

void gc_plan_select_deletions(const struct gc_graph *graph, uint64_t count)
{
    uint64_t manifests_left = count, tags_left = count;

    for (struct gc_tag *tag = graph->tags; tag; tag = tag->next) {
        tag->is_selected = tags_left > 0 && gc_plan_is_dangling_tag(tag);
        tags_left -= tag->is_selected;
    }
    for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next) {
        blob->is_selected = manifests_left > 0 && is_garbage_manifest(blob);
        manifests_left -= blob->is_selected;
    }
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next)
            has_changed |= is_garbage_manifest(blob) && select_related_manifests(blob);
    }
}

bool gc_plan_may_delete(const struct gc_blob *blob)
{
    return blob->is_garbage && blob->reference_count == 0 &&
           (!is_parsed_manifest(blob) || blob->is_selected);
}

void gc_plan_record_deleted(struct gc_blob *blob, struct gc_totals *deleted)
{
    add_to_totals(deleted, blob);
    adjust_reference_counts(blob, -1);
    blob->references = NULL;
    blob->content = GC_CONTENT_UNREAD;
    blob->is_stored = blob->is_manifest = blob->is_sub_manifest = blob->is_garbage = false;
    blob->is_deleted = true;
}

void gc_plan_record_tag_removed(struct gc_tag *tag)
{
    tag->target->reference_count -= tag->is_signature;
    tag->target = NULL;
    tag->is_signature = tag->is_selected = false;
}
