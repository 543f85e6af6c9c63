/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * freeze - makes every node refuse pushes, through storage.maintenance.readonly in config.yml.
 *
 * A bundle holds that key together with the storage, so no node and no rollback can separate the two.
 */
#ifndef SUPERVISORD_ADMIN_BACKUP_FREEZE_H
#define SUPERVISORD_ADMIN_BACKUP_FREEZE_H

#include "supervisord/tools/admin/backup/task.h"
#include "supervisord/tools/admin/change/target.h"

#define ADMIN_FREEZE_SECTION "storage.maintenance.readonly"

/* Fails unless a change would now reach every node. */
int admin_freeze_check_nodes(const struct admin_backup_task *task);

/* Edits config.yml. The caller commits the change. */
int admin_freeze_set(struct admin_target *target, bool is_frozen, struct err *err);

/* Waits until no node has a process left that accepts pushes. Renews the job's locks meanwhile. */
int admin_freeze_wait(struct admin_backup_task *task);

#endif
