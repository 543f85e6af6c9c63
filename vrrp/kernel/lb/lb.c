/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/lb/lb.h"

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
#include "vrrp/kernel/clients/challenge_ack.h"
#include "vrrp/kernel/lb/table.h"
#include "vrrp/kernel/message.h"
#include "vrrp/kernel/netlink/netlink.h"
#include "vrrp/kernel/netlink/sockets.h"

/*
 * Routes that let a node accept and reply to packets for a virtual address that another node has.
 *
 * A policy rule sends packets with the firewall mark KERNEL_LB_FWMARK_DELIVER_LOCALLY to a private
 * routing table, in which the address is local. For all other traffic the address stays remote: the
 * node does not use it in ARP or Neighbor Discovery, and reaches its other ports on the Active
 * node. No sysctl needs changing. Unless the nftables rules set that mark, the policy rule and the
 * route have no effect.
 *
 * IPv4 can send only from addresses that some interface has. The address is therefore also added to
 * lo, with host scope and a lifetime. The route that the kernel then adds to table `local` is
 * removed.
 *
 * Requests are synchronous. Source: rtnetlink(7), ip-rule(8); Linux's net/ipv4/route.c.
 */

struct nl_sock; /* A NETLINK_ROUTE socket. */

/* ID of the private routing table; no other program uses this number. */
#define ROUTING_TABLE_ID     KERNEL_ADDRESS_TAG_METRIC
#define POLICY_RULE_PRIORITY 1
#define LOOPBACK_IFINDEX     1 /* lo has this index in every network namespace. */

/*
 * systemd-networkd removes rules and routes that it did not create, except those with this
 * protocol.
 */
#define ROUTE_PROTOCOL RTPROT_KERNEL

static int send_policy_rule_request(struct nl_sock *socket, int type, uint8_t family)
{
    struct fib_rule_hdr header = {.family = family, .action = FR_ACT_TO_TBL};
    struct nl_msg *message = kernel_netlink_new_request(
        type, type == RTM_NEWRULE ? NLM_F_CREATE | NLM_F_EXCL : 0, &header, sizeof(header));
    const bool is_complete =
        message != NULL && nla_put_u32(message, FRA_PRIORITY, POLICY_RULE_PRIORITY) == 0 &&
        nla_put_u32(message, FRA_FWMARK, KERNEL_LB_FWMARK_DELIVER_LOCALLY) == 0 &&
        nla_put_u32(message, FRA_TABLE, ROUTING_TABLE_ID) == 0 &&
        nla_put_u8(message, FRA_PROTOCOL, ROUTE_PROTOCOL) == 0;

    return kernel_netlink_send_and_wait(socket, message, is_complete);
}

static int send_route_request(struct nl_sock *socket, int type, const struct address *address,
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

    return kernel_netlink_send_and_wait(socket, message, is_complete);
}

/*
 * Adds or removes the virtual address on lo. It lacks the metric and protocol number of regha's
 * other addresses, because the address reconciler would then remove it. The label "lo:regha"
 * identifies it for operators.
 */
static int send_loopback_address_request(struct nl_sock *socket, int type,
                                         const struct address *address, uint32_t lifetime_s)
{
    const struct ifa_cacheinfo lifetime = {.ifa_prefered = lifetime_s, .ifa_valid = lifetime_s};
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

    return kernel_netlink_send_and_wait(socket, message, is_complete);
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
                                 uint32_t lifetime_s)
{
    int r = ignore_errno(send_policy_rule_request(socket, RTM_NEWRULE, address->family), EEXIST);

    if (r == 0)
        r = ignore_errno(send_route_request(socket, RTM_NEWROUTE, address, ROUTING_TABLE_ID),
                         EEXIST);
    if (r < 0 || address->family != AF_INET)
        return r;
    r = send_loopback_address_request(socket, RTM_NEWADDR, address, lifetime_s);
    return r < 0 ? r
                 : ignore_errno(send_route_request(socket, RTM_DELROUTE, address, RT_TABLE_LOCAL),
                                ESRCH);
}

