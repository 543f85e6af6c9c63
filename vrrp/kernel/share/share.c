/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/share/share.h"

#include <errno.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <stdlib.h>

#include <netlink/attr.h>
#include <netlink/msg.h>

#include "base/log.h"
#include "base/net/address.h"
#include "base/net/raw_sockets.h"
#include "vrrp/kernel/address/route.h"
#include "vrrp/kernel/clients/challenge.h"
#include "vrrp/kernel/message.h"
#include "vrrp/kernel/netlink/netlink.h"
#include "vrrp/kernel/netlink/sockets.h"
#include "vrrp/kernel/share/table.h"

/*
 * Routes that let a node accept and reply to packets for a virtual address that another node has.
 *
 * A policy rule sends packets with KERNEL_SHARE_MARK_LOCAL to a private routing table, in which the
 * address is local. For all other traffic the address stays remote: the node does not use it in ARP
 * or Neighbor Discovery, and reaches its other ports on the Active node. No sysctl needs changing.
 * Without the marks that share/rules sets, the rule and the route have no effect.
 *
 * IPv4 can send only from addresses that some interface has. The address is therefore also added to
 * lo, with host scope and a lifetime. The route that the kernel then adds to table `local` is
 * removed.
 *
 * Requests are synchronous. Source: rtnetlink(7), ip-rule(8); Linux's net/ipv4/route.c.
 */

struct nl_sock; /* A NETLINK_ROUTE socket. */

/* ID of the private routing table; no other program uses this number. */
#define ROUTING_TABLE    KERNEL_ADDRESS_PRIORITY
#define RULE_PRIORITY    1
#define LOOPBACK_IFINDEX 1 /* lo has this index in every network namespace. */

/*
 * systemd-networkd removes rules and routes that it did not create, except those with this
 * protocol.
 */
#define ROUTE_PROTOCOL RTPROT_KERNEL

static int request_rule(struct nl_sock *socket, int type, uint8_t family)
{
    struct fib_rule_hdr header = {.family = family, .action = FR_ACT_TO_TBL};
    struct nl_msg *message = kernel_netlink_new_request(
        type, type == RTM_NEWRULE ? NLM_F_CREATE | NLM_F_EXCL : 0, &header, sizeof(header));
    const bool is_complete = message != NULL &&
                             nla_put_u32(message, FRA_PRIORITY, RULE_PRIORITY) == 0 &&
                             nla_put_u32(message, FRA_FWMARK, KERNEL_SHARE_MARK_LOCAL) == 0 &&
                             nla_put_u32(message, FRA_TABLE, ROUTING_TABLE) == 0 &&
                             nla_put_u8(message, FRA_PROTOCOL, ROUTE_PROTOCOL) == 0;

    return kernel_netlink_call(socket, message, is_complete);
}

static int request_route(struct nl_sock *socket, int type, const struct address *address,
                         uint32_t table)
{
    const size_t length = address_size_bytes(address);
    struct rtmsg header = {.rtm_family = address->family,
                           .rtm_dst_len = (uint8_t)(8 * length),
                           .rtm_protocol = ROUTE_PROTOCOL,
                           .rtm_scope = RT_SCOPE_HOST,
                           .rtm_type = RTN_LOCAL};
    struct nl_msg *message = kernel_netlink_new_request(
        type, type == RTM_NEWROUTE ? NLM_F_CREATE | NLM_F_EXCL : 0, &header, sizeof(header));
    const bool is_complete = message != NULL &&
                             nla_put(message, RTA_DST, (int)length, address->bytes) == 0 &&
                             nla_put_u32(message, RTA_OIF, LOOPBACK_IFINDEX) == 0 &&
                             nla_put_u32(message, RTA_TABLE, table) == 0;

    return kernel_netlink_call(socket, message, is_complete);
}

/*
 * Adds or removes the virtual address on lo. It has no regha tag, because address/reconcile would
 * remove a tagged address. The label "lo:regha" identifies it for operators.
 */
