/* SPDX-License-Identifier: GPL-2.0-or-later */
/* create - adds a snapshot of a registry's storage to a backup. */
#ifndef SUPERVISORD_BACKUP_CREATE_H
#define SUPERVISORD_BACKUP_CREATE_H

#include "supervisord/tools/backup/archive.h"

/*
 * `archive` is the job's locked target. A damaged image is reported and is no error: the snapshot
 * then has the tag's previous image, if there is one.
 */
int backup_create_snapshot(struct backup_archive *archive, const struct backup_location *source,
                           const char *configuration);

/* Only fills the job's inventory, and returns the size of the blobs that the backup lacks. */
int backup_create_measure(struct backup_archive *archive, const struct backup_location *source,
                          uint64_t *ret_bytes);

#endif
