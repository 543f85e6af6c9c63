/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/hooks.h"

#include <stdio.h>
#include <string.h>

#include "supervisord/core/state/state.h"
#include "supervisord/world/journal.h"

static_assert(2 * SETTINGS_ROUTERS_MAX + SETTINGS_REGISTRIES_MAX <= REGISTRY_HOOKS_MAX,
              "each virtual router may be of two families");

static void append_hook_programs(struct registry_hook_desired_state *message,
                                 const char *program_paths, size_t program_paths_bytes)
{
    if (program_paths_bytes > sizeof(message->programs) - message->programs_bytes)
        return; /* Cannot happen: settings validation ensures that the paths fit. */
    memcpy(message->programs + message->programs_bytes, program_paths, program_paths_bytes);
    message->programs_bytes = (uint16_t)(message->programs_bytes + program_paths_bytes);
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

/*
 * Fills in the virtual router's data for a hook program. For a registry's hook, `router` is the
 * virtual router that the registry is bound to.
 */
static void copy_router_to_hook_message(const struct world *world,
                                        const struct world_router *router,
                                        struct registry_hook_desired_state *message)
{
    const struct vrrp_params *params = &router->settings.params;

    /*
     * Fall back to the configured interface, because a registry's hook may run before regha-vrrp
     * has reported the router's status.
     */
    snprintf(message->interface, sizeof(message->interface), "%s",
             router->status.interface[0] != '\0' ? router->status.interface : params->interface);
    for (size_t i = 0; i < world->router_count; i++)
        if (strcmp(world->routers[i]->settings.params.name, params->name) == 0)
            append_virtual_addresses(&world->routers[i]->settings.params, message->addresses,
                                     sizeof(message->addresses));
    message->vrid = params->vrid;
    message->priority = params->priority;
    snprintf(message->node_name, sizeof(message->node_name), "%s",
             settings_get_local_node_name(world->settings));
    message->timeout_ns = world->settings->hooks.timeout_ns;
}

static void copy_state_to_hook_message(struct registry_hook_desired_state *message,
                                       const struct hook_state *state)
{
    message->state = state->state;
    message->previous_state = state->previous_state;
    message->state_changed_ns = state->changed_at_ns;
}

/*
 * Builds the launcher message for a virtual router's hooks. Returns false if the router has no
 * hooks.
 */
static bool build_router_hook_message(const struct core *core, const struct world_router *router,
                                      struct registry_hook_desired_state *ret_message)
{
    const struct settings *settings = core->world.settings;

    /* Zero the padding too, because the struct is compared with memcmp(). */
    memset(ret_message, 0, sizeof(*ret_message));
    copy_router_to_hook_message(&core->world, router, ret_message);
    copy_state_to_hook_message(ret_message, &router->hooks.state);
    append_hook_programs(ret_message, router->settings.hook_paths,
                         router->settings.hook_paths_bytes);
    append_hook_programs(ret_message, settings->hooks.hook_paths, settings->hooks.hook_paths_bytes);
    snprintf(ret_message->name, sizeof(ret_message->name), "%s", router->settings.params.name);
    snprintf(ret_message->reason, sizeof(ret_message->reason), "%s",
             vrrp_message_reason_name(router->last_transition_reason));
    return ret_message->programs_bytes > 0;
}

static bool build_registry_hook_message(const struct world *world,
                                        const struct world_registry *registry,
                                        struct registry_hook_desired_state *ret_message)
{
    const struct settings_registry *settings = &registry->settings;
    const struct world_router *router = registry->tracked_router;

    memset(ret_message, 0, sizeof(*ret_message));
    if (router)
        copy_router_to_hook_message(world, router, ret_message);
    ret_message->is_registry_hook = true;
    copy_state_to_hook_message(ret_message, &registry->hooks.state);
    append_hook_programs(ret_message, settings->hook_paths, settings->hook_paths_bytes);
    snprintf(ret_message->name, sizeof(ret_message->name), "%s", settings->params.name);
    snprintf(ret_message->reason, sizeof(ret_message->reason), "%s",
             registry_message_exit_cause_name(registry->status.exit_cause));
    return ret_message->programs_bytes > 0;
}

/*
 * Sends a hook message if it has changed or `resend_unchanged` is set. Returns the number of
 * messages sent (0 or 1), or -1 if the channel is lost.
 */
static int send_hook_message_if_changed(struct core *core,
                                        const struct registry_hook_desired_state *message,
                                        struct world_hook_tracker *hooks, bool resend_unchanged)
{
    if (!resend_unchanged && hooks->is_desired_state_sent &&
        memcmp(message, &hooks->last_desired_state, sizeof(*message)) == 0)
        return 0;
    if (channel_client_send_desired_state(core->ipc_clients[WORLD_PROCESS_LAUNCHER],
                                          &registry_message_hook_desired_state_layout, message) < 0)
        return -1;
    hooks->last_desired_state = *message;
    hooks->is_desired_state_sent = true;
    return 1;
}

static int send_registry_hook_messages(struct core *core, bool resend_unchanged)
{
    int sent_count = 0;

    for (size_t i = 0; i < core->world.registry_count; i++) {
        struct world_registry *registry = core->world.registries[i];
        struct world_hook_tracker *hooks = &registry->hooks;
        struct registry_hook_desired_state message;

        if (registry->has_launcher_status)
            hook_state_update_registry(&hooks->state, (enum registry_state)registry->status.state,
                                       registry->status.started_ns);
        const int newly_sent_count =
            build_registry_hook_message(&core->world, registry, &message)
                ? send_hook_message_if_changed(core, &message, hooks, resend_unchanged)
                : 0;
        if (newly_sent_count < 0)
            return -1;
        sent_count += newly_sent_count;
    }
    return sent_count;
}

int hooks_send_states_to_launcher(struct core *core, bool resend_unchanged)
{
    int sent_count = send_registry_hook_messages(core, resend_unchanged);

    for (size_t i = 0; sent_count >= 0 && i < core->world.router_count; i++) {
        struct world_router *router = core->world.routers[i];
        struct world_hook_tracker *hooks = &router->hooks;
        struct registry_hook_desired_state message;

        if (world_find_router(&core->world, router->settings.params.name, AF_UNSPEC) != router)
            continue; /* A dual-stack pair runs its hooks only once, for its first router. */
        hook_state_update_router(&hooks->state, router->status.state,
                                 router->status.state_changed_ns, router->is_initial_state_known);
        const int newly_sent_count =
            build_router_hook_message(core, router, &message)
                ? send_hook_message_if_changed(core, &message, hooks, resend_unchanged)
                : 0;
        sent_count = newly_sent_count < 0 ? -1 : sent_count + newly_sent_count;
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
        journal_add(&core->world, now, &entry, "a hook script failed: %s", status->last_error);
    if (stored_status)
        *stored_status = *status;
}
