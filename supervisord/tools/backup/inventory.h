/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * inventory - the names and blobs of the images that a copy concerns, in memory.
 *
 * It is filled from a registry's storage (scan.h) or from a snapshot (snapshot.h). Both validate each
 * name and digest, so a key that is built from them stays in its tree.
 */
#ifndef SUPERVISORD_BACKUP_INVENTORY_H
#define SUPERVISORD_BACKUP_INVENTORY_H

#include <stdint.h>

#include "base/arena.h"
#include "supervisord/tools/store/key.h"

enum backup_side { BACKUP_SOURCE, BACKUP_TARGET, BACKUP_SIDE_COUNT };

enum backup_presence {
    BACKUP_PRESENCE_UNKNOWN,
    BACKUP_PRESENCE_ABSENT,
    BACKUP_PRESENCE_LISTED,
    BACKUP_PRESENCE_CORRUPT, /* All listed bytes were read, and do not match the digest. */
    BACKUP_PRESENCE_UNREADABLE,
};

/* Something that a client fetches when it pulls a manifest. */
struct backup_part {
    struct backup_part *next;
    struct backup_blob *blob;
    bool is_manifest;
    bool needs_link; /* The part is optional (manifests.h), and no link to it was found yet. */
};

struct backup_blob {
    struct backup_blob *next, *next_in_walk;
    struct backup_blob *alias_target; /* Has the data, if the digest is not a sha256. */
    struct backup_part *parts;
    const char *subject;                     /* The digest that a referrer refers to, or NULL. */
    const struct backup_blob *missing_child; /* One that the source does not link, or NULL. */
    uint64_t size_bytes; /* As a manifest declares it, until the data has been verified. */
    struct {
        enum backup_presence presence;
        uint64_t size_bytes;
    } in[BACKUP_SIDE_COUNT];
    uint64_t walk_number;
    size_t snapshot_count; /* Of the loaded snapshots of a backup that is changed or checked. */
    bool is_manifest;
    bool is_parsed;   /* `parts` is valid. */
    bool is_partial;  /* The source lacked an optional part. */
    bool is_outdated; /* The source may have that part by now. */
    bool is_invalid;  /* The data is no manifest. */
    bool is_schema1;  /* Known only if the data was read; a snapshot does not record it. */
    bool is_archived; /* In the backup; see struct store_listing_entry. */
    bool is_wanted;   /* Selects the blob for the next step. */
    /* For guard.h: the previous snapshot has this image, and retention has removed it since. */
    bool is_former_image, is_expired;
    char digest[];
};

enum backup_name_state {
    BACKUP_NAME_PENDING,
    BACKUP_NAME_COMPLETE, /* The target has all blobs of the image. */
    BACKUP_NAME_DELETED,  /* A client or gc has deleted the image from the source. */
    BACKUP_NAME_EXCLUDED,
    BACKUP_NAME_DEFERRED, /* It waits for a later batch of a restore. */
};

/* A tag, or a manifest's membership in a repository, which Distribution calls a revision. */
struct backup_name {
    struct backup_name *next;
    const char *repository;
    const char *reference; /* The tag, or the digest of a revision. */
    bool is_tag;
    bool has_only_layer_link; /* The source links the tag's manifest as Distribution 2.1.0 did. */
    bool is_expired;          /* For guard.h: retention has removed this former tag. */
    enum backup_name_state state;
    struct backup_blob *manifest; /* NULL if the tag's link is unread or invalid. */
    int64_t pushed_ns;
    uint64_t stamp; /* Identifies one write of the tag's link; 0 if unknown. */
};

struct backup_names {
    struct backup_name *first, *last;
    void *tree;
};

/* To initialize it, zero it. */
struct backup_inventory {
    struct arena *arena;
    struct backup_blob *blobs;
    void *blob_tree;
    uint64_t walk_count;
    struct backup_names names;
    struct backup_names former_names; /* Of the previous snapshot or scan. */
    const char *configuration;        /* Sealed, in Base64; may be NULL. */
    uint64_t damaged_count; /* The names that a snapshot lacks, or has in an earlier version. */
    int64_t written_ns;     /* The start of the backup, by the clock of its node. */
};

void backup_inventory_fini(struct backup_inventory *inventory); /* Leaves it empty. */

/* Prepares another scan of the source: the names become the former names. */
void backup_inventory_begin_update(struct backup_inventory *inventory);

/* These return NULL if memory runs out. An existing blob or name is returned as it is. */
void *backup_inventory_allocate(struct backup_inventory *inventory, size_t size_bytes);
char *backup_inventory_copy_string(struct backup_inventory *inventory, const char *string);
struct backup_blob *backup_inventory_add_blob(struct backup_inventory *inventory,
                                              const char *digest);
struct backup_name *backup_inventory_add_name(struct backup_inventory *inventory,
                                              const char *repository, const char *reference);
struct backup_part *backup_inventory_add_part(struct backup_inventory *inventory,
                                              struct backup_blob *manifest,
                                              struct backup_blob *blob, bool is_manifest);

struct backup_blob *backup_inventory_find_blob(const struct backup_inventory *inventory,
                                               const char *digest);
struct backup_name *backup_inventory_find_name(const struct backup_names *names,
                                               const char *repository, const char *reference);

/* Writes REPOSITORY:TAG or REPOSITORY@DIGEST. */
void backup_inventory_format_name(const struct backup_name *name, char ret_image[STORE_KEY_BYTES]);

/* Returns the blob that has the data: the target of an alias, or else `blob`. */
struct backup_blob *backup_inventory_resolve(struct backup_blob *blob);

bool backup_inventory_is_in_target(const struct backup_blob *blob);

/* Completes the sentence "the blob ..." for a blob that could not be read whole. */
const char *backup_inventory_describe_fault(enum backup_presence presence);

uint64_t backup_inventory_count_tags(const struct backup_names *names,
                                     enum backup_name_state state);

/* A result other than 0 ends the walk, which returns it. `blob` may be an alias. */
typedef int backup_inventory_visitor(void *owner, struct backup_blob *blob, bool is_manifest);

/* Visits `root`, which may be NULL, and the known parts of each manifest that it leads to. */
int backup_inventory_walk(struct backup_inventory *inventory, struct backup_blob *root,
                          backup_inventory_visitor *visit, void *owner);

/* Sets `is_wanted` of exactly those blobs that the names in this state lead to. */
void backup_inventory_want_images(struct backup_inventory *inventory, enum backup_name_state state);

#endif
