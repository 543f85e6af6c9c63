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

/* Also counts the job's pending images like a snapshot, so that a prune spares what is copied of them. */
int backup_survey_run_with_pending(struct backup_archive *archive);

/* These take a snapshot out of the counts, and put it back. */
int backup_survey_subtract(struct backup_archive *archive, size_t index);
int backup_survey_add(struct backup_archive *archive, size_t index);

uint64_t backup_survey_get_used_bytes(const struct backup_archive *archive);

#endif
