/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/runtime_state.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/strbuf.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/core/handover/vip_probe.h"
#include "supervisord/settings/model/router_family.h"
#include "supervisord/world/sync_group.h"

/*
 * Frees the routers, registries and nodes that are in `state` but not in `state_to_keep`.
 * Registries are zeroed first, because their environment variables may contain secrets.
 */
static void free_unused_objects(const struct world *state, const struct world *state_to_keep)
{
    for (size_t i = 0; i < state->router_count; i++) {
        struct world_router *router = state->routers[i];
        const struct vrrp_params *params = &router->settings.params;

        if (world_find_router(state_to_keep, params->name, params->family) == router)
            continue;
        vip_probe_stop(router);
        free(router);
    }
    for (size_t i = 0; i < state->registry_count; i++) {
        struct world_registry *registry = state->registries[i];

        if (world_find_registry(state_to_keep, registry->settings.params.name) == registry)
            continue;
        for (size_t router = 0; router < state_to_keep->router_count; router++)
            failover_remove_registry(&state_to_keep->routers[router]->eligibility_history,
                                     &registry->recovery_attempts);
        bundle_agreement_free(registry->bundle_consensus);
        explicit_bzero(registry, sizeof(*registry));
        free(registry);
    }
    for (size_t i = 0; i < state->node_count; i++)
        if (world_find_node(state_to_keep, state->nodes[i]->settings.name) != state->nodes[i])
            free(state->nodes[i]);
    free(state->routers);
    free(state->registries);
    free(state->nodes);
}

static bool reuse_or_allocate_router(const struct world *world,
                                     const struct settings_router *object_settings,
                                     struct world *new_state)
{
    struct world_router *router =
        world_find_router(world, object_settings->params.name, object_settings->params.family);

    if (!router && (router = calloc(1, sizeof(*router))))
        router->settings = *object_settings;
    if (router)
        new_state->routers[new_state->router_count++] = router;
    return router;
}

static bool reuse_or_allocate_registry(const struct world *world,
                                       const struct settings_registry *object_settings,
                                       struct world *new_state)
{
    struct world_registry *registry = world_find_registry(world, object_settings->params.name);

    if (!registry && (registry = calloc(1, sizeof(*registry)))) {
        registry->settings = *object_settings;
        registry->bundle_consensus = bundle_agreement_new(registry);
    }
    if (registry)
        new_state->registries[new_state->registry_count++] = registry;
    return registry && registry->bundle_consensus;
}

static bool reuse_or_allocate_node(const struct world *world,
                                   const struct settings_node *object_settings,
                                   struct world *new_state)
{
    struct world_node *node = world_find_node(world, object_settings->name);

    if (!node && (node = calloc(1, sizeof(*node))))
        node->settings = *object_settings;
    if (node)
        new_state->nodes[new_state->node_count++] = node;
    return node;
}

/*
 * Allocates an array of `count` pointers. It has one extra element, because calloc(0) may return
 * NULL without having failed.
 */
static void *alloc_pointer_array(size_t count)
{
    return calloc(count + 1, sizeof(void *));
}

/*
 * Fills `new_state` with the routers, registries and nodes named in `settings`. Existing objects
 * are reused unchanged, and missing ones are allocated.
 */
static bool reuse_or_allocate_objects(const struct world *world, const struct settings *settings,
                                      struct world *new_state)
{
    struct settings_router object_settings;
    bool is_allocation_ok;

    new_state->routers = alloc_pointer_array(ROUTER_FAMILY_COUNT * settings->router_count);
    new_state->registries = alloc_pointer_array(settings->registry_count);
    new_state->nodes = alloc_pointer_array(settings->node_count);
    is_allocation_ok = new_state->routers && new_state->registries && new_state->nodes;
    for (size_t i = 0; is_allocation_ok && i < settings->router_count; i++)
        for (size_t family = 0; is_allocation_ok && family < ROUTER_FAMILY_COUNT; family++)
            if (router_family_build_vrrp_instance(settings, &settings->routers[i],
                                                  router_address_families[family],
                                                  &object_settings))
                is_allocation_ok = reuse_or_allocate_router(world, &object_settings, new_state);
    for (size_t i = 0; is_allocation_ok && i < settings->registry_count; i++)
        is_allocation_ok = reuse_or_allocate_registry(world, &settings->registries[i], new_state);
    for (size_t i = 0; is_allocation_ok && i < settings->node_count; i++)
        is_allocation_ok = reuse_or_allocate_node(world, &settings->nodes[i], new_state);
    return is_allocation_ok;
}