static int request_address(struct nl_sock *socket, int type, const struct address *address,
                           uint32_t valid_s)
{
    const struct ifa_cacheinfo lifetime = {.ifa_prefered = valid_s, .ifa_valid = valid_s};
    struct ifaddrmsg header = {.ifa_family = AF_INET,
                               .ifa_prefixlen = 32,
                               .ifa_scope = RT_SCOPE_HOST,
                               .ifa_index = LOOPBACK_IFINDEX};
    struct nl_msg *message = kernel_netlink_new_request(
        type, type == RTM_NEWADDR ? NLM_F_CREATE | NLM_F_REPLACE : 0, &header, sizeof(header));
    const bool is_complete = message != NULL &&
                             nla_put(message, IFA_LOCAL, ADDRESS_IPV4_BYTES, address->bytes) == 0 &&
                             nla_put_string(message, IFA_LABEL, "lo:regha") == 0 &&
                             nla_put(message, IFA_CACHEINFO, sizeof(lifetime), &lifetime) == 0;

    return kernel_netlink_call(socket, message, is_complete);
}

static int ignore_errno(int r, int ignored_errno)
{
    return r == -ignored_errno ? 0 : r;
}

/*
 * Installs the policy rule, the route and the address on lo for one virtual address, and renews its
 * lifetime. Returns 0 or a negative errno.
 */
/*
 * The policy rule is added first: without any policy rule, the kernel rejects packets whose source
 * address is on lo.
 */
static int install_address_route(struct nl_sock *socket, const struct address *address,
                                 uint32_t valid_s)
{
    int r = ignore_errno(request_rule(socket, RTM_NEWRULE, address->family), EEXIST);

    if (r == 0)
        r = ignore_errno(request_route(socket, RTM_NEWROUTE, address, ROUTING_TABLE), EEXIST);
    if (r < 0 || address->family != AF_INET)
        return r;
    r = request_address(socket, RTM_NEWADDR, address, valid_s);
    return r < 0
               ? r
               : ignore_errno(request_route(socket, RTM_DELROUTE, address, RT_TABLE_LOCAL), ESRCH);
}

/* State of a sweep over the routing table. */
struct sweep {
    struct nl_sock *socket;
    bool (*is_address_in_use)(void *owner, const struct address *address);
    void *owner;
    size_t kept_count, removed_count;
};

/*
 * Removes one route, and its address on lo, if they are no longer needed. A failure is harmless:
 * the address expires, and the route is unused.
 */
static void sweep_route(void *owner, struct nlmsghdr *message)
{
    struct sweep *sweep = owner;
    const struct rtmsg *route = nlmsg_data(message);
    const struct nlattr *destination = nlmsg_find_attr(message, sizeof(*route), RTA_DST);
    struct address address = {.family = route->rtm_family};

    if (destination == NULL || nla_len(destination) != (int)address_size_bytes(&address))
        return;
    address = address_from_bytes(address.family, nla_data(destination));
    if (sweep->is_address_in_use(sweep->owner, &address)) {
        sweep->kept_count++;
        return;
    }
    if (request_route(sweep->socket, RTM_DELROUTE, &address, ROUTING_TABLE) < 0)
        return;
    sweep->removed_count++;
    if (address.family == AF_INET)
        (void)request_address(sweep->socket, RTM_DELADDR, &address, 0);
}

/*
 * Removes the routes and lo addresses of a family that are no longer needed, including those of a
 * previous regha-net. The policy rule is removed together with the last route.
 */
static void remove_unused_routes(struct nl_sock *socket, uint8_t family,
                                 bool (*is_address_in_use)(void *owner,
                                                           const struct address *address),
                                 void *owner)
{
    const struct kernel_route_filter regha_routes = {family, ROUTE_PROTOCOL, ROUTING_TABLE};
    struct sweep sweep = {socket, is_address_in_use, owner, 0, 0};

    if (kernel_route_visit(&regha_routes, sweep_route, &sweep) == 0 && sweep.kept_count == 0 &&
        sweep.removed_count > 0)
        (void)request_rule(socket, RTM_DELRULE, family);
}

/*
 * Challenge segments for the clients of a node that has left the forwarding ring.
 *
 * A client that is waiting for data sends nothing, so it would notice the dead node only at its TCP
 * keepalive. Each node's rules record the connections of the previous node in the ring
 * (share/rules). The client's reply to a challenge travels around the ring: if some node owns the
 * connection it continues, and otherwise regha-vrrp terminates it. Challenging too many clients is
 * therefore harmless.
 *
 * Clients that were recently uploading are skipped, because their own retransmissions provoke a
 * reset.
 */

