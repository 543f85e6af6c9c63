/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mark - the mark phase of garbage collection: builds an in-memory graph of the blobs, manifests
 * and tags in the storage.
 *
 * gc_mark_scan_all() lists everything once. Each later rescan, gc_mark_rescan(), finds only what
 * has changed. The graph only grows: a manifest or tag that was seen once counts until the gc run
 * ends, even if a client deletes it or a later listing lacks it. Manifests are content-addressed,
 * so each is read once. Objects that make deletion unsafe are only recorded here;
 * gc_problem_report_all() reports them. Functions return 0, or a negative errno with a message in
 * `store->err`.
 */
#ifndef SUPERVISORD_GC_MARK_H
#define SUPERVISORD_GC_MARK_H

#include "base/arena.h"
#include "supervisord/gc/plan.h"
#include "supervisord/gc/store.h"

enum gc_unsafe_object_reason {
    /*
     * An object whose key equals a directory's path. MinIO may then omit the directory's content
     * from listings.
     */
    GC_UNSAFE_OBJECT_HIDES_DIRECTORY,
    GC_UNSAFE_OBJECT_INVALID_LINK, /* A link file that does not contain a valid digest. */
    GC_UNSAFE_OBJECT_SPECIAL_FILE, /* A symbolic link or another special file. */
};

struct gc_unsafe_object {
    struct gc_unsafe_object *next;
    enum gc_unsafe_object_reason reason;
    const char *key;        /* Object key; "" means the root directory docker/registry/v2. */
    const char *version_id; /* S3 version ID; "" if unknown. */
};

/* State of the mark phase. To initialize it, zero it and set `store`. */
struct gc_mark_state {
    struct gc_store *store;
    struct arena *arena;
    struct gc_blob_graph graph;
    /* Objects that block garbage collection; may contain duplicates. */
    struct gc_unsafe_object *unsafe_objects;
    void *blob_tree, *link_tree, *repository_tree; /* Lookup trees for tsearch(3). */
    uint64_t blob_count, link_count, manifest_count, unsafe_object_count;
    /* All repositories, and those that contain at least one manifest revision link. */
    uint64_t repository_count, nonempty_repository_count;
    /* Number of S3 object versions and delete markers listed below repositories/. */
    uint64_t object_version_count;
    /* Number of gc_mark_rescan() calls so far; 0 during gc_mark_scan_all(). */
    uint32_t scan_number;
    bool is_registry_paused;
    /*
     * This is the first gc_mark_rescan() call since the registries were paused. The deletions are
     * based on this scan. A second scan in the same pause only checks that nothing writes to the
     * storage.
     */
    bool is_first_scan_of_pause;
    /* Rescan with one recursive listing of repositories/, instead of directory by directory. */
    bool use_recursive_listing;
    /* Rescans must also list links whose path has a digest other than sha256. */
    bool must_list_non_sha256_links;
    bool is_root_listing_empty; /* The listing of docker/registry/v2/ was empty. */
    /*
     * Key and write time of the most recently written link that the last rescan found to be new or
     * changed.
     */
    const char *newest_link_key;
    int64_t newest_link_written_ns;
};

/* Lists the whole storage, and reads all tags and manifests. Clients may push meanwhile. */
int gc_mark_scan_all(struct gc_mark_state *mark);

/*
 * Rescans the storage for manifests that were pushed since the last call, and reads them. Also
 * rereads the tags of repositories that contain garbage manifests.
 *
 * If `is_paused`, no registry is writing, so every listed object must be readable. Listing all tags
 * would make the pause too long. Only the tags to be removed and the revision links of the
 * manifests to be deleted are then checked. This suffices because the registry rewrites a
 * manifest's revision link whenever it tags the manifest.
 */
int gc_mark_rescan(struct gc_mark_state *mark, bool is_registry_paused);

/*
 * Lists the blobs that this gc run deleted and that a new manifest references, to find out whether
 * a client has uploaded them again.
 */
int gc_mark_recheck_deleted_blobs(struct gc_mark_state *mark);

/* Returns the blob with this digest ("ALGORITHM:HEX"), or NULL. */
struct gc_blob *gc_mark_find_blob(const struct gc_mark_state *mark, const char *digest);

void gc_mark_fini(struct gc_mark_state *mark);

#endif
