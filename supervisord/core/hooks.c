/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/hooks.h"

#include <stdio.h>
#include <string.h>

#include "supervisord/core/state/state.h"
#include "supervisord/world/journal.h"

_Static_assert(2 * SETTINGS_ROUTERS_MAX + SETTINGS_REGISTRIES_MAX <= REGISTRY_HOOKS_MAX,
               "each virtual router may be of two families");

static void append_hook_programs(struct registry_hook_goal *goal, const char *paths,
                                 size_t paths_bytes)
{
    if (paths_bytes > sizeof(goal->programs) - goal->programs_bytes)
        return; /* Cannot happen: settings validation ensures that the paths fit. */
    memcpy(goal->programs + goal->programs_bytes, paths, paths_bytes);
    goal->programs_bytes = (uint16_t)(goal->programs_bytes + paths_bytes);
}

/*
 * Whether `router` is the second router of a dual-stack (IPv4 and IPv6) pair. Hooks treat the pair
 * as one router.
 */
static bool is_second_of_dual_stack_pair(const struct world_router *router,
                                         const struct world *world)
{
    return world_find_router(world, router->settings.params.name, AF_UNSPEC) != router;
}

/*
 * Appends the router's virtual addresses to `text`, separated by spaces. Stops at the first address
 * that does not fit.
 */
static void append_virtual_addresses(const struct vrrp_params *params, char *text,
                                     size_t size_bytes)
{
    char address[ADDRESS_TEXT_BYTES];

    for (size_t i = 0; i < params->address_count; i++) {
        const size_t used_bytes = strlen(text);
        address_format_host(&params->addresses[i], address);
        if (used_bytes + 1 + strlen(address) >= size_bytes)
            return;
        snprintf(text + used_bytes, size_bytes - used_bytes, "%s%s", used_bytes > 0 ? " " : "",
                 address);
    }
}

static const char *local_node_name(const struct settings *settings)
{
    return settings->self_index == SETTINGS_NO_NODE ? ""
                                                    : settings->nodes[settings->self_index].name;
}

/*
 * Fills in the virtual router's data for a hook program. For a registry's hook, `router` is the
 * virtual router that the registry is bound to.
 */
static void fill_router_fields(const struct world *world, const struct world_router *router,
                               struct registry_hook_goal *goal)
{
    const struct vrrp_params *params = &router->settings.params;

    /*
     * Fall back to the configured interface, because a registry's hook may run before regha-vrrp
     * has reported the router's status.
     */
    snprintf(goal->interface, sizeof(goal->interface), "%s",
             router->status.interface[0] != '\0' ? router->status.interface : params->interface);
    for (size_t i = 0; i < world->router_count; i++)
        if (strcmp(world->routers[i]->settings.params.name, params->name) == 0)
            append_virtual_addresses(&world->routers[i]->settings.params, goal->addresses,
                                     sizeof(goal->addresses));
    goal->vrid = params->vrid;
    goal->priority = params->priority;
    snprintf(goal->node_name, sizeof(goal->node_name), "%s", local_node_name(world->settings));
    goal->timeout_ns = world->settings->hooks.timeout_ns;
}

static void set_hook_state(struct registry_hook_goal *goal, const struct hook_state *state)
{
    goal->state = state->state;
    goal->previous_state = state->previous_state;
    goal->state_changed_ns = state->since_ns;
}

/*
 * Builds the launcher message for a virtual router's hooks. Returns false if the router has no
 * hooks.
 */
static bool build_router_hook_goal(const struct core *core, const struct world_router *router,
                                   struct registry_hook_goal *ret_goal)
{
    const struct settings *settings = core->world.settings;

    /* Zero the padding too, because the struct is compared with memcmp(). */
    memset(ret_goal, 0, sizeof(*ret_goal));
    fill_router_fields(&core->world, router, ret_goal);
    set_hook_state(ret_goal, &router->hooks.state);
    append_hook_programs(ret_goal, router->settings.hook_paths, router->settings.hook_paths_bytes);
    append_hook_programs(ret_goal, settings->hooks.hook_paths, settings->hooks.hook_paths_bytes);
    snprintf(ret_goal->name, sizeof(ret_goal->name), "%s", router->settings.params.name);
    snprintf(ret_goal->reason, sizeof(ret_goal->reason), "%s",
             vrrp_message_reason_name(router->last_transition_reason));
    return ret_goal->programs_bytes > 0;
}

