/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prune - deletes the snapshots that no rule keeps, and then the blobs that no snapshot uses. */
#ifndef SUPERVISORD_BACKUP_PRUNE_H
#define SUPERVISORD_BACKUP_PRUNE_H

#include "supervisord/policy/backup/retention.h"
#include "supervisord/tools/backup/archive.h"

/* `archive` is the job's locked target. Call after backup_survey_run(), whose result stays valid. */
int backup_prune_run(struct backup_archive *archive, const struct backup_retention_rules *rules);

/*
 * Prunes for a snapshot that lacks this much space. The snapshots that it will displace go in advance,
 * but only if that is necessary and sufficient.
 */
int backup_prune_make_room(struct backup_archive *archive,
                           const struct backup_retention_rules *rules, uint64_t shortfall_bytes);

/* Returns the size that can go in advance of a snapshot at the time `next_ns`. Deletes nothing. */
int backup_prune_measure_displaced(struct backup_archive *archive,
                                   const struct backup_retention_rules *rules, int64_t next_ns,
                                   uint64_t *ret_bytes);

#endif
