/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/handover/syn_hold.h"

#include <stdlib.h>
#include <string.h>

#include "base/net/url.h"
#include "supervisord/core/lb/ports.h"
#include "supervisord/world/sync_group.h"

/*
 * The request to delay new connections is repeated this often, because regha-net's replies show
 * when clients have received all data.
 */
#define SYN_DROP_REQUEST_INTERVAL_NS (25 * NS_PER_MS)

static uint16_t parse_listen_port(const struct settings_registry *registry)
{
    const char *colon = strrchr(registry->params.listen_address, ':');

    return colon ? url_parse_port(colon + 1, strlen(colon + 1)) : 0;
}

static bool is_registry_bound_to_router(const struct world_registry *registry,
                                        const struct world_router *router)
{
    return strcmp(registry->settings.router_name, router->settings.params.name) == 0;
}

/*
 * Returns the registry port on which new connections are delayed during the router's handover; 0 if
 * no delay is needed.
 */
static uint16_t find_port_for_syn_dropping(const struct world *world,
                                           const struct world_registry *registry,
                                           const struct world_router *router)
{
    return lb_ports_keep_connections_on_handover(world, registry,
                                                 router->group_leader->handover.successor_node)
               ? 0
               : parse_listen_port(&registry->settings);
}

bool syn_hold_is_needed_for_handover(const struct core *core, const struct world_router *router)
{
    const struct world *world = &core->world;

    for (size_t i = 0; i < world->registry_count; i++)
        if (world_sync_group_has_registry(router, world->registries[i]) &&
            (find_port_for_syn_dropping(world, world->registries[i], router) != 0 ||
             world->registries[i]->settings.issuer_port != 0))
            return true;
    return false;
}

/*
 * Whether the router's handover delays new connections now. The routers of a sync group move
 * together, so only one of them (`group_leader`) stores the handover state.
 */
static bool should_drop_syns_for_handover(const struct world_router *router)
{
    const struct handover *handover = &router->group_leader->handover;

    return handover->max_syn_drop_ns > 0 && (handover->phase == HANDOVER_FINISHING_REQUESTS ||
                                             handover->phase == HANDOVER_RELEASING_VIPS);
}

static void add_endpoint(struct net_syn_hold_desired_state *desired_state,
                         const struct address *address, uint16_t port)
{
    if (desired_state->endpoint_count < NET_SYN_HOLD_ENDPOINTS_MAX && port != 0)
        desired_state->endpoints[desired_state->endpoint_count++] =
            (struct net_syn_hold_endpoint){*address, port};
}

static void add_endpoints(struct net_syn_hold_desired_state *desired_state,
                          const struct vrrp_params *params, uint16_t port)
{
    for (size_t i = 0; i < params->address_count; i++)
        add_endpoint(desired_state, &params->addresses[i], port);
}

static void add_registry_endpoints(struct net_syn_hold_desired_state *desired_state,
                                   const struct vrrp_params *params,
                                   const struct settings_registry *registry)
{
    add_endpoints(desired_state, params, parse_listen_port(registry));
    if (registry->has_node_proxy)
        add_endpoints(desired_state, params, NODE_PROXY_PORT);
}

static void add_endpoints_of_restarting_registry(const struct world *world,
                                                 const struct world_registry *registry,
                                                 struct net_syn_hold_desired_state *desired_state)
{
    struct address proxy_target;

    if (registry->settings.has_node_proxy && address_parse(NODE_PROXY_ADDRESS, &proxy_target) == 0)
        add_endpoint(desired_state, &proxy_target, parse_listen_port(&registry->settings));
    if (registry->restart_hold.phase == WORLD_RESTART_HOLD_PROXY_ONLY)
        return;
    for (size_t i = 0; i < world->router_count; i++)
        if (is_registry_bound_to_router(registry, world->routers[i]) &&
            !should_drop_syns_for_handover(world->routers[i]))
            add_registry_endpoints(desired_state, &world->routers[i]->settings.params,
                                   &registry->settings);
}

/* The issuer's port is never load-balanced, so its connections always end with the handover. */
static void add_endpoints_of_moving_router(const struct world *world,
                                           const struct world_router *router,
                                           struct net_syn_hold_desired_state *desired_state)
{
    for (size_t i = 0; i < world->registry_count; i++) {
        const struct world_registry *registry = world->registries[i];

        if (!is_registry_bound_to_router(registry, router))
            continue;
        if (find_port_for_syn_dropping(world, registry, router) != 0)
            add_registry_endpoints(desired_state, &router->settings.params, &registry->settings);
        add_endpoints(desired_state, &router->settings.params, registry->settings.issuer_port);
    }
}