#define CONNECTIONS_MAX 4096 /* Further clients must wait for their TCP keepalive. */
#define PORT_BYTES      4    /* Size of a port number in an nftables set key, including padding. */

struct connection_list {
    const struct kernel_share_goal *goal;
    size_t count;
    struct kernel_challenge_connection items[CONNECTIONS_MAX];
};

_Static_assert(sizeof(struct kernel_challenge_connection) == 2 * (sizeof(struct address) + 2),
               "no padding: paths are compared as bytes");

static int compare_connections(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct kernel_challenge_connection));
}

/*
 * Parses an nftables set key into a connection. The key is the client's address and port, followed
 * by the server's address and port.
 */
static void parse_key(void *owner, const uint8_t *key, size_t key_bytes)
{
    struct connection_list *connections = owner;
    const uint8_t family = connections->goal->addresses[0].family;
    const size_t length = address_size_bytes(&connections->goal->addresses[0]);

    if (key_bytes != 2 * (length + PORT_BYTES) || connections->count == CONNECTIONS_MAX)
        return;
    const uint8_t *peer = key + length + PORT_BYTES;
    const struct kernel_challenge_connection connection = {
        .target = address_from_bytes(family, key),
        .peer = address_from_bytes(family, peer),
        .target_port = (uint16_t)(key[length] << 8 | key[length + 1]),
        .peer_port = (uint16_t)(peer[length] << 8 | peer[length + 1]),
    };
    if (kernel_share_goal_matches(connections->goal, &connection.peer, connection.peer_port))
        connections->items[connections->count++] = connection;
}

/*
 * Returns the port's connections in the nftables set `name`, sorted; NULL if out of memory. After a
 * query error the list is incomplete.
 */
static struct connection_list *list_connections(const struct kernel_share_table *table,
                                                const struct kernel_share_goal *goal,
                                                const char *name)
{
    const struct kernel_nft_query_object set = kernel_share_table_object(table, name);
    struct connection_list *connections = calloc(1, sizeof(*connections));

    if (connections == NULL)
        return NULL;
    connections->goal = goal;
    (void)kernel_nft_query_keys(table->query_socket, &set, parse_key, connections);
    qsort(connections->items, connections->count, sizeof(connections->items[0]),
          compare_connections);
    return connections;
}

/*
 * Sends a challenge segment to each client that `table` has recorded for the port. Returns the
 * number sent.
 */
static size_t challenge_recorded_clients(const struct kernel_share_table *table,
                                         const struct kernel_share_goal *goal,
                                         const struct raw_sockets *raw)
{
    struct connection_list *clients = list_connections(table, goal, KERNEL_SHARE_RULES_CLIENT_SET);
    struct connection_list *senders = list_connections(table, goal, KERNEL_SHARE_RULES_SENDER_SET);
    size_t count = 0;
    int error;

    for (size_t i = 0; clients != NULL && senders != NULL && i < clients->count; i++)
        if (!bsearch(&clients->items[i], senders->items, senders->count, sizeof(senders->items[0]),
                     compare_connections))
            count += kernel_challenge_send(raw, &clients->items[i], 1, &error);
    free(clients);
    free(senders);
    return count;
}

/* Desired state and status of the load-balanced ports. */

#define TICK_NS      NS_PER_S
#define RENEW_NS     (3 * NS_PER_S)
#define FAMILY_COUNT 2
/*
 * Delay before the first challenge. It gives the other nodes one test packet interval to update
 * their forwarding rings.
 */
#define CHALLENGE_DELAY_NS (100 * NS_PER_MS)
/*
 * Interval and number of challenge rounds. Linux sends at most two challenge ACKs a second, and a
 * new Active node may take seconds to appear.
 */
#define CHALLENGE_INTERVAL_NS (600 * NS_PER_MS)
#define CHALLENGE_ROUNDS      10
/*
 * A draining node does not wait for a client that has ignored this many retransmissions (at least
 * six seconds).
 */
#define RETRANSMITS_MAX 5

static const uint8_t families[FAMILY_COUNT] = {AF_INET, AF_INET6};

/* State of one load-balanced port that survives updates from reghad. */
struct port {
    struct kernel_share_status status;
    struct kernel_share_counters last_read; /* The kernel's counter values at the last read. */
    /* Values of the nftables counters of received and answered SYNs at the last read. */
    uint64_t last_received_syns, last_answered_syns;
    int routes_error;
    unsigned challenge_rounds; /* Remaining rounds of challenge segments for this port's clients. */
};

