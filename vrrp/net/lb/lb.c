/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/lb.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/net/address.h"
#include "base/net/raw_sockets.h"
#include "vrrp/net/clients/challenge_ack.h"
#include "vrrp/net/lb/admission.h"
#include "vrrp/net/lb/connection.h"
#include "vrrp/net/lb/counters.h"
#include "vrrp/net/lb/routes.h"
#include "vrrp/net/lb/table.h"
#include "vrrp/net/lb/transfers.h"
#include "vrrp/net/message.h"
#include "vrrp/net/netlink/netlink.h"
#include "vrrp/net/netlink/sockets.h"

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

struct connection_list {
    const struct net_lb_desired_state *desired_state;
    size_t count;
    struct net_challenge_ack_connection items[RECORDED_CONNECTIONS_MAX];
};

static void add_connection(void *owner, const uint8_t *key, size_t key_bytes)
{
    struct connection_list *connections = owner;
    const uint8_t family = connections->desired_state->addresses[0].family;
    struct net_challenge_ack_connection connection;

    if (net_lb_connection_parse_key(family, key, key_bytes, &connection) == 0 ||
        connections->count == RECORDED_CONNECTIONS_MAX)
        return;
    if (net_lb_desired_state_has_endpoint(connections->desired_state, &connection.peer,
                                          connection.peer_port))
        connections->items[connections->count++] = connection;
}

/*
 * Returns the port's connections in the nftables set `name`, sorted; NULL if out of memory. After a
 * query error the list is incomplete.
 */
static struct connection_list *list_connections(const struct net_lb_table *table,
                                                const struct net_lb_desired_state *desired_state,
                                                const char *name)
{
    const struct net_nft_object_id set = net_lb_table_object_id(table, name);
    struct connection_list *connections = calloc(1, sizeof(*connections));

    if (connections == NULL)
        return NULL;
    connections->desired_state = desired_state;
    (void)net_nft_query_for_each_set_key(table->query_socket, &set, add_connection, connections);
    qsort(connections->items, connections->count, sizeof(connections->items[0]),
          net_lb_connection_compare);
    return connections;
}

/*
 * Sends a spoofed SYN-ACK to each client that `table` has recorded for the port, so that the client
 * notices a dead connection. Returns the number sent.
 */
static size_t send_syn_acks_to_recorded_clients(const struct net_lb_table *table,
                                                const struct net_lb_desired_state *desired_state,
                                                const struct raw_sockets *raw_sockets)
{
    struct connection_list *clients =
        list_connections(table, desired_state, NET_LB_CLIENT_SET_NAME);
    struct connection_list *uploading_clients =
        list_connections(table, desired_state, NET_LB_UPLOADING_CLIENT_SET_NAME);
    size_t count = 0;
    int error;

    for (size_t i = 0; clients != NULL && uploading_clients != NULL && i < clients->count; i++)
        if (!bsearch(&clients->items[i], uploading_clients->items, uploading_clients->count,
                     sizeof(uploading_clients->items[0]), net_lb_connection_compare))
            count +=
                net_challenge_ack_send_spoofed_syn_acks(raw_sockets, &clients->items[i], 1, &error);
    free(clients);
    free(uploading_clients);
    return count;
}

/* Desired state and status of the load-balanced ports. */

#define RECONCILE_INTERVAL_NS   NS_PER_S
#define RULES_RENEW_INTERVAL_NS (3 * NS_PER_S)
#define ADDRESS_FAMILY_COUNT    2
/* Pause after loading a table, in which the event loop renews the virtual addresses. */
#define PAUSE_AFTER_TABLE_LOAD_NS NS_PER_MS
/* Measurements are skipped in a pass that comes sooner than this after the previous ones. */
#define MEASUREMENT_INTERVAL_MIN_NS (900 * NS_PER_MS)
/* The sockets' statistics are read only above this traffic, because a scan takes milliseconds. */
#define SOCKET_SCAN_SENT_BYTES_MIN 16384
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
/* Nor does it wait for a client that has read nothing for this long. */
#define DRAIN_CLIENT_IDLE_MAX_MS 60000