/*
 * Whether the node list is unchanged. A running handover refers to nodes by index, so a change of
 * the list aborts the handover.
 */
static bool is_node_list_unchanged(const struct world *world, const struct world *new_state)
{
    bool is_same = new_state->node_count == world->node_count;

    for (size_t i = 0; is_same && i < new_state->node_count; i++)
        is_same = new_state->nodes[i] == world->nodes[i];
    return is_same;
}

/* Aborts a handover that the new settings have invalidated. */
static void abort_handover(struct world_router *router, const char *reason)
{
    struct handover *handover = &router->handover;
    const bool in_progress = handover_is_in_progress(handover);

    *handover = (struct handover){
        .phase = in_progress ? HANDOVER_FAILED : HANDOVER_NONE,
        .successor_node = -1,
        .phase_started_at = handover->phase_started_at,
        .started_at = handover->started_at,
    };
    if (in_progress)
        strbuf_format_message(handover->failure_reason, sizeof(handover->failure_reason), "%s",
                              reason);
    vip_probe_stop(router);
}

/*
 * regha's own messages between nodes identify a virtual router by its VRID, but two configured
 * routers may have the same VRID. Each such duplicate gets the highest unused number as an alias
 * for these messages; VRRP adverts keep the real VRID. All nodes with the same settings compute the
 * same aliases.
 */
static void assign_vrid_aliases(const struct world *world)
{
    bool is_vrid_or_alias_used[UINT8_MAX + 1] = {false}, is_vrid_seen[UINT8_MAX + 1] = {false};
    uint8_t next_free_alias = UINT8_MAX;

    for (size_t i = 0; i < world->router_count; i++)
        is_vrid_or_alias_used[world->routers[i]->settings.params.vrid] = true;
    for (size_t i = 0; i < world->router_count; i++) {
        struct world_router *router = world->routers[i];
        const struct vrrp_params *params = &router->settings.params;
        const struct world_router *first_router_with_name =
            world_find_router(world, params->name, AF_UNSPEC);

        router->vrid_alias = 0;
        if (first_router_with_name != router) {
            router->vrid_alias = first_router_with_name->vrid_alias;
        } else if (is_vrid_seen[params->vrid]) {
            while (is_vrid_or_alias_used[next_free_alias])
                next_free_alias--;
            is_vrid_or_alias_used[next_free_alias] = true;
            router->vrid_alias = next_free_alias;
        }
        is_vrid_seen[params->vrid] = true;
    }
}

/*
 * The failover state of a sync group is stored in only one of its routers, `group_leader`. Copies
 * that state to the group's other routers, so that it is not lost if the new settings select a
 * different `group_leader`.
 */
static void copy_sync_group_state(const struct world *new_state)
{
    for (size_t i = 0; i < new_state->router_count; i++) {
        struct world_router *router = new_state->routers[i];

        if (router->group_leader && router->group_leader != router)
            router->eligibility_history = router->group_leader->eligibility_history;
        router->eligibility_history.has_failure_expired = false;
        /*
         * Clear `cause_index`: it is an index into the probes or registries, and the new settings
         * may have reordered them.
         */
        router->eligibility_history.last_verdict.cause_index = -1;
    }
}

static void apply_router_settings(const struct settings *settings, struct world *new_state,
                                  bool has_node_list_changed)
{
    struct settings_router object_settings;
    size_t count = 0;

    for (size_t i = 0; i < settings->router_count; i++)
        for (size_t family = 0; family < ROUTER_FAMILY_COUNT; family++)
            if (router_family_build_vrrp_instance(settings, &settings->routers[i],
                                                  router_address_families[family],
                                                  &object_settings))
                new_state->routers[count++]->settings = object_settings;
    world_sync_group_assign_leaders(new_state);
    assign_vrid_aliases(new_state);
    for (size_t i = 0; i < new_state->router_count; i++) {
        struct world_router *router = new_state->routers[i];

        if (has_node_list_changed)
            abort_handover(router, "a reload changed the node list");
        if (router->group_leader != router)
            abort_handover(router, "a reload moved the virtual router to a different group");
    }
}

