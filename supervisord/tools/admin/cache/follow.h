/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cache/follow - keeps the managed caches in step with the first registry, in every change.
 *
 * Functions return 0, or a negative errno with a message.
 */
#ifndef SUPERVISORD_ADMIN_CACHE_FOLLOW_H
#define SUPERVISORD_ADMIN_CACHE_FOLLOW_H

#include "supervisord/tools/admin/config/stage.h"

struct admin_cache_follow {
    const struct admin_snapshot *base; /* The files before the change. */
    const struct settings *settings;   /* Parsed from `base`, or NULL. */
    struct admin_snapshot *files;
    struct arena *arena;
};

/* Gives the caches the first registry's new storage, S3 key or TLS paths, if they had its old ones. */
int admin_cache_follow_update(const struct admin_cache_follow *follow, FILE *out, struct err *err);

/* Fails if a managed cache shares its storage with another registry, or is open by accident. */
int admin_cache_follow_check(const struct admin_snapshot *files, const struct settings *settings,
                             struct err *err);

#endif
