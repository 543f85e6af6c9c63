/* SPDX-License-Identifier: GPL-2.0-or-later */
/* list - `reghactl backup list`. */
#ifndef SUPERVISORD_ADMIN_BACKUP_LIST_H
#define SUPERVISORD_ADMIN_BACKUP_LIST_H

#include "supervisord/tools/admin/backup/task.h"

/* With `task->from`, this needs no configuration. */
int admin_backup_list_run(struct admin_backup_task *task);

#endif
