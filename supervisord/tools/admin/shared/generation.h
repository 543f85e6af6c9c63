/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * generation - one version of the shared configuration, and its encoding.
 *
 * A change takes two generations. The first is on trial and also holds the files to fall back to.
 * The second is final, and holds either the new files or the former ones.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_GENERATION_H
#define SUPERVISORD_ADMIN_SHARED_GENERATION_H

#include <stdint.h>

#include "supervisord/tools/admin/config/snapshot.h"

#define ADMIN_GENERATION_BYTES_MAX (4 * 1024 * 1024)

/* The internal entry with the admin key, and during a rotation a second one that is accepted too. */
#define ADMIN_GENERATION_KEYS_ENTRY "admin-keys"
#define ADMIN_GENERATION_KEY_BYTES  32

/* The entry with random bytes that identify the cluster from its opt-in on. */
#define ADMIN_GENERATION_ID_ENTRY "cluster-id"

enum admin_generation_flag {
    ADMIN_GENERATION_TRIAL = 1 << 0,
    ADMIN_GENERATION_EDITED = 1 << 1, /* The files were edited by hand on the node `origin`. */
    /* Nodes with and without these files may be unable to communicate. */
    ADMIN_GENERATION_DISRUPTIVE = 1 << 2,
    /* These two flags occur only in a node's state. */
    ADMIN_GENERATION_REVERTED = 1 << 3,   /* This node uses `fallback` instead of `files`. */
    ADMIN_GENERATION_INSTALLING = 1 << 4, /* The disk or reghad may still have `replaced`. */
    /* The proven files come from a forced removal, and another survivor may have newer ones. */
    ADMIN_GENERATION_FORCED = 1 << 5,
    ADMIN_GENERATION_REMOVAL = 1 << 6, /* The trial removes a node, which leaves at once. */
};

struct admin_generation {
    uint64_t serial;
    unsigned flags;
    const char *origin;  /* The node that created the generation. */
    const char *failure; /* Why the trial before this generation failed, or "". */
    struct admin_snapshot files, fallback, replaced;
};

/* The caller frees `*ret_bytes`. */
int admin_generation_encode(const struct admin_generation *generation, char **ret_bytes,
                            size_t *ret_length, struct err *err);

/* The result points into `bytes`. Returns 0 or -EPROTO. */
int admin_generation_decode(const char *bytes, size_t length,
                            struct admin_generation *ret_generation, struct err *err);

/* Returns the files that a node with this state uses. */
const struct admin_snapshot *admin_generation_get_active(const struct admin_generation *generation);

/* Returns the last files that passed their trial. */
const struct admin_snapshot *admin_generation_get_proven(const struct admin_generation *generation);

#endif
