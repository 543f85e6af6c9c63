/* SPDX-License-Identifier: GPL-2.0-or-later */
/* local - commits a change on a node that has no shared configuration. */
#ifndef SUPERVISORD_ADMIN_CHANGE_LOCAL_H
#define SUPERVISORD_ADMIN_CHANGE_LOCAL_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/config/snapshot.h"

struct admin_local_change {
    struct admin_call *call;
    const struct admin_snapshot *base, *files; /* The files before and after the change. */
    const struct settings *settings;           /* Parsed from `files`. */
};

/* Refuses files that differ from the running bundle, because they may undo a later change. */
int admin_local_check_current(const struct settings *settings, struct err *err);

/* Refuses fully validated `settings` that would open a registry that now requires a login. */
int admin_local_check_stays_closed(const struct settings *settings, struct err *err);

/*
 * Writes the files, reloads reghad, publishes the bundles, and lists the files that the operator
 * must copy to the other nodes. If a registry does not serve, the former files are restored.
 */
int admin_local_commit(const struct admin_local_change *change, struct err *err);

#endif
