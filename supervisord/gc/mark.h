/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mark - builds the graph of a store's blobs, manifests and tags in memory.
 *
 * The graph only grows: a manifest or tag that was seen once counts until the gc run ends, even if a
 * client deletes it or a later listing lacks it. Manifests are content-addressed, so each is read
 * once. Objects that block garbage collection are recorded for gc_offender and are no error here.
 * Functions return 0, or a negative errno with a message in the store's `err`.
 */
#ifndef SUPERVISORD_GC_MARK_H
#define SUPERVISORD_GC_MARK_H

#include "base/arena.h"
#include "supervisord/gc/plan.h"
#include "supervisord/gc/store.h"

enum gc_bad_key_reason {
    GC_BAD_KEY_HIDES_DIRECTORY, /* named like a directory, whose content listings may therefore omit */
    GC_BAD_KEY_NO_DIGEST,       /* a link with invalid content */
    GC_BAD_KEY_SPECIAL_FILE,    /* a symbolic link or another special file */
};

struct gc_bad_key {
    struct gc_bad_key *next;
    enum gc_bad_key_reason reason;
    const char *key;        /* empty: docker/registry/v2 itself */
    const char *version_id; /* empty: unknown */
};

/* Initialise with zeros and `store`. */
struct gc_mark {
    struct gc_store *store;
    struct arena *arena;
    struct gc_graph graph;
    struct gc_bad_key *bad_keys;                   /* may contain duplicates */
    void *blob_tree, *link_tree, *repository_tree; /* tsearch(3) */
    uint64_t blob_count, link_count, manifest_count, bad_key_count;
    uint64_t repository_count, live_repository_count; /* the latter have revision links */
    uint64_t version_count; /* listed versions and delete markers in repositories */
    uint32_t update_number; /* the number of the current update; 0 during gc_mark_all() */
    bool is_paused;
    bool
        is_first_of_pause; /* the update that deleting relies on; a second one only finds writers */
    bool lists_flat;       /* updates list all keys of all repositories instead of walking them */
    bool must_list_aliases;     /* updates also list the links that are not named by sha256 */
    bool is_root_listing_empty; /* the listing of docker/registry/v2/ was empty */
    /* The most recently written of the links that the last update found to be new. */
    const char *newest_link_key;
    int64_t newest_link_ns;
};

/* Lists everything, and reads all tags and manifests. Clients may write meanwhile. */
int gc_mark_all(struct gc_mark *mark);

/*
 * Finds and reads the manifests that were pushed since the last call, and the tags of repositories
 * in which the plan has garbage manifests.
 *
 * `is_paused`: no registry writes, so everything that is listed must be readable. Listing all tags
 * would take too long then. The registry rewrites a manifest's revision link whenever it tags that
 * manifest, so only the revision links of chosen manifests and the tags to be removed are listed.
 */
int gc_mark_update(struct gc_mark *mark, bool is_paused);

/* Lists the deleted blobs that the plan needs, because a client may have pushed them again. */
int gc_mark_relist_deleted(struct gc_mark *mark);

/*
 * The file regha/gc-untagged records since when manifests are untagged, because the registry does
 * not. Each line is "HEX WRITTEN SINCE", with both times as 19 digits of nanoseconds in store time.
 * Tagging rewrites the revision link, after which WRITTEN no longer matches. A lost line only keeps
 * a manifest longer. Loading sets `untagged_ns`; saving uses the plan.
 */
void gc_mark_parse_untagged(const struct gc_mark *mark, const char *bytes, size_t length);
int gc_mark_load_untagged(struct gc_mark *mark);
int gc_mark_save_untagged(const struct gc_mark *mark);

void gc_mark_fini(struct gc_mark *mark);

#endif
