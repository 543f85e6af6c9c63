/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * notify - converts keepalived's notify scripts into an on_transition program.
 *
 * A plain "notify" script works unchanged because it gets the same four arguments. Per-state
 * scripts need a small wrapper, which is printed for the operator to save.
 */
#ifndef SUPERVISORD_IMPORT_NOTIFY_H
#define SUPERVISORD_IMPORT_NOTIFY_H

#include "supervisord/keepalived/tree.h"
#include "supervisord/tools/import/model.h"

/* Returns the keepalived.conf keyword for the script of `state`. */
const char *import_notify_get_keyword(enum import_notify_state state);

/* Returns the quoted path of the router's on_transition program, or NULL if it has none. */
const char *import_notify_get_program_path(struct arena *arena, const struct import_router *router);

/* Adds a diagnostic for each generated wrapper script that is not installed yet. */
void import_notify_report_missing_wrappers(const struct import_merged_config *config,
                                           const struct keepalived_host_ops *host,
                                           struct keepalived_diag_list *diags);

/* Prints the router's generated wrapper script as a comment, if the router needs one. */
void import_notify_write_wrapper_script(const struct import_router *router, FILE *out);

#endif
