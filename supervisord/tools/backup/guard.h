/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guard - refuses a snapshot of a storage that has lost most of the previous snapshot.
 *
 * gc's record of tags shows what retention has removed. That record is in the storage, so nothing
 * explains the loss in a storage that was wiped or mounted empty.
 */
#ifndef SUPERVISORD_BACKUP_GUARD_H
#define SUPERVISORD_BACKUP_GUARD_H

#include "supervisord/policy/backup/loss.h"
#include "supervisord/tools/backup/job.h"

/* To initialize it, zero it and set `job`. The other members describe the previous snapshot. */
struct backup_guard {
    struct backup_job *job;
    struct backup_loss_counts counts;
    struct backup_names names;
    int64_t written_ns;
    struct backup_inventory own_inventory; /* Owns `names` if the job does not inherit them. */
};

void backup_guard_fini(struct backup_guard *guard);

/* Records the snapshot in the job's inventory. Unless it `is_inherited`, that inventory becomes empty. */
void backup_guard_take_snapshot(struct backup_guard *guard, bool is_inherited);

/* Compares the job's names in this state. Returns -EPERM, or sets `loss_warning`, after a loss. */
int backup_guard_check(const struct backup_guard *guard, enum backup_name_state state);

#endif
