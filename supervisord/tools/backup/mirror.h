/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mirror - makes the names in the job's target equal to those in its source.
 *
 * That moves and deletes tags, so the target must have been empty, and must take no pushes. A marker
 * records whose mirror it is until it does. Names are deleted as a client deletes them: the data stays
 * until gc frees it, and `reghactl undelete` finds them.
 */
#ifndef SUPERVISORD_BACKUP_MIRROR_H
#define SUPERVISORD_BACKUP_MIRROR_H

#include "supervisord/tools/backup/archive.h"

struct backup_mirror {
    struct backup_job *job;
    const char *origin;                       /* Any text that identifies the source. */
    bool is_claimed;                          /* The marker names `origin`. */
    char snapshot[BACKUP_ARCHIVE_NAME_BYTES]; /* The last one that was copied whole, or "". */
};

int backup_mirror_read_marker(struct backup_mirror *mirror);
int backup_mirror_write_marker(const struct backup_mirror *mirror);
int backup_mirror_delete_marker(struct backup_job *job);

int backup_mirror_check_empty(struct backup_job *job);

/* Reads the marker. Fails unless the target is claimed already, or empty. */
int backup_mirror_check_target(struct backup_mirror *mirror);

/* Writes the complete names, and deletes those that the source lacks. */
int backup_mirror_write_names(struct backup_job *job);

#endif
