/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/clients/stale_clients.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/log.h"
#include "base/macro.h"
#include "vrrp/net/clients/challenge_ack.h"
#include "vrrp/net/message.h"
#include "vrrp/net/netlink/sockets.h"

#define ADDRESS_MOVES_MAX (255 * NET_ADDRESSES_MAX)
/*
 * Maximum number of stale connections that are reset per address family. Further clients must wait
 * for their TCP keepalive.
 */
#define STALE_CONNECTIONS_MAX 2048
/*
 * Delay between losing a virtual address and resetting its clients' connections. In a planned
 * handover the next node has the address by then.
 */
#define RESET_DELAY_AFTER_ADDRESS_REMOVED_NS (5 * NS_PER_MS)
/*
 * Delay between gaining a virtual address and resetting local programs' old connections to it,
 * because a node that takes over has more urgent work.
 */
#define RESET_DELAY_AFTER_ADDRESS_ADDED_NS (100 * NS_PER_MS)
/*
 * Interval between attempts to reset a connection. Each attempt needs a challenge ACK (RFC 5961)
 * from the client, and Linux sends at most two a second (tcp_invalid_ratelimit).
 */
#define RESET_ATTEMPT_INTERVAL_NS (600 * NS_PER_MS)
#define RESET_ATTEMPTS_MAX        10
/*
 * At shutdown: the delay before the first attempt to reset stale connections, and the number of
 * attempts.
 */
#define SHUTDOWN_RESET_DELAY_NS (50 * NS_PER_MS)
#define SHUTDOWN_RESET_ATTEMPTS 4

struct address_move {
    struct address address;
    bool was_added;
    /*
     * Sequence number of this move. If an address moved twice, the entry with the higher number is
     * the current one.
     */
    uint32_t sequence;
};

struct connection_list {
    struct net_challenge_ack_connection items[STALE_CONNECTIONS_MAX];
    size_t count;
};

struct net_stale_clients {
    struct loop *loop;
    const struct net_lb_desired_states *lb_ports;
    struct raw_sockets raw_sockets;
    struct address_move address_moves[ADDRESS_MOVES_MAX];
    size_t address_move_count;
    uint32_t sequence;
    struct connection_list connections[2]; /* IPv4 and IPv6. */
    /* Attempts to reset the stale connections since an address last moved. */
    unsigned reset_attempt_count;
    struct loop_timer reset_timer;
};

/* Orders moves by address, ignoring the prefix length. */
static int compare_by_address(const void *a, const void *b)
{
    const struct address *left = &((const struct address_move *)a)->address;
    const struct address *right = &((const struct address_move *)b)->address;

    return left->family != right->family
               ? left->family - right->family
               : memcmp(left->bytes, right->bytes, address_size_bytes(left));
}

/* Orders moves by address, and the moves of one address newest first. */
static int compare_by_address_and_age(const void *a, const void *b)
{
    const struct address_move *left = a, *right = b;
    const int order = compare_by_address(a, b);

    if (order != 0)
        return order;
    return left->sequence > right->sequence ? -1 : 1;
}

/* Sorts the moves and keeps only the latest for each address. */
static void sort_and_deduplicate_moves(struct net_stale_clients *clients)
{
    size_t count = 0;

    qsort(clients->address_moves, clients->address_move_count, sizeof(clients->address_moves[0]),
          compare_by_address_and_age);
    for (size_t i = 0; i < clients->address_move_count; i++)
        if (count == 0 ||
            compare_by_address(&clients->address_moves[count - 1], &clients->address_moves[i]) != 0)
            clients->address_moves[count++] = clients->address_moves[i];
    clients->address_move_count = count;
}

static bool has_address_moved(const struct net_stale_clients *clients,
                              const struct address *address, bool was_added)
{
    const struct address_move key = {.address = *address};
    const struct address_move *move =
        bsearch(&key, clients->address_moves, clients->address_move_count,
                sizeof(clients->address_moves[0]), compare_by_address);

    return move != NULL && move->was_added == was_added;
}

static bool is_load_balanced(const struct net_stale_clients *clients, const struct address *address,
                             uint16_t port)
{
    for (size_t i = 0; i < clients->lb_ports->count; i++)
        if (net_lb_desired_state_has_endpoint(clients->lb_ports->items[i], address, port))
            return true;
    return false;
}

