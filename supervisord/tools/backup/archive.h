/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive - a backup as it is stored: its marker and its snapshots. README.md has the layout. */
#ifndef SUPERVISORD_BACKUP_ARCHIVE_H
#define SUPERVISORD_BACKUP_ARCHIVE_H

#include "supervisord/tools/backup/job.h"
#include "supervisord/tools/backup/snapshot.h"

#define BACKUP_ARCHIVE_SNAPSHOTS_DIR "regha/snapshots/"
#define BACKUP_ARCHIVE_COPIES_DIR    "regha/baseline/"
#define BACKUP_ARCHIVE_NAME_BYTES    sizeof("20260102T030405Z")

struct backup_archive_snapshot {
    char name[BACKUP_ARCHIVE_NAME_BYTES];
    int64_t time_ns; /* Of the name. Names only increase, even if the clock is set back. */
    uint64_t list_bytes;
    uint64_t stamp;   /* Identifies one write of the list. 0 if this job has written it. */
    bool is_archived; /* See struct store_listing_entry. */
    /* Updated by backup_archive_load(). */
    int64_t written_ns; /* `time_ns`, unless the list has a time. */
    enum backup_snapshot_trust trust;
    bool is_incomplete, is_unreadable;
    uint64_t added_bytes;    /* Set by backup_survey_run(): the data that no older snapshot has. */
    bool is_damaged;         /* Set by backup_check_assess(). */
    bool is_kept, is_pinned; /* Set by backup_prune_run(). */
};

/* Both members are "" if the marker is missing or damaged. */
struct backup_archive_marker {
    char owner[DIGEST_TEXT_BYTES]; /* Identifies the cluster that may write. */
    char key[DIGEST_TEXT_BYTES];   /* The fingerprint of its recovery key. */
};

/* To initialize it, zero it and set `job` and `side`. */
struct backup_archive {
    struct backup_job *job;
    enum backup_side side;
    bool has_copies; /* The lists are those of baseline.h, without their blobs. */
    struct backup_archive_marker marker;
    struct backup_archive_snapshot *snapshots; /* The newest is first. */
    size_t count;
};

/* Opens the job's store and lists the snapshots. Returns -ENOENT if there is no backup. */
int backup_archive_open(struct backup_archive *archive, const struct backup_location *location);
void backup_archive_fini(struct backup_archive *archive);

/* Lists the snapshots in a store that is open. */
int backup_archive_list(struct backup_archive *archive);

/* Takes the lock for changes. Fails unless the backup belongs to `owner`. */
int backup_archive_lock(struct backup_archive *archive, const char *owner);

/* Fails if a bucket's access key could neither release the lock nor prune. */
int backup_archive_test_deletion(const struct backup_archive *archive);

/* Makes the store a backup with this marker. Call after backup_archive_open(), even if that found none. */
int backup_archive_claim(struct backup_archive *archive,
                         const struct backup_archive_marker *marker);

/* Leaves a locked backup without an owner, for another site to merge and take over. */
int backup_archive_release(struct backup_archive *archive);
bool backup_archive_is_released(const struct backup_archive *archive);

/* Finds the newest snapshot whose name starts with `prefix`, which may be NULL. */
int backup_archive_find(const struct backup_archive *archive, const char *prefix,
                        size_t *ret_index);

/* The result changes if a list other than the newest is added, deleted or written again. */
uint64_t backup_archive_hash_older_lists(const struct backup_archive *archive);

/*
 * Replaces the content of `inventory`. Returns -EBADMSG if the list is damaged or unreadable, and
 * -ENODATA if it must first be retrieved from an archive storage class.
 */
int backup_archive_load(struct backup_archive *archive, size_t index,
                        struct backup_inventory *inventory);

/* Whether a list is altered, or is not authentic although an earlier one is. Load all lists first. */
bool backup_archive_is_suspect(const struct backup_archive *archive, size_t index);

/* Treats a loaded list as altered if it is suspect, because removing a MAC needs no key. */
int backup_archive_distrust_if_suspect(struct backup_archive *archive, size_t index);

/* Lists the snapshots again, and fails if `name` is no longer among them. */
int backup_archive_check_not_pruned(struct backup_archive *archive, const char *name);

/* Deletes a list unless this is a dry run, and removes it from `snapshots`. */
int backup_archive_delete(struct backup_archive *archive, size_t index);

/* Copies a list unchanged, unless this is a dry run. Does not update `to->snapshots`. */
int backup_archive_copy_list(const struct backup_archive *from, size_t index,
                             const struct backup_archive *to);

/* Commits the job's complete names as the newest snapshot. */
int backup_archive_save(struct backup_archive *archive, int64_t time_ns);

#endif
