/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plan - the graph of a registry's storage, and the decision which blobs are garbage.
 *
 * Pure. No other file makes that decision. A manifest is a blob too. Blobs are evaluated by digest
 * for all repositories at once, so a tag in one repository keeps the manifest in all of them.
 */
#ifndef SUPERVISORD_GC_PLAN_H
#define SUPERVISORD_GC_PLAN_H

#include "supervisord/gc/key.h"
#include "supervisord/gc/manifest.h"
#include "supervisord/gc/message.h"

struct gc_repository {
    const char *prefix; /* "repositories/NAME/" */
    uint32_t revision_count;
    uint32_t lookup_count;   /* revision directories that `lookup_update` had to look into */
    uint32_t lookup_update;  /* the numbers of updates are those of struct gc_mark */
    uint32_t listed_update;  /* the last update that listed its revision links all at once */
    uint32_t changed_update; /* the last update that found a new or rewritten revision link */
};

/* A file called `link`. */
struct gc_link {
    const char *key;
    struct gc_repository *repository;
    struct gc_blob *blob;   /* NULL in a tag */
    struct gc_link *next;   /* of the same blob */
    uint64_t fingerprint;   /* hash of its time and ETag in the last listing; 0: deleted */
    uint32_t listed_update; /* the last update that listed it */
    uint8_t kind;           /* enum gc_key_kind */
    bool is_read;           /* its content was read since it got this stamp */
};

struct gc_history_entry {
    struct gc_link *link;
    struct gc_history_entry *next;
};

struct gc_tag {
    struct gc_link current_link; /* first, so that the link's address is the tag's */
    struct gc_history_entry *history;
    struct gc_blob *target;  /* NULL: not read, or removed */
    struct gc_blob *subject; /* the digest in a name like that of a signature tag; else NULL */
    struct gc_tag *next, *next_signature, *next_in_batch;
    int64_t written_ns;
    bool is_fresh;     /* written during this gc run */
    bool is_signature; /* by the plan: belongs to `subject` and keeps nothing by itself */
    bool is_selected;  /* a dangling tag that the next pause may remove */
};

struct gc_reference {
    struct gc_reference *next;
    struct gc_blob *blob;
    enum gc_reference_kind kind;
};

/* The result of reading a blob as a manifest. */
enum gc_content {
    GC_CONTENT_UNREAD,
    GC_CONTENT_MANIFEST, /* `references` is complete */
    GC_CONTENT_ABSENT,
    GC_CONTENT_DAMAGED,
    GC_CONTENT_NOT_JSON,
    GC_CONTENT_UNKNOWN_FORMAT,
    GC_CONTENT_TOO_LARGE,
};

/* A digest that a key, a link or a manifest mentions. It need not have data. */
struct gc_blob {
    struct gc_blob *next, *next_reached;
    struct gc_reference *references;
    struct gc_link *links;
    struct gc_tag *signature_tags; /* the tags whose `subject` is this blob */
    struct gc_blob *canonical; /* for an alias such as a sha512 digest: the blob with the data */
    uint64_t size_bytes;
    int64_t written_ns;        /* the latest time of its data and links */
    int64_t untagged_since_ns; /* when a gc run first found no tag leading to it; 0: none did */
    uint32_t
        reference_count; /* references and signature tags that must be deleted before this blob */
    uint8_t content;     /* enum gc_content */
    bool is_stored;      /* its data was listed */
    bool is_manifest;    /* has a revision link or a tag */
    bool is_child;       /* a manifest references it as a manifest, which it may not be */
    bool is_referenced;
    bool was_tagged;  /* a tag was moved away from it during this gc run */
    bool is_fresh;    /* a link to it was written during this gc run */
    bool is_deleted;  /* by this gc run */
    bool is_reported; /* as an offender */
    bool is_reached;  /* only set inside gc_plan_reach() */

    /* The plan. */
    bool is_untagged; /* a manifest that no tag leads to */
    bool is_needed;
    bool is_garbage;
    bool is_selected; /* a manifest that the next pause may delete */

    char digest[]; /* ALGORITHM:HEX */
};

struct gc_graph {
    struct gc_blob *blobs;
    struct gc_tag *tags;
};

/* Evaluates the graph at store time `now_ns`. Sets stored, garbage, spared and untagged. */
void gc_plan_make(const struct gc_graph *graph, const struct settings_gc *settings, int64_t now_ns,
                  struct gc_report *report);

/* The blob that the registry serves for this digest. */
struct gc_blob *gc_plan_resolve_alias(struct gc_blob *blob);

/*
 * Chains `root` and every blob that it leads to by `next_reached`, and returns the first. Subjects
 * are not followed. The chain is valid until the next call.
 */
struct gc_blob *gc_plan_list_reachable(struct gc_blob *root, bool follow_signatures);

/* Returns true if the data of the tag's manifest is gone, and was already gone before this gc run. */
bool gc_plan_is_dangling(const struct gc_tag *tag);

/*
 * A pause must check that each manifest was not tagged again, which costs a request. It therefore
 * takes only `count` garbage manifests, with all their relatives, and `count` dangling tags.
 */
void gc_plan_select(const struct gc_graph *graph, uint64_t count);

/* A blob is deleted after everything that references it, so a sweep can safely end anywhere. */
bool gc_plan_may_delete(const struct gc_blob *blob);

void gc_plan_record_deleted(struct gc_blob *blob, struct gc_totals *deleted);
void gc_plan_record_tag_removed(struct gc_tag *tag);

#endif
