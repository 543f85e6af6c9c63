/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_config - where a registry stores, by its configuration and the environment that overrides it.
 *
 * A collector in the wrong place would delete beside writers that nobody closed, so every form that
 * is not understood is refused.
 */
#ifndef SUPERVISORD_GC_GC_CONFIG_H
#define SUPERVISORD_GC_GC_CONFIG_H

#include <stdbool.h>

#include "base/arena.h"
#include "base/err.h"

struct gc_config_redis {
    const char *address; /* NULL: the registry has no cache in Redis */
    const char *user, *password, *database;
};

/* Texts lie in the arena or the environment. A folder has only `root` and `redis`. */
struct gc_config {
    bool is_folder;
    const char *root;
    const char *endpoint, *region, *bucket;
    const char *access_key, *secret_key, *session_token;
    const char *ca_file;
    bool is_secure, skips_verify;
    struct gc_config_redis redis;
};

/* `environment` ends with NULL. Returns 0, or a negative errno and a sentence without secrets. */
int gc_config_read(const char *yaml, char *const *environment, struct arena *arena,
                   struct gc_config *ret_config, struct err *err);

#endif
