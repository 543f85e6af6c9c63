/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/spare_nodes.h"

#include <stdio.h>
#include <string.h>

#include "base/strbuf.h"

static bool is_peer_unavailable(const struct breaker_view_peer *peer)
{
    return peer->is_refusing_connections || peer->verdict.is_suspect;
}

/* A node in maintenance counts, because it may be shut down at any moment. */
static bool is_node_unavailable(const struct world *world, const struct world_node *node)
{
    bool is_monitored = false;

    if (node->status.operator_mode == OPERATOR_MODE_MAINTENANCE)
        return true;
    for (size_t i = 0; i < world->breakers.peer_count; i++) {
        const struct breaker_view_peer *peer = &world->breakers.peers[i];

        if (strcmp(peer->node_name, node->settings.name) != 0)
            continue;
        if (is_peer_unavailable(peer))
            return true;
        is_monitored = true;
    }
    return !is_monitored && !node->is_reachable;
}

/* Counts the other storage nodes that are unavailable. `ret_name` receives the name of one. */
static int count_unavailable_nodes(const struct world *world, const char **ret_name)
{
    int count = 0;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];

        if (node->is_local || node->settings.is_witness || !is_node_unavailable(world, node))
            continue;
        *ret_name = node->settings.name;
        count++;
    }
    for (size_t i = 0; i < world->breakers.peer_count; i++) {
        const struct breaker_view_peer *peer = &world->breakers.peers[i];

        if (peer->node_name[0] != '\0' || !is_peer_unavailable(peer))
            continue;
        *ret_name = peer->label;
        count++;
    }
    return count;
}

static struct storage_maintenance_check check_store(const struct world *world,
                                                    const struct settings_store *store)
{
    const bool is_tolerance_unknown =
        store_kind_get(store->kind)->health_api == STORE_HEALTH_API_MINIO;
    const int spare_count = is_tolerance_unknown ? 1 : store->spare_node_count;
    const char *name = "";
    const int unavailable_count = count_unavailable_nodes(world, &name);
    struct storage_maintenance_check check = {.kind = STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM,
                                              .store_kind = (enum store_kind)store->kind};

    if (spare_count == 0) {
        strbuf_format_message(check.text, sizeof(check.text), "store.spare_nodes is 0");
    } else if (unavailable_count >= spare_count) {
        strbuf_format_message(check.text, sizeof(check.text), "%s is down or in maintenance", name);
    } else if (is_tolerance_unknown) {
        check.kind = STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED;
    } else {
        check.kind = STORAGE_MAINTENANCE_ALLOWED;
        strbuf_format_message(check.text, sizeof(check.text),
                              "%d of %d spare nodes in use (store.spare_nodes)", unavailable_count,
                              spare_count);
    }
    return check;
}

struct storage_maintenance_check world_spare_nodes_check(const struct world *world,
                                                         bool has_minio_probe)
{
    const struct settings *settings = world->settings;
    struct storage_maintenance_check check = {.kind = STORAGE_MAINTENANCE_NO_SERVER_CONFIGURED};

    if (settings_is_local_node_witness(settings))
        return check;
    for (size_t i = 0; i < settings->registry_count; i++) {
        const struct settings_store *store = &settings->registries[i].store;
        const bool is_queried =
            has_minio_probe && store_kind_get(store->kind)->health_api == STORE_HEALTH_API_MINIO;

        if (!store->is_on_nodes || is_queried)
            continue;
        check = check_store(world, store);
        if (check.kind == STORAGE_MAINTENANCE_WOULD_LOSE_QUORUM)
            break;
    }
    return check;
}

bool world_spare_nodes_is_warming_up(const struct world *world, const struct world_node *node)
{
    for (size_t i = 0; i < world->breakers.peer_count; i++)
        if (world->breakers.peers[i].is_warming_up &&
            (!node || strcmp(world->breakers.peers[i].node_name, node->settings.name) == 0))
            return true;
    return false;
}
