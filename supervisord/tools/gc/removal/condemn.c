/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/removal/condemn.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "supervisord/tools/gc/cleanup.h"
#include "supervisord/tools/gc/retention/rules.h"

#define WITNESS_ROUND 0
#define LINK_ROUND    1
/* Indexes that are nested more deeply share a round. Clients create at most two levels. */
#define INDEX_DEPTH_MAX 3

static int condemn_link(struct gc_run *gc_run, struct gc_journal *journal,
                        struct gc_link_file *link, unsigned round, const char *reason)
{
    struct gc_blob *blob = link->blob ? link->blob : ((struct gc_tag *)link)->target;

    if (link->fingerprint == 0 || link->entry || !blob)
        return 0;
    const int r = gc_journal_append(&gc_run->mark, journal,
                                    &(struct gc_entry){.key = link->key,
                                                       .digest = blob->digest,
                                                       .text = reason,
                                                       .stamp = link->fingerprint,
                                                       .round = (uint8_t)round,
                                                       .repository = link->repository,
                                                       .link = link,
                                                       .blob = blob});
    link->entry = r == 0 ? journal->last_entry : NULL;
    return r;
}

static const char *explain_tag(const struct gc_run *gc_run, const struct gc_tag *tag)
{
    char reason[sizeof(((struct gc_removal *)0)->reason)];

    if (tag->current_link.repository->is_being_deleted)
        return "the tag's repository is deleted";
    if (gc_plan_is_dangling_tag(tag) || gc_run->job->task == GC_TASK_VERIFY)
        return "the tag's manifest is lost";
    if (tag->is_leftover)
        return "deleted by a client";
    if (tag->is_signature)
        return "the tag is a signature, and the signed image is deleted";
    if (gc_run->job->repository_to_delete[0] != '\0')
        return "deleted on request";
    gc_rules_explain(&gc_run->job->settings, tag->entry, reason, sizeof(reason));
    return arena_strdup(gc_run->mark.arena, reason);
}

int gc_condemn_tag(struct gc_run *gc_run, struct gc_journal *journal, struct gc_tag *tag)
{
    const char *reason = explain_tag(gc_run, tag);
    int r = reason ? condemn_link(gc_run, journal, &tag->current_link, LINK_ROUND, reason)
                   : gc_graph_fail_no_memory(&gc_run->mark);

    for (const struct gc_tag_history_entry *each = tag->history; each && r == 0; each = each->next)
        r = condemn_link(gc_run, journal, each->link, WITNESS_ROUND, "");
    return r;
}

static unsigned get_index_depth(struct gc_blob *manifest, unsigned depth_max)
{
    unsigned depth = 0;

    for (const struct gc_reference *ref = gc_plan_resolve_digest_alias(manifest)->references;
         ref && depth < depth_max; ref = ref->next) {
        if (ref->kind != STORE_REFERENCE_CHILD_MANIFEST)
            continue;
        const unsigned child_depth = get_index_depth(ref->blob, depth_max - 1);
        depth = MAX(depth, child_depth + 1);
    }
    return depth;
}

static unsigned get_round(const struct gc_link_file *link)
{
    if (link->kind == STORE_KEY_TAG_HISTORY_LINK)
        return WITNESS_ROUND;
    if (link->kind == STORE_KEY_LAYER_LINK)
        return link->repository->is_being_deleted ? WITNESS_ROUND : LINK_ROUND;
    return link->blob->is_garbage ? LINK_ROUND
                                  : LINK_ROUND + get_index_depth(link->blob, INDEX_DEPTH_MAX);
}

/* An image without a tag is reported by its digest, and its children are not. */
static int condemn_blob_link(struct gc_run *gc_run, struct gc_journal *journal,
                             struct gc_link_file *link)
{
    const char *reason = "";

    if (link->kind == STORE_KEY_REVISION_LINK && !link->has_parent)
        reason = link->blob->content_state == GC_CONTENT_VALID_MANIFEST ? "the manifest has no tag"
                                                                        : "the manifest is lost";
    return condemn_link(gc_run, journal, link, get_round(link), reason);
}

/* The entry of the absent data makes it the witness of the links and tags. */
int gc_condemn_lost_manifest(struct gc_run *gc_run, struct gc_journal *journal,
                             struct gc_blob *manifest)
{
    if (manifest->data_entry || !store_key_is_sha256(manifest->digest))
        return 0;
    int r = gc_journal_append_data(&gc_run->mark, journal, manifest, GC_ENTRY_NO_ROUND);
    manifest->data_entry = r == 0 ? journal->last_entry : NULL;
    for (struct gc_link_file *link = manifest->links; link && r == 0; link = link->next)
        if (link->kind == STORE_KEY_REVISION_LINK && !manifest->is_child_manifest)
            r = condemn_blob_link(gc_run, journal, link);
    return r;
}

