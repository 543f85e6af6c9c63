/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/goals.h"

#include "base/os/process.h"
#include "vrrp/goal_check.h"

#define REPORT_INTERVAL_NS (1 * NS_PER_S)
/* Maximum number of virtual routers in one update: one per VRID for both IPv4 and IPv6. */
#define ROUTER_GOALS_MAX 512

/* Sends a state message to the connection `peer`, or to all connections if `peer` is NULL. */
static void send_state(struct vrrp_goal_server *goals, struct channel_peer *peer,
                       const struct wire_layout *layout, const void *value)
{
    /* The result is ignored: on failure the connection is closed and the client reconnects. */
    if (peer)
        (void)channel_send(peer, layout, value, -1);
    else
        channel_broadcast(goals->channel, layout, value);
}

static void send_process_state(struct vrrp_goal_server *goals, struct channel_peer *peer)
{
    struct process_stats state;

    process_read_stats(goals->routers->shared.loop, &state);
    send_state(goals, peer, &process_stats_layout, &state);
}

static void send_conflicts(struct vrrp_goal_server *goals, struct channel_peer *peer,
                           const struct vrrp_router *router)
{
    for (const struct vrrp_conflict *conflict = router->conflicts.first_conflict; conflict;
         conflict = conflict->next) {
        struct vrrp_address_conflict message = {
            .family = router->params.family,
            .was_local_address = conflict->was_on_this_node,
            .address = conflict->claim.address,
            .source = conflict->claim.source,
            .count = conflict->count,
            .detected_ns = conflict->detected_at.ns,
        };

        memcpy(message.name, router->params.name, sizeof(message.name));
        memcpy(message.interface, router->params.interface, sizeof(message.interface));
        memcpy(message.mac, conflict->claim.mac, sizeof(message.mac));
        if (conflict->count > 0)
            send_state(goals, peer, &vrrp_message_address_conflict, &message);
    }
}

static void send_status(struct vrrp_goal_server *goals, struct channel_peer *peer,
                        const struct vrrp_router *router)
{
    struct vrrp_status status;

    vrrp_router_get_status(router, &status);
    send_state(goals, peer, &vrrp_message_status, &status);
    send_conflicts(goals, peer, router);
}

static void send_transitions(struct vrrp_goal_server *goals, struct channel_peer *peer,
                             const struct vrrp_router *router, uint64_t first_transition)
{
    if (router->transition_count > first_transition + VRRP_ROUTER_TRANSITION_HISTORY)
        first_transition = router->transition_count - VRRP_ROUTER_TRANSITION_HISTORY;
    for (uint64_t i = first_transition; i < router->transition_count; i++)
        send_state(goals, peer, &vrrp_message_transition,
                   &router->transitions[i % VRRP_ROUTER_TRANSITION_HISTORY]);
}

static void send_peer_state(struct vrrp_goal_server *goals, struct channel_peer *peer,
                            size_t node_index)
{
    struct vrrp_peer_state state;

    vrrp_peers_get_state(goals->peers, node_index, &state);
    send_state(goals, peer, &vrrp_message_peer, &state);
}

static void send_peer_states(struct vrrp_goal_server *goals, struct channel_peer *peer)
{
    for (size_t i = 0; i < vrrp_peers_count(goals->peers); i++)
        send_peer_state(goals, peer, i);
}

static void send_lb_ring_state(void *owner, const struct vrrp_lb_state *state)
{
    send_state(owner, NULL, &vrrp_message_lb_state, state);
}

static void send_counters(struct vrrp_goal_server *goals, struct channel_peer *peer)
{
    const struct vrrp_routers *routers = goals->routers;

    for (const struct vrrp_router *router = routers->first; router; router = router->next)
        send_state(goals, peer, &vrrp_message_counters, &router->counters);
    for (const struct vrrp_dispatch *dispatch = routers->dispatchers; dispatch;
         dispatch = dispatch->next)
        send_state(goals, peer, &vrrp_message_unmatched_counters, &dispatch->unmatched_counters);
}

static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct vrrp_goal_server *goals = owner;

    send_process_state(goals, peer);
    for (const struct vrrp_router *router = goals->routers->first; router; router = router->next) {
        send_status(goals, peer, router);
        send_transitions(goals, peer, router, 0);
    }
    send_counters(goals, peer);
    send_peer_states(goals, peer);
}

/*
 * Applies the heartbeat configuration from reghad. A complete update without one (`cluster` is
 * NULL) stops the heartbeats.
 */
static void apply_cluster_goal(struct vrrp_goal_server *goals,
                               const struct vrrp_cluster_goal *cluster, bool is_partial_update,
                               struct monotime now)
{
    const char *error = cluster ? vrrp_goal_check_cluster(cluster) : NULL;

    if (error)
        log_err("the cluster's goal is refused", "reason=\"%s\"", error);
    else if (cluster || !is_partial_update)
        vrrp_peers_set_goal(goals->peers, cluster, now);
}

