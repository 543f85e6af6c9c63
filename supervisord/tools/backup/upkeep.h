/* SPDX-License-Identifier: GPL-2.0-or-later */
/* upkeep - prunes and checks a backup. Both replace the job's inventory, and need the lock. */
#ifndef SUPERVISORD_BACKUP_UPKEEP_H
#define SUPERVISORD_BACKUP_UPKEEP_H

#include "supervisord/tools/backup/archive.h"

/*
 * Keeps the `keep_count` newest complete snapshots, and up to as many incomplete ones that are newer
 * than the last of these. Deletes the other lists first and the unused blobs afterwards. `archive` is
 * the target.
 */
int backup_upkeep_prune(struct backup_archive *archive, size_t keep_count);

/*
 * Reads every blob of every snapshot, and reports the damaged images. Deletes a blob that is corrupt
 * in two reads, so that the next backup copies it again. `archive` is the source.
 */
int backup_upkeep_check(struct backup_archive *archive);

#endif
