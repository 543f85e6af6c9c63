/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * shared - creates a shared configuration, and carries it to a node that joins or opts in.
 *
 * Each function takes this node's lock, so no change may be open. They honour --dry-run and set
 * `call->is_changed`.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_SHARED_H
#define SUPERVISORD_ADMIN_SHARED_SHARED_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/config/snapshot.h"

bool admin_shared_is_enabled(void);

/* Opts this node in, with its present files and a new admin key. Does nothing the second time. */
int admin_shared_create(struct admin_call *call, struct err *err);

/*
 * Returns the configuration with all its secrets and the admin key, unencrypted, in a buffer that
 * the caller frees.
 */
int admin_shared_export(char **ret_bytes, size_t *ret_length, struct err *err);

/* Lists the files of an export. They point into `bytes`. */
int admin_shared_list(const char *bytes, size_t length, struct admin_snapshot *ret_files,
                      struct err *err);

/* Writes the files of an export, opts this node in, and reloads reghad if it is running. */
int admin_shared_import(struct admin_call *call, const char *bytes, size_t length, struct err *err);

#endif
