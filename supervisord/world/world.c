/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/world.h"

#include <assert.h>
#include <string.h>

/*
 * An address conflict counts as persistent if the other host is seen again within this time plus
 * the self-fencing timeout. A host that keeps the address is normally seen again after 10 s.
 */
#define ADDRESS_CONFLICT_REPEAT_WINDOW_NS (15 * NS_PER_S)

struct world_router *world_find_router(const struct world *world, const char *name,
                                       sa_family_t family)
{
    for (size_t i = 0; i < world->router_count; i++) {
        const struct vrrp_params *params = &world->routers[i]->settings.params;

        if (strcmp(params->name, name) == 0 && (family == AF_UNSPEC || family == params->family))
            return world->routers[i];
    }
    return NULL;
}

struct world_registry *world_find_registry(const struct world *world, const char *name)
{
    for (size_t i = 0; i < world->registry_count; i++)
        if (strcmp(world->registries[i]->settings.params.name, name) == 0)
            return world->registries[i];
    return NULL;
}

struct world_node *world_find_node(const struct world *world, const char *name)
{
    for (size_t i = 0; i < world->node_count; i++)
        if (strcmp(world->nodes[i]->settings.name, name) == 0)
            return world->nodes[i];
    return NULL;
}

static const struct world_address_conflict *find_conflict(const struct world_router *router,
                                                          const struct address *address)
{
    for (size_t i = 0; i < WORLD_CONFLICTS_MAX; i++)
        if (router->conflicts[i].last_report.count > 0 &&
            address_is_same(&router->conflicts[i].last_report.address, address))
            return &router->conflicts[i];
    return NULL;
}

const struct vrrp_address_conflict *world_find_conflicting_host(const struct world_router *router,
                                                                const struct address *address)
{
    const struct world_address_conflict *conflict = find_conflict(router, address);

    return conflict ? &conflict->last_report : NULL;
}

bool world_is_address_conflict_persistent(const struct world_router *router,
                                          const struct address *address, struct monotime now)
{
    const struct world_address_conflict *conflict = find_conflict(router, address);
    const int64_t window_ns =
        ADDRESS_CONFLICT_REPEAT_WINDOW_NS + router->settings.params.fencing_timeout_ns;

    return conflict && conflict->previous_report_ns != 0 &&
           conflict->last_report.detected_ns - conflict->previous_report_ns < window_ns &&
           now.ns - conflict->last_report.detected_ns < window_ns;
}

const char *world_process_name(enum world_process_kind kind)
{
    static const char *const names[WORLD_PROCESS_COUNT] = {
        [WORLD_PROCESS_REGHAD] = "reghad",
        [WORLD_PROCESS_VRRP] = "regha-vrrp",
        [WORLD_PROCESS_NET] = "regha-net",
        [WORLD_PROCESS_LAUNCHER] = "regha-launcher",
    };

    assert(kind < WORLD_PROCESS_COUNT);
    return names[kind];
}

const char *world_command_result_name(enum world_command_result result)
{
    static const char *const names[WORLD_COMMAND_RESULT_COUNT] = {
        [WORLD_COMMAND_DONE] = "done",
        [WORLD_COMMAND_FAILED] = "failed",
        [WORLD_COMMAND_USAGE_ERROR] = "usage",
        [WORLD_COMMAND_NO_DAEMON] = "no-daemon",
        [WORLD_COMMAND_DENIED] = "denied",
        [WORLD_COMMAND_TIMEOUT] = "timeout",
        [WORLD_COMMAND_PRECONDITION_UNMET] = "unmet",
    };

    assert(result < WORLD_COMMAND_RESULT_COUNT);
    return names[result];
}

const char *world_overall_vrrp_state_name(const struct world *world)
{
    size_t active_count = 0, backup_count = 0;

    for (size_t i = 0; i < world->router_count; i++) {
        const struct world_router *router = world->routers[i];

        active_count += router->has_vrrp_status && router->status.state == VRRP_ACTIVE;
        backup_count += router->has_vrrp_status && router->status.state == VRRP_BACKUP;
    }
    if (active_count > 0 && backup_count > 0)
        return "mixed";
    if (active_count > 0)
        return "active";
    return backup_count > 0 ? "backup" : "initialize";
}

bool world_has_bad_registry_config(const struct world_registry *registry)
{
    return registry->status.config_read_error[0] != '\0' || registry->config_error[0] != '\0';
}

static uint64_t count_advert_mismatches(const struct vrrp_counters *counters)
{
    const uint64_t *discard_counts = counters->discarded;

    return discard_counts[VRRP_DROP_AUTHENTICATION] + discard_counts[VRRP_DROP_VERSION_MISMATCH] +
           discard_counts[VRRP_DROP_INTERVAL_MISMATCH] + discard_counts[VRRP_DROP_ADDRESS_MISMATCH];
}

void world_update_router_counters(struct world_router *router, const struct vrrp_counters *counters,
                                  struct monotime now)
{
    /*
     * Ignore regha-vrrp's first report after reghad starts, because it may count mismatches from
     * long ago.
     */
    if (router->counters.name[0] != '\0' &&
        count_advert_mismatches(counters) > count_advert_mismatches(&router->counters))
        router->last_advert_mismatch_at = now;
    router->counters = *counters;
}

bool world_has_storage_server_stopped(const struct breaker_view_peer *peer, struct monotime now)
{
    const int64_t restart_grace_ns = 2 * NS_PER_S;

    return peer->is_refusing_connections && peer->last_reply_at.ns != 0 &&
           monotime_since(peer->last_reply_at, now) >= restart_grace_ns;
}

bool world_would_breaker_affect_peer(const struct breaker_view *view,
                                     const struct breaker_view_peer *peer)
{
    return view->is_supported && peer->has_kernel_status && peer->has_seen_connection;
}

struct world_registry *world_find_default_registry(const struct world *world)
{
    struct world_registry *found = NULL;

    for (size_t i = 0; i < world->registry_count; i++) {
        if (world->registry_count > 1 && world->registries[i]->settings.is_pull_through_cache)
            continue;
        if (found)
            return NULL;
        found = world->registries[i];
    }
    return found;
}

bool world_is_gc_scheduled(const struct world_registry *registry)
{
    return registry->settings.gc.interval_ns > 0 &&
           !settings_cache_is_managed(&registry->settings.cache);
}

void world_plan_registry_restart(struct world_registry *registry, struct monotime now)
{
    if (registry->restart_hold.phase != WORLD_RESTART_HOLD_BEFORE_RESTART)
        registry->restart_hold = (struct world_restart_hold){
            .phase = WORLD_RESTART_HOLD_BEFORE_RESTART, .started_at = now};
}
