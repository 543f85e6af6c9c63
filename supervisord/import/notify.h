/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_notify - notify scripts of keepalived.conf as an on_transition program.
 *
 * "notify" alone works as it is: it gets the same four arguments. Scripts for one state are called
 * by a small program that is printed to be saved.
 */
#ifndef SUPERVISORD_IMPORT_NOTIFY_H
#define SUPERVISORD_IMPORT_NOTIFY_H

#include "supervisord/import/model.h"
#include "supervisord/import/tree.h"

/* The keyword of keepalived.conf for the script of `state`. */
const char *import_notify_keyword(enum import_state state);

/* One notify line; `target` is the virtual router. */
void import_notify_handle(struct import_source *source, const struct import_node *node,
                          void *target);

/* The path of its program, in quotes; NULL: it has none. */
const char *import_notify_path(struct arena *arena, const struct import_router *router);

/* Notes each program that must be saved first, and is not there. */
void import_notify_check(const struct import_config *config, const struct import_host *host,
                         struct import_diag_list *diags);

/* Such a program in comments; nothing if there is none. */
void import_notify_write(const struct import_router *router, FILE *out);

#endif
