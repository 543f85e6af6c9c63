/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/assemble.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/core/handover/vip_probe.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/world/leader.h"

/*
 * Frees the objects of `world` that are not in `kept`. Registries are wiped, because their
 * environment may hold secrets.
 */
static void free_unused_objects(const struct world *world, const struct world *kept)
{
    for (size_t i = 0; i < world->router_count; i++) {
        struct world_router *router = world->routers[i];
        const struct vrrp_params *params = &router->settings.params;

        if (world_find_router(kept, params->name, params->family) == router)
            continue;
        vip_probe_stop(router);
        free(router);
    }
    for (size_t i = 0; i < world->registry_count; i++) {
        struct world_registry *registry = world->registries[i];

        if (world_find_registry(kept, registry->settings.params.name) == registry)
            continue;
        for (size_t router = 0; router < kept->router_count; router++)
            role_remove_registry(&kept->routers[router]->memory, &registry->recovery);
        agreement_free(registry->agreement);
        explicit_bzero(registry, sizeof(*registry));
        free(registry);
    }
    for (size_t i = 0; i < world->node_count; i++)
        if (world_find_node(kept, world->nodes[i]->settings.name) != world->nodes[i])
            free(world->nodes[i]);
    free(world->routers);
    free(world->registries);
    free(world->nodes);
}

static bool add_router(const struct world *world, const struct settings_router *configured,
                       struct world *next)
{
    struct world_router *router =
        world_find_router(world, configured->params.name, configured->params.family);

    if (!router && (router = calloc(1, sizeof(*router))))
        router->settings = *configured;
    if (router)
        next->routers[next->router_count++] = router;
    return router;
}

static bool add_registry(const struct world *world, const struct settings_registry *configured,
                         struct world *next)
{
    struct world_registry *registry = world_find_registry(world, configured->params.name);

    if (!registry && (registry = calloc(1, sizeof(*registry)))) {
        registry->settings = *configured;
        registry->agreement = agreement_new(registry);
    }
    if (registry)
        next->registries[next->registry_count++] = registry;
    return registry && registry->agreement;
}

static bool add_node(const struct world *world, const struct settings_node *configured,
                     struct world *next)
{
    struct world_node *node = world_find_node(world, configured->name);

    if (!node && (node = calloc(1, sizeof(*node))))
        node->settings = *configured;
    if (node)
        next->nodes[next->node_count++] = node;
    return node;
}

/* Allocates one extra element, because calloc(0) may return NULL without having failed. */
static void *pointers_new(size_t count)
{
    return calloc(count + 1, sizeof(void *));
}

/*
 * Collects the objects named in `settings` into `next`, reusing existing ones unchanged and
 * allocating new ones.
 */
static bool collect_objects(const struct world *world, const struct settings *settings,
                            struct world *next)
{
    struct settings_router configured;
    bool found;

    next->routers = pointers_new(ROUTER_FAMILY_COUNT * settings->router_count);
    next->registries = pointers_new(settings->registry_count);
    next->nodes = pointers_new(settings->node_count);
    found = next->routers && next->registries && next->nodes;
    for (size_t i = 0; found && i < settings->router_count; i++)
        for (size_t family = 0; found && family < ROUTER_FAMILY_COUNT; family++)
            if (router_family_extract(settings, &settings->routers[i], router_families[family],
                                      &configured))
                found = add_router(world, &configured, next);
    for (size_t i = 0; found && i < settings->registry_count; i++)
        found = add_registry(world, &settings->registries[i], next);
    for (size_t i = 0; found && i < settings->node_count; i++)
        found = add_node(world, &settings->nodes[i], next);
    return found;
}

/*
 * Whether the node list is unchanged. A handover refers to nodes by index, so it cannot survive a
 * change.
 */
static bool has_same_nodes(const struct world *world, const struct world *next)
{
    bool same = next->node_count == world->node_count;

    for (size_t i = 0; same && i < next->node_count; i++)
        same = next->nodes[i] == world->nodes[i];
    return same;
}

/* Aborts a handover that the new settings have invalidated. */
static void abort_handover(struct world_router *router, const char *reason)
{
    struct handover *handover = &router->handover;
    const bool in_progress = handover_is_in_progress(handover);

    *handover = (struct handover){
        .phase = in_progress ? HANDOVER_FAILED : HANDOVER_NONE,
        .successor = -1,
        .since = handover->since,
        .started_at = handover->started_at,
    };
    if (in_progress)
        snprintf(handover->failure_reason, sizeof(handover->failure_reason), "%s", reason);
    vip_probe_stop(router);
}

/*
 * Assigns aliases. Nodes identify virtual routers to each other by VRID, so a second router with
 * the same VRID gets the highest free number. All nodes with these settings choose the same one.
 */
