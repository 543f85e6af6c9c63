/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * baseline - copies of the lists that a site has taken from another site's backup.
 *
 * A promotion needs the sealed configuration even if the backup is lost with the main site. The oldest
 * copy is of the last snapshot whose images have all arrived. A newer one exists while they have not.
 */
#ifndef SUPERVISORD_BACKUP_BASELINE_H
#define SUPERVISORD_BACKUP_BASELINE_H

#include "supervisord/tools/backup/archive.h"

/* Lists the copies in a store that is open. The caller sets `job` and `side`. */
int backup_baseline_list(struct backup_archive *copies);

/* Copies a list to the job's target, and keeps only the oldest copy beside it. */
int backup_baseline_add(const struct backup_archive *source, size_t index);

/* Deletes all other copies from the job's target. */
int backup_baseline_advance(struct backup_job *job, const char *name);

#endif
