/* SPDX-License-Identifier: GPL-2.0-or-later */
/* check - `reghactl backup check`, and the partial check that ends each backup. */
#ifndef SUPERVISORD_ADMIN_BACKUP_CHECK_H
#define SUPERVISORD_ADMIN_BACKUP_CHECK_H

#include "supervisord/tools/admin/backup/task.h"

/* With `task->from`, this needs no configuration. */
int admin_backup_check_run(struct admin_backup_task *task);

/*
 * Reads the slice that is due, heals what it can, and sets the task's findings. Remaining damage is no
 * error. Call with the locked target, after backup_survey_run().
 */
int admin_backup_check_continue(struct admin_backup_task *task, struct backup_archive *archive);

#endif
