/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/world/sync_group.h"

#include <string.h>

static bool are_in_same_sync_group(const struct vrrp_params *a, const struct vrrp_params *b)
{
    return strcmp(a->name, b->name) == 0 ||
           (a->group[0] != '\0' && strcmp(a->group, b->group) == 0);
}

void world_sync_group_assign_leaders(struct world *world)
{
    for (size_t i = 0; i < world->router_count; i++) {
        struct world_router *router = world->routers[i];
        size_t leader_index = 0;

        while (!are_in_same_sync_group(&world->routers[leader_index]->settings.params,
                                       &router->settings.params))
            leader_index++;
        router->group_leader = world->routers[leader_index];
    }
    for (size_t i = 0; i < world->registry_count; i++)
        world->registries[i]->tracked_router =
            world_find_router(world, world->registries[i]->settings.router_name, AF_UNSPEC);
}

bool world_sync_group_has_registry(const struct world_router *group_leader,
                                   const struct world_registry *registry)
{
    return registry->tracked_router && registry->tracked_router->group_leader == group_leader;
}

bool world_sync_group_needs_registry(const struct world_router *group_leader,
                                     const struct world_registry *registry)
{
    return world_sync_group_has_registry(group_leader, registry) &&
           !registry->settings.cache.is_ignored_by_router;
}

bool world_sync_group_may_preempt(const struct world *world,
                                  const struct world_router *group_leader, int64_t *ret_delay_ns)
{
    bool may_preempt = true;

    *ret_delay_ns = 0;
    for (size_t i = 0; i < world->router_count; i++) {
        const struct vrrp_params *params = &world->routers[i]->settings.params;

        if (world->routers[i]->group_leader != group_leader)
            continue;
        may_preempt = may_preempt && params->preempt;
        if (params->preempt_delay_ns > *ret_delay_ns)
            *ret_delay_ns = params->preempt_delay_ns;
    }
    return may_preempt;
}

uint8_t world_sync_group_router_id(const struct world_router *router)
{
    return router->vrid_alias != 0 ? router->vrid_alias : router->settings.params.vrid;
}
