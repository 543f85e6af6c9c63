/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * pin - keeps a prune from removing a snapshot that is being restored.
 *
 * A restore does not take the backup's lock, because that would stop the backups for hours. It writes a
 * pin and then reads the list, whereas a prune deletes lists and then reads the pins again. So either the
 * restore finds no list, or the prune finds the pin before it deletes a blob.
 */
#ifndef SUPERVISORD_BACKUP_PIN_H
#define SUPERVISORD_BACKUP_PIN_H

#include "supervisord/tools/backup/archive.h"

/* Pins a snapshot of the job's source until the job ends. */
void backup_pin_snapshot(struct backup_job *job, const char *snapshot);

/* Sets `is_pinned`, deletes expired pins, and finds pins whose snapshot is gone or not kept. */
int backup_pin_read_all(struct backup_archive *archive, bool *ret_has_unkept_pin);

#endif
