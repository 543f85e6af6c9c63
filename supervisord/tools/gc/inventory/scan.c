/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/inventory/scan.h"

#include <string.h>

#include "base/net/s3.h"
#include "base/strbuf.h"
#include "supervisord/tools/gc/inventory/cache.h"
#include "supervisord/tools/gc/mark.h"

/* The first byte of a digest selects the directory, so each has about the same number of blobs. */
#define BLOB_DIRECTORY_COUNT 256
#define SAMPLE_DIRECTORY     STORE_KEY_BLOBS_DIR "sha256/00/"

/* A link contains a digest, and most stores list the MD5 of an object's content as its ETag. */
static struct gc_blob *find_target_by_etag(const struct gc_tag *tag)
{
    for (const struct gc_tag_history_entry *each = tag->history; each; each = each->next)
        if (s3_is_etag_of(tag->unresolved_etag, each->link->blob->digest))
            return each->link->blob;
    return NULL;
}

static int resolve_tags(struct gc_mark_state *mark)
{
    int r = 0;

    mark->defers_tag_reads = false;
    for (struct gc_tag *tag = mark->graph.tags; tag && r == 0; tag = tag->next)
        if (tag->unresolved_etag)
            r = gc_mark_resolve_tag(mark, tag, find_target_by_etag(tag));
    return r < 0 ? r : gc_mark_run_listings(mark);
}

static int read_manifests_through_cache(struct gc_mark_state *mark)
{
    const int r = gc_inventory_cache_load(mark);

    return r < 0 ? r : gc_mark_read_manifests(mark);
}

int gc_inventory_scan_all(struct gc_mark_state *mark)
{
    mark->defers_tag_reads = true;
    int r = gc_mark_list_all(mark);
    if (r == 0)
        r = resolve_tags(mark);
    return r < 0 ? r : read_manifests_through_cache(mark);
}

/* Lists the deepest directory that contains all matches. A valid name has no wildcard and no "..". */
static int list_repositories(struct gc_mark_state *mark, const char *pattern)
{
    char name[STORE_KEY_BYTES], directory[STORE_KEY_BYTES];

    strbuf_format_message(name, sizeof(name), "%s", pattern);
    while (!store_key_is_valid_repository(name)) {
        char *slash = strrchr(name, '/');

        if (!slash)
            return gc_mark_list_directory(mark, STORE_KEY_REPOSITORIES_DIR);
        *slash = '\0';
    }
    const int r =
        strbuf_format_exact(directory, sizeof(directory), STORE_KEY_REPOSITORIES_DIR "%s/", name);
    return r < 0 ? err_set(mark->store->err, -r, "the pattern is too long")
                 : gc_mark_list_directory(mark, directory);
}

static int count_sampled_blob(void *owner, const struct store_request *request,
                              const struct store_listing_entry *entry)
{
    uint64_t *estimate = owner;

    (void)request;
    (void)entry;
    *estimate += BLOB_DIRECTORY_COUNT;
    return 0;
}

static int estimate_stored_blobs(struct store *store, uint64_t *ret_count)
{
    const struct store_handlers handlers = {.owner = ret_count, .on_entry = count_sampled_blob};

    *ret_count = 0;
    return store_run_request(store, STORE_LIST_RECURSIVE, SAMPLE_DIRECTORY, &handlers);
}

/* A manifest can add blobs that its repository does not link, at the head of the graph's list. */
static int list_each_blob_and_read_manifests(struct gc_mark_state *mark)
{
    const struct gc_blob *first_listed = NULL;
    int r = 0;

    while (r == 0 && mark->graph.blobs != first_listed) {
        for (const struct gc_blob *blob = mark->graph.blobs; blob != first_listed && r == 0;
             blob = blob->next)
            r = store_key_is_sha256(blob->digest) ? gc_mark_queue_blob_listing(mark, blob) : 0;
        first_listed = mark->graph.blobs;
        if (r == 0)
            r = gc_mark_run_listings(mark);
        if (r == 0)
            r = gc_mark_read_new_manifests(mark);
    }
    return r;
}

int gc_inventory_scan_matching(struct gc_mark_state *mark, const char *pattern)
{
    uint64_t stored_count = 0;

    mark->defers_tag_reads = true;
    mark->repository_pattern = pattern;
    mark->arena = arena_new();
    int r = mark->arena ? list_repositories(mark, pattern) : gc_graph_fail_no_memory(mark);
    if (r == 0)
        r = resolve_tags(mark);
    if (r == 0)
        r = estimate_stored_blobs(mark->store, &stored_count);
    if (r < 0)
        return r;
    if (mark->blob_count * gc_mark_get_listing_cost_in_keys(mark) <= stored_count)
        return list_each_blob_and_read_manifests(mark);
    r = gc_mark_list_directory(mark, STORE_KEY_BLOBS_DIR);
    return r < 0 ? r : read_manifests_through_cache(mark);
}