void syn_hold_collect_endpoints(const struct world *world,
                                struct net_syn_hold_desired_state *ret_desired_state)
{
    memset(ret_desired_state, 0, sizeof(*ret_desired_state));
    for (size_t i = 0; i < world->registry_count; i++)
        if (world->registries[i]->restart_hold.phase != WORLD_RESTART_HOLD_NONE)
            add_endpoints_of_restarting_registry(world, world->registries[i], ret_desired_state);
    for (size_t i = 0; i < world->router_count; i++)
        if (should_drop_syns_for_handover(world->routers[i]))
            add_endpoints_of_moving_router(world, world->routers[i], ret_desired_state);
}

bool syn_hold_requests_have_same_endpoints(const struct net_syn_hold_desired_state *a,
                                           const struct net_syn_hold_desired_state *b)
{
    bool is_same = a->endpoint_count == b->endpoint_count;

    for (size_t i = 0; i < a->endpoint_count && is_same; i++)
        is_same = a->endpoints[i].port == b->endpoints[i].port &&
                  address_is_same(&a->endpoints[i].address, &b->endpoints[i].address);
    return is_same;
}

/*
 * Returns the time at which the request to delay new connections is repeated:
 * - immediately once the registry has exited;
 * - SYN_DROP_REQUEST_INTERVAL_NS after a request that regha-net has answered;
 * - after a quarter of the kernel rule's lifetime while a reply is outstanding.
 */
static struct monotime compute_next_send_time(const struct core *core)
{
    const struct syn_hold_state *syn_hold = &core->syn_hold;
    const bool is_request_answered = syn_hold->status.serial == syn_hold->sent_request.serial;

    for (size_t i = 0; i < core->world.router_count && is_request_answered; i++)
        if (core->world.routers[i]->handover.phase == HANDOVER_FINISHING_REQUESTS &&
            core->world.routers[i]->handover.registries_stopped_at.ns >= syn_hold->sent_at.ns)
            return syn_hold->sent_at;
    return monotime_add(syn_hold->sent_at, is_request_answered ? SYN_DROP_REQUEST_INTERVAL_NS
                                                               : NET_SYN_HOLD_LIFETIME_NS / 4);
}

void syn_hold_send_request(struct core *core, struct monotime now)
{
    struct channel_client *client = core->ipc_clients[WORLD_PROCESS_NET];
    struct syn_hold_state *syn_hold = &core->syn_hold;
    struct net_syn_hold_desired_state desired_state;

    syn_hold_collect_endpoints(&core->world, &desired_state);
    if (desired_state.endpoint_count == 0 && syn_hold->sent_request.endpoint_count == 0)
        return;
    const bool has_changed =
        !syn_hold_requests_have_same_endpoints(&desired_state, &syn_hold->sent_request);
    if (!channel_client_is_ready(client)) {
        *syn_hold = (struct syn_hold_state){.sent_at = {0}};
        return;
    }
    if (has_changed || monotime_is_deadline_reached(compute_next_send_time(core), now)) {
        desired_state.serial = syn_hold->sent_request.serial + 1;
        if (channel_client_send_desired_state(client, &net_message_syn_hold_desired_state,
                                              &desired_state) < 0 ||
            channel_client_commit_desired_states(client, true) < 0)
            return;
        syn_hold->sent_request = desired_state;
        syn_hold->sent_at = now;
        if (has_changed)
            syn_hold->answered_request_sent_at = (struct monotime){0};
    }
    if (desired_state.endpoint_count > 0)
        core_schedule_evaluation(core, compute_next_send_time(core));
}

void syn_hold_handle_status(struct core *core, const struct net_syn_hold_status *status)
{
    struct syn_hold_state *syn_hold = &core->syn_hold;

    syn_hold->status = *status;
    if (status->serial == syn_hold->sent_request.serial &&
        syn_hold->sent_request.endpoint_count > 0)
        syn_hold->answered_request_sent_at = syn_hold->sent_at;
    core->needs_reconcile = true;
}

/*
 * Whether all registries of the router group run only on the Active node and finish their requests
 * when stopped.
 */
static bool do_all_registries_stop_gracefully(const struct core *core,
                                              const struct world_router *router)
{
    const struct world *world = &core->world;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct settings_registry *registry = &world->registries[i]->settings;

        if (world_sync_group_needs_registry(router, world->registries[i]) &&
            (registry->mode != RUN_MODE_ACTIVE_STANDBY || !registry->has_drain_timeout))
            return false;
    }
    return true;
}

struct handover_syn_drop_state syn_hold_get_state(const struct core *core,
                                                  const struct world_router *router)
{
    const struct syn_hold_state *syn_hold = &core->syn_hold;
    const bool is_syn_drop_confirmed =
        syn_hold->answered_request_sent_at.ns != 0 && syn_hold->status.is_installed;

    return (struct handover_syn_drop_state){
        .is_dropping_syns = is_syn_drop_confirmed && should_drop_syns_for_handover(router),
        .has_unsent_data = syn_hold->status.unacked_connections > 0,
        .unsent_data_checked_at = syn_hold->answered_request_sent_at,
        .registry_stops_gracefully = do_all_registries_stop_gracefully(core, router),
    };
}
