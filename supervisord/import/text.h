/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text - reads a keepalived.conf and its includes into a tree of statements.
 *
 * The number of files, the include depth and the size are limited. See keepalived.conf(5) of
 * version 2.2.7.
 */
#ifndef SUPERVISORD_IMPORT_TEXT_H
#define SUPERVISORD_IMPORT_TEXT_H

#include "supervisord/import/host.h"
#include "supervisord/import/tree.h"

#define IMPORT_TEXT_INCLUDE_DEPTH_MAX 8
#define IMPORT_TEXT_FILES_MAX         256

struct import_text_params {
    const char *path;
    /* Name of the node, used for keepalived's "@id" conditionals and ${_INSTANCE}. */
    const char *node_name;
    const struct import_host_ops *host;
    struct arena *arena;
    struct import_diag_list *diags;
};

/*
 * Returns the root node, whose children are the top-level statements, or NULL with a message in
 * `err` if the file cannot be read. Syntax errors and failed includes become diagnostics.
 */
const struct import_statement *import_text_parse_file(const struct import_text_params *params,
                                                      struct err *err);

#endif
