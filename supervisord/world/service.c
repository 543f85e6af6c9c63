/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/service.h"

#include "supervisord/world/access.h"
#include "supervisord/world/readiness.h"
#include "supervisord/world/vip_health.h"

static bool is_probe_down(const struct world *world, const char *name)
{
    const struct probe_state *probe =
        world->probes ? probe_set_find_state(world->probes, name) : NULL;

    return probe && probe->health == PROBE_HEALTH_DOWN;
}

static bool is_active_here(const struct world_registry *registry)
{
    return !registry->tracked_router || registry->tracked_router->status.state == VRRP_ACTIVE;
}

/* Without another node that probes the VIP, only the local registry can be evaluated. */
static enum world_service_state find_local_outage(const struct world *world,
                                                  const struct world_registry *registry,
                                                  struct monotime now)
{
    if (!is_active_here(registry))
        return world->node_count > 1 ? WORLD_SERVICE_UNKNOWN : WORLD_SERVICE_FAILS;
    if (world_readiness_is_registry_overloaded(world, registry, now))
        return WORLD_SERVICE_UNRELIABLE;
    if (!world_readiness_is_registry_alive(registry) ||
        is_probe_down(world, registry->settings.readiness_probe) ||
        is_probe_down(world, registry->settings.proxy_probe_name))
        return WORLD_SERVICE_FAILS;
    return WORLD_SERVICE_UNKNOWN;
}

/* The probes find an outage sooner than the client check, but cannot prove that pulls work. */
static enum world_service_state
find_outage(const struct world *world, const struct world_registry *registry, struct monotime now)
{
    const int64_t expiry_s = world_readiness_get_certificate_expiry(world, registry);

    if ((world->requirements.blocking_gaps != 0 && registry == world->registries[0] &&
         is_active_here(registry)) ||
        (expiry_s != 0 && expiry_s < world->wall_ns / NS_PER_S))
        return WORLD_SERVICE_FAILS;
    switch (world_vip_health_evaluate(world, registry, now, NULL)) {
    case WORLD_VIP_REACHABLE:
        return WORLD_SERVICE_UNKNOWN;
    case WORLD_VIP_PARTLY_REACHABLE:
        return WORLD_SERVICE_UNRELIABLE;
    case WORLD_VIP_UNREACHABLE:
        return WORLD_SERVICE_FAILS;
    case WORLD_VIP_HEALTH_UNKNOWN:
        break;
    }
    return find_local_outage(world, registry, now);
}

/* The Active node's mode applies to all clients of the VIP. */
static bool is_readonly(const struct world *world, const struct world_registry *registry)
{
    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_registry *report =
            peer_status_registry(&node->status, registry->settings.params.name);
        const bool is_active = is_active_here(registry)
                                   ? node->is_local
                                   : world_node_has_source_address(
                                         node, &registry->tracked_router->status.active_address);

        if (is_active && report)
            return report->is_frozen || (report->flags & PEER_STATUS_REGISTRY_READONLY);
    }
    return registry->status.readonly;
}

/* Whether the probe is down on a node and up on none. A standby node runs no write probe. */
static bool fails_in_cluster(const struct world *world, const struct probe_state *probe,
                             struct monotime now)
{
    bool is_down = probe->health == PROBE_HEALTH_DOWN, is_up = probe->health == PROBE_HEALTH_UP;

    for (size_t i = 0; i < world->node_count; i++) {
        const struct world_node *node = world->nodes[i];
        const struct peer_status_probe *report =
            peer_status_probe(&node->status, probe->params.name);

        if (report && !node->is_local && world_node_has_recent_status(node, now)) {
            is_down |= report->health == PROBE_HEALTH_DOWN;
            is_up |= report->health == PROBE_HEALTH_UP;
        }
    }
    return is_down && !is_up;
}

static bool is_storage_unwritable(const struct world *world,
                                  const struct settings_registry *registry, struct monotime now)
{
    for (size_t i = 0; world->probes && i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);
        const struct probe_params *params = &probe->params;
        const bool tests_writes =
            strcmp(params->name, registry->directory_probe_name) == 0 ||
            (params->bucket.write_key[0] != '\0' &&
             (params->registry_config_path[0] == '\0' ||
              strcmp(params->registry_config_path, registry->params.config_path) == 0));

        if (tests_writes && fails_in_cluster(world, probe, now))
            return true;
    }
    return false;
}

static enum world_service_state evaluate_path(const struct check_verdict_path *path,
                                              enum world_service_state outage)
{
    static const enum world_service_state states[] = {
        [CHECK_VERDICT_NOT_VERIFIED] = WORLD_SERVICE_UNKNOWN,
        [CHECK_VERDICT_WORKS] = WORLD_SERVICE_WORKS,
        [CHECK_VERDICT_OUT_OF_REACH] = WORLD_SERVICE_UNKNOWN,
        [CHECK_VERDICT_SUSPECT] = WORLD_SERVICE_UNRELIABLE,
        [CHECK_VERDICT_FAILS] = WORLD_SERVICE_FAILS};

