/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/ipc_server.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/ipc/channel.h"
#include "base/log.h"
#include "base/os/process.h"
#include "vrrp/net/address/reconcile.h"
#include "vrrp/net/addresses.h"
#include "vrrp/net/breaker/breaker.h"
#include "vrrp/net/clients/syn_hold.h"
#include "vrrp/net/filter/filter.h"
#include "vrrp/net/lb/lb.h"
#include "vrrp/net/netlink/netlink.h"
#include "vrrp/net/netlink/nft_query.h"

#define REPORT_INTERVAL_NS NS_PER_S
/*
 * Delay after startup before the nftables tables of a previous regha-net are removed. By then their
 * set elements have timed out, and reghad has sent its desired state.
 */
#define STALE_RULES_CLEANUP_DELAY_NS (3 * NS_PER_S)
/*
 * Maximum number of messages in one update of the desired state; equal to the IPC channel's limit.
 */
#define MESSAGES_PER_UPDATE_MAX 1024

static const struct wire_layout *const accepted_layouts[] = {&net_message_address_desired_state,
                                                             &net_message_breaker_desired_state,
                                                             &net_message_syn_hold_desired_state,
                                                             &net_message_lb_desired_state,
                                                             &net_message_filter_update,
                                                             &net_message_filter_desired_state,
                                                             NULL};

struct net_ipc_server {
    struct net_ipc_server_params params;
    struct loop *loop;
    struct channel_server *channel;
    struct net_address_manager *addresses;
    struct net_breaker *breaker;
    struct net_syn_hold syn_hold;
    struct net_filter filter;
    struct net_load_balancer *load_balancer;
    /* The client that last requested addresses; NULL if it has disconnected. */
    const struct channel_peer *address_requesting_client;
    /*
     * reghad's connection, which receives the circuit breaker and load-balancing status; NULL if
     * not connected.
     */
    struct channel_peer *reghad_connection;
    /* `address_requesting_client` is connected but sends no keepalives. */
    bool is_keepalive_overdue;
    struct loop_timer report_timer;
    struct loop_timer stale_rules_timer;
    struct log_limit rejection_log_limit;
};

static void broadcast_status(void *owner, const struct wire_layout *layout, const void *state)
{
    const struct net_ipc_server *server = owner;

    /* `channel` is NULL during the initial netlink dump, which runs before the socket is opened. */
    if (server->channel != NULL)
        channel_broadcast(server->channel, layout, state);
}

/*
 * Sends a status to one client. The result is ignored because the channel disconnects the client on
 * failure.
 */
static void send_status_to_client(void *owner, const struct wire_layout *layout, const void *state)
{
    (void)channel_send(owner, layout, state, -1);
}

static void send_to_reghad(void *owner, const struct wire_layout *layout, const void *message)
{
    const struct net_ipc_server *server = owner;

    if (server->reghad_connection != NULL)
        (void)channel_send(server->reghad_connection, layout, message, -1);
}

static void handle_connected(void *owner, struct channel_peer *peer)
{
    struct net_ipc_server *server = owner;
    const struct net_status_sink client_sink = {peer, send_status_to_client};
    struct process_stats state;

    process_read_stats(server->loop, &state);
    (void)channel_send(peer, &process_stats_layout, &state, -1);
    net_addresses_send_snapshot(server->addresses, &client_sink);
    if (channel_peer_get_uid(peer) == server->params.reghad_uid) {
        server->reghad_connection = peer;
        send_to_reghad(server, &net_message_breaker_status, net_breaker_status(server->breaker));
    }
}

/* Whether the client runs as `uid`, as root or as regha-net's own user. */
static bool may_act_as(const struct channel_peer *peer, uid_t uid)
{
    const uid_t peer_uid = channel_peer_get_uid(peer);

    return peer_uid == uid || peer_uid == 0 || peer_uid == geteuid();
}

/*
 * Logs that a client's desired state was rejected. The client is not notified, because the protocol
 * has no error reply.
 */
static void log_rejected_desired_states(struct net_ipc_server *server,
                                        const struct channel_peer *peer, const char *reason,
                                        struct monotime now)
{
    char quoted_reason[ERR_TEXT_BYTES];