static const uint8_t families[ADDRESS_FAMILY_COUNT] = {AF_INET, AF_INET6};

/* State of one load-balanced port that survives updates from reghad. */
struct port {
    struct net_lb_status status;
    struct net_lb_counter_values last_counters[NET_LB_TABLE_KIND_COUNT];
    bool has_counter_baseline;
    struct net_lb_transfers transfers;
    uint64_t sent_bytes_at_last_measurement;
    int route_errno;
    /*
     * Remaining attempts to provoke an ACK from this port's clients, so that they notice dead
     * connections.
     */
    unsigned syn_ack_attempts_left;
};

struct net_load_balancer {
    struct net_lb_params params;
    struct loop *loop;
    struct nl_sock *query_socket, *route_socket;
    struct raw_sockets raw_sockets;
    size_t port_count;
    struct net_lb_port_binding port_bindings[NET_LB_PORTS_MAX];
    struct port ports[NET_LB_PORTS_MAX]; /* Has the same indices as `port_bindings`. */
    struct net_lb_table tables[ADDRESS_FAMILY_COUNT][NET_LB_TABLE_KIND_COUNT];
    struct net_lb_counted_sockets counted_sockets;
    struct net_lb_admission admission;
    struct monotime renew_rules_at, measure_at;
    /* Ports or addresses may have been removed since the unused routes were last removed. */
    bool has_unused_routes;
    /*
     * Earliest time to provoke ACKs from clients again, because clients rate-limit such ACKs (RFC
     * 5961).
     */
    struct monotime next_spoofed_syn_ack_at;
    struct loop_timer reconcile_timer, update_timer, spoofed_syn_ack_timer;
};

/* Looking up each port's interface and local address. */

/*
 * Whether `own_address` is in the subnet of each virtual address that has a subnet prefix. If it is
 * not, only the Active node has a route to the clients in that subnet.
 */
static bool is_in_virtual_address_subnets(const struct address *own_address,
                                          const struct net_lb_desired_state *desired_state)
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
 * The configured address is preferred, because the other nodes may have no route to another one.
 * Of the rest, the oldest is the least likely to change.
 */
static bool is_better_address(const struct net_observed_address *entry,
                              const struct net_observed_address *best_entry,
                              const struct address *configured_address)
{
    if (best_entry == NULL || address_is_same(&entry->address, configured_address))
        return true;
    return !address_is_same(&best_entry->address, configured_address) &&
           entry->insertion_order < best_entry->insertion_order;
}

/* Returns this node's non-virtual address on the interface. */
static struct address find_non_virtual_address(const struct net_state *state, uint32_t ifindex,
                                               const struct net_lb_desired_state *desired_state)
{
    const struct net_observed_address *best_entry = NULL;

    for (size_t i = 0; i < state->observed_addresses.slot_count && ifindex != 0; i++) {
        const struct net_observed_address *entry = &state->observed_addresses.entries[i];

        if (entry->ifindex == ifindex &&
            entry->address.family == desired_state->addresses[0].family &&
            entry->is_usable_as_source && entry->scope < RT_SCOPE_LINK &&
            !net_reconcile_is_virtual_address(&state->reconciler, entry) &&
            is_in_virtual_address_subnets(&entry->address, desired_state) &&
            is_better_address(entry, best_entry, &desired_state->configured_address))
            best_entry = entry;
    }
    return best_entry != NULL
               ? address_from_bytes(best_entry->address.family, best_entry->address.bytes)
               : (struct address){0};
}