/* State of a scan that removes unused routes. */
struct route_cleanup_state {
    struct nl_sock *socket;
    bool (*is_address_in_use)(void *owner, const struct address *address);
    void *owner;
    size_t kept_count, removed_count;
};

/*
 * Removes one route, and its address on lo, if they are no longer needed. A failure is harmless:
 * the address expires, and the route is unused.
 */
static void remove_route_if_unused(void *owner, struct nlmsghdr *message)
{
    struct route_cleanup_state *route_cleanup_state = owner;
    const struct rtmsg *route = nlmsg_data(message);
    const struct nlattr *destination = nlmsg_find_attr(message, sizeof(*route), RTA_DST);
    struct address address = {.family = route->rtm_family};

    if (destination == NULL || nla_len(destination) != (int)address_size_bytes(&address))
        return;
    address = address_from_bytes(address.family, nla_data(destination));
    if (route_cleanup_state->is_address_in_use(route_cleanup_state->owner, &address)) {
        route_cleanup_state->kept_count++;
        return;
    }
    if (send_route_request(route_cleanup_state->socket, RTM_DELROUTE, &address, ROUTING_TABLE_ID) <
        0)
        return;
    route_cleanup_state->removed_count++;
    if (address.family == AF_INET)
        (void)send_loopback_address_request(route_cleanup_state->socket, RTM_DELADDR, &address, 0);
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
    const struct kernel_route_filter regha_route_filter = {family, ROUTE_PROTOCOL,
                                                           ROUTING_TABLE_ID};
    struct route_cleanup_state route_cleanup_state = {socket, is_address_in_use, owner, 0, 0};

    if (kernel_route_for_each(&regha_route_filter, remove_route_if_unused, &route_cleanup_state) ==
            0 &&
        route_cleanup_state.kept_count == 0 && route_cleanup_state.removed_count > 0)
        (void)send_policy_rule_request(socket, RTM_DELRULE, family);
}

/*
 * Making the clients of a dead node reconnect.
 *
 * A client that is waiting for data sends nothing, so it would notice the dead node only at its TCP
 * keepalive. Each node therefore records the connections of the node before it in the forwarding
 * order. If that node dies, its clients are sent a spoofed SYN-ACK, which they answer with an ACK.
 * The ACK is passed from node to node: if some node has the connection it continues, and otherwise
 * regha-vrrp terminates it. A needless SYN-ACK is therefore harmless.
 *
 * Clients that were recently uploading are skipped, because their own retransmissions provoke a
 * reset.
 */

/* Clients beyond this limit notice a dead node only at their TCP keepalive. */
#define RECORDED_CONNECTIONS_MAX 4096
#define NFT_KEY_PORT_FIELD_BYTES                                                                   \
    4 /* Size of a port number in an nftables set key, including padding. */

struct connection_list {
    const struct kernel_lb_desired_state *desired_state;
    size_t count;
    struct kernel_challenge_ack_connection items[RECORDED_CONNECTIONS_MAX];
};

_Static_assert(sizeof(struct kernel_challenge_ack_connection) == 2 * (sizeof(struct address) + 2),
               "no padding: paths are compared as bytes");

static int compare_connections(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct kernel_challenge_ack_connection));
}

/*
 * Parses an nftables set key into a connection. The key is the client's address and port, followed
 * by the server's address and port.
 */
static void parse_connection_key(void *owner, const uint8_t *key, size_t key_bytes)
{
    struct connection_list *connections = owner;
    const uint8_t family = connections->desired_state->addresses[0].family;
    const size_t length = address_size_bytes(&connections->desired_state->addresses[0]);

    if (key_bytes != 2 * (length + NFT_KEY_PORT_FIELD_BYTES) ||
        connections->count == RECORDED_CONNECTIONS_MAX)
        return;
    const uint8_t *peer = key + length + NFT_KEY_PORT_FIELD_BYTES;
    const struct kernel_challenge_ack_connection connection = {
        .target = address_from_bytes(family, key),
        .peer = address_from_bytes(family, peer),
        .target_port = (uint16_t)(key[length] << 8 | key[length + 1]),
        .peer_port = (uint16_t)(peer[length] << 8 | peer[length + 1]),
    };
    if (kernel_lb_desired_state_has_endpoint(connections->desired_state, &connection.peer,
                                             connection.peer_port))
        connections->items[connections->count++] = connection;
}

