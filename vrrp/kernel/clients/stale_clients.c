/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/clients/stale_clients.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/log.h"
#include "vrrp/kernel/clients/challenge.h"
#include "vrrp/kernel/message.h"
#include "vrrp/kernel/netlink/sockets.h"

#define ADDRESSES_MAX (255 * KERNEL_ADDRESSES_MAX)
/*
 * Maximum number of connections challenged per address family. Further clients must wait for their
 * TCP keepalive.
 */
#define CONNECTIONS_MAX 2048
/*
 * Delay between losing an address and challenging its clients. In a planned handover the next node
 * has the address by then.
 */
#define DELAY_AFTER_REMOVE_NS (5 * NS_PER_MS)
/*
 * Delay between gaining an address and challenging its local clients, because a node that takes
 * over has more urgent work.
 */
#define DELAY_AFTER_ADD_NS (100 * NS_PER_MS)
/*
 * Interval between rounds of challenge segments. Linux sends at most two challenge ACKs a second
 * (tcp_invalid_ratelimit).
 */
#define ROUND_INTERVAL_NS (600 * NS_PER_MS)
#define ROUNDS_MAX        10
/* At shutdown: the delay before the first round of challenge segments, and the number of rounds. */
#define SHUTDOWN_DELAY_NS (50 * NS_PER_MS)
#define SHUTDOWN_ROUNDS   4

struct address_move {
    struct address address;
    bool was_added;
    /* If an address moved twice, the entry with the higher number is the current one. */
    uint32_t sequence;
};

struct connection_list {
    struct kernel_challenge_connection items[CONNECTIONS_MAX];
    size_t count;
};

struct kernel_stale_clients {
    struct loop *loop;
    const struct kernel_share_goals *shared_ports;
    struct raw_sockets raw;
    struct address_move moves[ADDRESSES_MAX];
    size_t move_count;
    uint32_t sequence;
    struct connection_list ipv4, ipv6;
    unsigned round_count; /* Rounds of challenge segments sent since an address last moved. */
    struct loop_timer timer;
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
static void sort_moves(struct kernel_stale_clients *clients)
{
    size_t count = 0;

    qsort(clients->moves, clients->move_count, sizeof(clients->moves[0]),
          compare_by_address_and_age);
    for (size_t i = 0; i < clients->move_count; i++)
        if (count == 0 || compare_by_address(&clients->moves[count - 1], &clients->moves[i]) != 0)
            clients->moves[count++] = clients->moves[i];
    clients->move_count = count;
}

static bool has_moved(const struct kernel_stale_clients *clients, const struct address *address,
                      bool was_added)
{
    const struct address_move key = {.address = *address};
    const struct address_move *move = bsearch(&key, clients->moves, clients->move_count,
                                              sizeof(clients->moves[0]), compare_by_address);

    return move != NULL && move->was_added == was_added;
}

static void handle_socket(void *owner, const struct kernel_socket *socket)
{
    struct kernel_stale_clients *clients = owner;
    struct connection_list *connections =
        socket->local.family == AF_INET6 ? &clients->ipv6 : &clients->ipv4;

    if (connections->count == CONNECTIONS_MAX)
        return;
    for (size_t i = 0; i < clients->shared_ports->count; i++)
        if (kernel_share_goal_matches(clients->shared_ports->items[i], &socket->local,
                                      socket->local_port))
            return;
    if (has_moved(clients, &socket->local, false))
        connections->items[connections->count++] = (struct kernel_challenge_connection){
            socket->remote, socket->local, socket->remote_port, socket->local_port};
    else if (has_moved(clients, &socket->remote, true))
        connections->items[connections->count++] = (struct kernel_challenge_connection){
            socket->local, socket->remote, socket->local_port, socket->remote_port};
}

/*
 * Sends a challenge segment on each connection of an address that moved. Returns whether there was
 * any such connection.
 */
static bool challenge_clients(struct kernel_stale_clients *clients)
{
    int error;

    sort_moves(clients);
    clients->ipv4.count = clients->ipv6.count = 0;
    const int r = kernel_sockets_visit(KERNEL_SOCKETS_UNCLOSED, handle_socket, clients);
    const size_t connection_count = clients->ipv4.count + clients->ipv6.count;
    if (r < 0)
        log_warning("clients of an address that moved wait for their own keepalive", "error=\"%s\"",
                    strerror(-r));
    else if (connection_count > 0 && clients->round_count == 0)
        log_info("connections to an address that moved are being reset" LOG_ID(
                     "clients of an address that moved are told"),
                 "connections=%zu", connection_count);
    clients->round_count++;
    /* Errors are ignored: without a route to the clients nothing more can be done. */
    (void)kernel_challenge_send(&clients->raw, clients->ipv4.items, clients->ipv4.count, &error);
    (void)kernel_challenge_send(&clients->raw, clients->ipv6.items, clients->ipv6.count, &error);
    return connection_count > 0;
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct kernel_stale_clients *clients = timer->owner;

    if (challenge_clients(clients) && clients->round_count < ROUNDS_MAX)
        /* If the timer cannot be set (-ENOMEM), the clients are not challenged again. */
        (void)loop_timer_set(clients->loop, timer, monotime_add(now, ROUND_INTERVAL_NS));
    else
        clients->move_count = 0;
}

void kernel_stale_clients_record_move(struct kernel_stale_clients *clients,
                                      const struct address *address, bool was_added,
                                      struct monotime now)
{
    const struct monotime due_at =
        monotime_add(now, was_added ? DELAY_AFTER_ADD_NS : DELAY_AFTER_REMOVE_NS);

    if (clients->move_count == ADDRESSES_MAX)
        return;
    clients->moves[clients->move_count++] =
        (struct address_move){*address, was_added, ++clients->sequence};
    clients->round_count = 0;
    (void)loop_timer_set(clients->loop, &clients->timer,
                         monotime_min(clients->timer.deadline, due_at));
}

int kernel_stale_clients_open(struct loop *loop, const struct kernel_share_goals *shared_ports,
                              struct kernel_stale_clients **ret_clients, struct err *err)
{
    struct kernel_stale_clients *clients = calloc(1, sizeof(*clients));

    if (clients == NULL)
        return err_set(err, ENOMEM, "no memory for clients of addresses that move");
    clients->loop = loop;
    clients->shared_ports = shared_ports;
    raw_sockets_open(&clients->raw);
    loop_timer_init(&clients->timer, "stale clients", handle_timer, clients);
    *ret_clients = clients;
    return 0;
}

/*
 * Sends the remaining challenges at shutdown. It sleeps between rounds, because another node may
 * need a moment to take over the address.
 */
static void flush_challenges(struct kernel_stale_clients *clients)
{
    struct timespec pause = {.tv_nsec = SHUTDOWN_DELAY_NS};

    for (int count = 0; count < SHUTDOWN_ROUNDS && clients->move_count > 0; count++) {
        (void)nanosleep(&pause, NULL);
        if (!challenge_clients(clients))
            return;
        pause.tv_nsec = ROUND_INTERVAL_NS;
    }
}

void kernel_stale_clients_close(struct kernel_stale_clients *clients)
{
    if (clients == NULL)
        return;
    loop_timer_cancel(clients->loop, &clients->timer);
    flush_challenges(clients);
    raw_sockets_close(&clients->raw);
    free(clients);
}