struct kernel_share {
    struct kernel_share_params params;
    struct loop *loop;
    struct nl_sock *query_socket, *route_socket;
    struct raw_sockets raw;
    size_t count;
    struct kernel_share_binding bindings[KERNEL_SHARES_MAX];
    struct port ports[KERNEL_SHARES_MAX]; /* Parallel to `bindings`. */
    struct kernel_share_table tables[FAMILY_COUNT][KERNEL_SHARE_RULES_KIND_COUNT];
    struct monotime renew_at;
    /*
     * Earliest time for the next challenge segments, because clients rate-limit their challenge
     * ACKs.
     */
    struct monotime next_challenge_at;
    struct loop_timer tick_timer, challenge_timer;
};

/* Looking up each port's interface and local address. */

/*
 * Whether `own_address` is in the subnet of each virtual address that has a subnet prefix. If it is
 * not, only the Active node has a route to the clients in that subnet.
 */
static bool reaches_clients(const struct address *own_address, const struct kernel_share_goal *goal)
{
    for (size_t i = 0; i < goal->address_count; i++) {
        const struct address *address = &goal->addresses[i];

        if (address->prefix_bits < 8 * address_size_bytes(address) &&
            !address_network_contains(own_address, address))
            return false;
    }
    return true;
}

/*
 * Returns this node's non-virtual address on the interface. The oldest suitable address is used,
 * because it is the least likely to change.
 */
static struct address find_own_address(const struct kernel_state *state, uint32_t ifindex,
                                       const struct kernel_share_goal *goal)
{
    const struct kernel_observed_entry *best = NULL;

    for (size_t i = 0; i < state->observed.size && ifindex != 0; i++) {
        const struct kernel_observed_entry *entry = &state->observed.entries[i];

        if (entry->ifindex == ifindex && entry->address.family == goal->addresses[0].family &&
            entry->usable && entry->scope < RT_SCOPE_LINK &&
            !kernel_reconcile_is_virtual(&state->reconcile, entry) &&
            reaches_clients(&entry->address, goal) && (best == NULL || entry->order < best->order))
            best = entry;
    }
    return best != NULL ? address_from_bytes(best->address.family, best->address.bytes)
                        : (struct address){0};
}

static void update_binding(const struct kernel_state *state, struct kernel_share_binding *binding)
{
    const struct kernel_link_entry *link = kernel_link_find(&state->links, binding->goal.interface);

    binding->ifindex = link != NULL ? link->link.ifindex : 0;
    if (link != NULL)
        memcpy(binding->mac, link->link.mac, sizeof(binding->mac));
    binding->own_address = find_own_address(state, binding->ifindex, &binding->goal);
}

/* Returns the first installed copy of the load-balancing table for this port's family, or NULL. */
static const struct kernel_share_table *find_table(const struct kernel_share *share,
                                                   const struct kernel_share_binding *binding)
{
    const struct kernel_share_table *tables =
        share->tables[binding->own_address.family == AF_INET6];

    for (int kind = KERNEL_SHARE_RULES_OWNED; kind < KERNEL_SHARE_RULES_KIND_COUNT; kind++)
        if (binding->own_address.family != 0 && tables[kind].text != NULL)
            return &tables[kind];
    return NULL;
}

/* Installing routes and tables. */

static void install_routes(struct kernel_share *share, const struct kernel_share_goal *goal,
                           struct port *port)
{
    int r = 0;

    for (size_t i = 0; i < goal->address_count && r == 0; i++)
        r = install_address_route(share->route_socket, &goal->addresses[i],
                                  KERNEL_SHARE_RULES_VALID_S);
    if (r < 0 && port->routes_error != -r)
        log_err("the routes for a shared port were refused", "port=%u error=\"%s\"", goal->port,
                strerror(-r));
    port->routes_error = -r;
}

/*
 * Updates the load-balancing tables. The redundant copies are updated one after the other, so that
 * one of them is always complete.
 */
