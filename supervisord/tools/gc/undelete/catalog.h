/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * catalog - the deleted images that the records describe, or whose manifests are still stored.
 */
#ifndef SUPERVISORD_GC_UNDELETE_CATALOG_H
#define SUPERVISORD_GC_UNDELETE_CATALOG_H

#include "supervisord/tools/gc/state.h"
#include "supervisord/tools/gc/tag_record.h"

/* If two sources have the same time, the first one describes the tag's last state. */
enum gc_catalog_source {
    GC_CATALOG_REMOVAL, /* The record of a removal. */
    GC_CATALOG_EXPIRED,
    GC_CATALOG_DELETED_BY_CLIENT,
    GC_CATALOG_UNRECORDED, /* Deleted by a client; see unrecorded.h. */
    GC_CATALOG_OVERWRITTEN,
    /* Like UNRECORDED, but another repository has the manifest, and this one may never have had it. */
    GC_CATALOG_UNCERTAIN,
    GC_CATALOG_RETURNED,     /* The tag was deleted once, and exists again. */
    GC_CATALOG_BROKEN_INDEX, /* Only children are deleted; see ../broken.h. */
};

/* A former tag, or a former revision link if `tag` is "". */
struct gc_catalog_image {
    struct gc_catalog_image *next;
    const char *repository, *tag;
    const char *reason; /* "" for a manifest that belongs to a tag or an index. */
    struct gc_blob *manifest;
    struct gc_tag_entry *entry; /* The tag in the record of tags; NULL if that lacks it. */
    int64_t deleted_ns; /* Start of the run that removed the image or noticed its deletion. */
    enum gc_catalog_source source;
    bool is_superseded; /* A newer entry has the same repository, tag and manifest. */
    bool is_selected, is_planned, was_present, replaces_tag; /* Used by undelete.c. */
};

/* To initialize it, zero it and set `gc_run`. Everything lives as long as the graph. */
struct gc_catalog {
    struct gc_run *gc_run;
    struct gc_tag_record record;
    struct gc_catalog_image **images; /* Sorted by repository and tag, and then newest first. */
    size_t count;
    struct gc_catalog_image *unsorted;
};

/*
 * Reads the records, and adds the deleted manifests to the graph. Call after a scan with
 * `is_verifying`. Returns 0, or a negative errno with a message.
 */
int gc_catalog_load(struct gc_catalog *catalog);

bool gc_catalog_have_same_name(const struct gc_catalog_image *a, const struct gc_catalog_image *b);

/* Returns true if the dependency is a manifest, which a pull finds through its revision link. */
bool gc_catalog_is_child(const struct gc_pull_dependency *dependency);

/* Lists `root` and the manifests below it, linked by `next_reachable` until the next call. */
struct gc_blob *gc_catalog_list_manifests(struct gc_blob *root);

/* Returns a blob of the image that neither the storage nor a record has, or NULL. */
const struct gc_blob *gc_catalog_find_missing_blob(struct gc_blob *root);

#endif
