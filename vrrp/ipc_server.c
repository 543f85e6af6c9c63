/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/ipc_server.h"

#include "base/os/process.h"
#include "vrrp/validation.h"

#define REPORT_INTERVAL_NS (1 * NS_PER_S)
/* Maximum number of virtual routers in one update: one per VRID for both IPv4 and IPv6. */
#define ROUTER_DESIRED_STATES_MAX 512

/* Sends a state message to the connection `peer`, or to all connections if `peer` is NULL. */
static void send_message(struct vrrp_ipc_server *server, struct channel_peer *peer,
                         const struct wire_layout *layout, const void *value)
{
    /* The result is ignored: on failure the connection is closed and the client reconnects. */
    if (peer)
        (void)channel_send(peer, layout, value, -1);
    else
        channel_broadcast(server->channel, layout, value);
}

static void send_process_stats(struct vrrp_ipc_server *server, struct channel_peer *peer)
{
    struct process_stats state;

    process_read_stats(server->routers->context.loop, &state);
    send_message(server, peer, &process_stats_layout, &state);
}

static void send_address_conflicts(struct vrrp_ipc_server *server, struct channel_peer *peer,
                                   const struct vrrp_router *router)
{
    for (const struct vrrp_conflict *conflict = router->conflict_detector.first_conflict; conflict;
         conflict = conflict->next) {
        struct vrrp_address_conflict message = {
            .family = router->params.family,
            .was_local_address = conflict->was_owned_by_this_node,
            .address = conflict->claim.address,
            .source = conflict->claim.source,
            .count = conflict->count,
            .detected_ns = conflict->detected_at.ns,
        };

        memcpy(message.name, router->params.name, sizeof(message.name));
        memcpy(message.interface, router->params.interface, sizeof(message.interface));
        memcpy(message.mac, conflict->claim.mac, sizeof(message.mac));
        if (conflict->count > 0)
            send_message(server, peer, &vrrp_message_address_conflict, &message);
    }
}

static void send_status(struct vrrp_ipc_server *server, struct channel_peer *peer,
                        const struct vrrp_router *router)
{
    struct vrrp_status status;

    vrrp_router_get_status(router, &status);
    send_message(server, peer, &vrrp_message_status, &status);
    send_address_conflicts(server, peer, router);
}

static void send_transitions(struct vrrp_ipc_server *server, struct channel_peer *peer,
                             const struct vrrp_router *router, uint64_t first_index)
{
    if (router->transition_count > first_index + VRRP_ROUTER_TRANSITIONS_MAX)
        first_index = router->transition_count - VRRP_ROUTER_TRANSITIONS_MAX;
    for (uint64_t i = first_index; i < router->transition_count; i++)
        send_message(server, peer, &vrrp_message_transition,
                     &router->transitions[i % VRRP_ROUTER_TRANSITIONS_MAX]);
}

static void send_peer_state(struct vrrp_ipc_server *server, struct channel_peer *peer,
                            size_t node_index)
{
    struct vrrp_peer_state state;

    vrrp_peers_get_node_state(server->peers, node_index, &state);
    send_message(server, peer, &vrrp_message_peer, &state);
}

static void send_peer_states(struct vrrp_ipc_server *server, struct channel_peer *peer)
{
    for (size_t i = 0; i < server->peers->desired_state.node_count; i++)
        send_peer_state(server, peer, i);
}

static void send_lb_message(void *owner, const struct wire_layout *layout, const void *message)
{
    send_message(owner, NULL, layout, message);
}

static void send_counters(struct vrrp_ipc_server *server, struct channel_peer *peer)
{
    const struct vrrp_routers *routers = server->routers;

    for (const struct vrrp_router *router = routers->first_router; router; router = router->next)
        send_message(server, peer, &vrrp_message_counters, &router->counters);
    for (const struct vrrp_dispatcher *dispatch = routers->dispatchers; dispatch;
         dispatch = dispatch->next)
        send_message(server, peer, &vrrp_message_unmatched_counters, &dispatch->unmatched_counters);
}

static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct vrrp_ipc_server *server = owner;

    send_process_stats(server, peer);
    for (const struct vrrp_router *router = server->routers->first_router; router;
         router = router->next) {
        send_status(server, peer, router);
        send_transitions(server, peer, router, 0);
    }
    send_counters(server, peer);
    send_peer_states(server, peer);
}

/*
 * Applies the heartbeat configuration from reghad. A complete update without one
 * (`cluster_desired_state` is NULL) stops the heartbeats.
 */
static void apply_heartbeat_config(struct vrrp_ipc_server *server,
                                   const struct vrrp_cluster_desired_state *cluster_desired_state,
                                   bool is_partial_update, struct monotime now)
{
    const char *error = cluster_desired_state
                            ? vrrp_validation_check_heartbeat_config(cluster_desired_state)
                            : NULL;

    if (error)
        log_err("rejected invalid cluster settings from reghad", "reason=\"%s\"", error);
    else if (cluster_desired_state || !is_partial_update)
        vrrp_peers_set_desired_state(server->peers, cluster_desired_state, now);
}

