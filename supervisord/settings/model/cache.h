/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * model/cache - the settings of a pull-through cache.
 *
 * A *managed* cache has a size limit, and all nodes share its storage; `reghactl cache add` creates it.
 * A cache is *auxiliary* if its virtual router also has a private registry. Its failure then blocks no
 * change and no garbage collection of that registry.
 */
#ifndef SUPERVISORD_SETTINGS_MODEL_CACHE_H
#define SUPERVISORD_SETTINGS_MODEL_CACHE_H

#include "registry-launcher/params.h"
#include "supervisord/distribution/registry_upstream.h"

#define SETTINGS_CACHE_SIZE_MIB_MAX 1000000000

struct settings_cache {
    int size_mib; /* 0 unless the cache is managed. */
    bool is_auxiliary;
    bool is_ignored_by_router; /* It is managed, and its failure moves no VIP. */
    char tls_key_path[REGISTRY_PATH_BYTES];
    struct registry_upstream upstream;
};

static inline bool settings_cache_is_managed(const struct settings_cache *cache)
{
    return cache->size_mib > 0;
}

#endif
