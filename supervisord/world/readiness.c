/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/readiness.h"

#include <string.h>

#include "base/net/url.h"
#include "supervisord/distribution/registry_endpoint.h"
#include "supervisord/world/vip_health.h"

#define UNCONFIRMED_OUTAGE_MAX_NS (24 * NS_PER_HOUR)

#define LAUNCHER_RESTART_GRACE_NS (3 * NS_PER_S)

bool world_readiness_is_registry_alive(const struct world_registry *registry)
{
    return registry->status.state == REGISTRY_STARTING ||
           registry->status.state == REGISTRY_RUNNING;
}

bool world_readiness_should_run_probe(const struct world *world, const char *probe_name)
{
    bool is_unrelated_to_readiness = true, has_running_registry = false;

    for (size_t i = 0; i < world->registry_count; i++) {
        const bool is_readiness_probe =
            strcmp(world->registries[i]->settings.readiness_probe, probe_name) == 0;

        is_unrelated_to_readiness &= !is_readiness_probe;
        has_running_registry |=
            is_readiness_probe && world_readiness_is_registry_alive(world->registries[i]);
    }
    const struct world_registry *probed_registry =
        world_vip_health_find_probed_registry(world, probe_name);
    if (probed_registry && (!probed_registry->tracked_router ||
                            probed_registry->tracked_router->status.state == VRRP_ACTIVE))
        return false; /* Probing the VIP from the Active node would not test the network path. */
    return (is_unrelated_to_readiness || has_running_registry) &&
           !operator_probe_override(&world->overrides, probe_name);
}

bool world_readiness_is_write_probe_allowed(const struct world *world,
                                            const struct probe_params *params)
{
    if (params->registry_config_path[0] == '\0' || params->bucket.write_key[0] == '\0')
        return true;
    for (size_t i = 0; i < world->registry_count; i++)
        if (strcmp(world->registries[i]->settings.params.config_path,
                   params->registry_config_path) == 0 &&
            world->registries[i]->should_run)
            return true;
    return false;
}

bool world_readiness_is_probed_server_absent(const struct world *world,
                                             const struct probe_params *params)
{
    const struct settings *settings = world->settings;
    struct url url;

    if (params->type != PROBE_TYPE_GARAGE && params->type != PROBE_TYPE_S3)
        return false;
    /* With any other store, the operator may run a server on the witness. */
    if (settings->registry_count == 0 || settings->registries[0].store.managed_directory[0] == '\0')
        return false;
    return settings_is_local_node_witness(settings) && url_parse(params->url, &url) == URL_OK &&
           registry_endpoint_is_loopback(url.host);
}

const char *world_readiness_probe_health_name(const struct world *world,
                                              const struct probe_state *probe)
{
    return operator_probe_override(&world->overrides, probe->params.name)
               ? "disabled"
               : probe_health_name(probe->health);
}

const struct probe_state *world_readiness_find_probe(const struct world *world,
                                                     const struct world_registry *registry)
{
    const char *name = registry->settings.readiness_probe;

    return world->probes && name[0] != '\0' && !operator_probe_override(&world->overrides, name)
               ? probe_set_find_state(world->probes, name)
               : NULL;
}

const struct probe_state *world_readiness_find_bucket_probe(const struct world *world,
                                                            const struct world_registry *registry)
{
    const struct probe_state *readiness_probe = world_readiness_find_probe(world, registry);

    if (!readiness_probe || (readiness_probe->params.type == PROBE_TYPE_REGISTRY &&
                             !readiness_probe->storage_test_skipped))
        return NULL;
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (probe->params.type == PROBE_TYPE_S3 && probe->params.bucket.write_key[0] == '\0' &&
            strcmp(probe->params.registry_config_path, registry->settings.params.config_path) ==
                0 &&
            !operator_probe_override(&world->overrides, probe->params.name))
            return probe;
    }
    return NULL;
}

static const struct probe_state *find_probe_with_certificate(const struct world *world,
                                                             const struct world_registry *registry)
{
    const struct probe_state *local = world_readiness_find_probe(world, registry);
    const struct probe_state *vip =
        world->probes ? probe_set_find_state(world->probes, registry->settings.vip_probe_name)
                      : NULL;

    if (local && local->certificate_expiry_s != 0)
        return local;
    return vip && vip->certificate_expiry_s != 0 ? vip : NULL;
}

