/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/router.h"

/*
 * Visits one table row for each pair of load-balanced port and node, skipping witness nodes. The
 * visited object is the port, and the index selects the node.
 */
static void visit_lb_port_nodes(struct field_iterator *iterator)
{
    const struct world *world = iterator->ctx.world;

    for (size_t port_index = 0; port_index < world->lb_port_count; port_index++)
        for (size_t i = 0; i < world->lb_ports[port_index].node_count; i++)
            if (!world->lb_ports[port_index].nodes[i].node->settings.is_witness)
                field_visit_object(iterator, &world->lb_ports[port_index], i);
}

static void add_port_and_node_labels(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_lb_port *lb_port = ctx->object;
    char port[8];

    snprintf(port, sizeof(port), "%u", lb_port->settings.port);
    metric_add_label(labels, "vrouter", lb_port->settings.router);
    metric_add_label(labels, "family", fields_router_get_ip_family_name(lb_port->settings.family));
    metric_add_label(labels, "port", port);
    metric_add_label(labels, "node", lb_port->nodes[ctx->index].node->settings.name);
}

FIELD_DEFINE_ENUM_NAME_FN(get_lb_node_state_name, lb_node_state_name, lb_node_state)
FIELD_DEFINE_STRUCT_GETTER(get_lb_node_state, world_lb_port, &object->nodes[ctx->index])
FIELD_DEFINE_STRUCT_GETTER(get_node, world_lb_port, object->nodes[ctx->index].node)
FIELD_DEFINE_NUMBER_GETTER(is_local_node, world_lb_port, object->nodes[ctx->index].node->is_local)
FIELD_DEFINE_NUMBER_GETTER(has_node_reported_counters, world_lb_port,
                           object->nodes[ctx->index].status_received_at.ns)
FIELD_DEFINE_NUMBER_GETTER(has_node_ever_left_load_balancing, world_lb_port,
                           object->nodes[ctx->index].dropped_out_at.ns)

static int64_t get_node_percent_of_sent_bytes(const struct field_context *ctx)
{
    const struct world_lb_port *lb_port = ctx->object;
    double total_sent_bytes = 0;

    for (size_t i = 0; i < lb_port->node_count; i++)
        total_sent_bytes += (double)lb_port->nodes[i].port_status.sent_bytes;
    return total_sent_bytes > 0
               ? (int64_t)(100 * (double)lb_port->nodes[ctx->index].port_status.sent_bytes /
                               total_sent_bytes +
                           0.5)
               : FIELD_NO_VALUE;
}

/*
 * Defines a field for a per-node counter of a load-balanced port. `show shares` displays it for all
 * nodes. Each node exports only its own value as a metric, so that a sum over all nodes counts
 * nothing twice.
 */
#define PER_NODE_COUNTER_FIELD(kind, member, name)                                                 \
    FIELD_FROM_MEMBER(kind, world_lb_node, port_status.member),                                    \
        .get_containing_struct = get_lb_node_state,                                                \
        .valid_if = FIELD_IF_GETTER_NONZERO(has_node_reported_counters),                           \
        FIELD_COUNTER_METRIC(name, .export_if = FIELD_IF_GETTER_NONZERO(is_local_node))

static const struct field lb_port_fields[] = {
    {"vrouter", "VROUTER", FIELD_FROM_MEMBER(STRING, world_lb_port, settings.router),
     .help = "Virtual router on whose VIPs the port is load-balanced."},
    {"family", "FAMILY",
     FIELD_FROM_ENUM_MEMBER(world_lb_port, settings.family, fields_router_get_ip_family_name),
     .help = "Address family of the VIPs."},
    {"port", "PORT", FIELD_FROM_MEMBER(NUMBER, world_lb_port, settings.port), .help = "TCP port."},
    {"node", "NODE", FIELD_FROM_MEMBER(STRING, world_node, settings.name),
     .get_containing_struct = get_node,
     .help = "Node that can receive connections on the load-balanced port."},
    {"state", "STATE",
     FIELD_FROM_STATE_MEMBER(world_lb_node, state, get_lb_node_state_name, LB_NODE_STATE_COUNT),
     .get_containing_struct = get_lb_node_state, FIELD_GAUGE_METRIC("regha_share_state", "state"),
     .help = "Load-balancing state of the node for the port, as this node sees it."},
    {"state_seconds", "FOR", FIELD_FROM_MEMBER(OPTIONAL_ELAPSED, world_lb_node, state_entered_at),
     .get_containing_struct = get_lb_node_state,
     .help = "Time since the load-balancing state last changed."},
    {"weight", "WEIGHT", FIELD_FROM_MEMBER(NUMBER, world_node, settings.lb_weight),
     .get_containing_struct = get_node, .help = "Load-balancing weight of the node."},
    {"connections", "CONNECTIONS",
     PER_NODE_COUNTER_FIELD(NUMBER, connection_count, "regha_share_connections_total"),
     .help = "Connections that the node has accepted on a load-balanced port."},
    {"sent_kib", "SENT KIB",
     PER_NODE_COUNTER_FIELD(KIBIBYTES, sent_bytes, "regha_share_sent_bytes_total"),
     .help = "Data that the node has sent to clients of a load-balanced port."},
    {"sent_percent", "SENT %", FIELD_FROM_GETTER(NUMBER, get_node_percent_of_sent_bytes),
     .help = "The node's share of the data that all nodes have sent."},
    {"received_kib", "RECEIVED KIB",
     PER_NODE_COUNTER_FIELD(KIBIBYTES, received_bytes, "regha_share_received_bytes_total"),
     .help = "Data that the node has received from other hosts on a load-balanced port."},
    {"ended", NULL,
     PER_NODE_COUNTER_FIELD(NUMBER, orphaned_connection_reset_count,
                            "regha_share_ended_connections_total"),
     .help = "Load-balanced connections that the node reset because no node owned them."},
    {"lost_seconds", "LAST LOST",
     FIELD_FROM_MEMBER(OPTIONAL_ELAPSED, world_lb_node, dropped_out_at),
     .get_containing_struct = get_lb_node_state,
     .help = "Time since the node last dropped out of load balancing."},
    {"lost_connections", "CONNS ENDED",
     FIELD_FROM_MEMBER(NUMBER, world_lb_node, lost_connection_count),
     .get_containing_struct = get_lb_node_state,
     .valid_if = FIELD_IF_GETTER_NONZERO(has_node_ever_left_load_balancing),
     FIELD_GAUGE_METRIC("regha_share_lost_connections"),
     .help = "Connections that were reset when the node last dropped out of load balancing."},
    {.help = NULL},
};

const struct field_table lb_port_field_table = {
    .title = "Load-balanced ports",
    .show_command = "show shares",
    .empty_message = "no port is load-balanced: the Active node serves all clients",
    .fields = lb_port_fields,
    .for_each_object = visit_lb_port_nodes,
    .add_labels = add_port_and_node_labels,
    .label_names = "vrouter, family, port, node",
};
