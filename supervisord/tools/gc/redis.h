/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * redis - removes blobs from a registry's descriptor cache in Redis.
 *
 * With a stale entry, the registry would accept a manifest that references a deleted blob, and would
 * not store a deleted manifest again. The key layout is that of
 * registry/storage/cache/redis in Distribution.
 */
#ifndef SUPERVISORD_GC_REDIS_H
#define SUPERVISORD_GC_REDIS_H

#include "supervisord/tools/gc/state.h"

/*
 * Removes the blobs from the registry's Redis cache; does nothing if the registry has none.
 * Connects and authenticates even if `count` is 0. Returns 0, or a negative errno with a message.
 */
int gc_redis_evict_blobs(const struct gc_run *gc_run, struct gc_blob *const *blobs, size_t count);

/* Removes the blob of each deleted journal entry from the Redis cache. */
int gc_redis_evict_entries(struct gc_run *gc_run, const struct gc_entry *entries);

#endif