/* Other data than a manifest's stays for now. Its entry starts the undo period. */
static int condemn_blob(struct gc_run *gc_run, struct gc_journal *journal, struct gc_blob *blob)
{
    int r = 0;

    if (blob->is_manifest || !blob->is_recorded || gc_plan_has_link(blob))
        r = gc_journal_append_data(&gc_run->mark, journal, blob,
                                   blob->is_manifest ? WITNESS_ROUND : GC_ENTRY_NO_ROUND);
    for (struct gc_link_file *link = blob->links; link && r == 0; link = link->next)
        r = condemn_blob_link(gc_run, journal, link);
    return r;
}

static int condemn_repository(struct gc_run *gc_run, struct gc_journal *journal,
                              struct gc_repository *repository)
{
    char key[STORE_KEY_BYTES + sizeof(STORE_KEY_LAYERS_DIR)];
    int r = 0;

    for (struct gc_link_file *link = repository->links; link && r == 0;
         link = link->next_in_repository)
        if (link->kind != STORE_KEY_TAG_CURRENT_LINK)
            r = condemn_blob_link(gc_run, journal, link);
    snprintf(key, sizeof(key), "%s" STORE_KEY_LAYERS_DIR, repository->prefix);
    const struct gc_entry entry = {
        .key = arena_strdup(gc_run->mark.arena, key),
        .digest = "",
        .text = repository->is_being_deleted ? "deleted on request" : "the repository is empty",
        .stamp = repository->is_being_deleted ? GC_ENTRY_STAMP_REQUESTED : 0,
        .round = GC_ENTRY_NO_ROUND,
        .repository = repository};
    return r < 0 ? r : gc_journal_append(&gc_run->mark, journal, &entry);
}

/* Once the last repository is gone, a blob that no record names suggests an incomplete listing. */
static int record_young_unlinked_blobs(struct gc_run *gc_run, struct gc_journal *journal)
{
    int r = 0;

    for (struct gc_blob *blob = gc_run->mark.graph.blobs; blob && r == 0; blob = blob->next)
        if (blob->has_stored_data && !blob->must_keep && !blob->is_garbage &&
            !gc_plan_has_link(blob))
            r = gc_journal_append_data(&gc_run->mark, journal, blob, GC_ENTRY_NO_ROUND);
    return r;
}

static int store_manifest(void *owner, const struct store_request *request, const char *bytes,
                          size_t length)
{
    const struct gc_mark_state *mark = owner;
    struct gc_entry *entry = request->context;
    char hex[DIGEST_TEXT_BYTES] = "";

    if (bytes && length <= GC_JOURNAL_TEXT_BYTES_MAX && !memchr(bytes, '\0', length))
        digest_compute(bytes, length, hex);
    /* A manifest that could not be restored stays. */
    entry->is_revived = strcmp(hex, entry->digest + strlen(STORE_KEY_SHA256_PREFIX)) != 0;
    if (entry->is_revived || !bytes)
        return 0;
    char *text = gc_graph_allocate(mark, length + 1);
    if (!text)
        return gc_graph_fail_no_memory(mark);
    entry->text = memcpy(text, bytes, length);
    return 0;
}

static int read_manifests(struct gc_mark_state *mark, const struct gc_journal *journal)
{
    const struct store_handlers handlers = {.owner = mark, .on_read = store_manifest};
    int r = 0;

    for (struct gc_entry *entry = journal->entries; entry && r == 0; entry = entry->next)
        if (entry->kind == STORE_KEY_BLOB_DATA && entry->round != GC_ENTRY_NO_ROUND)
            r = store_enqueue(mark->store, STORE_READ, entry, "%s", entry->key);
    return r < 0 ? r : store_run_requests(mark->store, &handlers);
}

int gc_condemn_garbage(struct gc_run *gc_run, struct gc_journal *journal)
{
    const struct gc_blob_graph *graph = &gc_run->mark.graph;
    int r = 0;

    gc_plan_find_parents(graph);
    for (struct gc_tag *tag = graph->tags; tag && r == 0; tag = tag->next) {
        if (gc_plan_is_removable_tag(tag) || (tag->is_signature && tag->signed_blob->is_garbage))
            r = gc_condemn_tag(gc_run, journal, tag);
        if (r == 0 && gc_plan_is_dangling_tag(tag))
            r = gc_condemn_lost_manifest(gc_run, journal,
                                         gc_plan_resolve_digest_alias(tag->target));
    }
    for (struct gc_blob *blob = graph->blobs; blob && r == 0; blob = blob->next)
        if (blob->is_garbage)
            r = condemn_blob(gc_run, journal, blob);
    for (struct gc_repository *each = graph->repositories; each && r == 0; each = each->next)
        if (gc_cleanup_is_removable(gc_run, each))
            r = condemn_repository(gc_run, journal, each);
    if (r == 0 && journal->entries && journal->last_entry->kind == STORE_KEY_OTHER)
        r = record_young_unlinked_blobs(gc_run, journal);
    return r < 0 || gc_run->job->dry_run ? r : read_manifests(&gc_run->mark, journal);
}
