/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * node_files - the configuration files and keys of a node, and the "join file" that bundles them
 * for setting up another node.
 *
 * The join file contains secrets, so only its owner may read it, and it is in a directory that is
 * cleared at boot.
 */
#ifndef SUPERVISORD_SETUP_NODE_FILES_H
#define SUPERVISORD_SETUP_NODE_FILES_H

#include <stdbool.h>

#include "base/err.h"
#include "base/file.h"

#define SETUP_NODE_FILES_JOIN_PATH "/run/regha/join"

/* The files that setup manages, in the order in which they are written. */
enum setup_file_kind {
    SETUP_FILE_CERTIFICATE,
    SETUP_FILE_PRIVATE_KEY,
    SETUP_FILE_REGISTRY_CONFIG,
    SETUP_FILE_REGHA_CONFIG,
    SETUP_FILE_CLUSTER_KEY,
    SETUP_FILE_KIND_COUNT,
};

struct setup_node_files {
    /* Content of each file; NULL if the user did not supply it. */
    const char *contents[SETUP_FILE_KIND_COUNT];
    bool is_from_join_file; /* The files come from another node's join file. */
    struct file buffers[2]; /* Buffers that `contents` points into. */
};

const char *setup_node_files_path(enum setup_file_kind kind);

/*
 * The first function returns true if the file exists on this machine, the second if it has exactly
 * this content.
 */
bool setup_node_files_exists(enum setup_file_kind kind);
bool setup_node_files_has_content(enum setup_file_kind kind, const char *text);

/*
 * Packs this machine's configuration files and keys into SETUP_NODE_FILES_JOIN_PATH, owned by the
 * user who ran sudo.
 */
int setup_node_files_write_join_file(struct err *err);

/* Reads a join file that another node has packed. */
int setup_node_files_read_join_file(const char *path, struct setup_node_files *ret_files,
                                    struct err *err);

/* Reads a certificate and its private key, both in PEM format. */
int setup_node_files_read_tls_pair(const char *certificate, const char *key,
                                   struct setup_node_files *ret_files, struct err *err);

void setup_node_files_free(struct setup_node_files *node_files);

#endif