static void handle_desired_states(void *owner, struct channel_peer *peer,
                                  const struct channel_desired_state *desired_state_set,
                                  struct monotime now)
{
    struct vrrp_ipc_server *server = owner;
    const struct vrrp_desired_state *router_desired_states[ROUTER_DESIRED_STATES_MAX] = {NULL};
    const struct vrrp_cluster_desired_state *cluster_desired_state = NULL;
    struct net_lb_desired_states lb_desired_states;
    size_t count = 0;

    if (server->is_stopping)
        return;
    if (net_message_extract_lb_desired_states(desired_state_set, &lb_desired_states)) {
        vrrp_forwarding_ring_set_desired_states(&server->forwarding_ring, &lb_desired_states, now);
        return;
    }
    if (desired_state_set->count > ROUTER_DESIRED_STATES_MAX + 1) {
        log_err("rejected the settings from reghad: more virtual routers than VRIDs", "count=%zu",
                desired_state_set->count);
        return;
    }
    for (size_t i = 0; i < desired_state_set->count; i++) {
        if (desired_state_set->messages[i].layout == &vrrp_message_cluster)
            cluster_desired_state = desired_state_set->messages[i].value;
        else if (count < ROUTER_DESIRED_STATES_MAX)
            router_desired_states[count++] = desired_state_set->messages[i].value;
    }
    server->reghad_connection = peer;
    vrrp_routers_set_desired_states(server->routers, router_desired_states, count,
                                    desired_state_set->is_partial, now);
    apply_heartbeat_config(server, cluster_desired_state, desired_state_set->is_partial, now);
    server->on_desired_states_applied(server->owner, now);
}

static void handle_connection_closed(void *owner, struct channel_peer *peer, struct monotime now)
{
    struct vrrp_ipc_server *server = owner;

    if (peer != server->reghad_connection)
        return;
    server->reghad_connection = NULL;
    log_info("connection to reghad lost", "");
    vrrp_routers_handle_reghad_disconnect(server->routers, now);
}

static void handle_report_timer(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_ipc_server *server = timer->owner;

    (void)loop_timer_set(server->routers->context.loop, timer,
                         monotime_add(now, REPORT_INTERVAL_NS));
    vrrp_routers_check_addresses(server->routers, now);
    if (channel_server_count_clients(server->channel) == 0)
        return;
    send_process_stats(server, NULL);
    send_counters(server, NULL);
    send_peer_states(server, NULL);
}

int vrrp_ipc_server_open(struct vrrp_ipc_server *server,
                         const struct vrrp_ipc_socket_params *socket_params, struct err *err)
{
    static const struct wire_layout *const layouts[] = {
        &vrrp_message_desired_state, &vrrp_message_cluster, &net_message_lb_desired_state, NULL};
    struct loop *loop = server->routers->context.loop;
    const struct channel_server_params params = {
        .path = socket_params->path,
        .allowed_uids = {socket_params->allowed_uid},
        .allowed_uid_count = 1,
        .group = socket_params->group,
        .desired_state_layouts = layouts,
        .owner = server,
        .on_connected = handle_connected,
        .on_desired_state_received = handle_desired_states,
        .on_disconnected = handle_connection_closed,
    };

    server->forwarding_ring.loop = loop;
    server->forwarding_ring.peers = server->peers;
    server->forwarding_ring.send_message = send_lb_message;
    server->forwarding_ring.owner = server;
    vrrp_forwarding_ring_init(&server->forwarding_ring);
    loop_timer_init(&server->report_timer, "counters", handle_report_timer, server);
    const int r = channel_server_open(loop, &params, &server->channel, err);
    if (r < 0)
        return r;
    return loop_timer_set(loop, &server->report_timer, monotime_now());
}

void vrrp_ipc_server_close(struct vrrp_ipc_server *server)
{
    server->reghad_connection = NULL;
    loop_timer_cancel(server->routers->context.loop, &server->report_timer);
    vrrp_forwarding_ring_fini(&server->forwarding_ring);
    channel_server_close(server->channel);
}

void vrrp_ipc_server_report_changes(struct vrrp_ipc_server *server)
{
    for (struct vrrp_router *router = server->routers->first_router; router;
         router = router->next) {
        if (!router->is_status_dirty)
            continue;
        router->is_status_dirty = false;
        /*
         * Send the transitions before the status, because reghad shows each state together with the
         * reason for the last transition.
         */
        send_transitions(server, NULL, router, router->reported_transition_count);
        router->reported_transition_count = router->transition_count;
        send_status(server, NULL, router);
    }
    for (size_t i = 0; i < server->peers->desired_state.node_count; i++) {
        if (server->peers->nodes[i].needs_report_to_reghad)
            send_peer_state(server, NULL, i);
        server->peers->nodes[i].needs_report_to_reghad = false;
    }
}