static void handle_goals(void *owner, struct channel_peer *peer,
                         const struct channel_desired_state *goal_set, struct monotime now)
{
    struct vrrp_goal_server *goals = owner;
    const struct vrrp_goal *router_goals[ROUTER_GOALS_MAX] = {NULL};
    const struct vrrp_cluster_goal *cluster = NULL;
    struct kernel_lb_goals lb_goals;
    size_t count = 0;

    if (goals->is_stopping)
        return;
    if (kernel_message_extract_lb_goals(goal_set, &lb_goals)) {
        vrrp_forwarding_ring_set_goals(&goals->lb_ring, &lb_goals, now);
        return;
    }
    if (goal_set->count > ROUTER_GOALS_MAX + 1) {
        log_err("more virtual routers than there are VRIDs: all goals refused" LOG_ID(
                    "more virtual routers than there are VRIDs are refused"),
                "count=%zu", goal_set->count);
        return;
    }
    for (size_t i = 0; i < goal_set->count; i++) {
        if (goal_set->messages[i].layout == &vrrp_message_cluster)
            cluster = goal_set->messages[i].value;
        else if (count < ROUTER_GOALS_MAX)
            router_goals[count++] = goal_set->messages[i].value;
    }
    goals->reghad_connection = peer;
    vrrp_routers_set_goals(goals->routers, router_goals, count, goal_set->is_partial, now);
    apply_cluster_goal(goals, cluster, goal_set->is_partial, now);
    goals->on_applied(goals->owner, now);
}

static void handle_connection_closed(void *owner, struct channel_peer *peer, struct monotime now)
{
    struct vrrp_goal_server *goals = owner;

    if (peer != goals->reghad_connection)
        return;
    goals->reghad_connection = NULL;
    log_info("connection to reghad lost" LOG_ID("whoever told us what to do is gone"), "");
    vrrp_routers_handle_reghad_disconnect(goals->routers, now);
}

static void handle_report_timer(struct loop_timer *timer, struct monotime now)
{
    struct vrrp_goal_server *goals = timer->owner;

    (void)loop_timer_set(goals->routers->shared.loop, timer, monotime_add(now, REPORT_INTERVAL_NS));
    vrrp_routers_check_addresses(goals->routers, now);
    if (channel_server_count_clients(goals->channel) == 0)
        return;
    send_process_state(goals, NULL);
    send_counters(goals, NULL);
    send_peer_states(goals, NULL);
}

int vrrp_goals_open(struct vrrp_goal_server *goals,
                    const struct vrrp_goal_socket_params *socket_params, struct err *err)
{
    static const struct wire_layout *const layouts[] = {&vrrp_message_goal, &vrrp_message_cluster,
                                                        &kernel_message_lb_goal, NULL};
    struct loop *loop = goals->routers->shared.loop;
    const struct channel_server_params params = {
        .path = socket_params->path,
        .allowed_uids = {socket_params->allowed_uid},
        .allowed_uid_count = 1,
        .group = socket_params->group,
        .desired_state_layouts = layouts,
        .owner = goals,
        .on_connected = handle_connected,
        .on_desired_state_received = handle_goals,
        .on_disconnected = handle_connection_closed,
    };

    goals->lb_ring.loop = loop;
    goals->lb_ring.peers = goals->peers;
    goals->lb_ring.on_report = send_lb_ring_state;
    goals->lb_ring.owner = goals;
    vrrp_forwarding_ring_init(&goals->lb_ring);
    loop_timer_init(&goals->report_timer, "counters", handle_report_timer, goals);
    const int r = channel_server_open(loop, &params, &goals->channel, err);
    if (r < 0)
        return r;
    return loop_timer_set(loop, &goals->report_timer, monotime_now());
}

void vrrp_goals_close(struct vrrp_goal_server *goals)
{
    goals->reghad_connection = NULL;
    loop_timer_cancel(goals->routers->shared.loop, &goals->report_timer);
    vrrp_forwarding_ring_fini(&goals->lb_ring);
    channel_server_close(goals->channel);
}

void vrrp_goals_report_changes(struct vrrp_goal_server *goals)
{
    for (struct vrrp_router *router = goals->routers->first; router; router = router->next) {
        if (!router->is_status_dirty)
            continue;
        router->is_status_dirty = false;
        /*
         * Send the transitions before the status, because reghad shows each state together with the
         * reason for the last transition.
         */
        send_transitions(goals, NULL, router, router->reported_transition_count);
        router->reported_transition_count = router->transition_count;
        send_status(goals, NULL, router);
    }
    for (size_t i = 0; i < vrrp_peers_count(goals->peers); i++) {
        if (goals->peers->nodes[i].needs_report)
            send_peer_state(goals, NULL, i);
        goals->peers->nodes[i].needs_report = false;
    }
}