static bool build_registry_hook_goal(const struct world *world,
                                     const struct world_registry *registry,
                                     struct registry_hook_goal *ret_goal)
{
    const struct settings_registry *settings = &registry->settings;
    const struct world_router *router = registry->tracked_router;

    memset(ret_goal, 0, sizeof(*ret_goal));
    if (router)
        fill_router_fields(world, router, ret_goal);
    ret_goal->is_registry_hook = true;
    set_hook_state(ret_goal, &registry->hooks.state);
    append_hook_programs(ret_goal, settings->hook_paths, settings->hook_paths_bytes);
    snprintf(ret_goal->name, sizeof(ret_goal->name), "%s", settings->params.name);
    snprintf(ret_goal->reason, sizeof(ret_goal->reason), "%s",
             registry_message_exit_cause_name(registry->status.exit_cause));
    return ret_goal->programs_bytes > 0;
}

/*
 * Sends a hook message if it has changed or `send_all` is set. Returns the number of messages sent
 * (0 or 1), or -1 if the channel is lost.
 */
static int send_hook_goal(struct core *core, const struct registry_hook_goal *goal,
                          struct world_hook_dispatch *hooks, bool send_all)
{
    if (!send_all && hooks->is_goal_sent && memcmp(goal, &hooks->last_goal, sizeof(*goal)) == 0)
        return 0;
    if (channel_client_send_goal(core->ipc_clients[WORLD_PROCESS_LAUNCHER],
                                 &registry_message_hook_goal_layout, goal) < 0)
        return -1;
    hooks->last_goal = *goal;
    hooks->is_goal_sent = true;
    return 1;
}

static int send_registry_hook_goals(struct core *core, bool send_all)
{
    int sent_count = 0;

    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];
        struct world_hook_dispatch *hooks = &registry->hooks;
        struct registry_hook_goal goal;

        if (registry->has_launcher_status)
            hook_state_update_registry(&hooks->state, (enum registry_state)registry->status.state,
                                       registry->status.started_ns);
        const int added_count = build_registry_hook_goal(&core->world, registry, &goal)
                                    ? send_hook_goal(core, &goal, hooks, send_all)
                                    : 0;
        if (added_count < 0)
            return -1;
        sent_count += added_count;
    }
    return sent_count;
}

int hooks_send_goals(struct core *core, bool send_all)
{
    int sent_count = send_registry_hook_goals(core, send_all);

    for (size_t i = 0; sent_count >= 0 && i < core->world.router_count; i++) {
        struct world_router *router = core->world.routers[i];
        struct world_hook_dispatch *hooks = &router->hooks;
        struct registry_hook_goal goal;

        if (is_second_of_dual_stack_pair(router, &core->world))
            continue; /* A dual-stack pair runs its hooks only once, for its first router. */
        hook_state_update_router(&hooks->state, router->status.state,
                                 router->status.state_changed_ns, router->is_initial_state_known);
        const int added_count = build_router_hook_goal(core, router, &goal)
                                    ? send_hook_goal(core, &goal, hooks, send_all)
                                    : 0;
        sent_count = added_count < 0 ? -1 : sent_count + added_count;
    }
    return sent_count;
}

/*
 * Returns the stored hook status of the virtual router or registry named in `status`; NULL if that
 * object no longer exists.
 */
static struct registry_hook_status *find_hook_status(struct world *world,
                                                     const struct registry_hook_status *status)
{
    struct world_router *router = world_find_router(world, status->name, AF_UNSPEC);
    struct world_registry *registry = world_find_registry(world, status->name);

    if (status->is_registry_hook)
        return registry ? &registry->hook_status : NULL;
    return router ? &router->hook_status : NULL;
}

void hooks_handle_launcher_status(struct core *core, const struct registry_hook_status *status,
                                  struct monotime now)
{
    const struct journal_entry entry = {
        status->is_registry_hook ? WORLD_EVENT_REGISTRY : WORLD_EVENT_ROUTER, LOG_LEVEL_WARNING,
        status->name, "", registry_message_hook_state_name(status->state)};
    struct registry_hook_status *stored_status = find_hook_status(&core->world, status);

    if (stored_status && status->failure_count > stored_status->failure_count)
        journal_add(&core->world, now, &entry, "a hook failed: %s", status->last_error);
    if (stored_status)
        *stored_status = *status;
}
