/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/goals.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/ipc/channel.h"
#include "base/log.h"
#include "base/os/process.h"
#include "vrrp/kernel/address/reconcile.h"
#include "vrrp/kernel/addresses.h"
#include "vrrp/kernel/breaker/breaker.h"
#include "vrrp/kernel/clients/syn_hold.h"
#include "vrrp/kernel/lb/lb.h"
#include "vrrp/kernel/netlink/netlink.h"
#include "vrrp/kernel/netlink/nft_query.h"

#define REPORT_INTERVAL_NS NS_PER_S
/*
 * Delay after startup before the nftables tables of a previous regha-net are removed. By then their
 * set elements have timed out, and reghad has sent its desired state.
 */
#define STALE_RULES_CLEANUP_DELAY_NS (3 * NS_PER_S)
/*
 * Maximum number of messages in one update of the desired state; equal to the IPC channel's limit.
 */
#define GOALS_MAX 1024

static const struct wire_layout *const goal_layouts[] = {
    &kernel_message_goal, &kernel_message_breaker_goal, &kernel_message_syn_hold_goal,
    &kernel_message_lb_goal, NULL};

struct kernel_goal_server {
    struct kernel_goals_params params;
    struct loop *loop;
    struct channel_server *server;
    struct kernel_addresses *addresses;
    struct kernel_breaker *breaker;
    struct kernel_syn_hold *syn_hold;
    struct kernel_load_balancer *load_balancer;
    /* The client that last requested addresses; NULL if it has disconnected. */
    const struct channel_peer *address_client;
    /*
     * reghad's connection, which receives the circuit breaker and load-balancing status; NULL if
     * not connected.
     */
    struct channel_peer *reghad_connection;
    bool is_keepalive_overdue; /* `address_client` is connected but sends no keepalives. */
    struct loop_timer report_timer;
    struct loop_timer cleanup_timer;
    struct log_limit rejection_log_limit;
};

static void broadcast_state(void *owner, const struct wire_layout *layout, const void *state)
{
    const struct kernel_goal_server *goals = owner;

    /* `server` is NULL during the initial netlink dump, which runs before the socket is opened. */
    if (goals->server != NULL)
        channel_broadcast(goals->server, layout, state);
}

/*
 * Sends a status to one client. The result is ignored because the channel disconnects the client on
 * failure.
 */
static void send_state(void *owner, const struct wire_layout *layout, const void *state)
{
    (void)channel_send(owner, layout, state, -1);
}

static void send_breaker_status(void *owner, const struct kernel_breaker_status *status)
{
    const struct kernel_goal_server *goals = owner;

    if (goals->reghad_connection != NULL)
        (void)channel_send(goals->reghad_connection, &kernel_message_breaker_status, status, -1);
}

static void send_lb_status(void *owner, const struct kernel_lb_status *status)
{
    const struct kernel_goal_server *goals = owner;

    if (goals->reghad_connection != NULL)
        (void)channel_send(goals->reghad_connection, &kernel_message_lb_status, status, -1);
}

static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct kernel_goal_server *goals = owner;
    const struct kernel_status_sink listener = {peer, send_state};
    struct process_stats state;

    process_read_stats(goals->loop, &state);
    (void)channel_send(peer, &process_stats_layout, &state, -1);
    kernel_addresses_send_snapshot(goals->addresses, &listener);
    if (channel_peer_get_uid(peer) == goals->params.reghad_uid) {
        goals->reghad_connection = peer;
        send_breaker_status(goals, kernel_breaker_status(goals->breaker));
    }
}

static bool may_set_addresses(const struct kernel_goal_server *goals, uid_t user)
{
    return user == goals->params.vrrp_uid || user == 0 || user == geteuid();
}

static bool may_set_nftables_rules(const struct kernel_goal_server *goals, uid_t user)
{
    return user == goals->params.reghad_uid || user == 0 || user == geteuid();
}

/*
 * Logs that a client's desired state was rejected. The client is not notified, because the protocol
 * has no error reply.
 */
