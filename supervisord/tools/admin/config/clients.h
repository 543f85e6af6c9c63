/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * clients - checks what an edit means for the registry's clients. The trial cannot, because it only
 * finds out whether each node reaches its own registry.
 */
#ifndef SUPERVISORD_ADMIN_CONFIG_CLIENTS_H
#define SUPERVISORD_ADMIN_CONFIG_CLIENTS_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/config/snapshot.h"

/*
 * Warns if `files` turn the login off, and refuses that if it is an error in config.yml. Unless the
 * call is forced, it also refuses a new VIP or listen address that clients cannot reach. `shared` is
 * the cluster's version of the files.
 */
int admin_clients_check_edits(const struct admin_call *call, const struct admin_snapshot *files,
                              const struct admin_snapshot *shared, struct err *err);

#endif