    log_limited(LOG_LEVEL_ERR, &server->rejection_log_limit, NS_PER_S, now,
                "rejected new network settings, keeping the previous ones", "user=%u reason=\"%s\"",
                (unsigned)channel_peer_get_uid(peer),
                log_quote(reason, quoted_reason, sizeof(quoted_reason)));
}

/*
 * Whether the received update is for the circuit breaker. reghad sends the breaker's desired state
 * as a separate update, which has one message or is empty.
 */
static bool is_breaker_desired_state(const struct net_ipc_server *server,
                                     const struct channel_peer *peer,
                                     const struct channel_desired_state *received)
{
    if (received->count == 0)
        return channel_peer_get_uid(peer) == server->params.reghad_uid;
    return received->messages[0].layout == &net_message_breaker_desired_state;
}

static void handle_breaker_desired_state(struct net_ipc_server *server, struct channel_peer *peer,
                                         const struct channel_desired_state *received,
                                         struct monotime now)
{
    static const struct net_breaker_desired_state empty_desired_state;

    if (!may_act_as(peer, server->params.reghad_uid) || received->count > 1) {
        log_rejected_desired_states(
            server, peer,
            "only reghad may configure the circuit breaker, with one message at a time", now);
        return;
    }
    server->reghad_connection = peer;
    net_breaker_set_desired_state(
        server->breaker, received->count == 1 ? received->messages[0].value : &empty_desired_state,
        now);
}

static void handle_syn_hold_desired_state(struct net_ipc_server *server, struct channel_peer *peer,
                                          const struct channel_desired_state *received,
                                          struct monotime now)
{
    struct net_syn_hold_status status;

    if (!may_act_as(peer, server->params.reghad_uid) || received->count > 1) {
        log_rejected_desired_states(
            server, peer, "only reghad may hold back connections, with one message at a time", now);
        return;
    }
    net_syn_hold_set_desired_state(&server->syn_hold, received->messages[0].value, now, &status);
    (void)channel_send(peer, &net_message_syn_hold_status, &status, -1);
}

static bool extract_filters(const struct channel_desired_state *received,
                            struct net_filter_list *list)
{
    for (size_t i = 1; i < received->count; i++) {
        const struct net_filter_desired_state *filter = received->messages[i].value;

        if (received->messages[i].layout != &net_message_filter_desired_state ||
            list->count == NET_FILTER_REGISTRIES_MAX)
            return false;
        list->items[list->count++] = *filter;
    }
    return true;
}

static void handle_filter_update(struct net_ipc_server *server, struct channel_peer *peer,
                                 const struct channel_desired_state *received, struct monotime now)
{
    const struct net_filter_update *update = received->messages[0].value;
    struct net_filter_status status = {.serial = update->serial};
    struct net_filter_list list = {.count = 0};

    if (!may_act_as(peer, server->params.reghad_uid) || !extract_filters(received, &list)) {
        log_rejected_desired_states(
            server, peer, "only reghad may filter clients, with one message per registry", now);
        return;
    }
    status.is_installed = net_filter_set(&server->filter, &list, now) == 0;
    (void)channel_send(peer, &net_message_filter_status, &status,
                       net_filter_get_owner_fd(&server->filter));
}

static void handle_lb_desired_states(struct net_ipc_server *server, struct channel_peer *peer,
                                     const struct net_lb_desired_states *lb_ports,
                                     struct monotime now)
{
    if (!may_act_as(peer, server->params.reghad_uid)) {
        log_rejected_desired_states(server, peer, "only reghad may configure load-balanced ports",
                                    now);
        return;
    }
    server->reghad_connection = peer;
    net_lb_set_desired_states(server->load_balancer, lb_ports, now);
}

static bool has_only_address_desired_states(const struct channel_desired_state *received)
{
    for (size_t i = 0; i < received->count; i++)
        if (received->messages[i].layout != &net_message_address_desired_state)
            return false;
    return received->count <= MESSAGES_PER_UPDATE_MAX;
}