static void find_sibling_links(const struct net_state *state, struct net_lb_port_binding *binding)
{
    size_t count = 0;

    memset(binding->sibling_ifindexes, 0, sizeof(binding->sibling_ifindexes));
    for (size_t i = 0; i < state->observed_addresses.slot_count && count < NET_LB_SIBLING_LINKS_MAX;
         i++) {
        const struct net_observed_address *entry = &state->observed_addresses.entries[i];

        if (entry->ifindex != 0 && entry->ifindex != binding->ifindex &&
            !entry->is_added_by_regha && entry->scope < RT_SCOPE_LINK &&
            entry->address.family == binding->own_address.family &&
            address_network_contains(&entry->address, &binding->own_address))
            binding->sibling_ifindexes[count++] = entry->ifindex;
    }
}

static void update_interface_and_address(const struct net_state *state,
                                         struct net_lb_port_binding *binding)
{
    const struct net_link_entry *link =
        net_link_find(&state->links, binding->desired_state.interface);

    binding->ifindex = link != NULL ? link->link.ifindex : 0;
    binding->mtu = link != NULL ? link->link.mtu : 0;
    if (link != NULL)
        memcpy(binding->mac, link->link.mac, sizeof(binding->mac));
    binding->own_address =
        find_non_virtual_address(state, binding->ifindex, &binding->desired_state);
    find_sibling_links(state, binding);
}

/* Returns the first installed copy of the load-balancing table for this port's family, or NULL. */
static const struct net_lb_table *find_installed_table(const struct net_load_balancer *lb,
                                                       const struct net_lb_port_binding *binding)
{
    const struct net_lb_table *tables = lb->tables[binding->own_address.family == AF_INET6];

    for (int kind = NET_LB_TABLE_PROCESS_OWNED; kind < NET_LB_TABLE_KIND_COUNT; kind++)
        if (binding->own_address.family != 0 && tables[kind].installed_hash != 0)
            return &tables[kind];
    return NULL;
}

/* Installing routes and tables. */

static void install_routes(struct net_load_balancer *lb, const struct net_lb_port_binding *binding,
                           struct port *port)
{
    const struct net_lb_desired_state *desired_state = &binding->desired_state;
    const struct net_lb_table *table = find_installed_table(lb, binding);
    const int r = net_lb_routes_install(lb->route_socket, desired_state,
                                        table != NULL && table->installed_hash ==
                                                             net_lb_rules_hash(&table->rules));

    if (r < 0 && port->route_errno != -r)
        log_err("cannot add the routes for a load-balanced port", "port=%u error=\"%s\"",
                desired_state->port, strerror(-r));
    port->route_errno = -r;
}

/*
 * Updates the tables of one family, and returns true as soon as one had to be loaded. The redundant
 * copies are updated one after the other, so that one of them is always complete.
 */
static bool load_next_table(struct net_lb_table *tables, size_t port_count, struct monotime now)
{
    struct net_lb_table *owned_table = &tables[NET_LB_TABLE_PROCESS_OWNED];

    if (net_lb_table_update(owned_table, now))
        return true;
    /* The ingress table only distributes packets, so it is useless without the owned table. */
    tables[NET_LB_TABLE_INGRESS].rules.port_count =
        owned_table->installed_hash != 0 ? port_count : 0;
    return net_lb_table_update(&tables[NET_LB_TABLE_INGRESS], now) ||
           net_lb_table_update(&tables[NET_LB_TABLE_PERSISTENT], now);
}

/* Returns true if a table was loaded; others may then still be outdated. */
static bool load_next_outdated_table(struct net_load_balancer *lb, struct monotime now)
{
    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++)
        if (load_next_table(lb->tables[i], lb->port_count, now))
            return true;
    return false;
}

static void renew_rules_if_due(struct net_load_balancer *lb, struct monotime now)
{
    if (!monotime_is_deadline_reached(lb->renew_rules_at, now))
        return;
    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++)
        net_lb_table_renew_lifetime(&lb->tables[i][NET_LB_TABLE_PERSISTENT]);
    lb->renew_rules_at = monotime_add(now, RULES_RENEW_INTERVAL_NS);
}

