/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * job - the state of one backup, restore or check: its two stores, its lock and its progress.
 *
 * Functions in this directory block, and return 0 or a negative errno with a message in `job->err`.
 */
#ifndef SUPERVISORD_BACKUP_JOB_H
#define SUPERVISORD_BACKUP_JOB_H

#include "supervisord/tools/backup/inventory.h"
#include "supervisord/tools/backup/location.h"

#define BACKUP_JOB_PIN_LIFETIME_NS (10 * NS_PER_MINUTE)

enum backup_outcome {
    BACKUP_OUTCOME_DAMAGED,
    BACKUP_OUTCOME_RESTORED,
    BACKUP_OUTCOME_MOVED, /* The tag points to another image in the target, and stays. */
    BACKUP_OUTCOME_PRUNED,
    BACKUP_OUTCOME_SKIPPED,
    BACKUP_OUTCOME_DELETED,
    BACKUP_OUTCOME_HEALED,   /* A blob of an existing snapshot was copied again. */
    BACKUP_OUTCOME_CONFLICT, /* Both sites of a merge have moved the tag. */
    BACKUP_OUTCOME_LEGACY,   /* See manifests.h. */
    BACKUP_OUTCOME_PARTIAL,  /* The source lacks a child of the tag's index. */
    BACKUP_OUTCOME_COUNT,
};

struct backup_job;
struct backup_parser;

struct backup_job_callbacks {
    void *owner;
    /* `subject` is an image, a key or a snapshot, and may contain any byte. `detail` may be "". */
    void (*on_outcome)(void *owner, enum backup_outcome outcome, const char *subject,
                       const char *detail);
    void (*on_progress)(void *owner, const struct backup_job *job); /* Once per second. */
    /* Fails unless the target may take this much more. */
    int (*check_space)(void *owner, uint64_t size_bytes, struct err *err);
};

/* To initialize it, zero it and set the first members. A job that only reads a list needs only `err`. */
struct backup_job {
    struct err *err;
    struct backup_job_callbacks callbacks;
    const char *lock_holder;     /* No other running process may have the same name. */
    int64_t longest_pause_ns;    /* The locks must last this long without a request. */
    int64_t tolerated_outage_ns; /* Of a backup's target; 0 selects a few seconds. */
    const uint8_t *list_key;     /* Authenticates the lists of snapshots; NULL if it is unknown. */
    bool is_dry_run, is_confirmed;
    bool expires_untagged;               /* gc removes untagged images from the source. */
    bool may_be_full[BACKUP_SIDE_COUNT]; /* The job goes on if a store has no space for the lock. */

    bool is_source_empty;    /* The job has failed because the source has no image. */
    struct err loss_warning; /* Empty unless most images are gone. */
    struct store *stores[BACKUP_SIDE_COUNT];
    const struct backup_location *locations[BACKUP_SIDE_COUNT];
    bool is_archive[BACKUP_SIDE_COUNT]; /* The store is opened as a backup. */
    bool is_locked[BACKUP_SIDE_COUNT];
    char pin_key[STORE_KEY_BYTES]; /* In the source; "" if there is none. */
    struct backup_parser *parser;
    bool has_archived_blobs; /* See struct store_listing_entry. */
    bool is_gc_deleting;     /* In the source, when its names were last read. */
    struct monotime next_renewal_at, next_pin_at, next_progress_at;
    struct backup_inventory inventory;
    bool is_merge;
    struct backup_inventory common; /* In a merge, the last snapshot that both sites had. */
    uint64_t outcome_counts[BACKUP_OUTCOME_COUNT];
    uint64_t bytes_to_read, read_bytes, copied_bytes, freed_bytes, written_link_count;
};

/* `location` must outlive the job. */
int backup_job_open(struct backup_job *job, enum backup_side side,
                    const struct backup_location *location);
void backup_job_fini(struct backup_job *job); /* Releases the locks and the pin. */

/*
 * Takes the store's gc lock, unless this is a dry run. Requests to either store then renew it.
 * Returns -EBUSY if another process has it.
 */
int backup_job_lock(struct backup_job *job, enum backup_side side);

/* Keeps rewriting an empty object in the source until the job ends, unless the source is read-only. */
void backup_job_pin(struct backup_job *job, const char *key);

/* Makes the writes and deletions in the target durable, and verifies that the lock is still held. */
int backup_job_flush(struct backup_job *job);

/* Sets `*ret_is_deleting` if a removal by gc is running or was interrupted. */
int backup_job_find_removal(struct backup_job *job, enum backup_side side, bool *ret_is_deleting);

/* Locks a registry's storage if gc could. Returns -EBUSY also after an interrupted removal. */
int backup_job_exclude_gc(struct backup_job *job, enum backup_side side);

void backup_job_report(struct backup_job *job, enum backup_outcome outcome, const char *subject,
                       const char *detail);
void backup_job_report_name(struct backup_job *job, enum backup_outcome outcome,
                            const struct backup_name *name, const char *detail);

/* An on_read_error() handler for objects whose damage must not end the job. */
int backup_job_tolerate_damage(void *owner, const struct store_request *request,
                               const struct store_read_failure *failure);

int backup_job_fail_no_memory(const struct backup_job *job);

#endif
