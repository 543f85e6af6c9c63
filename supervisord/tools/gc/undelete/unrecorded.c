/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/undelete/unrecorded.h"

#include <string.h>

#include "base/strbuf.h"
#include "supervisord/tools/gc/mark.h"

#define MANIFEST_BYTES_MAX (4 * 1024 * 1024) /* Distribution rejects larger ones. */

int gc_unrecorded_add_former_link(struct gc_mark_state *mark, const char *repository,
                                  const char *directory, const struct gc_blob *blob)
{
    const int length = (int)strcspn(blob->digest, ":");
    char key[STORE_KEY_BYTES];

    /* No storage can have had a longer key. */
    if (strbuf_format_exact(key, sizeof(key), STORE_KEY_REPOSITORIES_DIR "%s/%s%.*s/%s/link",
                            repository, directory, length, blob->digest,
                            blob->digest + length + 1) < 0)
        return 0;
    const struct store_parsed_key parsed = store_key_parse(key);
    if (parsed.kind != STORE_KEY_LAYER_LINK && parsed.kind != STORE_KEY_REVISION_LINK)
        return 0;
    return gc_graph_add_link(mark, key, &parsed) ? 0 : gc_graph_fail_no_memory(mark);
}

static bool may_be_deleted_manifest(const struct gc_blob *blob)
{
    for (const struct gc_link_file *link = blob->links; link; link = link->next)
        if (link->kind == STORE_KEY_LAYER_LINK)
            return false;
    return blob->has_stored_data && blob->size_bytes <= MANIFEST_BYTES_MAX;
}

static bool is_linked_in(const struct gc_repository *repository, struct gc_blob *blob)
{
    for (const struct gc_link_file *link = gc_plan_resolve_digest_alias(blob)->links; link;
         link = link->next)
        if (link->repository == repository && link->kind != STORE_KEY_TAG_HISTORY_LINK)
            return true;
    return false;
}

/* All parts must be linked, so that no repository gets access to the layers of another. */
static bool was_deleted_from(const struct gc_repository *repository, struct gc_blob *manifest)
{
    if (is_linked_in(repository, manifest))
        return false;
    for (const struct gc_pull_dependency *part = manifest->dependencies; part; part = part->next)
        if (!is_linked_in(repository, part->blob))
            return false;
    return store_key_is_valid_name(repository->name, "latest");
}

/* That is usually the config, which fewer repositories share than a layer. The list is reversed. */
static const struct gc_blob *get_first_part(const struct gc_blob *manifest)
{
    const struct gc_pull_dependency *part = manifest->dependencies;

    while (part->next)
        part = part->next;
    return gc_plan_resolve_digest_alias(part->blob);
}

static int find_repositories(struct gc_mark_state *mark, struct gc_blob *manifest,
                             gc_unrecorded_callback *callback, void *owner)
{
    int r = 0;

    if (!manifest->has_stored_data || !manifest->dependencies)
        return 0;
    for (const struct gc_link_file *link = get_first_part(manifest)->links; link && r == 0;
         link = link->next) {
        const char *repository = link->repository->name;

        if (!was_deleted_from(link->repository, manifest))
            continue;
        r = gc_unrecorded_add_former_link(mark, repository, STORE_KEY_REVISIONS_DIR, manifest);
        if (r == 0)
            r = callback(owner, repository, manifest);
    }
    return r;
}

int gc_unrecorded_find_images(struct gc_mark_state *mark, gc_unrecorded_callback *callback,
                              void *owner)
{
    uint64_t previous_link_count = 0;

    /* With this flag, a blob is read that need not be a manifest. */
    for (struct gc_blob *blob = mark->graph.blobs; blob; blob = blob->next)
        blob->is_child_manifest |= may_be_deleted_manifest(blob);
    int r = gc_mark_read_new_manifests(mark);
    /* An index whose children are deleted too is found after them. */
    while (r == 0 && mark->link_count > previous_link_count) {
        previous_link_count = mark->link_count;
        for (struct gc_blob *blob = mark->graph.blobs; blob && r == 0; blob = blob->next)
            r = find_repositories(mark, blob, callback, owner);
    }
    return r;
}
