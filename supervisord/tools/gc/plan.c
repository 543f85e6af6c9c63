/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/plan.h"

static bool is_parsed_manifest(const struct gc_blob *blob)
{
    return blob->content_state == GC_CONTENT_VALID_MANIFEST;
}

struct gc_blob *gc_plan_resolve_digest_alias(struct gc_blob *blob)
{
    return blob->alias_target && !is_parsed_manifest(blob) ? blob->alias_target : blob;
}

struct gc_blob_walk gc_plan_begin_walk(struct gc_blob *root)
{
    root->is_visited = true;
    root->next_reachable = NULL;
    return (struct gc_blob_walk){root, root};
}

void gc_plan_visit(struct gc_blob_walk *walk, struct gc_blob *blob)
{
    if (!blob || blob->is_visited)
        return;
    blob->is_visited = true;
    blob->next_reachable = NULL;
    walk->last->next_reachable = blob;
    walk->last = blob;
}

struct gc_blob *gc_plan_end_walk(const struct gc_blob_walk *walk)
{
    for (struct gc_blob *blob = walk->first; blob; blob = blob->next_reachable)
        blob->is_visited = false;
    return walk->first;
}

struct gc_blob *gc_plan_list_reachable_blobs(struct gc_blob *root, bool follow_signatures)
{
    struct gc_blob_walk walk = gc_plan_begin_walk(root);

    for (const struct gc_blob *blob = root; blob; blob = blob->next_reachable) {
        for (const struct gc_reference *ref = blob->references; ref; ref = ref->next)
            gc_plan_visit(&walk, ref->kind == STORE_REFERENCE_OCI_SUBJECT ? NULL : ref->blob);
        for (const struct gc_tag *tag = blob->signature_tags; tag; tag = tag->next_signature_tag)
            gc_plan_visit(&walk, follow_signatures ? tag->target : NULL);
    }
    return gc_plan_end_walk(&walk);
}

bool gc_plan_is_dangling_tag(const struct gc_tag *tag)
{
    const struct gc_blob *manifest = tag->target ? gc_plan_resolve_digest_alias(tag->target) : NULL;

    return manifest && manifest->content_state == GC_CONTENT_MISSING &&
           !manifest->has_stored_data && !manifest->is_written_during_gc &&
           !tag->is_written_during_gc;
}

bool gc_plan_is_expired_tag(const struct gc_tag *tag)
{
    const struct gc_repository *repository = tag->current_link.repository;

    return tag->is_expired && tag->target && tag->current_link.fingerprint != 0 &&
           !tag->is_written_during_gc &&
           !(repository->is_being_deleted && repository->is_written_during_gc);
}

bool gc_plan_is_leftover_link(const struct gc_link_file *link)
{
    return link->kind == STORE_KEY_TAG_CURRENT_LINK && ((const struct gc_tag *)link)->is_leftover;
}

bool gc_plan_is_removable_tag(const struct gc_tag *tag)
{
    return gc_plan_is_dangling_tag(tag) || gc_plan_is_expired_tag(tag);
}

static bool is_blob_reachable_from(struct gc_blob *from, const struct gc_blob *to,
                                   bool follow_signatures)
{
    for (const struct gc_blob *blob = gc_plan_list_reachable_blobs(from, follow_signatures); blob;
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
    return tag->signed_blob && tag->signed_blob->has_stored_data &&
           is_parsed_manifest(tag->signed_blob) && tag->target && is_parsed_manifest(tag->target) &&
           !is_blob_reachable_from(tag->target, tag->signed_blob, true) &&
           !is_blob_reachable_from(tag->signed_blob, tag->target, false);
}

/*
 * Marks the blob as one to keep. Returns true if the mark is new and must be propagated to related
 * blobs.
 */
static bool mark_blob_to_keep(struct gc_blob *blob)
{
    const bool was_marked = blob->must_keep;

    blob->must_keep = true;
    return !was_marked && (blob->references || blob->signature_tags || blob->is_manifest);
}

/*
 * Keeps an OCI referrer (such as a signature) and its subject (the signed image) together: if one
 * must be kept, marks the other to be kept too. A subject that a client has deleted is not marked.
 */
static bool keep_referrer_with_subject(struct gc_blob *referrer, struct gc_blob *subject)
{
    if (referrer->must_keep && subject->is_manifest && referrer->outlived_subject != subject)
        return mark_blob_to_keep(subject);
    return referrer->is_manifest && subject->must_keep &&
           (subject->is_manifest || is_parsed_manifest(subject)) && mark_blob_to_keep(referrer);
}

static bool propagate_keep_mark_from_blob(struct gc_blob *blob)
{
    bool has_changed = false;

    for (const struct gc_reference *ref = blob->references; ref; ref = ref->next) {
        if (ref->kind == STORE_REFERENCE_OCI_SUBJECT)
            has_changed |=
                keep_referrer_with_subject(blob, gc_plan_resolve_digest_alias(ref->blob));
        else if (blob->must_keep)
            has_changed |= mark_blob_to_keep(ref->blob);
    }
    for (const struct gc_tag *tag = blob->signature_tags; tag; tag = tag->next_signature_tag)
        has_changed |= blob->must_keep && tag->is_signature && mark_blob_to_keep(tag->target);
    return has_changed;
}

static void propagate_keep_marks(struct gc_blob *blobs)
{
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (struct gc_blob *blob = blobs; blob; blob = blob->next)
            has_changed |= propagate_keep_mark_from_blob(blob);
    }
}

