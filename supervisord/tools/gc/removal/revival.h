/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * revival - the keys of a removal, and the decision which of them a concurrent push needs after all.
 *
 * Pure: no I/O, clock or global state. A *revived* entry is no longer deleted, and is restored if it
 * was deleted. Reviving too much only leaves garbage for the next run. sweep.h explains why the
 * listings show every push.
 */
#ifndef SUPERVISORD_GC_REMOVAL_REVIVAL_H
#define SUPERVISORD_GC_REMOVAL_REVIVAL_H

#include "supervisord/tools/gc/plan.h"

/* The round of an entry that the removal does not delete: unused data, or a repository. */
#define GC_ENTRY_NO_ROUND 255
/* The stamp of a repository that is deleted on request, and not because it is empty. */
#define GC_ENTRY_STAMP_REQUESTED 1

enum gc_entry_state {
    GC_ENTRY_UNTOUCHED, /* No collector has deleted the key, or it was restored. */
    GC_ENTRY_DELETED,
    /*
     * A DELETE may be unanswered. On Garage it can then spread at any later time, unless the key is
     * written or deleted again.
     */
    GC_ENTRY_IN_DOUBT,
};

struct gc_entry {
    struct gc_entry *next;

    /* These members are stored in the record. */
    const char *key; /* A link, a blob's data, or the directory _layers/ for a whole repository. */
    const char *digest; /* The link's content or the blob's digest; "" for a repository. */
    /*
     * The content of a manifest, or else the reason for a removal that is reported, or "". NULL if
     * the data has a copy in the trash.
     */
    const char *text;
    uint64_t
        stamp; /* The link's fingerprint or the data's write time when the key was condemned. */
    uint8_t round;

    uint8_t kind;  /* An enum store_key_kind; STORE_KEY_OTHER for a repository. */
    uint8_t state; /* An enum gc_entry_state. */
    bool is_revived;
    bool was_in_interrupted_round;
    bool
        is_deletion_spreading; /* The DELETE is acknowledged, but may not have reached every replica. */
    struct gc_repository *repository; /* NULL for data. */
    struct gc_link_file *link;        /* NULL for data and for a repository. */
    struct gc_blob *blob;             /* The blob with this digest; NULL for a repository. */
    /* The manifest that the collector has written into the tag, until a listing confirms it. */
    const struct gc_blob *written_target;
};

/* Lets the entries' objects in the graph point back to them, or resets those pointers. */
void gc_revival_attach(struct gc_entry *entries);
void gc_revival_detach(struct gc_entry *entries);

/* Returns true if the last listing showed the key, and the collector has not deleted it since. */
bool gc_revival_is_present(const struct gc_entry *entry);

/*
 * Returns true if a listed link is the one that the collector has just deleted, and not a push. Garage
 * gives each write of a key a later time. `entry` may be NULL.
 */
bool gc_revival_is_deleted_version(const struct gc_entry *entry, uint64_t fingerprint);

/* Revives the attached entries that were written again, and those that the storage's images need. */
void gc_revival_update(const struct gc_blob_graph *graph, struct gc_entry *entries);

/*
 * For a replicated store. A DELETE may have hit the very key that a push has just written, while a slow
 * replica still lists it. This has such a key restored even so.
 */
void gc_revival_distrust_listing(struct gc_entry *entry);

/* Returns true if the key is revived and must be written. Never true for a tag's history link. */
bool gc_revival_must_restore(const struct gc_entry *entry);

/* Returns the manifest that a tag of the removal was last pushed with. */
struct gc_blob *gc_revival_get_last_push(const struct gc_entry *tag_entry);

/* Removes the keys that were not revived from the graph, and adds their data to `deleted`. */
void gc_revival_forget_deleted(const struct gc_entry *entries, struct gc_blob_totals *deleted);

#endif
