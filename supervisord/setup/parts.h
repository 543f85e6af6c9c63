/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * setup_parts - the files that make a machine a node, and one file that carries them to another.
 *
 * That one holds secrets: it is its owner's alone, and in a folder that does not outlive a boot.
 */
#ifndef SUPERVISORD_SETUP_PARTS_H
#define SUPERVISORD_SETUP_PARTS_H

#include <stdbool.h>

#include "base/err.h"
#include "base/file.h"

#define SETUP_PARTS_JOIN_PATH "/run/regha/join"

/* In the order in which they are written. */
enum setup_part {
    SETUP_PART_CERTIFICATE,
    SETUP_PART_PRIVATE_KEY,
    SETUP_PART_REGISTRY,
    SETUP_PART_REGHA,
    SETUP_PART_CLUSTER_KEY,
    SETUP_PART_COUNT,
};

struct setup_parts {
    const char *texts[SETUP_PART_COUNT]; /* NULL: not given */
    bool is_join;                        /* of another node */
    struct file files[2];                /* where the texts are */
};

const char *setup_parts_path(enum setup_part part);

/* Whether this machine has such a file, and whether it has exactly this text. */
bool setup_parts_exists(enum setup_part part);
bool setup_parts_has_content(enum setup_part part, const char *text);

/* Put those of this machine into SETUP_PARTS_CARRIER, for whom sudo was called by. */
int setup_parts_pack(struct err *err);

/* Read what another node has packed. */
int setup_parts_unpack(const char *path, struct setup_parts *ret_parts, struct err *err);

/* Read a certificate and its private key, both PEM. */
int setup_parts_read_tls_pair(const char *certificate, const char *key,
                              struct setup_parts *ret_parts, struct err *err);

void setup_parts_free(struct setup_parts *parts);

#endif
