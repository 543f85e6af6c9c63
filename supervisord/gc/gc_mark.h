/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_mark - finds the blobs, manifests and tags of a store, and keeps them in memory.
 *
 * Knowledge only grows: a manifest or tag that was seen once counts until the collection ends, even
 * if a client deletes it or a later list lacks it. A manifest is named by its content, so it is read
 * once. Functions return 0, or a negative errno with a sentence in the store's `err`.
 */
#ifndef SUPERVISORD_GC_GC_MARK_H
#define SUPERVISORD_GC_GC_MARK_H

#include "base/arena.h"
#include "supervisord/gc/gc_plan.h"
#include "supervisord/gc/gc_store.h"

struct gc_link {
    const char *key;
    const struct gc_blob *blob; /* NULL: of a tag */
    struct gc_link *next;       /* of the same blob */
    uint64_t stamp;             /* of its time and version, as listed last; 0: deleted */
    uint32_t update;            /* that listed it last */
    bool is_revision;
    bool is_read; /* of a tag: since it has that stamp */
};

/* All zero but `store` to begin with. */
struct gc_mark {
    struct gc_store *store;
    struct arena *arena;
    struct gc_blob *blobs;
    void *blob_tree, *link_tree; /* tsearch(3) */
    uint64_t blob_count, link_count, manifest_count;
    uint32_t update; /* their number so far */
    bool is_closed;
    /* The link of a manifest or tag that was written last, of those that the last update found new. */
    const char *newest;
    int64_t newest_ns;
};

/* List everything, and read all tags and manifests. Clients may write meanwhile. */
int gc_mark_all(struct gc_mark *mark);

/*
 * Find and read the manifests that have come since, and the tags of repositories in which the plan
 * has a manifest as garbage.
 *
 * `is_closed`: nobody writes, so all that is listed must be readable. Tags take too long then. A
 * registry writes a manifest's link anew before each tag, so the links of the chosen ones are listed.
 */
int gc_mark_update(struct gc_mark *mark, bool is_closed);

/* After a plan. Fails if a tag leads to a manifest whose data is missing: its layers are not known. */
int gc_mark_check_tagged(const struct gc_mark *mark);

/* Fails if a blob that was deleted is needed by the plan, and has not been pushed again. */
int gc_mark_audit(struct gc_mark *mark);

struct gc_blob *gc_mark_find(const struct gc_mark *mark, const char *digest); /* or NULL */

void gc_mark_fini(struct gc_mark *mark);

#endif