/*
 * Returns the port's connections in the nftables set `name`, sorted; NULL if out of memory. After a
 * query error the list is incomplete.
 */
static struct connection_list *list_connections(const struct kernel_lb_table *table,
                                                const struct kernel_lb_desired_state *desired_state,
                                                const char *name)
{
    const struct kernel_nft_object_id set = kernel_lb_table_object_id(table, name);
    struct connection_list *connections = calloc(1, sizeof(*connections));

    if (connections == NULL)
        return NULL;
    connections->desired_state = desired_state;
    (void)kernel_nft_query_for_each_set_key(table->query_socket, &set, parse_connection_key,
                                            connections);
    qsort(connections->items, connections->count, sizeof(connections->items[0]),
          compare_connections);
    return connections;
}

/*
 * Sends a spoofed SYN-ACK to each client that `table` has recorded for the port, so that the client
 * notices a dead connection. Returns the number sent.
 */
static size_t send_syn_acks_to_recorded_clients(const struct kernel_lb_table *table,
                                                const struct kernel_lb_desired_state *desired_state,
                                                const struct raw_sockets *raw_sockets)
{
    struct connection_list *clients =
        list_connections(table, desired_state, KERNEL_LB_CLIENT_SET_NAME);
    struct connection_list *uploading_clients =
        list_connections(table, desired_state, KERNEL_LB_UPLOADING_CLIENT_SET_NAME);
    size_t count = 0;
    int error;

    for (size_t i = 0; clients != NULL && uploading_clients != NULL && i < clients->count; i++)
        if (!bsearch(&clients->items[i], uploading_clients->items, uploading_clients->count,
                     sizeof(uploading_clients->items[0]), compare_connections))
            count += kernel_challenge_ack_send_spoofed_syn_acks(raw_sockets, &clients->items[i], 1,
                                                                &error);
    free(clients);
    free(uploading_clients);
    return count;
}

/* Desired state and status of the load-balanced ports. */

#define RECONCILE_INTERVAL_NS   NS_PER_S
#define RULES_RENEW_INTERVAL_NS (3 * NS_PER_S)
#define ADDRESS_FAMILY_COUNT    2
/*
 * Delay before a dead node's clients are prompted to send an ACK. It gives the other nodes time to
 * stop forwarding to the dead node.
 */
#define SPOOFED_SYN_ACK_DELAY_NS (100 * NS_PER_MS)
/*
 * Interval and number of attempts to provoke an ACK from a dead node's clients. Linux sends at most
 * two such ACKs a second, and a new Active node may take seconds to appear.
 */
#define SPOOFED_SYN_ACK_INTERVAL_NS (600 * NS_PER_MS)
#define SPOOFED_SYN_ACK_ATTEMPTS    10
/*
 * A draining node does not wait for a client that has ignored this many retransmissions (at least
 * six seconds).
 */
#define DRAIN_CLIENT_RETRANSMITS_MAX 5

static const uint8_t families[ADDRESS_FAMILY_COUNT] = {AF_INET, AF_INET6};

/* State of one load-balanced port that survives updates from reghad. */
struct port {
    struct kernel_lb_status status;
    struct kernel_lb_counters last_counters; /* The kernel's counter values at the last read. */
    /* Values of the nftables counters of received and answered SYNs at the last read. */
    uint64_t last_received_syn_count, last_answered_syn_count;
    int route_errno;
    /*
     * Remaining attempts to provoke an ACK from this port's clients, so that they notice dead
     * connections.
     */
    unsigned syn_ack_attempts_left;
};

