/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_plan - which blobs are garbage.
 *
 * Pure, and the only place that decides it. A manifest is a blob, too. Blobs are judged by their
 * digest for all repositories at once: a tag in one of them keeps the manifest in all.
 */
#ifndef SUPERVISORD_GC_GC_PLAN_H
#define SUPERVISORD_GC_GC_PLAN_H

#include "supervisord/gc/gc_message.h"

struct gc_link;

struct gc_name {
    struct gc_name *next;
    struct gc_blob *blob;
    bool is_subject;
};

struct gc_blob {
    char digest[DIGEST_TEXT_BYTES]; /* first, so that a blob is its own key in a tree */
    bool is_stored;                 /* its data was listed */
    bool is_manifest;               /* of some repository */
    bool is_read;                   /* `names` is complete */
    bool is_tagged;
    bool is_fresh;   /* a link to it was written during this collection */
    bool is_deleted; /* by this collection */
    uint64_t size_bytes;
    int64_t written_ns;  /* the latest of its data and links */
    int64_t untagged_ns; /* when a collection first saw that no tag leads to it; 0: none did */
    struct gc_name *names;
    struct gc_link *links;
    struct gc_blob *next;

    /* The plan. */
    bool is_untagged; /* a manifest that no tag leads to */
    bool is_needed;
    bool is_garbage;
    bool is_chosen; /* a manifest that the next close may delete */
    size_t users;   /* manifests that name it, garbage or not */
};

/* Judge all blobs at `now_ns` of the store's clock; sets `stored`, `garbage`, `spared`, `untagged`. */
void gc_plan_make(struct gc_blob *blobs, const struct settings_gc *settings, int64_t now_ns,
                  struct gc_report *report);

/*
 * A close must see that a manifest was not tagged again, which costs a request. So it takes only `count`
 * of those that are garbage, with all their indexes, images, referrers and subjects.
 */
void gc_plan_choose(struct gc_blob *blobs, uint64_t count);

/* Garbage goes after the manifests that name it, so a sweep may end anywhere and leave them whole. */
bool gc_plan_may_delete(const struct gc_blob *blob);

void gc_plan_note_deleted(struct gc_blob *blob, struct gc_amount *deleted);

#endif
