/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gc_redis - makes a registry's cache in Redis forget a blob.
 *
 * That cache outlives the registry, which would accept a manifest for a blob that is gone. A blob is
 * forgotten before it is deleted, so the collector may die at any moment. Source:
 * registry/storage/cache/redis of Distribution.
 */
#ifndef SUPERVISORD_GC_GC_REDIS_H
#define SUPERVISORD_GC_GC_REDIS_H

#include "supervisord/gc/gc_mark.h"
#include "supervisord/settings/registry_storage.h"

/*
 * Connects and logs in, also for no blobs. Does nothing for a registry without such a cache. Returns 0,
 * or a negative errno with a sentence.
 */
int gc_redis_forget(const struct registry_storage_redis *redis, const struct gc_job *job,
                    struct gc_blob *const *blobs, size_t count, struct err *err);

#endif
