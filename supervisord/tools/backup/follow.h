/* SPDX-License-Identifier: GPL-2.0-or-later */
/* follow - makes the storage of a second site equal to the newest snapshot of a backup. */
#ifndef SUPERVISORD_BACKUP_FOLLOW_H
#define SUPERVISORD_BACKUP_FOLLOW_H

#include "supervisord/tools/backup/mirror.h"

struct backup_follow {
    const struct backup_location *source, *target;
    bool may_claim;     /* An empty target may become the backup's mirror. */
    bool took_pushes;   /* An old marker then proves nothing. */
    bool trusts_marker; /* A snapshot that was copied whole is not compared again. */
    /* Results. */
    struct backup_archive_snapshot snapshot;
    bool was_current;
};

/* Fails unless the target could follow the backup. Changes nothing, and leaves the target locked. */
int backup_follow_check(struct backup_job *job, const struct backup_follow *follow);

/*
 * Damaged images are reported, and are no error. Only a confirmed job claims a target that has images, or
 * goes back to an older snapshot.
 */
int backup_follow_run(struct backup_job *job, struct backup_follow *follow);

#endif