static void install_tables(struct kernel_share *share, bool is_provisional, struct monotime now)
{
    const bool is_renewal_due = monotime_reached(share->renew_at, now);

    for (size_t i = 0; i < FAMILY_COUNT; i++) {
        struct kernel_share_table *tables = share->tables[i];
        struct kernel_share_table *owned_table = &tables[KERNEL_SHARE_RULES_OWNED];
        struct kernel_share_table *plain_table = &tables[KERNEL_SHARE_RULES_PLAIN];

        owned_table->rules.binding_count = plain_table->rules.binding_count = share->count;
        if (!is_provisional) {
            kernel_share_table_update(owned_table, now);
            /*
             * Install the ingress table only if the main table is installed, because it must not
             * forward packets on its own.
             */
            tables[KERNEL_SHARE_RULES_INGRESS].rules.binding_count =
                owned_table->text ? share->count : 0;
            kernel_share_table_update(&tables[KERNEL_SHARE_RULES_INGRESS], now);
            kernel_share_table_update(plain_table, now);
        }
        if (is_renewal_due)
            kernel_share_table_renew(plain_table);
    }
    if (is_renewal_due)
        share->renew_at = monotime_add(now, RENEW_NS);
}

/* Counters and status reports. */

/*
 * Adds a counter's increase to `sum`. If the value decreased, the table was recreated and the
 * counter restarted at 0.
 */
static void accumulate(uint64_t value, uint64_t *last_value, uint64_t *sum)
{
    *sum += value >= *last_value ? value - *last_value : value;
    *last_value = value;
}

static bool read_counter(const struct kernel_share_table *table, const char *kind, uint32_t id,
                         struct kernel_nft_query_counter *ret_counter)
{
    char name[32];

    snprintf(name, sizeof(name), "%s_%08x", kind, id);
    const struct kernel_nft_query_object object = kernel_share_table_object(table, name);
    return kernel_nft_query_counter(table->query_socket, &object, ret_counter) == 0;
}

static void read_counters(const struct kernel_share_table *table, struct port *port)
{
    struct kernel_share_counters *sum = &port->status.counters;
    struct kernel_nft_query_counter counter;

    if (read_counter(table, "connections", port->status.id, &counter))
        accumulate(counter.packets, &port->last_read.connections, &sum->connections);
    if (read_counter(table, "sent", port->status.id, &counter))
        accumulate(counter.bytes, &port->last_read.sent_bytes, &sum->sent_bytes);
    if (read_counter(table, "received", port->status.id, &counter))
        accumulate(counter.bytes, &port->last_read.received_bytes, &sum->received_bytes);
    if (read_counter(table, "offered", port->status.id, &counter))
        accumulate(counter.packets, &port->last_received_syns, &port->status.unanswered_syns);
    if (read_counter(table, "answered", port->status.id, &counter) &&
        counter.packets != port->last_answered_syns) {
        port->last_answered_syns = counter.packets;
        port->status.unanswered_syns = 0;
    }
}

static void handle_socket(void *owner, const struct kernel_socket *socket)
{
    struct kernel_share *share = owner;

    if (socket->unacked_bytes == 0 || socket->retransmits >= RETRANSMITS_MAX)
        return;
    for (size_t i = 0; i < share->count; i++) {
        const struct kernel_share_binding *binding = &share->bindings[i];

        /* Also count sockets on this node's own address, where local clients are served. */
        share->ports[i].status.unacked_connections +=
            kernel_share_goal_matches(&binding->goal, &socket->local, socket->local_port) ||
            (socket->local_port == binding->goal.port &&
             address_is_same(&socket->local, &binding->own_address));
    }
}

static void count_unacked_connections(struct kernel_share *share)
{
    bool is_draining = false;

    for (size_t i = 0; i < share->count; i++) {
        share->ports[i].status.unacked_connections = 0;
        is_draining |= share->bindings[i].goal.is_draining;
    }
    /* Errors are ignored, because the byte counters still show whether traffic flows. */
    if (is_draining)
        (void)kernel_sockets_visit(KERNEL_SOCKETS_UNCLOSED, handle_socket, share);
}

