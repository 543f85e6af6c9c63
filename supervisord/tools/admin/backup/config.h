/* SPDX-License-Identifier: GPL-2.0-or-later */
/* config - edits a registry in regha.conf for the backup commands. The caller commits the change. */
#ifndef SUPERVISORD_ADMIN_BACKUP_CONFIG_H
#define SUPERVISORD_ADMIN_BACKUP_CONFIG_H

#include "supervisord/tools/admin/backup/task.h"
#include "supervisord/tools/admin/change/target.h"

/* Sets backup.to to the task's backup, and ends a rebuild. A first backup also gets a schedule. */
int admin_backup_config_set_location(const struct admin_target *target,
                                     const struct admin_backup_task *task,
                                     const char *default_interval);

/* Takes the saved rules for keeping snapshots, except where the registry's own keep more. */
int admin_backup_config_inherit(const struct admin_target *target,
                                const struct settings_backup *saved, struct err *err);

/* Removes the location and the schedule. The file of a bucket stays, so that `backup init` can name it. */
int admin_backup_config_remove(const struct admin_target *target, struct err *err);

/* Records the backup at the path `source`, and one of its snapshots, as the defaults of `restore`. */
int admin_backup_config_begin_rebuild(const struct admin_target *target, const char *source,
                                      const char *snapshot, struct err *err);

#endif