static void apply_registry_settings(const struct registry_cache *registry_cache,
                                    const struct settings *settings, struct world *new_state)
{
    for (size_t i = 0; i < settings->registry_count; i++) {
        struct world_registry *registry = new_state->registries[i];
        const struct registry_cache_entry *entry =
            registry_cache_find(registry_cache, settings->registries[i].params.config_path);

        registry->settings = settings->registries[i];
        registry->is_config_read = entry && entry->has_local_file_info;
        memset(registry->config_error, 0, sizeof(registry->config_error));
        if (entry)
            memcpy(registry->config_error, entry->parse_error, sizeof(registry->config_error));
    }
}

static void apply_node_settings(const struct settings *settings, struct world *new_state)
{
    for (size_t i = 0; i < settings->node_count; i++) {
        struct world_node *node = new_state->nodes[i];

        node->settings = settings->nodes[i];
        node->is_local = (int)i == settings->self_index;
        node->is_reachable = node->is_local || node->is_reachable;
    }
}

/*
 * Whether this node was removed from the configuration: no node in the new settings has its
 * previous name or address. A node that merely waits for its address to appear on the host is not
 * removed.
 */
static bool is_local_node_removed(const struct settings *previous_settings,
                                  const struct settings *settings)
{
    if (!previous_settings || previous_settings->self_index == SETTINGS_NO_NODE)
        return false;
    const struct settings_node *local_node =
        &previous_settings->nodes[previous_settings->self_index];
    for (size_t i = 0; i < settings->node_count; i++)
        if (strcmp(settings->nodes[i].name, local_node->name) == 0 ||
            address_is_same(&settings->nodes[i].address, &local_node->address))
            return false;
    return true;
}

/*
 * Resets all virtual routers to Initialize after this node was removed from the configuration.
 * regha-vrrp deletes the routers and sends no further status for them.
 */
static void reset_router_states(const struct world *world)
{
    for (size_t i = 0; i < world->router_count; i++) {
        world->routers[i]->status.state = VRRP_INITIALIZE;
        world->routers[i]->status.active_address = (struct address){0};
    }
}

int runtime_state_rebuild_from_settings(struct core *core, struct settings *settings,
                                        struct err *err)
{
    struct world *world = &core->world;
    struct world new_state = {0};
    int r = reuse_or_allocate_objects(world, settings, &new_state)
                ? 0
                : err_set(err, ENOMEM, "cannot allocate %zu virtual routers: out of memory",
                          settings->router_count);

    if (r == 0)
        r = probe_set_reconfigure(world->probes, settings->probes, settings->probe_count, err);
    if (r < 0) {
        free_unused_objects(&new_state, world);
        return r;
    }
    copy_sync_group_state(&new_state);
    apply_registry_settings(&core->registry_cache, settings, &new_state);
    apply_router_settings(settings, &new_state, !is_node_list_unchanged(world, &new_state));
    apply_node_settings(settings, &new_state);
    core->is_removed_from_cluster =
        settings->self_index == SETTINGS_NO_NODE &&
        (core->is_removed_from_cluster || is_local_node_removed(world->settings, settings));
    if (core->is_removed_from_cluster)
        reset_router_states(&new_state);
    free_unused_objects(world, &new_state);
    settings_free(world->settings);
    registry_cache_prune(&core->registry_cache, settings);
    world->settings = settings;
    world->routers = new_state.routers;
    world->router_count = new_state.router_count;
    world->registries = new_state.registries;
    world->registry_count = new_state.registry_count;
    world->nodes = new_state.nodes;
    world->node_count = new_state.node_count;
    world->is_waiting_for_node_address = settings->self_index == SETTINGS_NO_NODE;
    log_set_node(settings_get_local_node_name(settings));
    return 0;
}

void runtime_state_free(struct core *core)
{
    struct world *world = &core->world;
    const struct world empty_state = {0};

    free_unused_objects(world, &empty_state);
    settings_free(world->settings);
    world->settings = NULL;
    world->routers = NULL;
    world->registries = NULL;
    world->nodes = NULL;
    world->router_count = world->registry_count = world->node_count = 0;
}