static void report_status(struct kernel_share *share, size_t port_index, bool is_provisional)
{
    const struct kernel_share_binding *binding = &share->bindings[port_index];
    const struct kernel_share_table *table = find_table(share, binding);
    struct kernel_share_goals *shared_ports = &share->params.state->shared_ports;
    struct port *port = &share->ports[port_index];

    port->status.address = binding->own_address;
    port->status.state = port->routes_error != 0            ? KERNEL_SHARE_NO_ROUTES
                         : binding->own_address.family == 0 ? KERNEL_SHARE_NO_ADDRESS
                         : table != NULL                    ? KERNEL_SHARE_INSTALLED
                         : is_provisional                   ? KERNEL_SHARE_WAITING
                                                            : KERNEL_SHARE_NO_RULES;
    if (table != NULL) {
        shared_ports->items[shared_ports->count++] = &binding->goal;
        read_counters(table, port);
    }
    share->params.report(share->params.owner, &port->status);
}

static void run_pass(struct kernel_share *share, struct monotime now)
{
    bool is_provisional = false;

    for (size_t i = 0; i < share->count; i++) {
        struct kernel_share_binding *binding = &share->bindings[i];

        update_binding(share->params.state, binding);
        install_routes(share, &binding->goal, &share->ports[i]);
        if (share->ports[i].routes_error != 0)
            binding->own_address = (struct address){0};
        is_provisional |= binding->goal.is_provisional;
    }
    install_tables(share, is_provisional, now);
    count_unacked_connections(share);
    share->params.state->shared_ports.count = 0;
    for (size_t i = 0; i < share->count; i++)
        report_status(share, i, is_provisional);
    /* If the timer cannot be set (-ENOMEM), the rules expire unless reghad sends an update. */
    if (share->count > 0)
        (void)loop_timer_set(share->loop, &share->tick_timer, monotime_add(now, TICK_NS));
}

static void handle_tick(struct loop_timer *timer, struct monotime now)
{
    run_pass(timer->owner, now);
}

static void handle_table_lost(void *owner, struct monotime now)
{
    struct kernel_share *share = owner;

    /* On -ENOMEM, the next tick restores the table. */
    (void)loop_timer_set(share->loop, &share->tick_timer, now);
}

/* Challenging the clients of a node that has left. */

static bool has_serving_node(const struct kernel_share_goal *goal)
{
    for (size_t i = 0; i < goal->node_count; i++)
        if (goal->nodes[i].is_serving)
            return true;
    return false;
}

/*
 * Sends one round of challenge segments, but only once some node serves the port. containerd
 * reconnects only once and immediately, so an earlier reset would fail its request.
 */
static void challenge_clients(struct kernel_share *share,
                              const struct kernel_share_binding *binding, struct port *port,
                              struct monotime now)
{
    const struct kernel_share_table *table = find_table(share, binding);

    if (port->challenge_rounds == 0 || table == NULL || !has_serving_node(&binding->goal))
        return;
    const size_t challenged_count = challenge_recorded_clients(table, &binding->goal, &share->raw);
    if (challenged_count > 0)
        share->next_challenge_at = monotime_add(now, CHALLENGE_INTERVAL_NS);
    if (port->challenge_rounds-- == CHALLENGE_ROUNDS && challenged_count > 0)
        log_info("clients of a node that has left are challenged", "port=%u connections=%zu",
                 binding->goal.port, challenged_count);
}

static void handle_challenge(struct loop_timer *timer, struct monotime now)
{
    struct kernel_share *share = timer->owner;

    for (size_t i = 0; i < share->count; i++) {
        challenge_clients(share, &share->bindings[i], &share->ports[i], now);
        /* If the timer cannot be set (-ENOMEM), clients must wait for their TCP keepalive. */
        if (share->ports[i].challenge_rounds > 0)
            (void)loop_timer_set(share->loop, timer, monotime_add(now, CHALLENGE_INTERVAL_NS));
    }
}

static bool is_in_ring(const struct kernel_share_goal *goal, uint32_t id)
{
    for (size_t i = 0; i < goal->node_count; i++)
        if (goal->nodes[i].id == id)
            return goal->nodes[i].in_ring;
    return false;
}

/*
 * Whether the previous node in the forwarding ring, whose connections this node records, has left
 * the ring.
 */
static bool has_lost_predecessor(const struct kernel_share_goal *previous,
                                 const struct kernel_share_goal *goal)
{
    for (size_t step = previous->node_count - 1U; step > 0 && !goal->is_provisional; step--) {
        const struct kernel_share_node *node =
            &previous->nodes[(previous->self_index + step) % previous->node_count];

        if (node->in_ring)
            return !is_in_ring(goal, node->id);
    }
    return false;
}

