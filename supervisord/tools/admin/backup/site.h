/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site - a second site: `reghactl backup follow` and its scheduled copies. */
#ifndef SUPERVISORD_ADMIN_BACKUP_SITE_H
#define SUPERVISORD_ADMIN_BACKUP_SITE_H

#include "supervisord/tools/admin/backup/task.h"

/* Makes the registry follow the backup at `task->from`. admin_site_update() must come next. */
int admin_site_follow(struct admin_backup_task *task);

/* Copies the newest snapshot, and sets `task->followed_time_ns`. */
int admin_site_update(struct admin_backup_task *task);

/*
 * Makes the registry a second site of its own backup, which is the job's locked target. Nothing is copied
 * or deleted before admin_site_update() runs with `task->begins_following`.
 */
int admin_site_stop_pushes(struct admin_backup_task *task);

#endif