int64_t world_readiness_get_certificate_lifetime(const struct world *world,
                                                 const struct world_registry *registry)
{
    const struct probe_state *probe = find_probe_with_certificate(world, registry);

    return probe ? probe->certificate_lifetime_s : 0;
}

int64_t world_readiness_get_certificate_expiry(const struct world *world,
                                               const struct world_registry *registry)
{
    const struct probe_state *local = world_readiness_find_probe(world, registry);
    const struct probe_state *probe = find_probe_with_certificate(world, registry);

    if (probe)
        return probe->certificate_expiry_s;
    /* The registry serves plain HTTP, or it has just started and the next attempt will show. */
    if (local && local->params.type == PROBE_TYPE_REGISTRY && local->health != PROBE_HEALTH_DOWN &&
        world_readiness_is_registry_alive(registry))
        return 0;
    return registry->status.certificate_expiry_s;
}

bool world_readiness_has_passed_probe(const struct world *world,
                                      const struct world_registry *registry)
{
    const struct probe_state *probe = world_readiness_find_probe(world, registry);

    return probe ? probe->last_success_started_at.ns > registry->status.started_ns
                 : registry->status.state == REGISTRY_RUNNING;
}

bool world_readiness_is_registry_slow(const struct world *world,
                                      const struct world_registry *registry)
{
    const struct probe_state *probe = world_readiness_find_probe(world, registry);

    return registry->hang.verdict == HANG_VERDICT_SLOW && probe && probe->health != PROBE_HEALTH_UP;
}

bool world_readiness_is_registry_overloaded(const struct world *world,
                                            const struct world_registry *registry,
                                            struct monotime now)
{
    const struct probe_state *probe = world_readiness_find_probe(world, registry);

    if (!probe || registry->hang.verdict == HANG_VERDICT_NO_TIMEOUT)
        return false;
    return (probe->health != PROBE_HEALTH_UP || probe->streak_length > 1) &&
           world_vip_health_is_registry_busy(world, registry, now);
}

bool world_readiness_is_registry_unstartable(const struct world *world,
                                             const struct world_registry *registry,
                                             struct monotime now)
{
    const struct world_process *launcher = &world->processes[WORLD_PROCESS_LAUNCHER];
    const struct probe_state *readiness_probe = world_readiness_find_probe(world, registry);
    const bool is_registry_up = world_readiness_is_registry_alive(registry) &&
                                !(readiness_probe && readiness_probe->health == PROBE_HEALTH_DOWN);

    /* Nothing is known about a registry that regha-launcher has never reported. */
    return registry->should_run && registry->status.name[0] != '\0' && !is_registry_up &&
           !launcher->is_connected &&
           monotime_since(launcher->connection_changed_at, now) >= LAUNCHER_RESTART_GRACE_NS;
}

static const struct probe_state *find_failing_upstream_probe(const struct world *world,
                                                             const struct world_registry *registry)
{
    const char *name = registry->settings.upstream_probe_name;
    const struct probe_state *probe =
        world->probes && name[0] != '\0' ? probe_set_find_state(world->probes, name) : NULL;

    if (!probe || probe->health == PROBE_HEALTH_NOT_APPLICABLE)
        return NULL;
    return probe->outcome == PROBE_OUTCOME_FAILURE ? probe : NULL;
}

bool world_readiness_is_upstream_down(const struct world *world,
                                      const struct world_registry *registry)
{
    return find_failing_upstream_probe(world, registry) != NULL;
}

bool world_readiness_awaits_upstream(const struct world *world,
                                     const struct world_registry *registry)
{
    const struct probe_state *probe = find_failing_upstream_probe(world, registry);

    if (!probe || registry->settings.cache.upstream.has_credential_helper)
        return false;
    if (probe->last_success_started_at.ns != 0)
        return true;
    /* Either reghad has restarted during the outage, or the probe takes another route than the cache. */
    return registry->status.started_ns < world->started_at.ns &&
           registry->bundle.config_trial.state != BUNDLE_CONFIG_TRIAL_IN_PROGRESS &&
           monotime_since(world->started_at, probe->attempt_started_at) < UNCONFIRMED_OUTAGE_MAX_NS;
}