struct kernel_load_balancer {
    struct kernel_lb_params params;
    struct loop *loop;
    struct nl_sock *query_socket, *route_socket;
    struct raw_sockets raw_sockets;
    size_t port_count;
    struct kernel_lb_port_binding port_bindings[KERNEL_LB_PORTS_MAX];
    struct port ports[KERNEL_LB_PORTS_MAX]; /* Has the same indices as `port_bindings`. */
    struct kernel_lb_table tables[ADDRESS_FAMILY_COUNT][KERNEL_LB_TABLE_KIND_COUNT];
    struct monotime renew_rules_at;
    /*
     * Earliest time to provoke ACKs from clients again, because clients rate-limit such ACKs (RFC
     * 5961).
     */
    struct monotime next_spoofed_syn_ack_at;
    struct loop_timer reconcile_timer, spoofed_syn_ack_timer;
};

/* Looking up each port's interface and local address. */

/*
 * Whether `own_address` is in the subnet of each virtual address that has a subnet prefix. If it is
 * not, only the Active node has a route to the clients in that subnet.
 */
static bool is_in_virtual_address_subnets(const struct address *own_address,
                                          const struct kernel_lb_desired_state *desired_state)
{
    for (size_t i = 0; i < desired_state->address_count; i++) {
        const struct address *address = &desired_state->addresses[i];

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
static struct address find_non_virtual_address(const struct kernel_state *state, uint32_t ifindex,
                                               const struct kernel_lb_desired_state *desired_state)
{
    const struct kernel_observed_address *best_entry = NULL;

    for (size_t i = 0; i < state->observed_addresses.slot_count && ifindex != 0; i++) {
        const struct kernel_observed_address *entry = &state->observed_addresses.entries[i];

        if (entry->ifindex == ifindex &&
            entry->address.family == desired_state->addresses[0].family &&
            entry->is_usable_as_source && entry->scope < RT_SCOPE_LINK &&
            !kernel_reconcile_is_virtual_address(&state->reconciler, entry) &&
            is_in_virtual_address_subnets(&entry->address, desired_state) &&
            (best_entry == NULL || entry->insertion_order < best_entry->insertion_order))
            best_entry = entry;
    }
    return best_entry != NULL
               ? address_from_bytes(best_entry->address.family, best_entry->address.bytes)
               : (struct address){0};
}

static void update_interface_and_address(const struct kernel_state *state,
                                         struct kernel_lb_port_binding *binding)
{
    const struct kernel_link_entry *link =
        kernel_link_find(&state->links, binding->desired_state.interface);

    binding->ifindex = link != NULL ? link->link.ifindex : 0;
    if (link != NULL)
        memcpy(binding->mac, link->link.mac, sizeof(binding->mac));
    binding->own_address =
        find_non_virtual_address(state, binding->ifindex, &binding->desired_state);
}

/* Returns the first installed copy of the load-balancing table for this port's family, or NULL. */
static const struct kernel_lb_table *
find_installed_table(const struct kernel_load_balancer *lb,
                     const struct kernel_lb_port_binding *binding)
{
    const struct kernel_lb_table *tables = lb->tables[binding->own_address.family == AF_INET6];

    for (int kind = KERNEL_LB_TABLE_PROCESS_OWNED; kind < KERNEL_LB_TABLE_KIND_COUNT; kind++)
        if (binding->own_address.family != 0 && tables[kind].installed_rules != NULL)
            return &tables[kind];
    return NULL;
}

/* Installing routes and tables. */

static void install_routes(struct kernel_load_balancer *lb,
                           const struct kernel_lb_desired_state *desired_state, struct port *port)
{
    int r = 0;

    for (size_t i = 0; i < desired_state->address_count && r == 0; i++)
        r = install_address_route(lb->route_socket, &desired_state->addresses[i],
                                  KERNEL_LB_RULES_LIFETIME_S);
    if (r < 0 && port->route_errno != -r)
        log_err("the routes for a shared port were refused", "port=%u error=\"%s\"",
                desired_state->port, strerror(-r));
    port->route_errno = -r;
}

/*
 * Updates the load-balancing tables. The redundant copies are updated one after the other, so that
 * one of them is always complete.
 */
static void install_tables(struct kernel_load_balancer *lb, bool is_node_list_incomplete,
                           struct monotime now)
{
    const bool is_renewal_due = monotime_is_deadline_reached(lb->renew_rules_at, now);

    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++) {
        struct kernel_lb_table *tables = lb->tables[i];
        struct kernel_lb_table *process_owned_table = &tables[KERNEL_LB_TABLE_PROCESS_OWNED];
        struct kernel_lb_table *persistent_table = &tables[KERNEL_LB_TABLE_PERSISTENT];

        process_owned_table->rules.port_count = persistent_table->rules.port_count = lb->port_count;
        if (!is_node_list_incomplete) {
            kernel_lb_table_update(process_owned_table, now);
            /*
             * Install the ingress table only if the process-owned table is installed. The ingress
             * table only distributes packets to the nodes; all other load-balancing rules are in
             * the process-owned table.
             */
            tables[KERNEL_LB_TABLE_INGRESS].rules.port_count =
                process_owned_table->installed_rules ? lb->port_count : 0;
            kernel_lb_table_update(&tables[KERNEL_LB_TABLE_INGRESS], now);
            kernel_lb_table_update(persistent_table, now);
        }
        if (is_renewal_due)
            kernel_lb_table_renew_lifetime(persistent_table);
    }
    if (is_renewal_due)
        lb->renew_rules_at = monotime_add(now, RULES_RENEW_INTERVAL_NS);
}

/* Counters and status reports. */

/*
 * Adds a counter's increase to `total`. If the value decreased, the table was recreated and the
 * counter restarted at 0.
 */
static void add_counter_increase(uint64_t value, uint64_t *last_value, uint64_t *total)
{
    *total += value >= *last_value ? value - *last_value : value;
    *last_value = value;
}

static bool read_counter(const struct kernel_lb_table *table, const char *name_prefix,
                         uint32_t port_id, struct kernel_nft_query_counter *ret_counter)
{
    char name[32];

    snprintf(name, sizeof(name), "%s_%08x", name_prefix, port_id);
    const struct kernel_nft_object_id counter_id = kernel_lb_table_object_id(table, name);
    return kernel_nft_query_counter(table->query_socket, &counter_id, ret_counter) == 0;
}

static void read_counters(const struct kernel_lb_table *table, struct port *port)
{
    struct kernel_lb_counters *total = &port->status.counters;
    struct kernel_nft_query_counter counter;

    if (read_counter(table, "connections", port->status.id, &counter))
        add_counter_increase(counter.packets, &port->last_counters.connections,
                             &total->connections);
    if (read_counter(table, "sent", port->status.id, &counter))
        add_counter_increase(counter.bytes, &port->last_counters.sent_bytes, &total->sent_bytes);
    if (read_counter(table, "received", port->status.id, &counter))
        add_counter_increase(counter.bytes, &port->last_counters.received_bytes,
                             &total->received_bytes);
    if (read_counter(table, "offered", port->status.id, &counter))
        add_counter_increase(counter.packets, &port->last_received_syn_count,
                             &port->status.unanswered_syns);
    if (read_counter(table, "answered", port->status.id, &counter) &&
        counter.packets != port->last_answered_syn_count) {
        port->last_answered_syn_count = counter.packets;
        port->status.unanswered_syns = 0;
    }
}

static void count_unacked_socket(void *owner, const struct kernel_socket *socket)
{
    struct kernel_load_balancer *lb = owner;

    if (socket->unacked_bytes == 0 || socket->retransmits >= DRAIN_CLIENT_RETRANSMITS_MAX)
        return;
    for (size_t i = 0; i < lb->port_count; i++) {
        const struct kernel_lb_port_binding *binding = &lb->port_bindings[i];

        /*
         * Also count sockets on this node's own address, because local clients are redirected
         * there.
         */
        lb->ports[i].status.unacked_connections +=
            kernel_lb_desired_state_has_endpoint(&binding->desired_state, &socket->local_address,
                                                 socket->local_port) ||
            (socket->local_port == binding->desired_state.port &&
             address_is_same(&socket->local_address, &binding->own_address));
    }
}

static void count_unacked_connections(struct kernel_load_balancer *lb)
{
    bool is_draining = false;

    for (size_t i = 0; i < lb->port_count; i++) {
        lb->ports[i].status.unacked_connections = 0;
        is_draining |= lb->port_bindings[i].desired_state.is_draining;
    }
    /* Errors are ignored, because the byte counters still show whether traffic flows. */
    if (is_draining)
        (void)kernel_sockets_for_each(KERNEL_SOCKETS_OPEN_OR_CLOSING, count_unacked_socket, lb);
}

static void report_status(struct kernel_load_balancer *lb, size_t port_index,
                          bool is_node_list_incomplete)
{
    const struct kernel_lb_port_binding *binding = &lb->port_bindings[port_index];
    const struct kernel_lb_table *table = find_installed_table(lb, binding);
    struct kernel_lb_desired_states *installed_lb_ports = &lb->params.state->lb_ports;
    struct port *port = &lb->ports[port_index];

    port->status.address = binding->own_address;
    port->status.state = port->route_errno != 0             ? KERNEL_LB_ROUTES_REJECTED
                         : binding->own_address.family == 0 ? KERNEL_LB_NO_NODE_ADDRESS
                         : table != NULL                    ? KERNEL_LB_RULES_INSTALLED
                         : is_node_list_incomplete          ? KERNEL_LB_WAITING_FOR_NODES
                                                            : KERNEL_LB_RULES_REJECTED;
    if (table != NULL) {
        installed_lb_ports->items[installed_lb_ports->count++] = &binding->desired_state;
        read_counters(table, port);
    }
    lb->params.on_status(lb->params.owner, &port->status);
}

static void reconcile_ports(struct kernel_load_balancer *lb, struct monotime now)
{
    bool is_node_list_incomplete = false;

    for (size_t i = 0; i < lb->port_count; i++) {
        struct kernel_lb_port_binding *binding = &lb->port_bindings[i];

        update_interface_and_address(lb->params.state, binding);
        install_routes(lb, &binding->desired_state, &lb->ports[i]);
        if (lb->ports[i].route_errno != 0)
            binding->own_address = (struct address){0};
        is_node_list_incomplete |= binding->desired_state.is_node_list_incomplete;
    }
    install_tables(lb, is_node_list_incomplete, now);
    count_unacked_connections(lb);
    lb->params.state->lb_ports.count = 0;
    for (size_t i = 0; i < lb->port_count; i++)
        report_status(lb, i, is_node_list_incomplete);
    /* If the timer cannot be set (-ENOMEM), the rules expire unless reghad sends an update. */
    if (lb->port_count > 0)
        (void)loop_timer_set(lb->loop, &lb->reconcile_timer,
                             monotime_add(now, RECONCILE_INTERVAL_NS));
}

static void handle_reconcile_timer(struct loop_timer *timer, struct monotime now)
{
    reconcile_ports(timer->owner, now);
}

static void handle_table_lost(void *owner, struct monotime now)
{
    struct kernel_load_balancer *lb = owner;

    /* If the timer cannot be set (-ENOMEM), the next periodic run restores the table. */
    (void)loop_timer_set(lb->loop, &lb->reconcile_timer, now);
}

/* Functions that make clients reconnect after the node that served them has left. */

static bool has_node_accepting_connections(const struct kernel_lb_desired_state *desired_state)
{
    for (size_t i = 0; i < desired_state->node_count; i++)
        if (desired_state->nodes[i].accepts_new_connections)
            return true;
    return false;
}

/*
 * Sends a spoofed SYN-ACK to each recorded client, whose reply gets a dead connection terminated.
 * Nothing is sent until some node accepts connections: containerd reconnects only once and
 * immediately, so an earlier reset would fail its request.
 */
static void prompt_clients_to_reconnect(struct kernel_load_balancer *lb,
                                        const struct kernel_lb_port_binding *binding,
                                        struct port *port, struct monotime now)
{
    const struct kernel_lb_table *table = find_installed_table(lb, binding);

    if (port->syn_ack_attempts_left == 0 || table == NULL ||
        !has_node_accepting_connections(&binding->desired_state))
        return;
    const size_t sent_count =
        send_syn_acks_to_recorded_clients(table, &binding->desired_state, &lb->raw_sockets);
    if (sent_count > 0)
        lb->next_spoofed_syn_ack_at = monotime_add(now, SPOOFED_SYN_ACK_INTERVAL_NS);
    if (port->syn_ack_attempts_left-- == SPOOFED_SYN_ACK_ATTEMPTS && sent_count > 0)
        log_info("clients of a node that has left are challenged", "port=%u connections=%zu",
                 binding->desired_state.port, sent_count);
}

static void handle_spoofed_syn_ack_timer(struct loop_timer *timer, struct monotime now)
{
    struct kernel_load_balancer *lb = timer->owner;

    for (size_t i = 0; i < lb->port_count; i++) {
        prompt_clients_to_reconnect(lb, &lb->port_bindings[i], &lb->ports[i], now);
        /* If the timer cannot be set (-ENOMEM), clients must wait for their TCP keepalive. */
        if (lb->ports[i].syn_ack_attempts_left > 0)
            (void)loop_timer_set(lb->loop, timer, monotime_add(now, SPOOFED_SYN_ACK_INTERVAL_NS));
    }
}

static bool is_in_forwarding_ring(const struct kernel_lb_desired_state *desired_state,
                                  uint32_t node_id)
{
    for (size_t i = 0; i < desired_state->node_count; i++)
        if (desired_state->nodes[i].id == node_id)
            return desired_state->nodes[i].is_in_forwarding_ring;
    return false;
}

/*
 * Whether the node before this one in the forwarding order has left. This node records that node's
 * client connections.
 */
static bool has_preceding_node_left(const struct kernel_lb_desired_state *previous_desired_state,
                                    const struct kernel_lb_desired_state *desired_state)
{
    for (size_t distance = previous_desired_state->node_count - 1U;
         distance > 0 && !desired_state->is_node_list_incomplete; distance--) {
        const struct kernel_lb_node *node =
            &previous_desired_state->nodes[(previous_desired_state->self_index + distance) %
                                           previous_desired_state->node_count];

        if (node->is_in_forwarding_ring)
            return !is_in_forwarding_ring(desired_state, node->id);
    }
    return false;
}

/* Applying a new desired state from reghad. */

/*
 * Carries a port's state over to the new desired state, and schedules spoofed SYN-ACKs that make
 * clients send an ACK. If a node has left, this reveals its dead connections. After a failover one
 * attempt replaces the ACKs that were lost at the previous Active node, so that the other nodes
 * need not wait for a retransmission timeout.
 */
static struct port carry_over_port_state(struct kernel_load_balancer *lb,
                                         const struct kernel_lb_desired_state *desired_state,
                                         struct monotime now)
{
    for (size_t i = 0; i < lb->port_count; i++) {
        const struct kernel_lb_desired_state *previous_desired_state =
            &lb->port_bindings[i].desired_state;
        struct port port = lb->ports[i];

        if (previous_desired_state->id != desired_state->id)
            continue;
        if (has_preceding_node_left(previous_desired_state, desired_state))
            port.syn_ack_attempts_left = SPOOFED_SYN_ACK_ATTEMPTS;
        else if (previous_desired_state->failover_count != desired_state->failover_count &&
                 port.syn_ack_attempts_left < SPOOFED_SYN_ACK_ATTEMPTS)
            port.syn_ack_attempts_left++;
        else
            return port;
        (void)loop_timer_set(
            lb->loop, &lb->spoofed_syn_ack_timer,
            monotime_max(monotime_add(now, SPOOFED_SYN_ACK_DELAY_NS), lb->next_spoofed_syn_ack_at));
        return port;
    }
    return (struct port){.status.id = desired_state->id};
}

static bool is_address_in_use(void *owner, const struct address *address)
{
    const struct kernel_load_balancer *lb = owner;

    for (size_t i = 0; i < lb->port_count; i++)
        if (kernel_lb_desired_state_has_endpoint(&lb->port_bindings[i].desired_state, address,
                                                 lb->port_bindings[i].desired_state.port))
            return true;
    return false;
}

void kernel_lb_set_desired_states(struct kernel_load_balancer *lb,
                                  const struct kernel_lb_desired_states *desired_states,
                                  struct monotime now)
{
    struct port ports[KERNEL_LB_PORTS_MAX];

    for (size_t i = 0; i < desired_states->count; i++)
        ports[i] = carry_over_port_state(lb, desired_states->items[i], now);
    for (size_t i = 0; i < desired_states->count; i++) {
        lb->port_bindings[i].desired_state = *desired_states->items[i];
        lb->ports[i] = ports[i];
    }
    lb->port_count = desired_states->count;
    reconcile_ports(lb, now);
    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++)
        remove_unused_routes(lb->route_socket, families[i], is_address_in_use, lb);
}