    return outage == WORLD_SERVICE_UNKNOWN || path->state == CHECK_VERDICT_FAILS
               ? states[path->state]
               : outage;
}

static const char *get_unsuccessful_step(const struct check_verdict_path *path)
{
    return path->result.cause == PROBE_CHECK_CAUSE_NONE ? NULL
                                                        : probe_check_result_step_name(path->step);
}

static bool has_upstream_problem(const struct world *world, const struct world_registry *registry)
{
    return registry->cache.upstream.err.text[0] != '\0' ||
           is_probe_down(world, registry->settings.upstream_probe_name);
}

/* A cache stores what it fetches. A managed one has no write probe, but shares the storage. */
static bool is_cache_unwritable(const struct world *world, const struct world_registry *registry,
                                struct monotime now)
{
    if (!registry->settings.is_pull_through_cache)
        return false;
    return is_storage_unwritable(world, &registry->settings, now) ||
           (settings_cache_is_managed(&registry->settings.cache) &&
            is_storage_unwritable(world, &world->registries[0]->settings, now));
}

static enum world_service_clients evaluate_clients(const struct peer_status_access *access,
                                                   enum access_alarm failing,
                                                   enum access_alarm refused)
{
    if (access->levels[failing] != ACCESS_LEVEL_NONE)
        return WORLD_SERVICE_CLIENTS_FAILING;
    return access->levels[refused] != ACCESS_LEVEL_NONE ? WORLD_SERVICE_CLIENTS_REFUSED
                                                        : WORLD_SERVICE_CLIENTS_SERVED;
}

struct world_service world_service_evaluate(const struct world *world,
                                            const struct world_registry *registry,
                                            struct monotime now)
{
    const enum world_service_state outage = find_outage(world, registry, now);
    const struct check_verdict_path *push = check_verdict_get_push(&registry->check);
    const struct peer_status_access access = world_access_summarize_cluster(world, registry, now);
    struct world_service service = {.pulls = evaluate_path(&registry->check.pull, outage),
                                    .pushes = evaluate_path(push, outage),
                                    .pull_step = get_unsuccessful_step(&registry->check.pull),
                                    .push_step = get_unsuccessful_step(push)};

    service.pull_clients =
        evaluate_clients(&access, ACCESS_ALARM_PULLS_FAILING, ACCESS_ALARM_PULLS_REFUSED);
    service.push_clients =
        evaluate_clients(&access, ACCESS_ALARM_PUSHES_FAILING, ACCESS_ALARM_PUSHES_REFUSED);
    if (service.pulls == WORLD_SERVICE_FAILS) {
        service.pushes = WORLD_SERVICE_FAILS;
        service.push_step = service.pull_step;
    } else if (is_storage_unwritable(world, &registry->settings, now)) {
        service.pushes = WORLD_SERVICE_FAILS;
        service.push_step = probe_check_result_step_name(PROBE_CHECK_UPLOAD);
    } else if (registry->settings.is_pull_through_cache || is_readonly(world, registry)) {
        service.pushes = WORLD_SERVICE_REFUSED;
        service.push_step = probe_check_result_step_name(PROBE_CHECK_UPLOAD);
    }
    if (service.pulls == WORLD_SERVICE_WORKS && has_upstream_problem(world, registry)) {
        service.pulls = WORLD_SERVICE_UNRELIABLE;
        service.pull_step = "upstream";
    } else if (service.pulls == WORLD_SERVICE_WORKS && is_cache_unwritable(world, registry, now)) {
        service.pulls = WORLD_SERVICE_UNRELIABLE;
        service.pull_step = "storage";
    }
    return service;
}

const char *world_service_describe(enum world_service_state state,
                                   enum world_service_clients clients)
{
    static const char *const predicates[][WORLD_SERVICE_CLIENTS_COUNT] = {
        [WORLD_SERVICE_UNKNOWN] = {"are not verified", "are not verified, and clients are refused",
                                   "are not verified, and fail for clients"},
        [WORLD_SERVICE_WORKS] = {"work", "pass the check, but clients are refused",
                                 "pass the check, but fail for clients"},
        [WORLD_SERVICE_UNRELIABLE] = {"may fail", "may fail, and clients are refused",
                                      "fail for clients"},
        [WORLD_SERVICE_REFUSED] = {"are refused", "are refused", "are refused"},
        [WORLD_SERVICE_FAILS] = {"fail", "fail", "fail"},
    };

    return predicates[state][clients];
}
