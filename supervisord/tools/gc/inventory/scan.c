/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/gc/inventory/scan.h"

#include <errno.h>
#include <string.h>

#include "base/net/s3.h"
#include "base/strbuf.h"
#include "supervisord/tools/gc/inventory/cache.h"
#include "supervisord/tools/gc/mark.h"

/* The first byte of a digest selects the directory, so each has about the same number of blobs. */
#define BLOB_DIRECTORY_COUNT 256
#define SAMPLE_DIRECTORY     STORE_KEY_BLOBS_DIR "sha256/00/"
/* In a large store, the sample costs more than one listing for each of this many blobs. */
#define FEW_BLOBS_MAX 64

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

static int list_directory(struct gc_mark_state *mark, const char *directory)
{
    const int r = gc_mark_queue_directory_listing(mark, directory);

    return r < 0 ? r : gc_mark_run_listings(mark);
}

struct subdirectory {
    struct subdirectory *next;
    const char *key;
};

/* The entries of a directory whose keys begin with `prefix`. */
struct selection {
    struct gc_mark_state *mark;
    const char *prefix;
    struct subdirectory *matches;
    uint64_t match_count, other_count;
    bool has_matching_file; /* Only a recursive listing of its directory reports such a file. */
};

static int select_entry(void *owner, const struct store_request *request,
                        const struct store_listing_entry *entry)
{
    struct selection *selection = owner;
    struct arena *arena = selection->mark->arena;

    (void)request;
    if (!string_has_prefix(entry->key, selection->prefix)) {
        selection->other_count++;
        return 0;
    }
    struct subdirectory *match = arena_allocate(arena, 1, sizeof(*match));
    const char *key = arena_strdup(arena, entry->key);
    if (!match || !key)
        return gc_graph_fail_no_memory(selection->mark);
    *match = (struct subdirectory){.next = selection->matches, .key = key};
    selection->matches = match;
    selection->match_count++;
    selection->has_matching_file |= key[strlen(key) - 1] != '/';
    return 0;
}

/* Lists the subdirectories that begin with `prefix`. If most do, one listing of all is cheaper. */
static int list_subdirectories(struct gc_mark_state *mark, const char *directory,
                               const char *prefix)
{
    struct selection selection = {.mark = mark, .prefix = prefix};
    const struct store_handlers handlers = {.owner = &selection, .on_entry = select_entry};
    int r = store_run_request(mark->store, STORE_LIST_ONE_LEVEL, directory, &handlers);

    if (r < 0)
        return r;
    if (selection.has_matching_file || selection.match_count > selection.other_count)
        return list_directory(mark, directory);
    for (const struct subdirectory *each = selection.matches; each && r == 0; each = each->next)
        r = gc_mark_queue_directory_listing(mark, each->key);
    return r < 0 ? r : gc_mark_run_listings(mark);
}

/* Shortens `directory` to its deepest ancestor with a valid name, which has no wildcard or "..". */
static void cut_to_valid_directory(char *directory)
{
    char *name = directory + strlen(STORE_KEY_REPOSITORIES_DIR);

    for (char *slash = strrchr(name, '/'); slash; slash = strrchr(name, '/')) {
        *slash = '\0';
        if (store_key_is_valid_repository(name)) {
            slash[0] = '/';
            slash[1] = '\0';
            return;
        }
    }
    name[0] = '\0';
}

/* Lists the repositories whose names begin with the text before the pattern's first wildcard. */
static int list_repositories(struct gc_mark_state *mark, const char *pattern)
{
    char prefix[STORE_KEY_BYTES], directory[STORE_KEY_BYTES];
    const size_t literal_length = strcspn(pattern, "*?[\\");

    if (strbuf_format_exact(prefix, sizeof(prefix), STORE_KEY_REPOSITORIES_DIR "%.*s%s",
                            (int)literal_length, pattern,
                            pattern[literal_length] == '\0' ? "/" : "") < 0)
        return err_set(mark->store->err, ENAMETOOLONG, "the pattern is too long");
    memcpy(directory, prefix, sizeof(directory));
    cut_to_valid_directory(directory);
    return strcmp(directory, prefix) == 0 ? list_directory(mark, directory)
                                          : list_subdirectories(mark, directory, prefix);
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
    if (r < 0)
        return r;
    if (mark->blob_count <= FEW_BLOBS_MAX)
        return list_each_blob_and_read_manifests(mark);
    r = estimate_stored_blobs(mark->store, &stored_count);
    if (r < 0)
        return r;
    if (mark->blob_count * gc_mark_get_listing_cost_in_keys(mark) <= stored_count)
        return list_each_blob_and_read_manifests(mark);
    r = list_directory(mark, STORE_KEY_BLOBS_DIR);
    return r < 0 ? r : read_manifests_through_cache(mark);
}
