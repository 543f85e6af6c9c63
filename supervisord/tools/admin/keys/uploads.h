/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * uploads - finds a moment at which the registries' http.secret can be replaced.
 *
 * The secret signs the URL with which a client continues an upload, and a registry accepts only one
 * secret. An upload between two requests has no connection, so only the storage shows it.
 */
#ifndef SUPERVISORD_ADMIN_KEYS_UPLOADS_H
#define SUPERVISORD_ADMIN_KEYS_UPLOADS_H

#include "supervisord/tools/admin/change/change.h"

/*
 * Waits until no registry of the change has an upload in progress or a recent push. Returns 0,
 * -EBUSY, or another negative errno if a storage cannot be listed.
 */
int admin_uploads_wait_for_pause(const struct admin_change *change, int64_t timeout_ns,
                                 struct err *err);

#endif
