/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * links - writes the job's complete names to a registry's storage, which is its target.
 *
 * The links are written in the order of a push, so no client sees half an image, and an interrupted
 * run can be repeated. Nothing is deleted.
 */
#ifndef SUPERVISORD_BACKUP_LINKS_H
#define SUPERVISORD_BACKUP_LINKS_H

#include "supervisord/tools/backup/job.h"

/* A tag that points to another image is changed only if the job is confirmed, or in a merge. */
int backup_links_write(struct backup_job *job);

/* Also records the written tags as restored, so that gc does not take them for new pushes. */
int backup_links_restore(struct backup_job *job);

#endif
