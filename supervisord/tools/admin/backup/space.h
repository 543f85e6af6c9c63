/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * space - keeps a backup off the store's disks, and a copy from filling a disk.
 *
 * Functions return 0, or a negative errno with a message.
 */
#ifndef SUPERVISORD_ADMIN_BACKUP_SPACE_H
#define SUPERVISORD_ADMIN_BACKUP_SPACE_H

#include "supervisord/policy/backup/space.h"
#include "supervisord/settings/settings.h"
#include "supervisord/tools/backup/location.h"

#define ADMIN_BACKUP_SPACE_ADVICE "enlarge it, or see \"Size the backup\" in regha-recover(7)"

struct admin_backup_store {
    const struct settings *settings; /* With the values from config.yml. */
    const struct settings_registry *registry;
    struct backup_location location;
    bool is_unwatched; /* During a move, reghad reports the health of the old store. */
};

/* Fails if `backup` would take the store's space, and be lost with it. */
int admin_backup_space_check_separate(const struct admin_backup_store *store,
                                      const struct backup_location *backup, struct err *err);

/* Whether one disk of this node gets all data. Other stores spread it in a way that is not known. */
bool admin_backup_space_is_predictable(const struct admin_backup_store *store);

struct backup_space admin_backup_space_measure(const struct backup_location *backup);

/* These fail unless `size_bytes` fit. The store keeps its reserve, so that pushes continue. */
int admin_backup_space_check_store(const struct admin_backup_store *store, uint64_t size_bytes,
                                   struct err *err);
int admin_backup_space_check_backup(const struct backup_location *backup, uint64_t size_bytes,
                                    struct err *err);

#endif
