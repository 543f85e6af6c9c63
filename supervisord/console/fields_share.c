/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields_router.h"

/* The object is the port, and `at` the node. */
static void each_node(struct field_walk *walk)
{
    const struct world *world = walk->of.world;

    for (size_t share = 0; share < world->share_count; share++)
        for (size_t at = 0; at < world->shares[share].node_count; at++)
            if (!world->shares[share].nodes[at].node->settings.witness)
                field_visit(walk, &world->shares[share], at);
}

static void label_node(const struct field_of *of, struct metric_labels *labels)
{
    const struct world_share *share = of->object;
    char port[8];

    snprintf(port, sizeof(port), "%u", share->settings.port);
    metric_label(labels, "vrouter", share->settings.router);
    metric_label(labels, "family", fields_router_family(share->settings.family));
    metric_label(labels, "port", port);
    metric_label(labels, "node", share->nodes[of->at].node->settings.name);
}

FIELD_NAMES(state_name, share_state_name, share_state)
FIELD_PART(its_part, world_share, &it->nodes[of->at])
FIELD_PART(its_node, world_share, it->nodes[of->at].node)
FIELD_NUMBER(is_self, world_share, it->nodes[of->at].node->self)
FIELD_NUMBER(has_told, world_share, it->nodes[of->at].told_at.ns)
FIELD_NUMBER(was_lost, world_share, it->nodes[of->at].lost.ns)

static int64_t sent_percent(const struct field_of *of)
{
    const struct world_share *share = of->object;
    double all = 0;

    for (size_t at = 0; at < share->node_count; at++)
        all += (double)share->nodes[at].told.sent_bytes;
    return all > 0 ? (int64_t)(100 * (double)share->nodes[of->at].told.sent_bytes / all + 0.5)
                   : FIELD_NONE;
}

/* Each node shows the counters of all, and has a metric of its own only: so a sum counts each once. */
#define TOLD(kind, member, name)                                                                   \
    FIELD_IS(kind, world_share_node, told.member), .part = its_part, .known = FIELD_IF(has_told),  \
                                                   FIELD_COUNTER(name, .known = FIELD_IF(is_self))

static const struct field fields[] = {
    {"vrouter", "VROUTER", FIELD_IS(NAME, world_share, settings.router),
     .help = "Virtual router at whose addresses the port is shared out."},
    {"family", "FAMILY", FIELD_WORD(world_share, settings.family, fields_router_family),
     .help = "Family of those addresses."},
    {"port", "PORT", FIELD_IS(NUMBER, world_share, settings.port), .help = "TCP port."},
    {"node", "NODE", FIELD_IS(NAME, world_node, settings.name), .part = its_node,
     .help = "Node that may serve the port."},
    {"state", "STATE", FIELD_STATE(world_share_node, state, state_name, SHARE_STATES),
     .part = its_part, FIELD_GAUGE("regha_share_state", "state"),
     .help = "Part of the node in a shared port, as this node sees it."},
    {"state_seconds", "FOR", FIELD_IS(AGO, world_share_node, since), .part = its_part,
     .help = "Time since that state began."},
    {"weight", "WEIGHT", FIELD_IS(NUMBER, world_node, settings.weight), .part = its_node,
     .help = "Weight by which the node gets new connections."},
    {"connections", "CONNECTIONS", TOLD(NUMBER, connections, "regha_share_connections_total"),
     .help = "Connections that the node has accepted at a shared port."},
    {"sent_kib", "SENT KIB", TOLD(KIBIBYTES, sent_bytes, "regha_share_sent_bytes_total"),
     .help = "Data that the node has sent to clients of a shared port."},
    {"sent_percent", "% OF ALL", FIELD_GET(NUMBER, sent_percent),
     .help = "Its part of the data that all nodes have sent."},
    {"received_kib", "RECEIVED KIB",
     TOLD(KIBIBYTES, received_bytes, "regha_share_received_bytes_total"),
     .help = "Data that the node has received from other hosts at a shared port."},
    {"ended", NULL, TOLD(NUMBER, orphans_reset, "regha_share_ended_connections_total"),
     .help = "Connections that no node had, and that this one has ended."},
    {"lost_seconds", "LOST, AGO", FIELD_IS(AGO, world_share_node, lost), .part = its_part,
     .help = "Time since the node last ceased to take part."},
    {"lost_connections", "ENDED THEN", FIELD_IS(NUMBER, world_share_node, lost_connections),
     .part = its_part, .known = FIELD_IF(was_lost), FIELD_GAUGE("regha_share_lost_connections"),
     .help = "Connections that were ended when the node last ceased to take part."},
    {.help = NULL},
};

const struct field_table fields_share = {
    .title = "Shared ports",
    .command = "show shares",
    .empty = "no port is shared out: the Active node answers all clients",
    .fields = fields,
    .each = each_node,
    .label = label_node,
    .labels = "vrouter, family, port, node",
};
