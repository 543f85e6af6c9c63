/* SPDX-License-Identifier: GPL-2.0-or-later */
/* update - executes the steps of layout.h on regha's own Garage. */
#ifndef SUPERVISORD_ADMIN_STORE_UPDATE_H
#define SUPERVISORD_ADMIN_STORE_UPDATE_H

#include "supervisord/tools/admin/call.h"

/*
 * Takes the roles from the servers of the nodes `leaving`, or without any gives this node's server a
 * role. Also finishes a change that this node has begun. No change may be open.
 *
 * Returns 0 once every image has all its copies, or if regha does not manage the storage. Returns 1
 * if the storage waits for another node, with the reason in `err`.
 */
int admin_store_update_run(struct admin_call *call, char *const *leaving, size_t leaving_count,
                           struct err *err);

#endif
