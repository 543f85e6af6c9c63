/* SPDX-License-Identifier: GPL-2.0-or-later */
/* check - reads a backup back, and finds the snapshots that cannot be restored. */
#ifndef SUPERVISORD_BACKUP_CHECK_H
#define SUPERVISORD_BACKUP_CHECK_H

#include "supervisord/tools/backup/archive.h"

/*
 * Reads every blob of every snapshot, and reports the damaged images. Deletes a blob that is corrupt
 * in two reads, so that the next backup copies it again. `archive` is the locked source.
 */
int backup_check_all(struct backup_archive *archive);

#endif
