/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * task - what the commands for backup and restore share: the registry, the job and its output.
 *
 * Functions return 0, or a negative errno with a message in `task->err`.
 */
#ifndef SUPERVISORD_ADMIN_BACKUP_TASK_H
#define SUPERVISORD_ADMIN_BACKUP_TASK_H

#include "supervisord/settings/backup_report.h"
#include "supervisord/settings/model/cluster_state.h"
#include "supervisord/tools/admin/backup/recovery.h"
#include "supervisord/tools/admin/backup/space.h"
#include "supervisord/tools/admin/change/change.h"
#include "supervisord/tools/backup/archive.h"

/* Like the key, a file with this ending is left out of the snapshots. */
#define ADMIN_BACKUP_TASK_OWNER_SUFFIX ".owner.key"

/* To initialize it, zero it and set `call` and `err`. */
struct admin_backup_task {
    struct admin_call *call;
    struct err *err;
    /* The operator's arguments; NULL if absent. */
    const char *registry_name, *from, *snapshot, *image;
    bool is_confirmed, is_scheduled, begins_following, reads_key, keeps_key, merges;
    bool lists_only_damage;
    bool fails_fast; /* The command is quick to repeat, so it does not wait out an outage. */

    struct admin_call reading_call;
    struct admin_change
        *change; /* Has the files. It takes no lock, because a job can take hours. */
    struct settings *settings;
    struct admin_backup_store store;
    struct backup_location backup;
    struct admin_recovery_public_key key;
    struct backup_archive_marker marker;        /* Of a backup that belongs to this cluster. */
    struct backup_archive_marker former_marker; /* Of a backup that `init` has taken over. */
    struct settings_backup
        saved_settings; /* Of the cluster that had the key; all zero if unknown. */
    struct backup_job job;
    char lock_holder[SETTINGS_NAME_BYTES + 32];
    int64_t snapshot_time_ns; /* When a successful backup, or copy to a second site, began. */
    int64_t followed_time_ns; /* Of the snapshot that a second site has copied. */
    struct backup_findings findings;
    /* A job that is repeated after an outage continues from these. */
    bool has_saved_snapshot, is_snapshot_incomplete, has_pruned;
    uint64_t freed_bytes;
    char restored_snapshot[BACKUP_ARCHIVE_NAME_BYTES];
    bool had_mount_outage;   /* It has made the last job fail. */
    bool awaits_first_image; /* A scheduled run has found neither an image nor a snapshot. */
    bool was_locked_out;     /* The last job has waited in vain for another command. */
    unsigned progress_count;
    bool has_progress_line, has_printed_outage;
};

/* Returns a task with the options of the command line. */
struct admin_backup_task admin_backup_task_from_call(struct admin_call *call, struct err *err);

/* Reads the configuration, and selects the registry unless the task is scheduled. */
int admin_backup_task_load(struct admin_backup_task *task);
void admin_backup_task_fini(struct admin_backup_task *task);

int admin_backup_task_locate_store(struct admin_backup_task *task);
/* Selects `from`, or else the source of a rebuild, or else backup.to. */
int admin_backup_task_locate_backup(struct admin_backup_task *task);
int admin_backup_task_load_key(struct admin_backup_task *task); /* Also for the running job. */

/* Opens this cluster's own backup for changes. */
int admin_backup_task_lock_archive(struct admin_backup_task *task, struct backup_archive *archive);

/* Formats the path of one of the registry's files in ADMIN_BACKUP_DIR. */
const char *admin_backup_task_format_path(const struct admin_backup_task *task, const char *suffix,
                                          char path[PATH_MAX]);

/*
 * Calls `step` with a new job, and again while that returns -EBUSY or after an outage of the backup's mount.
 * Jobs with the same `purpose` exclude each other on this node; NULL stands for a job that takes no lock.
 */
int admin_backup_task_run(struct admin_backup_task *task, const char *purpose,
                          int (*step)(struct admin_backup_task *task));

/* Returns the end of a wait that begins now, which `reghactl -t` sets. */
struct monotime admin_backup_task_get_deadline(void);

/* Prints one line in place of the progress. */
__attribute__((format(printf, 2, 3))) void admin_backup_task_print(struct admin_backup_task *task,
                                                                   const char *format, ...);

/* These add a member to the result of -j. */
void admin_backup_task_add_number(const struct admin_backup_task *task, const char *name,
                                  uint64_t value);
void admin_backup_task_add_string(const struct admin_backup_task *task, const char *name,
                                  const char *value);

#endif
