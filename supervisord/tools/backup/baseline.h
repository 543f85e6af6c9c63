/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * baseline - copies of the lists that a site has taken from another site's backup.
 *
 * A promotion needs the sealed configuration even if the backup is lost with the main site. The oldest
 * copy is of the last snapshot whose images have all arrived. A newer one exists while they have not.
 * A merge compares both sites with the oldest copy, which a demoted site passes on through its backup.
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

/* Copies the oldest list, if any, from the job's source to its target, in place of those there. */
int backup_baseline_pass_on(struct backup_job *job);

/* Loads `job->common` from the store that has the later baseline. It stays empty if neither has one. */
int backup_baseline_load_common(struct backup_job *job);

#endif