static void collect_stale_connection(void *owner, const struct net_socket *socket)
{
    struct net_stale_clients *clients = owner;
    struct connection_list *connections =
        &clients->connections[socket->local_address.family == AF_INET6];

    if (is_load_balanced(clients, &socket->local_address, socket->local_port))
        return;
    if (has_address_moved(clients, &socket->local_address, false) &&
        has_address_moved(clients, &socket->remote_address, false) &&
        !is_load_balanced(clients, &socket->remote_address, socket->remote_port)) {
        /* If the kernel cannot do this, the socket waits for its own timeouts. */
        (void)net_sockets_destroy(socket);
        return;
    }
    if (connections->count == STALE_CONNECTIONS_MAX)
        return;
    if (has_address_moved(clients, &socket->local_address, false))
        connections->items[connections->count++] = (struct net_challenge_ack_connection){
            socket->remote_address, socket->local_address, socket->remote_port, socket->local_port};
    else if (has_address_moved(clients, &socket->remote_address, true))
        connections->items[connections->count++] = (struct net_challenge_ack_connection){
            socket->local_address, socket->remote_address, socket->local_port, socket->remote_port};
}

/*
 * Sends a spoofed SYN-ACK on each connection of an address that moved. The client replies with an
 * ACK, which the address's new node answers with a reset. Returns whether there was any such
 * connection.
 */
static bool trigger_connection_resets(struct net_stale_clients *clients)
{
    int error;

    sort_and_deduplicate_moves(clients);
    clients->connections[0].count = clients->connections[1].count = 0;
    const int r =
        net_sockets_for_each(NET_SOCKETS_OPEN_OR_CLOSING, collect_stale_connection, clients);
    const size_t connection_count = clients->connections[0].count + clients->connections[1].count;
    if (r < 0)
        log_warning(
            "cannot reset local connections to a VIP that moved; they stay open until their TCP keepalive",
            "error=\"%s\"", strerror(-r));
    else if (connection_count > 0 && clients->reset_attempt_count == 0)
        log_info("resetting local connections to a VIP that moved", "connections=%zu",
                 connection_count);
    clients->reset_attempt_count++;
    /* Errors are ignored: without a route to the clients nothing more can be done. */
    for (size_t i = 0; i < ARRAY_SIZE(clients->connections); i++)
        (void)net_challenge_ack_send_spoofed_syn_acks(&clients->raw_sockets,
                                                      clients->connections[i].items,
                                                      clients->connections[i].count, &error);
    return connection_count > 0;
}

static void handle_reset_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_stale_clients *clients = timer->owner;

    if (trigger_connection_resets(clients) && clients->reset_attempt_count < RESET_ATTEMPTS_MAX)
        /* If the timer cannot be set (-ENOMEM), no further attempt is made. */
        (void)loop_timer_set(clients->loop, timer, monotime_add(now, RESET_ATTEMPT_INTERVAL_NS));
    else
        clients->address_move_count = 0;
}

void net_stale_clients_record_address_move(struct net_stale_clients *clients,
                                           const struct address *address, bool was_added,
                                           struct monotime now)
{
    const struct monotime due_at = monotime_add(
        now, was_added ? RESET_DELAY_AFTER_ADDRESS_ADDED_NS : RESET_DELAY_AFTER_ADDRESS_REMOVED_NS);

    if (clients->address_move_count == ADDRESS_MOVES_MAX)
        return;
    clients->address_moves[clients->address_move_count++] =
        (struct address_move){*address, was_added, ++clients->sequence};
    clients->reset_attempt_count = 0;
    (void)loop_timer_set(clients->loop, &clients->reset_timer,
                         monotime_min(clients->reset_timer.deadline, due_at));
}

int net_stale_clients_open(struct loop *loop, const struct net_lb_desired_states *lb_ports,
                           struct net_stale_clients **ret_clients, struct err *err)
{
    struct net_stale_clients *clients = calloc(1, sizeof(*clients));

    if (clients == NULL)
        return err_set(err, ENOMEM, "out of memory for tracking connections to VIPs");
    clients->loop = loop;
    clients->lb_ports = lb_ports;
    raw_sockets_open(&clients->raw_sockets);
    loop_timer_init(&clients->reset_timer, "stale clients", handle_reset_timer, clients);
    *ret_clients = clients;
    return 0;
}

/*
 * Resets the remaining stale connections at shutdown. It sleeps between attempts, because another
 * node may need a moment to take over the address.
 */
static void reset_connections_at_shutdown(struct net_stale_clients *clients)
{
    struct timespec sleep_time = {.tv_nsec = SHUTDOWN_RESET_DELAY_NS};

    for (int count = 0; count < SHUTDOWN_RESET_ATTEMPTS && clients->address_move_count > 0;
         count++) {
        (void)nanosleep(&sleep_time, NULL);
        if (!trigger_connection_resets(clients))
            return;
        sleep_time.tv_nsec = RESET_ATTEMPT_INTERVAL_NS;
    }
}

void net_stale_clients_close(struct net_stale_clients *clients)
{
    if (clients == NULL)
        return;
    loop_timer_cancel(clients->loop, &clients->reset_timer);
    reset_connections_at_shutdown(clients);
    raw_sockets_close(&clients->raw_sockets);
    free(clients);
}