bool gc_plan_is_revision_link(const struct gc_link_file *link)
{
    return link->kind == STORE_KEY_REVISION_LINK && link->fingerprint != 0;
}

int64_t gc_plan_get_history_time(const struct gc_tag *tag)
{
    for (const struct gc_tag_history_entry *each = tag->history; each; each = each->next)
        if (each->link->fingerprint != 0 && each->link->blob == tag->target)
            return each->link->written_ns;
    return 0;
}

int64_t gc_plan_get_revision_time(const struct gc_blob *manifest,
                                  const struct gc_repository *repository)
{
    for (const struct gc_link_file *link = manifest->links; link; link = link->next)
        if (gc_plan_is_revision_link(link) && link->repository == repository)
            return link->written_ns;
    return 0;
}

bool gc_plan_release_manifest(struct gc_blob *manifest, const struct gc_repository *repository)
{
    manifest = gc_plan_resolve_digest_alias(manifest);
    bool has_changed = !manifest->is_released;

    manifest->is_released = true;
    for (struct gc_link_file *link = manifest->links; link; link = link->next) {
        if (!gc_plan_is_revision_link(link) || !link->repository->allows_release ||
            (repository && link->repository != repository))
            continue;
        has_changed |= !link->is_released;
        link->is_released = true;
    }
    return has_changed;
}

static bool is_released_link(const struct gc_link_file *link)
{
    return link->is_released || link->repository->is_being_deleted;
}

bool gc_plan_is_released_everywhere(const struct gc_blob *blob)
{
    if (!blob->is_released)
        return false;
    for (const struct gc_link_file *link = blob->links; link; link = link->next)
        if (gc_plan_is_revision_link(link) && !is_released_link(link))
            return false;
    return true;
}

static bool has_released_subject(const struct gc_blob *blob)
{
    for (const struct gc_reference *ref = blob->references; ref; ref = ref->next)
        if (ref->kind == STORE_REFERENCE_OCI_SUBJECT &&
            gc_plan_is_released_everywhere(gc_plan_resolve_digest_alias(ref->blob)))
            return true;
    return false;
}

/* A client that adds a referrer writes a new index of all referrers, and leaves the old one behind. */
static bool lists_only_released_referrers(const struct gc_blob *blob)
{
    for (const struct gc_reference *ref = blob->references; ref; ref = ref->next)
        if (ref->kind == STORE_REFERENCE_BLOB || ref->kind == STORE_REFERENCE_OCI_SUBJECT ||
            !has_released_subject(ref->blob))
            return false;
    return blob->references != NULL;
}

/* Releases the children of an index in the repositories that have the index. */
static bool release_children(const struct gc_blob *index)
{
    bool has_changed = false;

    for (const struct gc_reference *ref = index->references; ref; ref = ref->next) {
        if (ref->kind == STORE_REFERENCE_BLOB || ref->kind == STORE_REFERENCE_OCI_SUBJECT)
            continue;
        for (const struct gc_link_file *link = index->links; link; link = link->next)
            has_changed |= gc_plan_is_revision_link(link) &&
                           gc_plan_release_manifest(ref->blob, link->repository);
    }
    return has_changed;
}

/* Releases the signature, and the earlier ones that it has replaced. */
static bool release_signatures(const struct gc_tag *tag)
{
    bool has_changed = gc_plan_release_manifest(tag->target, tag->current_link.repository);

    for (const struct gc_tag_history_entry *entry = tag->history; entry; entry = entry->next)
        has_changed |= gc_plan_release_manifest(entry->link->blob, tag->current_link.repository);
    return has_changed;
}

