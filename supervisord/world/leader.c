/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/leader.h"

#include <string.h>

static bool have_common_election(const struct vrrp_params *a, const struct vrrp_params *b)
{
    return strcmp(a->name, b->name) == 0 ||
           (a->group[0] != '\0' && strcmp(a->group, b->group) == 0);
}

void world_leader_assign(struct world *world)
{
    for (size_t i = 0; i < world->router_count; i++) {
        struct world_router *router = world->routers[i];
        size_t leader = 0;

        while (!have_common_election(&world->routers[leader]->settings.params,
                                     &router->settings.params))
            leader++;
        router->leader = world->routers[leader];
    }
    for (size_t i = 0; i < world->registry_count; i++)
        world->registries[i]->tracked_router =
            world_find_router(world, world->registries[i]->settings.router_name, AF_UNSPEC);
}

bool world_leader_has_registry(const struct world_router *leader,
                               const struct world_registry *registry)
{
    return registry->tracked_router && registry->tracked_router->leader == leader;
}

bool world_leader_preempts(const struct world *world, const struct world_router *leader,
                           int64_t *ret_delay_ns)
{
    bool preempts = true;

    *ret_delay_ns = 0;
    for (size_t i = 0; i < world->router_count; i++) {
        const struct vrrp_params *params = &world->routers[i]->settings.params;

        if (world->routers[i]->leader != leader)
            continue;
        preempts = preempts && params->preempt;
        if (params->preempt_delay_ns > *ret_delay_ns)
            *ret_delay_ns = params->preempt_delay_ns;
    }
    return preempts;
}

uint8_t world_leader_router_id(const struct world_router *router)
{
    return router->vrid_alias != 0 ? router->vrid_alias : router->settings.params.vrid;
}
