/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore - `reghactl restore`: adds images from a backup or from another registry's storage. */
#ifndef SUPERVISORD_ADMIN_BACKUP_RESTORE_H
#define SUPERVISORD_ADMIN_BACKUP_RESTORE_H

#include "supervisord/tools/admin/call.h"

admin_call_handler admin_restore_run;

/* `reghactl import LOCATION`, which is the same as `restore --from LOCATION`. */
admin_call_handler admin_restore_run_import;

#endif
