/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * redis - removes blobs from a registry's descriptor cache in Redis.
 *
 * That cache survives a restart of the registry. With a stale entry, the registry would accept a
 * manifest that references a deleted blob. Each entry is removed before its blob is deleted, so no
 * stale entry remains even if regha-gc crashes. The key layout is that of
 * registry/storage/cache/redis in Distribution.
 */
#ifndef SUPERVISORD_GC_REDIS_H
#define SUPERVISORD_GC_REDIS_H

#include "supervisord/distribution/registry_storage.h"
#include "supervisord/tools/gc/plan.h"

/*
 * Removes the blobs from the registry's Redis cache; does nothing if the registry has none.
 * Connects and authenticates even if `count` is 0. Returns 0, or a negative errno with a message.
 */
int gc_redis_evict_blobs(const struct registry_storage_redis *redis, const struct gc_job *job,
                         struct gc_blob *const *blobs, size_t count, struct err *err);

#endif
