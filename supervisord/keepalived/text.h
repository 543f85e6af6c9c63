/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text - reads a keepalived.conf and its includes into a tree of statements.
 *
 * The number of files, the include depth and the size are limited. See keepalived.conf(5) of
 * version 2.2.7.
 *
 * Another node's keepalived.conf is a copy, and its directory stands for that node's /etc/keepalived.
 */
#ifndef SUPERVISORD_KEEPALIVED_TEXT_H
#define SUPERVISORD_KEEPALIVED_TEXT_H

#include "supervisord/keepalived/host.h"
#include "supervisord/keepalived/tree.h"

#define KEEPALIVED_TEXT_INCLUDE_DEPTH_MAX 8
#define KEEPALIVED_TEXT_FILES_MAX         256

/* The included files of the nodes that have been read so far. */
struct keepalived_text_includes {
    struct keepalived_text_included_file *first;
};

struct keepalived_text_params {
    const char *path;
    /* Name of the node, used for keepalived's "@id" conditionals and ${_INSTANCE}. */
    const char *node_name;
    const struct keepalived_host_ops *host;
    struct arena *arena;
    struct keepalived_diag_list *diags;
    /* Set it if the file can be another node's. Includes that may be the wrong ones are then reported. */
    struct keepalived_text_includes *includes;
};

/*
 * Returns the root node, whose children are the top-level statements, or NULL with a message in
 * `err` if the file cannot be read. Syntax errors and failed includes become diagnostics.
 */
const struct keepalived_statement *
keepalived_text_parse_file(const struct keepalived_text_params *params, struct err *err);

#endif