/* Counters and status reports. */

static void count_transfer(void *owner, const struct net_socket *socket)
{
    struct net_load_balancer *lb = owner;

    for (size_t i = 0; i < lb->port_count; i++)
        if (net_lb_desired_state_has_endpoint(&lb->port_bindings[i].desired_state,
                                              &socket->local_address, socket->local_port))
            net_lb_transfers_count_socket(socket, &lb->counted_sockets, &lb->ports[i].transfers);
}

static bool check_for_new_traffic(struct net_load_balancer *lb)
{
    bool has_traffic = false;

    for (size_t i = 0; i < lb->port_count; i++) {
        struct port *port = &lb->ports[i];

        has_traffic |= port->status.counters.sent_bytes - port->sent_bytes_at_last_measurement >=
                       SOCKET_SCAN_SENT_BYTES_MIN;
        port->sent_bytes_at_last_measurement = port->status.counters.sent_bytes;
    }
    return has_traffic;
}

static void count_transfers(struct net_load_balancer *lb)
{
    /* After an error, the sockets that were missed are counted by the next scan. */
    (void)net_sockets_for_each(NET_SOCKETS_WITH_STATISTICS, count_transfer, lb);
    net_lb_transfers_finish_scan(&lb->counted_sockets);
}

static void report_measurements(struct net_load_balancer *lb, size_t port_index)
{
    const struct net_lb_port_binding *binding = &lb->port_bindings[port_index];
    const struct net_lb_table *table = find_installed_table(lb, binding);
    const struct net_lb_table *ingress_table =
        &lb->tables[binding->own_address.family == AF_INET6][NET_LB_TABLE_INGRESS];
    struct port *port = &lb->ports[port_index];
    struct net_lb_measurements measurements = {
        .id = binding->desired_state.id,
        .mtu = (uint16_t)MIN(binding->mtu, UINT16_MAX),
        .transfers = port->transfers,
        .node_count = binding->desired_state.node_count,
    };

    if (table == NULL || !binding->desired_state.wants_measurements)
        return;
    net_lb_counters_add_measurements(table, &port->last_counters[table->rules.kind], &measurements);
    if (ingress_table->installed_hash != 0)
        net_lb_counters_add_measurements(ingress_table, &port->last_counters[NET_LB_TABLE_INGRESS],
                                         &measurements);
    /* A port that was suspended finds its former counters in a table that another port has kept. */
    if (!port->has_counter_baseline)
        measurements = (struct net_lb_measurements){.id = measurements.id, .mtu = measurements.mtu};
    port->has_counter_baseline = true;
    port->transfers = measurements.transfers;
    lb->params.send_message(lb->params.owner, &net_message_lb_measurements, &measurements);
}

static void measure_if_due(struct net_load_balancer *lb, struct monotime now)
{
    struct net_lb_admission_status admission;

    if (!monotime_is_deadline_reached(lb->measure_at, now))
        return;
    lb->measure_at = monotime_add(now, MEASUREMENT_INTERVAL_MIN_NS);
    const bool has_traffic = check_for_new_traffic(lb);
    if (has_traffic)
        count_transfers(lb);
    if (net_lb_admission_update(&lb->admission, has_traffic, now, &admission))
        lb->params.send_message(lb->params.owner, &net_message_lb_admission_status, &admission);
    for (size_t i = 0; i < lb->port_count; i++)
        report_measurements(lb, i);
}