static void assign_aliases(const struct world *world)
{
    bool taken[UINT8_MAX + 1] = {false}, seen[UINT8_MAX + 1] = {false};
    uint8_t last = UINT8_MAX;

    for (size_t i = 0; i < world->router_count; i++)
        taken[world->routers[i]->settings.params.vrid] = true;
    for (size_t i = 0; i < world->router_count; i++) {
        struct world_router *router = world->routers[i];
        const struct vrrp_params *params = &router->settings.params;
        const struct world_router *first = world_find_router(world, params->name, AF_UNSPEC);

        router->alias = 0;
        if (first != router) {
            router->alias = first->alias;
        } else if (seen[params->vrid]) {
            while (taken[last])
                last--;
            taken[last] = true;
            router->alias = last;
        }
        seen[params->vrid] = true;
    }
}

/*
 * Copies each leader's policy state to its members, so that the state survives if another router
 * becomes the leader.
 */
static void copy_leader_state(const struct world *next)
{
    for (size_t i = 0; i < next->router_count; i++) {
        struct world_router *router = next->routers[i];

        if (router->leader && router->leader != router)
            router->memory = router->leader->memory;
        router->memory.failure_expired = false;
        router->memory.last_verdict.cause_index = -1; /* The index may no longer be valid. */
    }
}

static void set_routers(const struct settings *settings, struct world *next, bool nodes_changed)
{
    struct settings_router configured;
    size_t count = 0;

    for (size_t i = 0; i < settings->router_count; i++)
        for (size_t family = 0; family < ROUTER_FAMILY_COUNT; family++)
            if (router_family_extract(settings, &settings->routers[i], router_families[family],
                                      &configured))
                next->routers[count++]->settings = configured;
    world_leader_assign(next);
    assign_aliases(next);
    for (size_t i = 0; i < next->router_count; i++) {
        struct world_router *router = next->routers[i];

        if (nodes_changed)
            abort_handover(router, "the configuration names other nodes now");
        if (router->leader != router)
            abort_handover(router, "the configuration has it in another group now");
    }
}

static void set_registries(const struct facts *facts, const struct settings *settings,
                           struct world *next)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        struct world_registry *registry = next->registries[i];
        const struct facts_entry *entry = facts_find(facts, settings->registries[i].params.config);

        registry->settings = settings->registries[i];
        registry->facts_known = entry && entry->is_captured;
        memset(registry->facts_error, 0, sizeof(registry->facts_error));
        if (entry)
            memcpy(registry->facts_error, entry->error, sizeof(registry->facts_error));
    }
}

static void set_nodes(const struct settings *settings, struct world *next)
{
    for (size_t i = 0; i < settings->node_count; i++) {
        struct world_node *node = next->nodes[i];

        node->settings = settings->nodes[i];
        node->self = (int)i == settings->self;
        node->reachable = node->self || node->reachable;
    }
}

/*
 * Whether the new settings have no node with this node's previous name or address. A node whose
 * address is not configured yet is still listed.
 */
static bool is_self_removed(const struct settings *previous, const struct settings *settings)
{
    if (!previous || previous->self == SETTINGS_NO_NODE)
        return false;
    const struct settings_node *self = &previous->nodes[previous->self];
    for (size_t i = 0; i < settings->node_count; i++)
        if (strcmp(settings->nodes[i].name, self->name) == 0 ||
            address_is_same(&settings->nodes[i].address, &self->address))
            return false;
    return true;
}

/* Resets the router states, because regha-vrrp drops these routers and stops reporting them. */
static void release_routers(const struct world *world)
{
    for (size_t i = 0; i < world->router_count; i++) {
        world->routers[i]->status.state = VRRP_INITIALIZE;
        world->routers[i]->status.active = (struct address){0};
    }
}

int assemble_apply(struct core *core, struct settings *settings, struct err *err)
{
    struct world *world = &core->world;
    struct world next = {0};
    int r = collect_objects(world, settings, &next)
                ? 0
                : err_set(err, ENOMEM, "no memory for %zu virtual routers", settings->router_count);

    if (r == 0)
        r = probe_set_apply(world->probes, settings->probes, settings->probe_count, err);
    if (r < 0) {
        free_unused_objects(&next, world);
        return r;
    }
    copy_leader_state(&next);
    set_registries(&core->facts, settings, &next);
    set_routers(settings, &next, !has_same_nodes(world, &next));
    set_nodes(settings, &next);
    core->is_removed = settings->self == SETTINGS_NO_NODE &&
                       (core->is_removed || is_self_removed(world->settings, settings));
    if (core->is_removed)
        release_routers(&next);
    free_unused_objects(world, &next);
    settings_free(world->settings);
    facts_prune(&core->facts, settings);
    world->settings = settings;
    world->routers = next.routers;
    world->router_count = next.router_count;
    world->registries = next.registries;
    world->registry_count = next.registry_count;
    world->nodes = next.nodes;
    world->node_count = next.node_count;
    world->waiting_for_address = settings->self == SETTINGS_NO_NODE;
    log_set_node(settings->self == SETTINGS_NO_NODE ? "" : settings->nodes[settings->self].name);
    return 0;
}

void assemble_free(struct core *core)
{
    struct world *world = &core->world;
    const struct world none = {0};

    free_unused_objects(world, &none);
    settings_free(world->settings);
    world->settings = NULL;
    world->routers = NULL;
    world->registries = NULL;
    world->nodes = NULL;
    world->router_count = world->registry_count = world->node_count = 0;
}
