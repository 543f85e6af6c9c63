/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * copy - the operation behind backup, restore and import: follows the manifests of the pending names,
 * and copies the blobs that the target lacks.
 *
 * The caller then writes the complete names, as a snapshot (archive.h) or as links (links.h).
 */
#ifndef SUPERVISORD_BACKUP_COPY_H
#define SUPERVISORD_BACKUP_COPY_H

#include "supervisord/tools/backup/job.h"

/* Sums up the blobs that backup_copy_images() would copy. */
int backup_copy_measure(struct backup_job *job, uint64_t *ret_bytes);

/* Makes names complete. A name stays pending if its image is damaged. A dry run needs no target. */
int backup_copy_images(struct backup_job *job);

/*
 * Does that for a registry's storage, which is not locked. An image that seems damaged there may
 * just have been replaced or deleted, so its name is read again.
 */
int backup_copy_live_images(struct backup_job *job);

bool backup_copy_has_damage(const struct backup_job *job); /* Whether a name is still pending. */

/* Fails with the cause if the image could not be copied. */
int backup_copy_check_image(struct backup_job *job, const struct backup_name *name,
                            struct err *cause);

/* Reports each pending name as damaged, with the cause. */
void backup_copy_report_damage(struct backup_job *job);

#endif
