/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/router.h"

/*
 * Visits one row per load-balanced port and node, except witnesses. The row's object is the port,
 * and its index selects the node.
 */
static void visit_share_nodes(struct field_walk *walk)
{
    const struct world *world = walk->ctx.world;

    for (size_t share_index = 0; share_index < world->share_count; share_index++)
        for (size_t i = 0; i < world->shares[share_index].node_count; i++)
            if (!world->shares[share_index].nodes[i].node->settings.witness)
                field_visit(walk, &world->shares[share_index], i);
}

static void label_node(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_share *share = ctx->object;
    char port[8];

    snprintf(port, sizeof(port), "%u", share->settings.port);
    metric_add_label(labels, "vrouter", share->settings.router);
    metric_add_label(labels, "family", fields_router_family_name(share->settings.family));
    metric_add_label(labels, "port", port);
    metric_add_label(labels, "node", share->nodes[ctx->index].node->settings.name);
}

FIELD_DEFINE_NAMES(state_name, share_state_name, share_state)
FIELD_DEFINE_CONTAINER(share_node_of, world_share, &object->nodes[ctx->index])
FIELD_DEFINE_CONTAINER(node_of, world_share, object->nodes[ctx->index].node)
FIELD_DEFINE_NUMBER(is_self, world_share, object->nodes[ctx->index].node->is_local)
FIELD_DEFINE_NUMBER(has_reported, world_share, object->nodes[ctx->index].report_at.ns)
FIELD_DEFINE_NUMBER(was_lost, world_share, object->nodes[ctx->index].lost_at.ns)

static int64_t sent_percent(const struct field_context *ctx)
{
    const struct world_share *share = ctx->object;
    double total = 0;

    for (size_t i = 0; i < share->node_count; i++)
        total += (double)share->nodes[i].report.sent_bytes;
    return total > 0
               ? (int64_t)(100 * (double)share->nodes[ctx->index].report.sent_bytes / total + 0.5)
               : FIELD_NONE;
}

/*
 * A per-node counter of a load-balanced port. `show shares` displays it for all nodes. As a metric,
 * each node exports only its own, so that a sum over all nodes counts nothing twice.
 */
#define PEER_COUNTER(kind, member, name)                                                           \
    FIELD_VALUE(kind, world_share_node, report.member),                                            \
        .container = share_node_of, .known = FIELD_IF(has_reported),                               \
        FIELD_COUNTER(name, .known = FIELD_IF(is_self))

static const struct field fields[] = {
    {"vrouter", "VROUTER", FIELD_VALUE(NAME, world_share, settings.router),
     .help = "Virtual router at whose addresses the port is shared out."},
    {"family", "FAMILY", FIELD_ENUM(world_share, settings.family, fields_router_family_name),
     .help = "Family of those addresses."},
    {"port", "PORT", FIELD_VALUE(NUMBER, world_share, settings.port), .help = "TCP port."},
    {"node", "NODE", FIELD_VALUE(NAME, world_node, settings.name), .container = node_of,
     .help = "Node that may serve the port."},
    {"state", "STATE", FIELD_STATE(world_share_node, state, state_name, SHARE_STATE_COUNT),
     .container = share_node_of, FIELD_GAUGE("regha_share_state", "state"),
     .help = "Part of the node in a shared port, as this node sees it."},
    {"state_seconds", "FOR", FIELD_VALUE(AGO, world_share_node, since), .container = share_node_of,
     .help = "Time since that state began."},
    {"weight", "WEIGHT", FIELD_VALUE(NUMBER, world_node, settings.weight), .container = node_of,
     .help = "Weight by which the node gets new connections."},
    {"connections", "CONNECTIONS",
     PEER_COUNTER(NUMBER, connections, "regha_share_connections_total"),
     .help = "Connections that the node has accepted at a shared port."},
    {"sent_kib", "SENT KIB", PEER_COUNTER(KIBIBYTES, sent_bytes, "regha_share_sent_bytes_total"),
     .help = "Data that the node has sent to clients of a shared port."},
    {"sent_percent", "% OF ALL", FIELD_GET(NUMBER, sent_percent),
     .help = "Its part of the data that all nodes have sent."},
    {"received_kib", "RECEIVED KIB",
     PEER_COUNTER(KIBIBYTES, received_bytes, "regha_share_received_bytes_total"),
     .help = "Data that the node has received from other hosts at a shared port."},
    {"ended", NULL, PEER_COUNTER(NUMBER, orphan_reset_count, "regha_share_ended_connections_total"),
     .help = "Connections that no node had, and that this one has ended."},
    {"lost_seconds", "LOST, AGO", FIELD_VALUE(AGO, world_share_node, lost_at),
     .container = share_node_of, .help = "Time since the node last ceased to take part."},
    {"lost_connections", "ENDED THEN", FIELD_VALUE(NUMBER, world_share_node, lost_connections),
     .container = share_node_of, .known = FIELD_IF(was_lost),
     FIELD_GAUGE("regha_share_lost_connections"),
     .help = "Connections that were ended when the node last ceased to take part."},
    {.help = NULL},
};

const struct field_table fields_share = {
    .title = "Shared ports",
    .command = "show shares",
    .empty_message = "no port is shared out: the Active node answers all clients",
    .fields = fields,
    .each = visit_share_nodes,
    .label = label_node,
    .labels = "vrouter, family, port, node",
};
