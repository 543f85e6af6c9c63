/* SPDX-License-Identifier: GPL-2.0-or-later */
/* permissions - checks the owners and modes of this node's files before root signs them. */
#ifndef SUPERVISORD_ADMIN_SHARED_PERMISSIONS_H
#define SUPERVISORD_ADMIN_SHARED_PERMISSIONS_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/config/snapshot.h"

/*
 * Checks each file that differs between `base` and `files`. Returns -EPERM if user regha can write
 * one of its directories, or if the hooks would lose access to it once root owns it.
 */
int admin_permissions_check(const struct admin_snapshot *files, const struct admin_snapshot *base,
                            const struct settings *settings, struct err *err);

#endif