static void log_rejected_goals(struct kernel_goal_server *goals, const struct channel_peer *peer,
                               const char *reason, struct monotime now)
{
    char quoted_reason[ERR_TEXT_BYTES];
    uint64_t suppressed_count;

    if (log_limit_allows(&goals->rejection_log_limit, NS_PER_S, now, &suppressed_count))
        log_err("goals were refused, the former ones stay", "user=%u reason=\"%s\" suppressed=%llu",
                (unsigned)channel_peer_get_uid(peer),
                log_quote(reason, quoted_reason, sizeof(quoted_reason)),
                (unsigned long long)suppressed_count);
}

/*
 * Whether the received update is for the circuit breaker. reghad sends the breaker's desired state
 * as a separate update, which has one message or is empty.
 */
static bool is_breaker_goal(const struct kernel_goal_server *goals, const struct channel_peer *peer,
                            const struct channel_desired_state *received_goals)
{
    if (received_goals->count == 0)
        return channel_peer_get_uid(peer) == goals->params.reghad_uid;
    return received_goals->messages[0].layout == &kernel_message_breaker_goal;
}

static void handle_breaker_goal(struct kernel_goal_server *goals, struct channel_peer *peer,
                                const struct channel_desired_state *received_goals,
                                struct monotime now)
{
    static const struct kernel_breaker_goal empty_goal;

    if (!may_set_nftables_rules(goals, channel_peer_get_uid(peer)) || received_goals->count > 1) {
        log_rejected_goals(goals, peer, "one goal of the circuit breaker, from reghad", now);
        return;
    }
    goals->reghad_connection = peer;
    kernel_breaker_set_goal(
        goals->breaker,
        received_goals->count == 1 ? received_goals->messages[0].value : &empty_goal, now);
}

static bool is_syn_hold_goal(const struct channel_desired_state *received_goals)
{
    return received_goals->count > 0 &&
           received_goals->messages[0].layout == &kernel_message_syn_hold_goal;
}

static void handle_syn_hold_goal(struct kernel_goal_server *goals, struct channel_peer *peer,
                                 const struct channel_desired_state *received_goals,
                                 struct monotime now)
{
    struct kernel_syn_hold_status status;

    if (!may_set_nftables_rules(goals, channel_peer_get_uid(peer)) || received_goals->count > 1) {
        log_rejected_goals(goals, peer, "one goal of a hand-over, from reghad", now);
        return;
    }
    kernel_syn_hold_set_goal(goals->syn_hold, received_goals->messages[0].value, now, &status);
    (void)channel_send(peer, &kernel_message_syn_hold_status, &status, -1);
}

static void handle_lb_goals(struct kernel_goal_server *goals, struct channel_peer *peer,
                            const struct kernel_lb_goals *lb_ports, struct monotime now)
{
    if (!may_set_nftables_rules(goals, channel_peer_get_uid(peer))) {
        log_rejected_goals(goals, peer, "goals of shared ports come from reghad", now);
        return;
    }
    goals->reghad_connection = peer;
    kernel_lb_set_goals(goals->load_balancer, lb_ports, now);
}

static bool has_only_address_goals(const struct channel_desired_state *received_goals)
{
    for (size_t i = 0; i < received_goals->count; i++)
        if (received_goals->messages[i].layout != &kernel_message_goal)
            return false;
    return received_goals->count <= GOALS_MAX;
}

