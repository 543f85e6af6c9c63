/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/broken.h"

#include <string.h>

#include "supervisord/tools/gc/channel.h"
#include "supervisord/tools/gc/problem.h"

static bool is_linked_in(const struct gc_repository *repository, struct gc_blob *blob)
{
    for (const struct gc_link_file *link = gc_plan_resolve_digest_alias(blob)->links; link;
         link = link->next)
        if (link->repository == repository && link->fingerprint != 0 &&
            link->kind != STORE_KEY_TAG_HISTORY_LINK)
            return true;
    return false;
}

/* A child that was pushed only to another repository has no links to its parts here. */
bool gc_broken_is_deleted_child(const struct gc_repository *repository, struct gc_blob *child)
{
    if (child->content_state != GC_CONTENT_VALID_MANIFEST || !child->has_stored_data ||
        !store_key_is_sha256(child->digest) || is_linked_in(repository, child))
        return false;
    for (const struct gc_reference *ref = child->references; ref; ref = ref->next)
        if (ref->kind != STORE_REFERENCE_OCI_SUBJECT && ref->blob->has_stored_data &&
            !is_linked_in(repository, ref->blob))
            return false;
    return true;
}

/* Skips an index of referrers, because clients withdraw a signature by deleting it. */
static struct gc_blob *list_children(const struct gc_tag *tag)
{
    if (!tag->target || tag->signed_blob || tag->is_leftover || gc_plan_is_expired_tag(tag))
        return NULL;
    struct gc_blob_walk walk = gc_plan_begin_walk(tag->target);

    for (const struct gc_blob *each = tag->target; each; each = each->next_reachable)
        for (const struct gc_reference *ref = each->references; ref; ref = ref->next)
            gc_plan_visit(&walk, ref->kind == STORE_REFERENCE_CHILD_MANIFEST ? ref->blob : NULL);
    return gc_plan_end_walk(&walk)->next_reachable;
}

bool gc_broken_is_suspect(const struct gc_tag *tag)
{
    for (struct gc_blob *child = list_children(tag); child; child = child->next_reachable)
        if (gc_broken_is_deleted_child(tag->current_link.repository, child))
            return true;
    return false;
}

static int parse_link(void *digest, const char *bytes, size_t length)
{
    (void)store_key_parse_digest(bytes, length, digest);
    return 0;
}

/* Returns 1 if the storage has this link to the blob now, 0 if not, or a negative errno. */
static int read_link(struct store *store, const char *key, const struct gc_blob *blob)
{
    char digest[STORE_KEY_DIGEST_BYTES] = "";
    const int r = store_read_file(store, key, parse_link, digest);

    return r < 0 ? r : strcmp(digest, blob->digest) == 0;
}

static int read_revision_link(struct store *store, const struct gc_repository *repository,
                              const struct gc_blob *manifest)
{
    char key[STORE_KEY_BYTES];

    if (strbuf_format_exact(key, sizeof(key), "%s" STORE_KEY_REVISIONS_DIR "sha256/%s/link",
                            repository->prefix,
                            manifest->digest + strlen(STORE_KEY_SHA256_PREFIX)) < 0)
        return 0;
    return read_link(store, key, manifest);
}

static int send_problem(struct gc_run *gc_run, const struct gc_tag *tag,
                        const struct gc_blob *deleted, const struct gc_blob *to_restore)
{
    struct gc_storage_problem problem;

    gc_problem_init_from_key(tag->current_link.key, &problem);
    GC_PROBLEM_FORMAT(problem.description,
                      "pulls can fail, because a client has deleted the manifest %s of this index",
                      deleted->digest);
    GC_PROBLEM_FORMAT(problem.remedy, GC_MESSAGE_UNDELETE_REMEDY "%s@%s", problem.repository,
                      to_restore->digest);
    gc_run->report->damaged_tag_count++;
    return gc_channel_send_problem(gc_run, &problem);
}

/* The links are read again, because clients or this job may have changed them since the scan. */
static int check_tag(struct gc_run *gc_run, const struct gc_tag *tag)
{
    const struct gc_repository *repository = tag->current_link.repository;
    const struct gc_blob *deleted = NULL;
    size_t deleted_count = 0;
    bool has_unpushed_child = false;

    for (struct gc_blob *child = list_children(tag); child; child = child->next_reachable) {
        if (!gc_broken_is_deleted_child(repository, child)) {
            has_unpushed_child |= !is_linked_in(repository, child);
            continue;
        }
        const int r = read_revision_link(gc_run->store, repository, child);
        if (r < 0)
            return r;
        if (r == 0) {
            deleted = child;
            deleted_count++;
        }
    }
    if (!deleted)
        return 0;
    const int r = read_link(gc_run->store, tag->current_link.key, tag->target);
    if (r <= 0)
        return r;
    /* Restoring the index restores all its children, and fails if one was never pushed. */
    return send_problem(gc_run, tag, deleted,
                        deleted_count > 1 && !has_unpushed_child ? tag->target : deleted);
}

int gc_broken_report_tags(struct gc_run *gc_run)
{
    int r = 0;

    for (const struct gc_tag *tag = gc_run->mark.graph.tags; tag && r == 0; tag = tag->next)
        r = check_tag(gc_run, tag);
    return r;
}