static void init_tables(struct kernel_load_balancer *lb)
{
    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++) {
        for (unsigned kind = 0; kind < KERNEL_LB_TABLE_KIND_COUNT; kind++)
            lb->tables[i][kind] = (struct kernel_lb_table){
                .rules = {families[i], kind, lb->params.health_probe_uid, lb->port_bindings, 0},
                .loop = lb->loop,
                .query_socket = lb->query_socket,
                .on_table_lost = handle_table_lost,
                .owner = lb,
            };
    }
}

int kernel_lb_open(struct loop *loop, const struct kernel_lb_params *params,
                   struct kernel_load_balancer **ret_lb, struct err *err)
{
    struct kernel_load_balancer *lb = calloc(1, sizeof(*lb));

    if (lb == NULL)
        return err_set(err, ENOMEM, "no memory for shared ports");
    lb->params = *params;
    lb->loop = loop;
    loop_timer_init(&lb->reconcile_timer, "shared ports", handle_reconcile_timer, lb);
    loop_timer_init(&lb->spoofed_syn_ack_timer, "clients of a lost node",
                    handle_spoofed_syn_ack_timer, lb);
    raw_sockets_open(&lb->raw_sockets);
    lb->query_socket = kernel_nft_query_open_socket(err);
    lb->route_socket = kernel_netlink_open(NETLINK_ROUTE, KERNEL_NETLINK_DATAGRAM_BYTES, err);
    if (lb->query_socket == NULL || lb->route_socket == NULL) {
        kernel_lb_close(lb);
        return -EIO;
    }
    init_tables(lb);
    *ret_lb = lb;
    return 0;
}

void kernel_lb_close(struct kernel_load_balancer *lb)
{
    if (lb == NULL)
        return;
    lb->params.state->lb_ports.count = 0;
    loop_timer_cancel(lb->loop, &lb->reconcile_timer);
    loop_timer_cancel(lb->loop, &lb->spoofed_syn_ack_timer);
    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++) {
        for (unsigned kind = 0; kind < KERNEL_LB_TABLE_KIND_COUNT; kind++)
            kernel_lb_table_close(&lb->tables[i][kind]);
    }
    raw_sockets_close(&lb->raw_sockets);
    kernel_netlink_close(lb->query_socket);
    kernel_netlink_close(lb->route_socket);
    free(lb);
}
