/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * join - copies a cluster's configuration to a new node, through a token or a join file.
 *
 * Functions that can fail return 0, or a negative errno with `err` set.
 */
#ifndef SUPERVISORD_ADMIN_NODES_JOIN_H
#define SUPERVISORD_ADMIN_NODES_JOIN_H

#include "supervisord/settings/settings.h"
#include "supervisord/tools/admin/call.h"
#include "supervisord/tools/admin/config/snapshot.h"

struct admin_join {
    struct admin_snapshot files;
    struct settings *settings; /* Parsed from `files`, without the values from config.yml. */
    /* The export of a shared configuration (shared.h), or NULL if the cluster has none. */
    const char *shared;
    size_t shared_length;
    bool is_installed;       /* This node has that configuration, or a later generation of it. */
    bool has_former_cluster; /* This node has the votes and bundles of a different cluster. */
    struct address token_server; /* The node that sent a ticket; its family is 0 if none did. */
    int64_t token_expires_at_s;  /* Unix time, by the clock of that node. */
    struct arena *arena;
};

/*
 * Loads the configuration without changing this node. `source` is a join file, or "-" for a token
 * on standard input.
 */
int admin_join_load(const char *source, struct admin_join **ret_join, struct err *err);
/* Checks the loaded configuration against this node's own cluster. */
int admin_join_compare(struct admin_join *join, struct err *err);
/* Loads the content of a join file, which has a NUL after `length` bytes. */
int admin_join_load_text(const char *text, size_t length, struct admin_join **ret_join,
                         struct err *err);
void admin_join_free(struct admin_join *join); /* Accepts NULL. */

/* Prints one line for each change that admin_join_install() would make, and returns their number. */
size_t admin_join_print_plan(const struct admin_join *join, FILE *out);

/* Writes the files, keeping a copy of each replaced one, and reloads reghad if it is running. */
int admin_join_install(const struct admin_join *join, struct admin_call *call, struct err *err);

/* Call when the join is complete. The token, if there was one, then no longer works for this node. */
void admin_join_finish(const struct admin_join *join, FILE *out);

#endif