/* Releases the children, signatures and referrers of a manifest that no repository wants. */
static bool propagate_release_from_blob(struct gc_blob *blob)
{
    bool has_changed = (has_released_subject(blob) || lists_only_released_referrers(blob)) &&
                       gc_plan_release_manifest(blob, NULL);

    if (!gc_plan_is_released_everywhere(blob))
        return has_changed;
    has_changed |= release_children(blob);
    for (const struct gc_tag *tag = blob->signature_tags; tag; tag = tag->next_signature_tag)
        has_changed |= tag->is_signature && release_signatures(tag);
    return has_changed;
}

static void propagate_releases(struct gc_blob *blobs)
{
    for (bool has_changed = true; has_changed;) {
        has_changed = false;
        for (struct gc_blob *blob = blobs; blob; blob = blob->next)
            has_changed |= propagate_release_from_blob(blob);
    }
}

static bool is_untagged_for(const struct gc_blob *blob, int64_t duration_ns, int64_t now_ns)
{
    return duration_ns > 0 && blob->untagged_since_ns > 0 &&
           now_ns - blob->untagged_since_ns >= duration_ns;
}

/* Returns true if one of the repositories that have the manifest keeps it without a tag. */
static bool is_wanted_untagged(const struct gc_blob *blob, const struct settings_gc *settings,
                               int64_t now_ns)
{
    bool has_link = false;

    for (const struct gc_link_file *link = blob->links; link; link = link->next) {
        const int64_t by_rule_ns = link->repository->untagged_retention_ns;

        has_link |= gc_plan_is_revision_link(link);
        if (gc_plan_is_revision_link(link) && !is_released_link(link) &&
            !is_untagged_for(blob, by_rule_ns > 0 ? by_rule_ns : settings->untagged_retention_ns,
                             now_ns))
            return true;
    }
    return !has_link && !blob->is_released &&
           !is_untagged_for(blob, settings->untagged_retention_ns, now_ns);
}

static bool is_in_grace_period(const struct gc_blob *blob, const struct settings_gc *settings,
                               int64_t now_ns)
{
    return blob->is_written_during_gc || now_ns - blob->written_ns < settings->min_blob_age_ns;
}

/*
 * Returns true if this manifest must be kept even without a tag, together with everything that it
 * references.
 */
static bool is_gc_root(const struct gc_blob *blob, const struct settings_gc *settings,
                       int64_t now_ns)
{
    if (blob->is_pinned)
        return true;
    if (!blob->is_manifest && !is_parsed_manifest(blob))
        return false;
    if (!is_parsed_manifest(blob) || !blob->has_stored_data ||
        is_in_grace_period(blob, settings, now_ns))
        return true;
    return blob->is_manifest && is_wanted_untagged(blob, settings, now_ns);
}

static void add_to_totals(struct gc_blob_totals *totals, const struct gc_blob *blob)
{
    totals->blobs++;
    totals->bytes += blob->size_bytes;
    totals->manifests += blob->is_manifest;
}

static bool is_young_tag(const struct gc_tag *tag, const struct settings_gc *settings,
                         int64_t now_ns)
{
    return tag->is_written_during_gc || now_ns - tag->written_ns < settings->min_blob_age_ns;
}

/* Whether the operator has requested or confirmed each release, and the referrer is elsewhere. */
static bool may_outlive(const struct gc_blob *referrer, const struct gc_blob *subject)
{
    for (const struct gc_link_file *link = subject->links; link; link = link->next) {
        const struct gc_repository *repository = link->repository;
        const bool is_unconfirmed = repository->rules_hash != 0 && !repository->has_confirmed_rules;

        if (gc_plan_is_revision_link(link) &&
            (is_unconfirmed || gc_plan_get_revision_time(referrer, repository) != 0))
            return false;
    }
    return !referrer->is_pinned && !referrer->is_written_during_gc;
}

/* Keeps the signature without its image, even if the signature is a referrer, as with cosign 3. */
static void detach_signature(struct gc_tag *tag)
{
    tag->is_signature = false;
    for (struct gc_blob *each = gc_plan_list_reachable_blobs(tag->target, false); each;
         each = each->next_reachable)
        if (may_outlive(each, tag->signed_blob))
            each->outlived_subject = tag->signed_blob;
}

/*
 * Sets `is_signature`, and releases what belongs to a released manifest. A repository without a
 * retention rule keeps its signature of a released image, so that tag counts as an ordinary one.
 */
