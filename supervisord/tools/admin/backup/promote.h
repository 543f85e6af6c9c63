/* SPDX-License-Identifier: GPL-2.0-or-later */
/* promote - `reghactl backup promote`: makes a second site the main site. */
#ifndef SUPERVISORD_ADMIN_BACKUP_PROMOTE_H
#define SUPERVISORD_ADMIN_BACKUP_PROMOTE_H

#include "supervisord/tools/admin/backup/task.h"

/* This does not access the backup, which may be lost with the main site. */
int admin_promote_run(struct admin_backup_task *task);

#endif
