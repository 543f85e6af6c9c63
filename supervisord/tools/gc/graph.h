/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * graph - allocates and looks up the blobs, links, tags and repositories that the mark phase finds.
 */
#ifndef SUPERVISORD_GC_GRAPH_H
#define SUPERVISORD_GC_GRAPH_H

#include "base/arena.h"
#include "supervisord/tools/gc/plan.h"
#include "supervisord/tools/store/store.h"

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

/* What a rescan lists. Each depth includes the earlier ones. */
enum gc_rescan_depth {
    GC_RESCAN_MANIFESTS, /* New manifests, and all revision links of the watched repositories. */
    GC_RESCAN_TAGS,      /* The tags of the watched repositories. */
    GC_RESCAN_LAYERS,    /* New layer links to condemned blobs. */
};

/* State of the mark phase. To initialize it, zero it and set `store`. */
struct gc_mark_state {
    struct store *store;
    struct arena *arena;
    struct gc_blob_graph graph;
    /* Objects that block garbage collection; may contain duplicates. */
    struct gc_unsafe_object *unsafe_objects;
    void *blob_tree, *link_tree, *repository_tree, *upload_tree; /* Lookup trees for tsearch(3). */
    uint64_t blob_count, link_count, manifest_count, upload_count, unsafe_object_count;
    /* All repositories, and those that contain at least one manifest revision link. */
    uint64_t repository_count, nonempty_repository_count;
    /* Number of S3 object versions and delete markers listed below repositories/. */
    uint64_t object_version_count;
    /* Number of gc_mark_rescan() calls so far; 0 during gc_mark_scan_all(). */
    uint32_t scan_number;
    enum gc_rescan_depth depth; /* Of the last rescan. */
    /* Record each manifest's dependencies, and continue if a manifest or link cannot be read. */
    bool is_verifying;
    bool defers_tag_reads;          /* A listing only sets a tag's `unresolved_etag`. */
    const char *repository_pattern; /* Unless it is NULL, listings skip the other repositories. */
    /* Rescan with one recursive listing of repositories/, instead of directory by directory. */
    bool use_recursive_listing;
    /* Rescans must also list links whose path has a digest other than sha256. */
    bool must_list_non_sha256_links;
    bool is_root_listing_empty; /* The listing of docker/registry/v2/ was empty. */
    bool has_unlisted_link;     /* The last rescan omitted a link that exists. */
};

/* These return NULL if the graph has no such object. `digest` is "ALGORITHM:HEX". */
struct gc_blob *gc_graph_find_blob(const struct gc_mark_state *mark, const char *digest);
struct gc_link_file *gc_graph_find_link(const struct gc_mark_state *mark, const char *key);
struct gc_tag *gc_graph_find_tag(const struct gc_mark_state *mark, const char *repository,
                                 const char *name);
struct gc_upload *gc_graph_find_upload(const struct gc_mark_state *mark, const char *key,
                                       size_t length);

/* These return the existing object or create it. They return NULL if memory runs out. */
struct gc_blob *gc_graph_add_blob(struct gc_mark_state *mark, const char *digest);
/* The first `length` bytes of `key` are "repositories/NAME/". */
struct gc_repository *gc_graph_add_repository(struct gc_mark_state *mark, const char *key,
                                              size_t length);
/* The first `length` bytes of `key` are the upload's directory. */
struct gc_upload *gc_graph_add_upload(struct gc_mark_state *mark, struct gc_repository *repository,
                                      const char *key, size_t length);
/* `key` is the path of any file inside the tag's directory. */
struct gc_tag *gc_graph_add_tag(struct gc_mark_state *mark, const char *key,
                                const struct store_parsed_key *parsed);
/* A new link is attached to the blob named in its path until its content has been read. */
struct gc_link_file *gc_graph_add_link(struct gc_mark_state *mark, const char *key,
                                       const struct store_parsed_key *parsed);

/* Moves a link to `blob`, so that the link is deleted together with that blob. */
void gc_graph_attach_link(struct gc_link_file *link, struct gc_blob *blob);

/* These return 0, or -ENOMEM with a message in `store->err`. */
int gc_graph_add_reference(struct gc_mark_state *mark, struct gc_blob *from, struct gc_blob *to,
                           enum store_reference_kind kind);
int gc_graph_add_unsafe_object(struct gc_mark_state *mark, enum gc_unsafe_object_reason reason,
                               const char *key, const char *version_id);
int gc_graph_copy_read_failure(const struct gc_mark_state *mark,
                               const struct store_read_failure *failure,
                               struct store_read_failure **ret_copy);

/* Returns zeroed memory that lives as long as the graph, or NULL. */
void *gc_graph_allocate(const struct gc_mark_state *mark, size_t size_bytes);
int gc_graph_fail_no_memory(const struct gc_mark_state *mark);

/* Frees a tree of tsearch(3) whose items live in the arena. */
void gc_graph_destroy_tree(void *tree);
void gc_graph_fini(struct gc_mark_state *mark);

#endif
