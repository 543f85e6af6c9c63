/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plan - the graph of a registry's blobs, links and tags, and the decision which blobs are garbage.
 *
 * Pure: no I/O, clock or global state. No other file makes that decision. A manifest is a blob too.
 * Blobs are evaluated by digest for all repositories at once, so a tag in one repository protects
 * the manifest in all of them.
 */
#ifndef SUPERVISORD_GC_PLAN_H
#define SUPERVISORD_GC_PLAN_H

#include "supervisord/cluster/gc_message.h"
#include "supervisord/tools/store/key.h"
#include "supervisord/tools/store/manifest.h"

/* Stands for the fingerprint of a link that this run has written and not listed since. */
#define GC_LINK_FINGERPRINT_UNLISTED 2

struct gc_entry;

struct gc_repository {
    const char *prefix; /* "repositories/NAME/" */
    const char *name;
    struct gc_repository *next;
    struct gc_link_file *links;           /* List linked by `next_in_repository`. */
    int64_t written_ns;                   /* Latest write time of any of its links. */
    int64_t last_push_ns;                 /* Latest write time of a tag or revision link. */
    uint64_t used_bytes, exclusive_bytes; /* Computed by gc_usage_report(). */
    uint32_t upload_count;                /* Unfinished uploads that this run has not removed. */
    int64_t untagged_retention_ns;        /* By its retention rules; 0 selects gc.untagged. */
    uint64_t rules_hash;                  /* Of the retention rules that apply; 0 if none does. */
    uint32_t counted_tag_count, expired_tag_count; /* Set by gc_guard_check(). */
    bool has_confirmed_rules;
    bool has_unknown_order; /* A copy has reset timestamps that the record of tags lacks. */
    /* Released manifests may be deleted here: a retention rule matches, or `is_being_deleted`. */
    bool allows_release;
    bool is_being_deleted;     /* The operator has requested the deletion of the repository. */
    bool is_written_during_gc; /* One of its links was written during this gc run. */
    bool has_directories; /* It exists in a file system, where directories outlive their files. */
    bool has_foreign_files;
    bool is_removed;
    bool is_watched; /* Rescans list all its revision links, to find those that are rewritten. */
    struct gc_entry *entry; /* Set while a sweep removes the whole repository. */
    uint32_t revision_count;
    /*
     * Number of revision directories that were listed one at a time during the scan
     * `last_single_listing_scan`.
     */
    uint32_t single_listing_count;
    /*
     * Number of the last storage scan that listed this repository's revision directories one at a
     * time. gc_mark_rescan() numbers the scans.
     */
    uint32_t last_single_listing_scan;
    /* Number of the last storage scan that listed all revision links of the repository at once. */
    uint32_t last_full_listing_scan;
};

/* A file named "link" in the registry's storage. It contains the digest of a blob. */
struct gc_link_file {
    const char *key;
    struct gc_repository *repository;
    struct gc_blob *blob; /* The blob that the link belongs to; NULL for a tag's current link. */
    struct gc_link_file *next; /* Next link of the same blob. */
    struct gc_link_file *next_in_repository;
    /* Hash of the link's write time and ETag in the last listing; 0 if the link was deleted. */
    uint64_t fingerprint;
    int64_t written_ns;
    struct gc_entry *entry; /* Set while the link is condemned. */
    /* The last scan (gc_mark_rescan() call) that listed this link. */
    uint32_t last_seen_scan_number;
    uint8_t kind;         /* An enum store_key_kind. */
    bool is_content_read; /* The link's content has been read since its fingerprint last changed. */
    bool has_unexpected_size;
    bool is_released;  /* A revision link whose repository no longer wants the manifest. */
    bool is_pinned;    /* gc.keep_file lists this tag, or this manifest in this repository. */
    bool is_unlisted;  /* The last rescan omitted the link although it exists. */
    bool is_damaged;   /* Verification found other content than the digest in the link's path. */
    bool has_parent;   /* A tag or an index in the same repository leads to the link's manifest. */
    bool is_rechecked; /* Used only inside verify.c. */
    struct store_read_failure *read_failure; /* Why verification cannot read the link, or NULL. */
};

/* An unfinished upload. */
struct gc_upload {
    const char *prefix; /* "repositories/NAME/_uploads/ID/" */
    struct gc_upload *next;
    struct gc_repository *repository;
    uint64_t size_bytes;
    int64_t written_ns; /* Latest write time of its files and parts. */
    bool has_multipart_upload;
};

struct gc_tag_history_entry {
    struct gc_link_file *link;
    struct gc_tag_history_entry *next;
};

