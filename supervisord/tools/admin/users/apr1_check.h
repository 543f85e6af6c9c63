/* SPDX-License-Identifier: GPL-2.0-or-later */
/* apr1_check - keeps a change from locking out the adopted apr1 users, who need regha-issuer. */
#ifndef SUPERVISORD_ADMIN_USERS_APR1_CHECK_H
#define SUPERVISORD_ADMIN_USERS_APR1_CHECK_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/config/snapshot.h"

/*
 * Returns -EPERM if `files` leave such users to the registry's own check of passwords. Only
 * warns if the call is forced, or if `base` already did. `settings` are those of `files`.
 */
int admin_apr1_check_run(const struct admin_call *call, const struct admin_snapshot *base,
                         const struct admin_snapshot *files, const struct settings *settings,
                         struct err *err);

#endif