static void handle_desired_states(void *owner, struct channel_peer *peer,
                                  const struct channel_desired_state *received, struct monotime now)
{
    struct net_ipc_server *server = owner;
    const struct net_address_desired_state *address_desired_states[MESSAGES_PER_UPDATE_MAX];
    const struct net_desired_update update = {address_desired_states, received->count,
                                              received->is_partial};
    struct net_lb_desired_states lb_ports;
    struct err err;

    if (net_message_extract_lb_desired_states(received, &lb_ports)) {
        handle_lb_desired_states(server, peer, &lb_ports, now);
        return;
    }
    if (is_breaker_desired_state(server, peer, received)) {
        handle_breaker_desired_state(server, peer, received, now);
        return;
    }
    if (received->count > 0 &&
        received->messages[0].layout == &net_message_syn_hold_desired_state) {
        handle_syn_hold_desired_state(server, peer, received, now);
        return;
    }
    if (received->count > 0 && received->messages[0].layout == &net_message_filter_update) {
        handle_filter_update(server, peer, received, now);
        return;
    }
    if (!may_act_as(peer, server->params.vrrp_uid)) {
        log_rejected_desired_states(server, peer, "this user has read-only access", now);
        return;
    }
    if (received->count == 0 && received->is_partial) {
        net_addresses_record_keepalive(server->addresses, now);
        return;
    }
    if (!has_only_address_desired_states(received)) {
        log_rejected_desired_states(server, peer,
                                    "too many messages, or messages of different types", now);
        return;
    }
    for (size_t i = 0; i < received->count; i++)
        address_desired_states[i] = received->messages[i].value;
    if (net_addresses_set_desired_states(server->addresses, &update, now, &err) < 0) {
        log_rejected_desired_states(server, peer, err.text, now);
        return;
    }
    server->address_requesting_client = peer;
}

static void handle_connection_closed(void *owner, struct channel_peer *peer, struct monotime now)
{
    struct net_ipc_server *server = owner;

    /*
     * The circuit breaker needs no cleanup when reghad disconnects, because its nftables set
     * elements time out.
     */
    if (server->reghad_connection == peer)
        server->reghad_connection = NULL;
    if (server->address_requesting_client != peer)
        return;
    server->address_requesting_client = NULL;
    const uint32_t lifetime_factor = net_reconcile_lifetime_multiplier(
        net_addresses_get_state(server->addresses)->desired.address_count);
    log_warning("lost the connection to regha-vrrp; the VIPs expire unless it reconnects" LOG_ID(
                    "regha-vrrp is gone, the addresses stay for a while"),
                "at_most_seconds=%lld",
                (long long)(NET_VRRP_KEEPALIVE_TIMEOUT_NS / NS_PER_S +
                            NET_SELF_FENCING_ADDRESS_LIFETIME_S * lifetime_factor));
    net_addresses_handle_disconnect(server->addresses, now);
}

static void handle_report_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_ipc_server *server = timer->owner;
    const struct net_addresses_summary summary = net_addresses_summary(server->addresses, now);
    const bool is_keepalive_overdue =
        summary.is_keepalive_overdue && server->address_requesting_client != NULL;
    struct process_stats state;

    if (is_keepalive_overdue && !server->is_keepalive_overdue)
        log_warning("regha-vrrp is not responding; the VIPs are no longer renewed and will expire",
                    "");
    server->is_keepalive_overdue = is_keepalive_overdue;
    process_read_stats(server->loop, &state);
    channel_broadcast(server->channel, &process_stats_layout, &state);
    net_addresses_report_counters(server->addresses, now);
    systemd_notify_status(server->params.systemd_notifier,
                          "%zu VIPs assigned, %zu of %zu virtual routers Active%s%s",
                          summary.address_count, summary.active_router_count, summary.router_count,
                          summary.unconverged_router_count > 0 ? ", changes pending" : "",
                          summary.is_keepalive_overdue ? ", regha-vrrp is not responding" : "");
    /* If the timer cannot be set (-ENOMEM), only the periodic reports stop. */
    (void)loop_timer_set(server->loop, timer, monotime_add(now, REPORT_INTERVAL_NS));
}