static void handle_goals(void *owner, struct channel_peer *peer,
                         const struct channel_desired_state *received_goals, struct monotime now)
{
    struct kernel_goal_server *goals = owner;
    const struct kernel_goal *address_goals[GOALS_MAX];
    const struct kernel_desired_update set = {address_goals, received_goals->count,
                                              received_goals->is_partial};
    struct kernel_lb_goals lb_ports;
    struct err err;

    if (kernel_message_extract_lb_goals(received_goals, &lb_ports)) {
        handle_lb_goals(goals, peer, &lb_ports, now);
        return;
    }
    if (is_breaker_goal(goals, peer, received_goals)) {
        handle_breaker_goal(goals, peer, received_goals, now);
        return;
    }
    if (is_syn_hold_goal(received_goals)) {
        handle_syn_hold_goal(goals, peer, received_goals, now);
        return;
    }
    if (!may_set_addresses(goals, channel_peer_get_uid(peer))) {
        log_rejected_goals(goals, peer, "this user only listens", now);
        return;
    }
    if (received_goals->count == 0 && received_goals->is_partial) {
        kernel_addresses_record_keepalive(goals->addresses, now);
        return;
    }
    if (!has_only_address_goals(received_goals)) {
        log_rejected_goals(goals, peer, "too many goals, or of two kinds", now);
        return;
    }
    for (size_t i = 0; i < received_goals->count; i++)
        address_goals[i] = received_goals->messages[i].value;
    if (kernel_addresses_set_goals(goals->addresses, &set, now, &err) < 0) {
        log_rejected_goals(goals, peer, err.text, now);
        return;
    }
    goals->address_client = peer;
}

static void handle_connection_closed(void *owner, struct channel_peer *peer, struct monotime now)
{
    struct kernel_goal_server *goals = owner;

    /*
     * The circuit breaker needs no cleanup when reghad disconnects, because its nftables set
     * elements time out.
     */
    if (goals->reghad_connection == peer)
        goals->reghad_connection = NULL;
    if (goals->address_client != peer)
        return;
    goals->address_client = NULL;
    const uint32_t lifetime_factor = kernel_reconcile_lifetime_factor(
        kernel_addresses_get_state(goals->addresses)->desired.address_count);
    log_warning("regha-vrrp is gone, the addresses stay for a while", "at_most_seconds=%lld",
                (long long)(KERNEL_VRRP_KEEPALIVE_TIMEOUT_NS / NS_PER_S +
                            KERNEL_GUARDED_ADDRESS_LIFETIME_S * lifetime_factor));
    kernel_addresses_handle_disconnect(goals->addresses, now);
}

static void handle_report_timer(struct loop_timer *timer, struct monotime now)
{
    struct kernel_goal_server *goals = timer->owner;
    const struct kernel_addresses_summary summary = kernel_addresses_summary(goals->addresses, now);
    const bool is_overdue = summary.is_keepalive_overdue && goals->address_client != NULL;
    struct process_stats state;

    if (is_overdue && !goals->is_keepalive_overdue)
        log_warning("regha-vrrp gives no sign of life, the addresses are no longer renewed" LOG_ID(
                        "regha-vrrp stands still, the addresses end"),
                    "");
    goals->is_keepalive_overdue = is_overdue;
    process_read_stats(goals->loop, &state);
    channel_broadcast(goals->server, &process_stats_layout, &state);
    kernel_addresses_report_counters(goals->addresses, now);
    systemd_notify_status(goals->params.service,
                          "%zu addresses of %zu out of %zu virtual routers are here%s%s",
                          summary.address_count, summary.active_router_count, summary.router_count,
                          summary.unconverged_router_count > 0 ? ", not all as wanted" : "",
                          summary.is_keepalive_overdue ? ", regha-vrrp is away" : "");
    /* If the timer cannot be set (-ENOMEM), only the periodic reports stop. */
    (void)loop_timer_set(goals->loop, timer, monotime_add(now, REPORT_INTERVAL_NS));
}

static void remove_stale_rules(struct loop_timer *timer, struct monotime now)
{
    struct kernel_goal_server *goals = timer->owner;
    struct err err;
    struct nl_sock *query_socket = kernel_nft_query_open(&err);

    if (query_socket == NULL) {
        log_warning("rules that a killed regha-net may have left are not removed" LOG_ID(
                        "nobody looks for what a former regha-net has left"),
                    "reason=\"%s\"", err.text);
        return;
    }
    kernel_syn_hold_remove_stale_table(goals->syn_hold, query_socket, now);
    kernel_breaker_remove_stale_table(goals->breaker, query_socket, now);
    kernel_netlink_close(query_socket);
}

