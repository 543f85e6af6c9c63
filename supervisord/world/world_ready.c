/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/world_ready.h"

#include <string.h>

#include "supervisord/world/world_clients.h"

#define RESTART_NS (3 * NS_PER_S)

bool world_ready_is_alive(const struct world_registry *registry)
{
    return registry->status.state == REGISTRY_STARTING ||
           registry->status.state == REGISTRY_RUNNING;
}

bool world_ready_is_asked(const struct world *world, const char *probe)
{
    bool is_free = true, runs = false;

    for (size_t at = 0; at < world->registry_count; at++) {
        const bool is_its_own = strcmp(world->registries[at]->settings.ready, probe) == 0;

        is_free &= !is_its_own;
        runs |= is_its_own && world_ready_is_alive(world->registries[at]);
    }
    const struct world_registry *asked = world_clients_asked_by(world, probe);
    if (asked && (!asked->follows || asked->follows->status.state == VRRP_ACTIVE))
        return false; /* its own answer would tell nothing of the way to it */
    return (is_free || runs) && !operator_probe(&world->operator, probe);
}

bool world_ready_may_write(const struct world *world, const struct probe_params *params)
{
    if (params->keys_of[0] == '\0' || params->bucket.write_key[0] == '\0')
        return true;
    for (size_t at = 0; at < world->registry_count; at++)
        if (strcmp(world->registries[at]->settings.params.config, params->keys_of) == 0 &&
            world->registries[at]->wanted)
            return true;
    return false;
}

const char *world_ready_health(const struct world *world, const struct probe_state *probe)
{
    return operator_probe(&world->operator, probe->params.name) ? "disabled"
                                                                : probe_health_name(probe->health);
}

const struct probe_state *world_ready_probe(const struct world *world,
                                            const struct world_registry *registry)
{
    const char *name = registry->settings.ready;

    return world->probes && name[0] != '\0' && !operator_probe(&world->operator, name)
               ? probe_set_find(world->probes, name)
               : NULL;
}

const struct probe_state *world_ready_bucket(const struct world *world,
                                             const struct world_registry *registry)
{
    const struct probe_state *ready = world_ready_probe(world, registry);

    if (!ready || (ready->params.type == PROBE_TYPE_REGISTRY && !ready->shallow))
        return NULL;
    for (size_t at = 0; at < probe_set_count(world->probes); at++) {
        const struct probe_state *probe = probe_set_state(world->probes, at);

        if (probe->params.type == PROBE_TYPE_S3 && probe->params.bucket.write_key[0] == '\0' &&
            strcmp(probe->params.keys_of, registry->settings.params.config) == 0 &&
            !operator_probe(&world->operator, probe->params.name))
            return probe;
    }
    return NULL;
}

bool world_ready_serves(const struct world *world, const struct world_registry *registry)
{
    const struct probe_state *probe = world_ready_probe(world, registry);

    return probe ? probe->success_started.ns > registry->status.started_ns
                 : registry->status.state == REGISTRY_RUNNING;
}

bool world_ready_is_lost(const struct world *world, const struct world_registry *registry,
                         struct monotime now)
{
    const struct world_process *launcher = &world->processes[WORLD_LAUNCHER];
    const struct probe_state *ready = world_ready_probe(world, registry);
    const bool serves = world_ready_is_alive(registry) && !(ready && ready->health == PROBE_DOWN);

    /* Nothing is known of a registry that the launcher has never reported. */
    return registry->wanted && registry->status.name[0] != '\0' && !serves &&
           !launcher->connected && monotime_since(launcher->changed, now) >= RESTART_NS;
}
