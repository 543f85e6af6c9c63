/* SPDX-License-Identifier: GPL-2.0-or-later */
/* init - `reghactl backup init`: marks the backup's location, and commits its key and schedule. */
#ifndef SUPERVISORD_ADMIN_BACKUP_INIT_H
#define SUPERVISORD_ADMIN_BACKUP_INIT_H

#include "supervisord/tools/admin/backup/task.h"

/* `task->from` is the location. */
int admin_backup_init_run(struct admin_backup_task *task);

#endif
