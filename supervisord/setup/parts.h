/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * parts - the configuration files and keys of a node ("parts"), and the join file that carries them
 * to another node.
 *
 * The join file contains secrets, so only its owner may read it, and it is in a directory that is
 * cleared at boot.
 */
#ifndef SUPERVISORD_SETUP_PARTS_H
#define SUPERVISORD_SETUP_PARTS_H

#include <stdbool.h>

#include "base/err.h"
#include "base/file.h"

#define SETUP_PARTS_JOIN_PATH "/run/regha/join"

/* The files that setup manages, in the order in which they are written. */
enum setup_part {
    SETUP_PART_CERTIFICATE,
    SETUP_PART_PRIVATE_KEY,
    SETUP_PART_REGISTRY,
    SETUP_PART_REGHA,
    SETUP_PART_CLUSTER_KEY,
    SETUP_PART_COUNT,
};

struct setup_parts {
    /* Content of each file; NULL if the user did not supply it. */
    const char *contents[SETUP_PART_COUNT];
    bool is_join;         /* The files come from another node's join file. */
    struct file files[2]; /* Buffers that `texts` points into. */
};

const char *setup_parts_path(enum setup_part part);

/*
 * The first function returns true if the file exists on this machine, the second if it has exactly
 * this content.
 */
bool setup_parts_exists(enum setup_part part);
bool setup_parts_has_content(enum setup_part part, const char *text);

/*
 * Packs this machine's configuration files and keys into SETUP_PARTS_JOIN_PATH, owned by the user
 * who ran sudo.
 */
int setup_parts_pack(struct err *err);

/* Reads a join file that another node has packed. */
int setup_parts_unpack(const char *path, struct setup_parts *ret_parts, struct err *err);

/* Reads a certificate and its private key, both in PEM format. */
int setup_parts_read_tls_pair(const char *certificate, const char *key,
                              struct setup_parts *ret_parts, struct err *err);

void setup_parts_free(struct setup_parts *parts);

#endif
