/* SPDX-License-Identifier: GPL-2.0-or-later */
/* backup - `reghactl backup`: writes, lists, checks and prunes snapshots. */
#ifndef SUPERVISORD_ADMIN_BACKUP_BACKUP_H
#define SUPERVISORD_ADMIN_BACKUP_BACKUP_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_backup_run;

#endif