static int open_server(struct kernel_goal_server *goals, struct err *err)
{
    const struct channel_server_params server = {
        .path = goals->params.socket_path,
        .allowed_uids = {goals->params.vrrp_uid, goals->params.reghad_uid},
        .allowed_uid_count = 2,
        .group = goals->params.group,
        .desired_state_layouts = goal_layouts,
        .owner = goals,
        .on_connected = handle_connected,
        .on_desired_state_received = handle_goals,
        .on_disconnected = handle_connection_closed,
    };

    return channel_server_open(goals->loop, &server, &goals->server, err);
}

static int open_load_balancer(struct kernel_goal_server *goals, struct err *err)
{
    const struct kernel_lb_params params = {
        .state = kernel_addresses_get_state(goals->addresses),
        .health_probe_uid = goals->params.reghad_uid,
        .owner = goals,
        .on_status = send_lb_status,
    };

    return kernel_lb_open(goals->loop, &params, &goals->load_balancer, err);
}

int kernel_goals_open(struct loop *loop, const struct kernel_goals_params *params,
                      struct monotime now, struct kernel_goal_server **ret_goals, struct err *err)
{
    struct kernel_goal_server *goals = calloc(1, sizeof(*goals));

    if (goals == NULL)
        return err_set(err, ENOMEM, "no memory for goals");
    const struct kernel_status_sink broadcast_listener = {goals, broadcast_state};
    const struct kernel_breaker_params breaker = {
        .exempt_uid = params->reghad_uid,
        .owner = goals,
        .on_change = send_breaker_status,
    };
    goals->params = *params;
    goals->loop = loop;
    loop_timer_init(&goals->report_timer, "tick", handle_report_timer, goals);
    loop_timer_init(&goals->cleanup_timer, "leftovers", remove_stale_rules, goals);
    int r = kernel_addresses_new(loop, &broadcast_listener, now, &goals->addresses, err);
    if (r == 0)
        r = kernel_breaker_open(loop, &breaker, &goals->breaker, err);
    if (r == 0)
        r = kernel_syn_hold_open(loop, &goals->syn_hold, err);
    if (r == 0)
        r = open_load_balancer(goals, err);
    if (r == 0)
        r = open_server(goals, err);
    if (r < 0) {
        kernel_goals_close(goals);
        return r;
    }
    handle_report_timer(&goals->report_timer, now);
    /* On -ENOMEM, stale rules stay installed but have no effect. */
    (void)loop_timer_set(loop, &goals->cleanup_timer,
                         monotime_add(now, STALE_RULES_CLEANUP_DELAY_NS));
    *ret_goals = goals;
    return 0;
}

void kernel_goals_stop(struct kernel_goal_server *goals, struct monotime now)
{
    const size_t remaining_count = kernel_addresses_release(goals->addresses, now);

    kernel_breaker_remove_table(goals->breaker, now);
    kernel_syn_hold_remove_table(goals->syn_hold, now);
    kernel_lb_set_goals(goals->load_balancer, &(struct kernel_lb_goals){0}, now);
    if (remaining_count > 0)
        log_err("addresses could not be removed, they end with their lifetime", "addresses=%zu",
                remaining_count);
}

void kernel_goals_close(struct kernel_goal_server *goals)
{
    if (goals == NULL)
        return;
    loop_timer_cancel(goals->loop, &goals->report_timer);
    loop_timer_cancel(goals->loop, &goals->cleanup_timer);
    /*
     * Clear `address_client` first, so that closing the server does not log that regha-vrrp is
     * gone.
     */
    goals->address_client = NULL;
    channel_server_close(goals->server);
    kernel_breaker_close(goals->breaker);
    kernel_syn_hold_close(goals->syn_hold);
    kernel_lb_close(goals->load_balancer);
    kernel_addresses_free(goals->addresses);
    free(goals);
}
