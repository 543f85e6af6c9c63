/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/cache.h"

void settings_cache_fill_defaults(struct defaults_context *defaults,
                                  struct settings_registry *registry)
{
    if (!settings_cache_is_managed(&registry->cache))
        return;
    registry->is_pull_through_cache = true;
    if (registry == defaults->settings->registries)
        report_config_error(defaults, &registry->cache.size_mib,
                            "is not allowed in the first registry, whose storage the caches use");
    if (registry->gc.interval_ns == 0)
        report_config_error(defaults, &registry->cache.size_mib,
                            "needs gc.every, the interval at which the size is checked");
}

static const char *find_problem(const struct settings_registry *registry,
                                const struct registry_config_info *info)
{
    if (!info->is_pull_through_cache)
        return "proxy.remoteurl, because only a pull-through cache may lose images";
    if (registry->major_version == 2)
        return "Distribution 3, because 2.8 cannot share a cache between nodes";
    if (!info->upstream.is_expiry_disabled)
        return "proxy.ttl: 0s, because the nodes cannot share the registry's own expiry";
    if (info->has_inmemory_cache || info->has_redis_cache)
        return "a registry without storage.cache, which would offer removed layers";
    return NULL;
}

/* The first registry's probes and disks cover the store, so only its description is copied. */
static void inherit_store(struct settings_store *store, const struct settings_store *first)
{
    store->kind = first->kind;
    store->is_consistent = first->is_consistent;
    store->has_single_copy = first->has_single_copy;
    store->spare_node_count = first->spare_node_count;
    store->is_directory = first->is_directory;
    store->download_mib = first->download_mib;
}

void settings_cache_derive_managed(struct defaults_context *defaults,
                                   struct settings_registry *registry,
                                   const struct registry_config_info *info)
{
    const struct settings_registry *first = defaults->settings->registries;
    const char *problem = find_problem(registry, info);

    /* reghad sees the running bundle, which the change that sets the key may have yet to replace. */
    if (problem && !defaults->host->is_registry_info_cached)
        report_config_error(defaults, &registry->cache.size_mib, "needs %s", problem);
    inherit_store(&registry->store, &first->store);
    if (registry->public_name[0] == '\0' && (!first->is_behind_proxy || first->has_node_proxy))
        memmove(registry->public_name, first->public_name, sizeof(registry->public_name));
}

static bool has_private_registry(const struct settings *settings, const char *router_name)
{
    for (size_t i = 0; i < settings->registry_count; i++)
        if (!settings->registries[i].is_pull_through_cache &&
            strcmp(settings->registries[i].router_name, router_name) == 0)
            return true;
    return false;
}

void settings_cache_mark_auxiliary(struct settings *settings)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        struct settings_registry *registry = &settings->registries[i];
        struct settings_router *router = settings_find_router(settings, registry->router_name);

        if (!router || !registry->is_pull_through_cache ||
            !has_private_registry(settings, registry->router_name))
            continue;
        registry->cache.is_auxiliary = true;
        registry->cache.is_ignored_by_router =
            settings_cache_is_managed(&registry->cache) &&
            !defaults_is_probe_required(router, registry->readiness_probe);
    }
}