struct gc_tag {
    /* The tag's current/link file. Must be first, because the link is cast to its tag. */
    struct gc_link_file current_link;
    struct gc_tag_history_entry *history;
    const char *unresolved_etag; /* Of the current link, until gc_mark_resolve_tag(). */
    /* The tagged manifest; NULL if the link is unread or the tag was removed. */
    struct gc_blob *target;
    /*
     * For a tag named like a signature ("sha256-HEX.sig"), the signed blob sha256:HEX; otherwise
     * NULL.
     */
    struct gc_blob *signed_blob;
    struct gc_tag *next, *next_signature_tag, *next_in_batch;
    int64_t written_ns;
    struct gc_tag_entry *entry; /* Set by gc_tag_record_load(). */
    bool is_written_during_gc;  /* The tag was written during this gc run. */
    /*
     * The tag points to a signature of `signed_blob`. Unlike a normal tag, it protects its manifest
     * from deletion only as long as `signed_blob` is kept. Set by gc_plan_find_garbage().
     */
    bool is_signature;
    bool is_written_back; /* This run has restored the current link after its deletion. */
    bool is_leftover;     /* A client has deleted the tag's image; see leftover.h. */
    /* The run is to remove the tag: by retention, on request or as a leftover. */
    bool is_expired;
};

struct gc_reference {
    struct gc_reference *next;
    struct gc_blob *blob;
    enum store_reference_kind kind;
};

/* Something that a client fetches when it pulls a manifest. Recorded only for verification. */
struct gc_pull_dependency {
    struct gc_pull_dependency *next;
    struct gc_blob *blob;
    uint64_t size_bytes; /* As the manifest declares it; 0 if unknown. */
    enum store_descriptor_kind kind;
};

/* The result of comparing a blob's data with its digest. */
enum gc_checksum_state {
    GC_CHECKSUM_UNKNOWN,
    GC_CHECKSUM_REQUESTED,
    GC_CHECKSUM_CORRECT,
    GC_CHECKSUM_WRONG,
    GC_CHECKSUM_UNREADABLE, /* A read failed. That is no evidence that the data is wrong. */
};

/* The result of reading a blob as a manifest. */
enum gc_content_state {
    GC_CONTENT_UNREAD,
    GC_CONTENT_VALID_MANIFEST, /* A valid manifest; the blob's `references` list is complete. */
    GC_CONTENT_MISSING,
    GC_CONTENT_DIGEST_MISMATCH,
    GC_CONTENT_NOT_JSON,
    GC_CONTENT_UNKNOWN_FORMAT,
    GC_CONTENT_TOO_LARGE,
    GC_CONTENT_UNREADABLE, /* Only in a verification; a read error ends every other run. */
};

/*
 * A blob in the graph. There is one for each digest that appears in an object key, a link or a
 * manifest, even if its data is missing from the storage.
 */
struct gc_blob {
    struct gc_blob *next, *next_reachable;
    struct gc_reference *references;
    struct gc_pull_dependency *dependencies;
    struct gc_repository *last_user; /* Used only inside gc_usage_report(). */
    struct gc_link_file *links;
    struct gc_tag *signature_tags; /* The signature tags whose `signed_blob` is this blob. */
    /*
     * If this digest is an alias (such as a sha512 digest), the blob under which the data is
     * stored; otherwise NULL.
     */
    struct gc_blob *alias_target;
    uint64_t size_bytes;
    int64_t written_ns; /* Latest write time of the blob's data and links. */
    int64_t data_written_ns, data_changed_ns;
    int64_t
        used_ns; /* In a cache, the latest use of any image with this blob; see eviction/lru.h. */
    /* The cause of GC_CHECKSUM_UNREADABLE; NULL if two reads returned different data. */
    struct store_read_failure *read_failure;
    uint64_t checksum_prefix; /* First bytes of the SHA-256 that was last computed from the data. */
    /*
     * When garbage collection first found this manifest to be unreachable from any tag; 0 if never.
     */
    int64_t untagged_since_ns;
    struct gc_entry *data_entry; /* Set while the data is condemned. */
    uint8_t content_state;       /* An enum gc_content_state. */
    uint8_t checksum_state;      /* An enum gc_checksum_state. */
    bool has_stored_data;        /* A listing has shown the blob's data file. */
    bool is_manifest;            /* The blob has a revision link or a tag. */
    /*
     * Another manifest, such as an image index, lists this blob as a manifest. The blob's content
     * may still be something else.
     */
    bool is_child_manifest;
    bool is_referenced;
    bool was_tagged_during_gc; /* A tag was moved away from this manifest during this gc run. */
    bool is_written_during_gc; /* A link to this blob was written during this gc run. */
    bool is_deleted;           /* This gc run has deleted the blob. */
    bool is_defect_reported;   /* A defect of this blob has already been reported. */
    bool is_visited;           /* Used only while a list linked by `next_reachable` is built. */
    bool is_shared;            /* Several repositories use the blob. Set by gc_usage_report(). */
    bool needs_repair;
    /* The manifest belongs to an expired tag or a deleted repository, in at least one repository. */
    bool is_released;
    bool is_pinned; /* gc.keep_file lists the digest. */