static void remove_stale_rules(struct loop_timer *timer, struct monotime now)
{
    struct net_ipc_server *server = timer->owner;
    struct err err;
    struct nl_sock *query_socket = net_nft_query_open_socket(&err);

    if (query_socket == NULL) {
        log_warning(
            "cannot remove stale nftables rules that a previous regha-net process may have left",
            "reason=\"%s\"", err.text);
        return;
    }
    net_syn_hold_remove_stale_table(&server->syn_hold, query_socket, now);
    net_breaker_remove_stale_table(server->breaker, query_socket, now);
    net_netlink_close(query_socket);
}

static int open_ipc_socket(struct net_ipc_server *server, struct err *err)
{
    const struct channel_server_params channel_params = {
        .path = server->params.socket_path,
        .allowed_uids = {server->params.vrrp_uid, server->params.reghad_uid},
        .allowed_uid_count = 2,
        .group = server->params.group,
        .desired_state_layouts = accepted_layouts,
        .owner = server,
        .on_connected = handle_connected,
        .on_desired_state_received = handle_desired_states,
        .on_disconnected = handle_connection_closed,
    };

    return channel_server_open(server->loop, &channel_params, &server->channel, err);
}

static int open_load_balancer(struct net_ipc_server *server, struct err *err)
{
    const struct net_lb_params params = {
        .state = net_addresses_get_state(server->addresses),
        .health_probe_uid = server->params.reghad_uid,
        .owner = server,
        .send_message = send_to_reghad,
    };

    return net_lb_open(server->loop, &params, &server->load_balancer, err);
}

int net_ipc_server_open(struct loop *loop, const struct net_ipc_server_params *params,
                        struct monotime now, struct net_ipc_server **ret_server, struct err *err)
{
    struct net_ipc_server *server = calloc(1, sizeof(*server));

    if (server == NULL)
        return err_set(err, ENOMEM, "out of memory for the control socket");
    const struct net_status_sink broadcast_sink = {server, broadcast_status};
    const struct net_breaker_params breaker_params = {
        .exempt_uid = params->reghad_uid,
        .owner = server,
        .send_message = send_to_reghad,
    };
    server->params = *params;
    server->loop = loop;
    loop_timer_init(&server->report_timer, "tick", handle_report_timer, server);
    loop_timer_init(&server->stale_rules_timer, "leftovers", remove_stale_rules, server);
    net_syn_hold_init(&server->syn_hold, loop);
    net_filter_init(&server->filter, loop);
    int r = net_addresses_new(loop, &broadcast_sink, now, &server->addresses, err);
    if (r == 0)
        r = net_breaker_open(loop, &breaker_params, &server->breaker, err);
    if (r == 0)
        r = open_load_balancer(server, err);
    if (r == 0)
        r = open_ipc_socket(server, err);
    if (r < 0) {
        net_ipc_server_close(server);
        return r;
    }
    handle_report_timer(&server->report_timer, now);
    /* On -ENOMEM, stale rules stay installed but have no effect. */
    (void)loop_timer_set(loop, &server->stale_rules_timer,
                         monotime_add(now, STALE_RULES_CLEANUP_DELAY_NS));
    *ret_server = server;
    return 0;
}

void net_ipc_server_stop(struct net_ipc_server *server, struct monotime now)
{
    const size_t unremoved_count = net_addresses_remove_all(server->addresses, now);

    net_breaker_remove_table(server->breaker, now);
    net_syn_hold_remove_table(&server->syn_hold, now);
    net_lb_set_desired_states(server->load_balancer, &(struct net_lb_desired_states){0}, now);
    if (unremoved_count > 0)
        log_err("cannot remove some VIPs; they remain until their lifetime expires",
                "addresses=%zu", unremoved_count);
}

void net_ipc_server_close(struct net_ipc_server *server)
{
    if (server == NULL)
        return;
    loop_timer_cancel(server->loop, &server->report_timer);
    loop_timer_cancel(server->loop, &server->stale_rules_timer);
    /*
     * Clear `address_requesting_client` first, so that closing the server does not log that
     * the connection to regha-vrrp was lost.
     */
    server->address_requesting_client = NULL;
    channel_server_close(server->channel);
    net_breaker_close(server->breaker);
    net_syn_hold_fini(&server->syn_hold);
    net_filter_fini(&server->filter);
    net_lb_close(server->load_balancer);
    net_addresses_free(server->addresses);
    free(server);
}
