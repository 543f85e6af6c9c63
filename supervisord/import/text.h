/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * import_text - a keepalived.conf and what it includes, as a tree of statements.
 *
 * Source: keepalived.conf(5) of 2.2.7. Bounded in files, depth and bytes.
 */
#ifndef SUPERVISORD_IMPORT_TEXT_H
#define SUPERVISORD_IMPORT_TEXT_H

#include "supervisord/import/host.h"
#include "supervisord/import/tree.h"

#define IMPORT_TEXT_DEPTH_MAX 8
#define IMPORT_TEXT_FILES_MAX 256

struct import_text_params {
    const char *path;
    const char *id; /* of "@id" lines and ${_INSTANCE} */
    const struct import_host *host;
    struct arena *arena;
    struct import_diag_list *diags;
};

/*
 * Read the file. Returns the root, whose statements are its children; NULL and the reason in `err`
 * if the file itself cannot be read. Mistakes in it, and failed includes, are noted.
 */
const struct import_node *import_text_read(const struct import_text_params *params,
                                           struct err *err);

#endif
