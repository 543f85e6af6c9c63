/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cache/contents - prepares and deletes the storage of a managed cache.
 *
 * Functions block, and return 0 or a negative errno with a message.
 */
#ifndef SUPERVISORD_ADMIN_CACHE_CONTENTS_H
#define SUPERVISORD_ADMIN_CACHE_CONTENTS_H

#include "supervisord/tools/admin/cache/place.h"
#include "supervisord/tools/admin/change/change.h"

/* Returns 1 if the place has a bucket of its own or any image, and 0 if not. */
int admin_cache_contents_exist(const struct admin_change *change,
                               const struct admin_cache_place *place, struct err *err);

/* Creates the bucket and its key. Returns -ENOTEMPTY if the place has images. */
int admin_cache_contents_prepare(const struct admin_change *change,
                                 const struct admin_cache_place *place, struct err *err);

/* May be repeated after an interruption. */
int admin_cache_contents_delete(const struct admin_change *change,
                                const struct admin_cache_place *place, struct err *err);

/* After a rebuild, creates the buckets of the configured caches in the new Garage. */
int admin_cache_contents_create_saved_buckets(FILE *out, struct err *err);

#endif