static void count_unacked_socket(void *owner, const struct net_socket *socket)
{
    struct net_load_balancer *lb = owner;

    if (socket->unacked_bytes == 0 || socket->retransmits >= DRAIN_CLIENT_RETRANSMITS_MAX ||
        socket->statistics.idle_ms >= DRAIN_CLIENT_IDLE_MAX_MS)
        return;
    for (size_t i = 0; i < lb->port_count; i++) {
        const struct net_lb_port_binding *binding = &lb->port_bindings[i];

        /*
         * Also count sockets on this node's own address, because local clients are redirected
         * there.
         */
        lb->ports[i].status.unacked_connections +=
            net_lb_desired_state_has_endpoint(&binding->desired_state, &socket->local_address,
                                              socket->local_port) ||
            (socket->local_port == binding->desired_state.port &&
             address_is_same(&socket->local_address, &binding->own_address));
    }
}

static void count_unacked_connections(struct net_load_balancer *lb)
{
    bool is_draining = false;

    for (size_t i = 0; i < lb->port_count; i++) {
        lb->ports[i].status.unacked_connections = 0;
        is_draining |= lb->port_bindings[i].desired_state.is_draining;
    }
    /* Errors are ignored, because the byte counters still show whether traffic flows. */
    if (is_draining)
        (void)net_sockets_for_each(NET_SOCKETS_WITH_STATISTICS, count_unacked_socket, lb);
}

static void report_status(struct net_load_balancer *lb, size_t port_index,
                          bool is_node_list_incomplete)
{
    const struct net_lb_port_binding *binding = &lb->port_bindings[port_index];
    const struct net_lb_table *table = find_installed_table(lb, binding);
    struct net_lb_desired_states *installed_lb_ports = &lb->params.state->lb_ports;
    struct port *port = &lb->ports[port_index];

    port->status.address = binding->own_address;
    port->status.state = port->route_errno != 0             ? NET_LB_ROUTES_REJECTED
                         : binding->own_address.family == 0 ? NET_LB_NO_NODE_ADDRESS
                         : table != NULL                    ? NET_LB_RULES_INSTALLED
                         : is_node_list_incomplete          ? NET_LB_WAITING_FOR_NODES
                                                            : NET_LB_RULES_REJECTED;
    if (table != NULL) {
        installed_lb_ports->items[installed_lb_ports->count++] = &binding->desired_state;
        net_lb_counters_add_traffic(table, port->status.id, &port->last_counters[table->rules.kind],
                                    &port->status.counters);
    }
    lb->params.send_message(lb->params.owner, &net_message_lb_status, &port->status);
}

static bool is_any_node_list_incomplete(const struct net_load_balancer *lb)
{
    for (size_t i = 0; i < lb->port_count; i++)
        if (lb->port_bindings[i].desired_state.is_node_list_incomplete)
            return true;
    return false;
}

static void reconcile_ports(struct net_load_balancer *lb, struct monotime now)
{
    const bool is_node_list_incomplete = is_any_node_list_incomplete(lb);

    for (size_t i = 0; i < lb->port_count; i++) {
        struct net_lb_port_binding *binding = &lb->port_bindings[i];

        update_interface_and_address(lb->params.state, binding);
        install_routes(lb, binding, &lb->ports[i]);
        if (lb->ports[i].route_errno != 0)
            binding->own_address = (struct address){0};
    }
    /* A route is removed before its nft rules, and added after them; see lb/routes.h. */
    if (lb->has_unused_routes && !is_node_list_incomplete) {
        net_lb_routes_remove_unused(lb->route_socket, lb->port_bindings, lb->port_count);
        lb->has_unused_routes = false;
    }
    renew_rules_if_due(lb, now);
    /* If a timer cannot be set (-ENOMEM), the rules expire unless reghad sends an update. */
    if (!is_node_list_incomplete && load_next_outdated_table(lb, now)) {
        (void)loop_timer_set(lb->loop, &lb->reconcile_timer,
                             monotime_add(monotime_now(), PAUSE_AFTER_TABLE_LOAD_NS));
        return;
    }
    count_unacked_connections(lb);
    lb->params.state->lb_ports.count = 0;
    for (size_t i = 0; i < lb->port_count; i++)
        report_status(lb, i, is_node_list_incomplete);
    measure_if_due(lb, now);
    if (lb->port_count > 0)
        (void)loop_timer_set(lb->loop, &lb->reconcile_timer,
                             monotime_add(now, RECONCILE_INTERVAL_NS));
}

