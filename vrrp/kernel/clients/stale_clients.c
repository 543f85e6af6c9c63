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

#define ADDRESSES_MAX (255 * KERNEL_ADDRESSES)
#define PATHS_MAX     2048 /* Limit per family; further clients fall back on their keepalive. */
/* Delay after losing an address; by then a designated successor has taken over. */
#define AFTER_REMOVE_NS (5 * NS_PER_MS)
/* Delay after gaining an address, because a node that takes over has more urgent work. */
#define AFTER_ADD_NS (100 * NS_PER_MS)
/*
 * Linux sends at most two challenge ACKs a second (tcp_invalid_ratelimit), whether or not they
 * arrive.
 */
#define ROUND_INTERVAL_NS (600 * NS_PER_MS)
#define ROUNDS            10
/* At shutdown: the delay before the first round, and the number of rounds. */
#define SHUTDOWN_DELAY_NS (50 * NS_PER_MS)
#define SHUTDOWN_ROUNDS   4

struct moved {
    struct address address;
    bool is_here;
    uint32_t sequence; /* If an address moved twice, the higher number wins. */
};

struct paths {
    struct kernel_challenge_path all[PATHS_MAX];
    size_t count;
};

struct kernel_stale_clients {
    struct loop *loop;
    const struct kernel_share_goals *shared;
    struct raw raw;
    struct moved moved[ADDRESSES_MAX];
    size_t moved_count;
    uint32_t sequence;
    struct paths ipv4, ipv6;
    unsigned rounds; /* Rounds sent since an address last moved. */
    struct loop_timer timer;
};

/* Returns 0 if address_is_same() is true. */
static int by_address(const void *a, const void *b)
{
    const struct address *one = &((const struct moved *)a)->address;
    const struct address *other = &((const struct moved *)b)->address;

    return one->family != other->family ? one->family - other->family
                                        : memcmp(one->bytes, other->bytes, address_bytes(one));
}

/* Sorts the latest move first; sequence numbers are unique. */
static int by_address_and_age(const void *a, const void *b)
{
    const struct moved *one = a, *other = b;
    const int order = by_address(a, b);

    if (order != 0)
        return order;
    return one->sequence > other->sequence ? -1 : 1;
}

/* Sorts the moves and keeps only the latest for each address. */
static void sort_moves(struct kernel_stale_clients *clients)
{
    size_t count = 0;

    qsort(clients->moved, clients->moved_count, sizeof(clients->moved[0]), by_address_and_age);
    for (size_t i = 0; i < clients->moved_count; i++)
        if (count == 0 || by_address(&clients->moved[count - 1], &clients->moved[i]) != 0)
            clients->moved[count++] = clients->moved[i];
    clients->moved_count = count;
}

static bool has_moved(const struct kernel_stale_clients *clients, const struct address *address,
                      bool is_here)
{
    const struct moved wanted = {.address = *address};
    const struct moved *found = bsearch(&wanted, clients->moved, clients->moved_count,
                                        sizeof(clients->moved[0]), by_address);

    return found != NULL && found->is_here == is_here;
}

static void handle_socket(void *owner, const struct kernel_socket *socket)
{
    struct kernel_stale_clients *clients = owner;
    struct paths *paths = socket->local.family == AF_INET6 ? &clients->ipv6 : &clients->ipv4;

    if (paths->count == PATHS_MAX)
        return;
    for (size_t i = 0; i < clients->shared->count; i++)
        if (kernel_share_goal_matches(clients->shared->all[i], &socket->local, socket->local_port))
            return;
    if (has_moved(clients, &socket->local, false))
        paths->all[paths->count++] = (struct kernel_challenge_path){
            socket->remote, socket->local, socket->remote_port, socket->local_port};
    else if (has_moved(clients, &socket->remote, true))
        paths->all[paths->count++] = (struct kernel_challenge_path){
            socket->local, socket->remote, socket->local_port, socket->remote_port};
}

/* Returns whether any client was found. */
static bool challenge_clients(struct kernel_stale_clients *clients)
{
    int error;

    sort_moves(clients);
    clients->ipv4.count = clients->ipv6.count = 0;
    const int r = kernel_sockets_visit(KERNEL_SOCKETS_UNCLOSED, handle_socket, clients);
    const size_t found = clients->ipv4.count + clients->ipv6.count;
    if (r < 0)
        log_warning("clients of an address that moved wait for their own keepalive", "error=\"%s\"",
                    strerror(-r));
    else if (found > 0 && clients->rounds == 0)
        log_info("connections to an address that moved are being reset" LOG_ID(
                     "clients of an address that moved are told"),
                 "connections=%zu", found);
    clients->rounds++;
    /* Errors are ignored: without a route to the clients nothing more can be done. */
    (void)kernel_challenge_send(&clients->raw, clients->ipv4.all, clients->ipv4.count, &error);
    (void)kernel_challenge_send(&clients->raw, clients->ipv6.all, clients->ipv6.count, &error);
    return found > 0;
}

static void handle_timer(struct loop_timer *timer, struct monotime now)
{
    struct kernel_stale_clients *clients = timer->owner;

    if (challenge_clients(clients) && clients->rounds < ROUNDS)
        /* On -ENOMEM, the clients have at least been challenged once. */
        (void)loop_timer_set(clients->loop, timer, monotime_add(now, ROUND_INTERVAL_NS));
    else
        clients->moved_count = 0;
}

void kernel_stale_clients_record_move(struct kernel_stale_clients *clients,
                                      const struct address *address, bool is_here,
                                      struct monotime now)
{
    const struct monotime due = monotime_add(now, is_here ? AFTER_ADD_NS : AFTER_REMOVE_NS);

    if (clients->moved_count == ADDRESSES_MAX)
        return;
    clients->moved[clients->moved_count++] = (struct moved){*address, is_here, ++clients->sequence};
    clients->rounds = 0;
    (void)loop_timer_set(clients->loop, &clients->timer,
                         monotime_earlier(clients->timer.deadline, due));
}

int kernel_stale_clients_open(struct loop *loop, const struct kernel_share_goals *shared,
                              struct kernel_stale_clients **ret_clients, struct err *err)
{
    struct kernel_stale_clients *clients = calloc(1, sizeof(*clients));

    if (clients == NULL)
        return err_set(err, ENOMEM, "no memory for clients of addresses that move");
    clients->loop = loop;
    clients->shared = shared;
    raw_open(&clients->raw);
    loop_timer_init(&clients->timer, "stale clients", handle_timer, clients);
    *ret_clients = clients;
    return 0;
}

/* Waits between rounds, because another node may need a moment to take the address. */
static void flush_challenges(struct kernel_stale_clients *clients)
{
    struct timespec pause = {.tv_nsec = SHUTDOWN_DELAY_NS};

    for (int count = 0; count < SHUTDOWN_ROUNDS && clients->moved_count > 0; count++) {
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
    raw_close(&clients->raw);
    free(clients);
}
