/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * scan - reads the names of a registry's storage, which is the job's source.
 *
 * Clients and gc may change the storage meanwhile. Unlike gc/mark.h, the scan reads only the tags that
 * have changed since the previous snapshot, and no manifest.
 */
#ifndef SUPERVISORD_BACKUP_SCAN_H
#define SUPERVISORD_BACKUP_SCAN_H

#include "supervisord/tools/backup/job.h"

/* Adds all tags and revisions as pending names. Reports each key that may hide an image as damaged. */
int backup_scan_read_names(struct backup_job *job);

/* Reads the pending names again, and finds those that were moved or deleted since. */
int backup_scan_refresh_names(struct backup_job *job);

#endif