/* Applies the newest desired state, which in most cases changes only the membership. */
static void handle_update_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_load_balancer *lb = timer->owner;
    bool is_complete = !is_any_node_list_incomplete(lb);

    for (size_t i = 0; i < lb->port_count; i++)
        is_complete &= lb->ports[i].status.state == NET_LB_RULES_INSTALLED;
    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++)
        for (unsigned kind = 0; kind < NET_LB_TABLE_KIND_COUNT && is_complete; kind++)
            is_complete = net_lb_table_update_membership(&lb->tables[i][kind]);
    if (is_complete)
        return;
    lb->has_unused_routes = true;
    reconcile_ports(lb, now);
}

static void handle_reconcile_timer(struct loop_timer *timer, struct monotime now)
{
    reconcile_ports(timer->owner, now);
}

static void handle_table_lost(void *owner, struct monotime now)
{
    struct net_load_balancer *lb = owner;

    /* If the timer cannot be set (-ENOMEM), the next periodic run restores the table. */
    (void)loop_timer_set(lb->loop, &lb->reconcile_timer, now);
}

/* Functions that make clients reconnect after the node that served them has left. */

static bool has_node_accepting_connections(const struct net_lb_desired_state *desired_state)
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
static void prompt_clients_to_reconnect(struct net_load_balancer *lb,
                                        const struct net_lb_port_binding *binding,
                                        struct port *port, struct monotime now)
{
    const struct net_lb_table *table = find_installed_table(lb, binding);

    if (port->syn_ack_attempts_left == 0 || table == NULL ||
        !has_node_accepting_connections(&binding->desired_state))
        return;
    const size_t sent_count =
        send_syn_acks_to_recorded_clients(table, &binding->desired_state, &lb->raw_sockets);
    if (sent_count > 0)
        lb->next_spoofed_syn_ack_at = monotime_add(now, SPOOFED_SYN_ACK_INTERVAL_NS);
    if (port->syn_ack_attempts_left-- == SPOOFED_SYN_ACK_ATTEMPTS && sent_count > 0)
        log_info("prompting the clients of a lost node to reconnect", "port=%u connections=%zu",
                 binding->desired_state.port, sent_count);
}

static void handle_spoofed_syn_ack_timer(struct loop_timer *timer, struct monotime now)
{
    struct net_load_balancer *lb = timer->owner;

    for (size_t i = 0; i < lb->port_count; i++) {
        prompt_clients_to_reconnect(lb, &lb->port_bindings[i], &lb->ports[i], now);
        /* If the timer cannot be set (-ENOMEM), clients must wait for their TCP keepalive. */
        if (lb->ports[i].syn_ack_attempts_left > 0)
            (void)loop_timer_set(lb->loop, timer, monotime_add(now, SPOOFED_SYN_ACK_INTERVAL_NS));
    }
}

