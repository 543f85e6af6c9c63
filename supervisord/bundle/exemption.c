/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/exemption.h"

#include <string.h>

#include "base/string_list.h"
#include "supervisord/world/readiness.h"

bool bundle_exemption_may_apply(const struct agreement *agreement)
{
    return agreement->registry->settings.cache.is_auxiliary ||
           world_readiness_is_upstream_down(agreement->replication->world, agreement->registry);
}

static bool belongs_to_cluster(const struct agreement *agreement, const struct bundle_item *item)
{
    const struct settings_registry *own = &agreement->registry->settings;
    const struct world *world = agreement->replication->world;

    if (item->kind == BUNDLE_ITEM_ENV_VARIABLE)
        return strcmp(item->name, "REGISTRY_HTTP_SECRET") == 0;
    if (item->kind != BUNDLE_ITEM_FILE)
        return false;
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct settings_registry *other = &world->registries[i]->settings;

        if (!other->is_pull_through_cache &&
            string_list_contains(other->params.files, other->params.files_bytes, item->name))
            return true;
    }
    return strcmp(item->name, own->params.certificate_path) == 0 ||
           strcmp(item->name, own->cache.tls_key_path) == 0;
}

/* regha itself rewrites a managed cache's file when the first registry's S3 key changes. */
static bool is_managed_and_down(const struct agreement *agreement)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;

    for (size_t node = 0; node < consensus->node_count; node++)
        if (consensus->reports[node].is_reachable && consensus->reports[node].is_registry_ready)
            return false;
    return settings_cache_is_managed(&agreement->registry->settings.cache);
}

bool bundle_exemption_applies(const struct agreement *agreement, const struct bundle_buffer *next)
{
    struct bundle old, new;

    if (!bundle_exemption_may_apply(agreement) ||
        !bundle_buffer_decode(agreement->current_bundle, &old) || !bundle_buffer_decode(next, &new))
        return false;
    if (is_managed_and_down(agreement))
        return true;
    if (old.count != new.count)
        return false;
    for (size_t i = 0; i < new.count; i++) {
        const struct bundle_item *a = &old.items[i], *b = &new.items[i];
        const bool has_same_data =
            a->data_bytes == b->data_bytes && memcmp(a->data, b->data, a->data_bytes) == 0;

        if (a->kind != b->kind || strcmp(a->name, b->name) != 0 ||
            (!has_same_data && !belongs_to_cluster(agreement, b)))
            return false;
    }
    return true;
}
