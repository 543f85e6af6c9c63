/* SPDX-License-Identifier: GPL-2.0-or-later */
/* prune - deletes the snapshots that no rule keeps, and then the blobs that no snapshot uses. */
#ifndef SUPERVISORD_BACKUP_PRUNE_H
#define SUPERVISORD_BACKUP_PRUNE_H

#include "supervisord/policy/backup/retention.h"
#include "supervisord/tools/backup/archive.h"

/* `archive` is the job's locked target. Call after backup_survey_run(), whose result stays valid. */
int backup_prune_run(struct backup_archive *archive, const struct backup_retention_rules *rules);

#endif
