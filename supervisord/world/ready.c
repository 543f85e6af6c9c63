/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/ready.h"

#include <string.h>

#include "supervisord/world/clients.h"

#define LAUNCHER_RESTART_GRACE_NS (3 * NS_PER_S)

bool world_ready_is_alive(const struct world_registry *registry)
{
    return registry->status.state == REGISTRY_STARTING ||
           registry->status.state == REGISTRY_RUNNING;
}

bool world_ready_should_run_probe(const struct world *world, const char *probe)
{
    bool is_unrelated_to_registries = true, has_running_registry = false;

    for (size_t i = 0; i < world->registry_count; i++) {
        const bool is_ready_probe =
            strcmp(world->registries[i]->settings.readiness_probe, probe) == 0;

        is_unrelated_to_registries &= !is_ready_probe;
        has_running_registry |= is_ready_probe && world_ready_is_alive(world->registries[i]);
    }
    const struct world_registry *probed_registry = world_clients_registry_of_probe(world, probe);
    if (probed_registry && (!probed_registry->tracked_router ||
                            probed_registry->tracked_router->status.state == VRRP_ACTIVE))
        return false; /* Probing the VIP from the Active node would not test the network path. */
    return (is_unrelated_to_registries || has_running_registry) &&
           !operator_probe_override(&world->operator, probe);
}

bool world_ready_may_write(const struct world *world, const struct probe_params *params)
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

const char *world_ready_health_name(const struct world *world, const struct probe_state *probe)
{
    return operator_probe_override(&world->operator, probe->params.name)
               ? "disabled"
               : probe_health_name(probe->health);
}

const struct probe_state *world_ready_probe(const struct world *world,
                                            const struct world_registry *registry)
{
    const char *name = registry->settings.readiness_probe;

    return world->probes && name[0] != '\0' && !operator_probe_override(&world->operator, name)
               ? probe_set_find(world->probes, name)
               : NULL;
}

const struct probe_state *world_ready_bucket_probe(const struct world *world,
                                                   const struct world_registry *registry)
{
    const struct probe_state *ready_probe = world_ready_probe(world, registry);

    if (!ready_probe ||
        (ready_probe->params.type == PROBE_TYPE_REGISTRY && !ready_probe->storage_untested))
        return NULL;
    for (size_t i = 0; i < probe_set_count(world->probes); i++) {
        const struct probe_state *probe = probe_set_get_state(world->probes, i);

        if (probe->params.type == PROBE_TYPE_S3 && probe->params.bucket.write_key[0] == '\0' &&
            strcmp(probe->params.registry_config_path, registry->settings.params.config_path) ==
                0 &&
            !operator_probe_override(&world->operator, probe->params.name))
            return probe;
    }
    return NULL;
}

bool world_ready_serves(const struct world *world, const struct world_registry *registry)
{
    const struct probe_state *probe = world_ready_probe(world, registry);

    return probe ? probe->success_started_at.ns > registry->status.started_ns
                 : registry->status.state == REGISTRY_RUNNING;
}

bool world_ready_is_lost(const struct world *world, const struct world_registry *registry,
                         struct monotime now)
{
    const struct world_process *launcher = &world->processes[WORLD_PROCESS_LAUNCHER];
    const struct probe_state *ready_probe = world_ready_probe(world, registry);
    const bool is_serving =
        world_ready_is_alive(registry) && !(ready_probe && ready_probe->health == PROBE_DOWN);

    /* Nothing is known about a registry that regha-launcher has never reported. */
    return registry->should_run && registry->status.name[0] != '\0' && !is_serving &&
           !launcher->connected &&
           monotime_since(launcher->changed_at, now) >= LAUNCHER_RESTART_GRACE_NS;
}
