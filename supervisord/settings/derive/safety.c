/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/derive/safety.h"

#include <string.h>

#define KEEP_DELETED_DEFAULT_NS (72 * NS_PER_HOUR)

/* `upstream` is NULL unless the registry is a cache. */
static void set_defaults(const struct defaults_context *defaults,
                         struct settings_registry *registry,
                         const struct registry_upstream *upstream)
{
    if (!defaults_is_field_set(defaults, &registry->requires_login))
        registry->requires_login =
            !upstream || (upstream->has_login && !registry->allowed_networks.is_set);
    if (!defaults_is_field_set(defaults, &registry->gc.keep_deleted_ns))
        registry->gc.keep_deleted_ns = upstream ? 0 : KEEP_DELETED_DEFAULT_NS;
}

void settings_safety_fill_defaults(const struct defaults_context *defaults,
                                   struct settings_registry *registry)
{
    set_defaults(defaults, registry,
                 settings_cache_is_managed(&registry->cache) ? &registry->cache.upstream : NULL);
}

static void check_login(struct defaults_context *defaults, const struct settings_registry *registry,
                        const struct registry_config_info *info)
{
    const char *path = registry->params.config_path;

    if (!info->is_open || !registry->requires_login || defaults->host->is_registry_info_cached) {
        if (info->has_ignored_login)
            report_config_warning(defaults, path, "%s " REGISTRY_YAML_IGNORED_LOGIN_TEXT, path);
        return;
    }
    if (info->has_ignored_login)
        report_config_error(defaults, path, "%s " REGISTRY_YAML_IGNORED_LOGIN_TEXT, path);
    else if (info->is_pull_through_cache && info->upstream.has_login)
        report_config_error(
            defaults, path,
            "%s requires no login, so anyone could pull with the upstream's login: add users or allowed_networks, or set require_login = false",
            path);
    else
        report_config_error(
            defaults, path,
            "%s requires no login, so anyone could pull and push: add auth, or set require_login = false",
            path);
}

bool settings_safety_has_undeclared_storage(const struct settings *settings,
                                            const struct settings_registry *registry,
                                            const struct registry_config_info *info)
{
    const bool is_local = strcmp(info->storage_driver, "filesystem") == 0 ||
                          strcmp(info->storage_driver, "inmemory") == 0;
    size_t serving_count = 0;

    for (size_t i = 0; i < settings->node_count; i++)
        serving_count += !settings->nodes[i].is_witness;
    return is_local && serving_count > 1 && !info->is_pull_through_cache &&
           !registry->is_load_balanced && registry->store.kind != STORE_KIND_DIRECTORY;
}

/* reghad sees the running bundle, which a change may have yet to replace, so it refuses nothing. */
void settings_safety_apply(struct defaults_context *defaults, struct settings_registry *registry,
                           const struct registry_config_info *info)
{
    const char *path = registry->params.config_path;

    registry->is_open = info->is_open;
    set_defaults(defaults, registry, info->is_pull_through_cache ? &info->upstream : NULL);
    check_login(defaults, registry, info);
    if (!defaults->host->is_registry_info_cached &&
        settings_safety_has_undeclared_storage(defaults->settings, registry, info))
        report_config_error(
            defaults, path,
            "%s uses the storage driver \"%s\", so each node would have other images: use S3, or the driver \"filesystem\" on a directory that all nodes mount, and set store.kind = \"directory\"",
            path, info->storage_driver);
}