static bool is_in_forwarding_ring(const struct net_lb_desired_state *desired_state,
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
static bool has_preceding_node_left(const struct net_lb_desired_state *previous_desired_state,
                                    const struct net_lb_desired_state *desired_state)
{
    for (size_t distance = previous_desired_state->node_count - 1U;
         distance > 0 && !desired_state->is_node_list_incomplete; distance--) {
        const struct net_lb_node *node =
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
static struct port carry_over_port_state(struct net_load_balancer *lb,
                                         const struct net_lb_desired_state *desired_state,
                                         struct monotime now)
{
    for (size_t i = 0; i < lb->port_count; i++) {
        const struct net_lb_desired_state *previous_desired_state =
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

void net_lb_set_desired_states(struct net_load_balancer *lb,
                               const struct net_lb_desired_states *desired_states,
                               struct monotime now)
{
    struct port ports[NET_LB_PORTS_MAX];

    for (size_t i = 0; i < desired_states->count; i++)
        ports[i] = carry_over_port_state(lb, desired_states->items[i], now);
    for (size_t i = 0; i < desired_states->count; i++) {
        lb->port_bindings[i].desired_state = *desired_states->items[i];
        lb->ports[i] = ports[i];
    }
    lb->port_count = lb->admission.port_count = desired_states->count;
    if (lb->port_count == 0)
        net_lb_admission_close(&lb->admission);
    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++) {
        struct net_lb_table *tables = lb->tables[i];

        tables[NET_LB_TABLE_PROCESS_OWNED].rules.port_count = lb->port_count;
        tables[NET_LB_TABLE_PERSISTENT].rules.port_count = lb->port_count;
    }
    /* The removal of all ports is not deferred, because the process may be about to exit. */
    if (lb->port_count > 0 && loop_timer_set(lb->loop, &lb->update_timer, now) == 0)
        return;
    lb->has_unused_routes = true;
    reconcile_ports(lb, now);
}

static void init_tables(struct net_load_balancer *lb)
{
    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++) {
        for (unsigned kind = 0; kind < NET_LB_TABLE_KIND_COUNT; kind++)
            lb->tables[i][kind] = (struct net_lb_table){
                .rules = {families[i], kind, lb->params.health_probe_uid, lb->port_bindings, 0},
                .loop = lb->loop,
                .query_socket = lb->query_socket,
                .on_table_lost = handle_table_lost,
                .owner = lb,
            };
    }
}

int net_lb_open(struct loop *loop, const struct net_lb_params *params,
                struct net_load_balancer **ret_lb, struct err *err)
{
    struct net_load_balancer *lb = calloc(1, sizeof(*lb));

    if (lb == NULL)
        return err_set(err, ENOMEM, "out of memory for load-balanced ports");
    lb->params = *params;
    lb->loop = loop;
    loop_timer_init(&lb->reconcile_timer, "shared ports", handle_reconcile_timer, lb);
    loop_timer_init(&lb->update_timer, "shared port update", handle_update_timer, lb);
    loop_timer_init(&lb->spoofed_syn_ack_timer, "clients of a lost node",
                    handle_spoofed_syn_ack_timer, lb);
    raw_sockets_open(&lb->raw_sockets);
    lb->query_socket = net_nft_query_open_socket(err);
    lb->route_socket = net_netlink_open(NETLINK_ROUTE, NET_NETLINK_DATAGRAM_BYTES, err);
    lb->admission = (struct net_lb_admission){
        .loop = loop,
        .query_socket = lb->query_socket,
        .raw_sockets = &lb->raw_sockets,
        .port_bindings = lb->port_bindings,
    };
    net_lb_admission_init(&lb->admission);
    if (lb->query_socket == NULL || lb->route_socket == NULL) {
        net_lb_close(lb);
        return -EIO;
    }
    init_tables(lb);
    *ret_lb = lb;
    return 0;
}

void net_lb_close(struct net_load_balancer *lb)
{
    if (lb == NULL)
        return;
    lb->params.state->lb_ports.count = 0;
    loop_timer_cancel(lb->loop, &lb->reconcile_timer);
    loop_timer_cancel(lb->loop, &lb->update_timer);
    loop_timer_cancel(lb->loop, &lb->spoofed_syn_ack_timer);
    for (size_t i = 0; i < ADDRESS_FAMILY_COUNT; i++) {
        for (unsigned kind = 0; kind < NET_LB_TABLE_KIND_COUNT; kind++)
            net_lb_table_close(&lb->tables[i][kind]);
    }
    net_lb_admission_close(&lb->admission);
    raw_sockets_close(&lb->raw_sockets);
    net_netlink_close(lb->query_socket);
    net_netlink_close(lb->route_socket);
    free(lb);
}
