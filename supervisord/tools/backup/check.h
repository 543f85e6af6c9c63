/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * check - reads a backup back, heals it, and finds the snapshots that cannot be restored.
 *
 * The steps are declared in their order. Those that concern blobs need backup_survey_run() first.
 */
#ifndef SUPERVISORD_BACKUP_CHECK_H
#define SUPERVISORD_BACKUP_CHECK_H

#include "supervisord/tools/backup/archive.h"
#include "supervisord/tools/backup/check_record.h"

/* A missing or unreadable record is no error. */
int backup_check_load_record(const struct backup_archive *archive,
                             struct backup_check_record *record);

/*
 * Reads the blobs of the slice, and those that were damaged before. Unless the slice is empty, this also
 * finds all blobs that are missing or have a wrong size.
 */
int backup_check_read(const struct backup_archive *archive,
                      const struct backup_check_record *record, struct backup_pass_slice slice);

/* Replaces the damaged blobs that the registry's storage has intact. `archive` is the locked target. */
int backup_check_heal(const struct backup_archive *archive, const struct backup_location *storage);

/* Sets the record's damaged blobs and each snapshot's `is_damaged`, and optionally reports the causes. */
int backup_check_assess(struct backup_archive *archive, struct backup_check_record *record,
                        bool reports_causes);

/* Deletes the corrupt blobs, so that a backup by any release copies them again. Needs the lock. */
int backup_check_delete_corrupt(const struct backup_archive *archive);

/* Needs the lock. */
int backup_check_save_record(const struct backup_archive *archive,
                             const struct backup_check_record *record);

#endif