static void classify_tags(const struct gc_blob_graph *graph, const struct settings_gc *settings,
                          int64_t now_ns)
{
    for (struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        tag->is_signature = is_signature(tag) && !tag->current_link.is_pinned &&
                            !(graph->is_preview && gc_plan_is_expired_tag(tag));
    propagate_releases(graph->blobs);
    for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next)
        blob->outlived_subject = NULL;
    for (struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        if (tag->is_signature && !tag->current_link.repository->allows_release &&
            gc_plan_is_released_everywhere(tag->signed_blob) &&
            !is_young_tag(tag, settings, now_ns))
            detach_signature(tag);
}

static void mark_tagged_blobs_to_keep(const struct gc_blob_graph *graph)
{
    for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next)
        blob->must_keep = blob->was_tagged_during_gc;
    for (struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        if (tag->target && !tag->is_signature &&
            !(graph->is_preview && gc_plan_is_expired_tag(tag)))
            tag->target->must_keep = true;
    propagate_keep_marks(graph->blobs);
}

void gc_plan_find_garbage(const struct gc_blob_graph *graph, const struct settings_gc *settings,
                          int64_t now_ns, struct gc_report *report)
{
    classify_tags(graph, settings, now_ns);
    mark_tagged_blobs_to_keep(graph);
    for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next) {
        blob->is_kept_by_tag = blob->must_keep;
        blob->is_untagged = blob->is_manifest && !blob->must_keep;
        blob->must_keep |= is_gc_root(blob, settings, now_ns);
    }
    for (const struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        if (tag->is_signature && is_young_tag(tag, settings, now_ns))
            tag->signed_blob->must_keep = true;
    propagate_keep_marks(graph->blobs);
    report->stored = report->garbage = report->deleted;
    report->blobs_in_grace_period = report->untagged_manifests = 0;
    for (struct gc_blob *blob = graph->blobs; blob; blob = blob->next) {
        const bool is_unused = blob->has_stored_data && !blob->must_keep;

        blob->is_garbage = is_unused && !is_in_grace_period(blob, settings, now_ns);
        if (blob->has_stored_data)
            add_to_totals(&report->stored, blob);
        if (blob->is_garbage)
            add_to_totals(&report->garbage, blob);
        report->blobs_in_grace_period += is_unused && !blob->is_garbage;
        /*
         * Do not count a manifest that was pushed during this gc run, because its tag may not have
         * been listed.
         */
        report->untagged_manifests +=
            blob->is_untagged && blob->must_keep && !blob->is_written_during_gc;
    }
}

static void set_has_parent(const struct gc_link_file *parent, struct gc_blob *manifest)
{
    for (struct gc_link_file *link = gc_plan_resolve_digest_alias(manifest)->links; link;
         link = link->next)
        link->has_parent |= parent->fingerprint != 0 && link->repository == parent->repository;
}

static void set_parents_of_children(const struct gc_link_file *link)
{
    for (const struct gc_reference *ref = link->blob->references; ref; ref = ref->next)
        if (link->kind == STORE_KEY_REVISION_LINK && ref->kind == STORE_REFERENCE_CHILD_MANIFEST)
            set_has_parent(link, ref->blob);
}

void gc_plan_find_parents(const struct gc_blob_graph *graph)
{
    for (const struct gc_blob *blob = graph->blobs; blob; blob = blob->next)
        for (struct gc_link_file *link = blob->links; link; link = link->next)
            link->has_parent = false;
    for (const struct gc_tag *tag = graph->tags; tag; tag = tag->next)
        if (tag->target)
            set_has_parent(&tag->current_link, tag->target);
    for (const struct gc_blob *blob = graph->blobs; blob; blob = blob->next)
        for (const struct gc_link_file *link = blob->links; link; link = link->next)
            set_parents_of_children(link);
}

bool gc_plan_has_link(const struct gc_blob *blob)
{
    for (const struct gc_link_file *link = blob->links; link; link = link->next)
        if (link->fingerprint != 0)
            return true;
    return false;
}

void gc_plan_record_blob_deleted(struct gc_blob *blob, struct gc_blob_totals *deleted)
{
    add_to_totals(deleted, blob);
    blob->references = NULL;
    blob->content_state = GC_CONTENT_UNREAD;
    blob->has_stored_data = blob->is_manifest = blob->is_child_manifest = blob->is_garbage = false;
    blob->is_released = false;
    blob->is_deleted = true;
}

void gc_plan_record_tag_removed(struct gc_tag *tag)
{
    tag->target = NULL;
    tag->is_signature = tag->is_leftover = tag->is_expired = false;
}