/* Applying a new desired state from reghad. */

/*
 * Carries a port's state over to the new desired state, and schedules challenge segments if needed.
 * After a failover all clients are challenged once: their last ACKs were lost at the previous
 * Active node, so the serving nodes would otherwise wait for a long retransmission timeout.
 */
static struct port carry_over_port(struct kernel_share *share, const struct kernel_share_goal *goal,
                                   struct monotime now)
{
    for (size_t i = 0; i < share->count; i++) {
        const struct kernel_share_goal *previous = &share->bindings[i].goal;
        struct port port = share->ports[i];

        if (previous->id != goal->id)
            continue;
        if (has_lost_predecessor(previous, goal))
            port.challenge_rounds = CHALLENGE_ROUNDS;
        else if (previous->failover_count != goal->failover_count &&
                 port.challenge_rounds < CHALLENGE_ROUNDS)
            port.challenge_rounds++;
        else
            return port;
        (void)loop_timer_set(
            share->loop, &share->challenge_timer,
            monotime_max(monotime_add(now, CHALLENGE_DELAY_NS), share->next_challenge_at));
        return port;
    }
    return (struct port){.status.id = goal->id};
}

static bool is_address_in_use(void *owner, const struct address *address)
{
    const struct kernel_share *share = owner;

    for (size_t i = 0; i < share->count; i++)
        if (kernel_share_goal_matches(&share->bindings[i].goal, address,
                                      share->bindings[i].goal.port))
            return true;
    return false;
}

void kernel_share_set_goals(struct kernel_share *share, const struct kernel_share_goals *goals,
                            struct monotime now)
{
    struct port ports[KERNEL_SHARES_MAX];

    for (size_t i = 0; i < goals->count; i++)
        ports[i] = carry_over_port(share, goals->items[i], now);
    for (size_t i = 0; i < goals->count; i++) {
        share->bindings[i].goal = *goals->items[i];
        share->ports[i] = ports[i];
    }
    share->count = goals->count;
    run_pass(share, now);
    for (size_t i = 0; i < FAMILY_COUNT; i++)
        remove_unused_routes(share->route_socket, families[i], is_address_in_use, share);
}

static void init_tables(struct kernel_share *share)
{
    for (size_t i = 0; i < FAMILY_COUNT; i++) {
        for (unsigned kind = 0; kind < KERNEL_SHARE_RULES_KIND_COUNT; kind++)
            share->tables[i][kind] = (struct kernel_share_table){
                .rules = {families[i], kind, share->params.prober_user, share->bindings, 0},
                .loop = share->loop,
                .query_socket = share->query_socket,
                .on_table_lost = handle_table_lost,
                .owner = share,
            };
    }
}

int kernel_share_open(struct loop *loop, const struct kernel_share_params *params,
                      struct kernel_share **ret_share, struct err *err)
{
    struct kernel_share *share = calloc(1, sizeof(*share));

    if (share == NULL)
        return err_set(err, ENOMEM, "no memory for shared ports");
    share->params = *params;
    share->loop = loop;
    loop_timer_init(&share->tick_timer, "shared ports", handle_tick, share);
    loop_timer_init(&share->challenge_timer, "clients of a lost node", handle_challenge, share);
    raw_sockets_open(&share->raw);
    share->query_socket = kernel_nft_query_open(err);
    share->route_socket = kernel_netlink_open(NETLINK_ROUTE, KERNEL_NETLINK_DATAGRAM_BYTES, err);
    if (share->query_socket == NULL || share->route_socket == NULL) {
        kernel_share_close(share);
        return -EIO;
    }
    init_tables(share);
    *ret_share = share;
    return 0;
}

void kernel_share_close(struct kernel_share *share)
{
    if (share == NULL)
        return;
    share->params.state->shared_ports.count = 0;
    loop_timer_cancel(share->loop, &share->tick_timer);
    loop_timer_cancel(share->loop, &share->challenge_timer);
    for (size_t i = 0; i < FAMILY_COUNT; i++) {
        for (unsigned kind = 0; kind < KERNEL_SHARE_RULES_KIND_COUNT; kind++)
            kernel_share_table_close(&share->tables[i][kind]);
    }
    raw_sockets_close(&share->raw);
    kernel_netlink_close(share->query_socket);
    kernel_netlink_close(share->route_socket);
    free(share);
}
