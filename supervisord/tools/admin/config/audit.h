/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * audit - records and logs who ran a command that changed the configuration.
 *
 * A record is one line of log fields. The shared configuration holds the latest records, so that a
 * node that was down logs the changes that it has missed.
 */
#ifndef SUPERVISORD_ADMIN_CONFIG_AUDIT_H
#define SUPERVISORD_ADMIN_CONFIG_AUDIT_H

#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/config/snapshot.h"

struct admin_audit_change {
    struct admin_call *call;
    const char *node;
    const struct admin_snapshot *base; /* The files before the change. */
};

/* Adds the record of a change to the `files` that result from it. */
int admin_audit_add(const struct admin_audit_change *change, struct admin_snapshot *files,
                    struct arena *arena, struct err *err);

/* Returns the records in `files`, oldest first, or "". */
const char *admin_audit_get(const struct admin_snapshot *files);

/* Returns the newest record, or "". */
const char *admin_audit_get_last(const struct admin_snapshot *files);

/* Copies a field's value, with its escapes. Returns `value`, or NULL if there is no such field. */
const char *admin_audit_copy_field(const char *record, const char *name, char *value, size_t size);

/* Logs each line of `records` that is not in `known`. */
void admin_audit_log_new(const char *known, const char *records);

/* Logs a change that no generation carries. */
void admin_audit_log_local(const struct admin_call *call, const char *node);

#endif
