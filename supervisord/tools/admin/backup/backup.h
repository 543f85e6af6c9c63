/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backup - `reghactl backup`: writes, lists, checks and prunes snapshots. */
#ifndef SUPERVISORD_ADMIN_BACKUP_BACKUP_H
#define SUPERVISORD_ADMIN_BACKUP_BACKUP_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_backup_run, admin_backup_run_init, admin_backup_run_list,
    admin_backup_run_check, admin_backup_run_prune, admin_backup_run_follow,
    admin_backup_run_promote, admin_backup_run_demote;

/* Runs `reghactl backup` for another command. */
int admin_backup_save_now(struct admin_call *call, const char *registry_name, struct err *err);

#endif
