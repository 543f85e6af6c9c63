/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * survey - adds every snapshot's blobs to the job's inventory before pruning or checking.
 *
 * A blob's `snapshot_count` is the number of readable lists that name it.
 */
#ifndef SUPERVISORD_BACKUP_SURVEY_H
#define SUPERVISORD_BACKUP_SURVEY_H

#include "supervisord/tools/backup/archive.h"

/* Loads each list once. An unreadable list is no error, but a backup without any list is one. */
int backup_survey_run(struct backup_archive *archive);

/* Takes a snapshot out of the counts. */
int backup_survey_subtract(struct backup_archive *archive, size_t index);

#endif