    bool is_condemned; /* The running sweep has an entry for the blob's data or one of its links. */
    /* The following flags are set from the records of removals; see journal.h. */
    bool is_named_by_record;
    bool is_recorded;             /* A record lists the data as unused. */
    bool is_undoable;             /* A record within the undo period names the blob. */
    int64_t last_recorded_ns;     /* When the newest record that names the blob was written. */
    const char *recorded_content; /* Set by gc_catalog_load() if only a record has the manifest. */

    /* The subject that this referrer does not keep. Used only inside gc_plan_find_garbage(). */
    const struct gc_blob *outlived_subject;

    /* The following flags are set by gc_plan_find_garbage(). */
    bool is_untagged; /* The blob is a manifest that is not reachable from any tag. */
    bool is_kept_by_tag;
    bool must_keep;
    bool is_garbage;

    char digest[]; /* "ALGORITHM:HEX". */
};

struct gc_blob_graph {
    struct gc_blob *blobs;
    struct gc_tag *tags;
    struct gc_repository *repositories;
    struct gc_upload *uploads;
    bool is_preview; /* Plan as if the expired tags were gone. */
};

/*
 * Decides which blobs are garbage at time `now_ns` on the storage's clock, and updates the blob and
 * manifest counts in `report`.
 */
void gc_plan_find_garbage(const struct gc_blob_graph *graph, const struct settings_gc *settings,
                          int64_t now_ns, struct gc_report *report);

/*
 * Returns the blob that the registry serves for this digest: the target of an alias, otherwise
 * `blob` itself.
 */
struct gc_blob *gc_plan_resolve_digest_alias(struct gc_blob *blob);

/* Builds a list, linked by `next_reachable`, that has each blob once. The list may be read meanwhile. */
struct gc_blob_walk {
    struct gc_blob *first, *last;
};

struct gc_blob_walk gc_plan_begin_walk(struct gc_blob *root);
void gc_plan_visit(struct gc_blob_walk *walk, struct gc_blob *blob); /* Ignores NULL. */
struct gc_blob *gc_plan_end_walk(const struct gc_blob_walk *walk);

/*
 * Returns a list, linked by `next_reachable`, of `root` and all blobs that it references directly
 * or indirectly. OCI `subject` references are not followed. The list is valid until the next call.
 */
struct gc_blob *gc_plan_list_reachable_blobs(struct gc_blob *root, bool follow_signatures);

/*
 * Returns true if the data of the tag's manifest is missing, and was already missing before this gc
 * run.
 */
bool gc_plan_is_dangling_tag(const struct gc_tag *tag);

/* Returns true if the tag has expired, and no client has pushed or deleted it since. */
bool gc_plan_is_expired_tag(const struct gc_tag *tag);

/* Returns true if the link is the current link of a leftover tag. */
bool gc_plan_is_leftover_link(const struct gc_link_file *link);

/*
 * Returns when the history link for the tag's manifest was written, or 0 if there is none. A push and
 * a copy of the storage write that link. A removal deletes it first, and no rollback restores it.
 */
int64_t gc_plan_get_history_time(const struct gc_tag *tag);

/* Returns when the manifest was last pushed to the repository, or 0 if it is not there. */
int64_t gc_plan_get_revision_time(const struct gc_blob *manifest,
                                  const struct gc_repository *repository);

/*
 * Releases a manifest in `repository`, or if that is NULL, in all. Only affects repositories with
 * `allows_release`. Returns true if anything has changed.
 */
bool gc_plan_release_manifest(struct gc_blob *manifest, const struct gc_repository *repository);

/*
 * Returns true if every repository that has the manifest has released it. Once no tag leads to it,
 * it is garbage without waiting for gc.untagged.
 */
bool gc_plan_is_released_everywhere(const struct gc_blob *blob);

/* Returns true if the tag is dangling or expired. */
bool gc_plan_is_removable_tag(const struct gc_tag *tag);

/* Returns true for a revision link that has not been deleted. */
bool gc_plan_is_revision_link(const struct gc_link_file *link);

/* Returns true if the storage has a link to the blob. */
bool gc_plan_has_link(const struct gc_blob *blob);

/* Sets `has_parent` of all links, so that a report can name each image once per repository. */
void gc_plan_find_parents(const struct gc_blob_graph *graph);

void gc_plan_record_blob_deleted(struct gc_blob *blob, struct gc_blob_totals *deleted);
void gc_plan_record_tag_removed(struct gc_tag *tag);

#endif
