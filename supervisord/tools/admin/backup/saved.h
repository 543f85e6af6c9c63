/* SPDX-License-Identifier: GPL-2.0-or-later */
/* saved - the configuration in a snapshot, opened with the recovery key. */
#ifndef SUPERVISORD_ADMIN_BACKUP_SAVED_H
#define SUPERVISORD_ADMIN_BACKUP_SAVED_H

#include "supervisord/tools/admin/backup/recovery.h"
#include "supervisord/tools/admin/nodes/join.h"
#include "supervisord/tools/backup/archive.h"

/* To initialize it, zero it. */
struct admin_saved {
    struct backup_archive_snapshot snapshot;
    struct admin_join *config;
};

/* Fails with a message in the archive's job. The caller decides whether to accept an altered list. */
int admin_saved_open(struct admin_saved *saved, struct backup_archive *archive, size_t index,
                     const char *recovery_key);
void admin_saved_fini(struct admin_saved *saved);

/* Prints the snapshot's name and age, and a warning unless its list is authentic. */
void admin_saved_print_snapshot(const struct admin_saved *saved, const struct admin_call *call);

/* `registry` is one of the saved settings. The users are also added to the JSON member "users". */
void admin_saved_print_users(const struct admin_saved *saved,
                             const struct settings_registry *registry,
                             const struct admin_call *call);

#endif
