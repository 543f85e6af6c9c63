/* SPDX-License-Identifier: GPL-2.0-or-later */
/* check - `reghactl backup check`, and the partial check that ends each backup. */
#ifndef SUPERVISORD_ADMIN_BACKUP_CHECK_H
#define SUPERVISORD_ADMIN_BACKUP_CHECK_H

#include "supervisord/policy/backup/pass.h"
#include "supervisord/tools/admin/backup/task.h"

/* With `task->from`, this needs no configuration. */
int admin_backup_check_run(struct admin_backup_task *task);

/* Whether this run must read a slice to keep backup.check_every. */
bool admin_backup_check_is_due(const struct admin_backup_task *task,
                               const struct backup_pass *pass);

/*
 * Reads the slice that is due, heals what it can, and sets the task's findings. Remaining damage is no
 * error. Call with the locked target. A slice is read only after backup_survey_run().
 */
int admin_backup_check_continue(struct admin_backup_task *task, struct backup_archive *archive,
                                bool is_surveyed);

#endif
