/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/fields.h"

static void visit_nodes(struct field_walk *walk)
{
    for (size_t i = 0; i < walk->ctx.world->node_count; i++)
        field_visit(walk, walk->ctx.world->nodes[i], i);
}

static void label_node(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_node *node = ctx->object;

    metric_add_label(labels, "node", node->settings.name);
}

FIELD_DEFINE_NUMBER(is_reachable, world_node, object->is_local || object->reachable)

/* The local node has no last-seen time, because it receives no heartbeats from itself. */
FIELD_DEFINE_NUMBER(last_seen_ns, world_node, object->is_local ? 0 : object->last_seen.ns)
FIELD_DEFINE_NAMES(role_name, vrrp_message_state_name, vrrp_state)
FIELD_DEFINE_NAMES(registry_state_label, registry_message_state_name, registry_state)

/*
 * A peer's status is known once any heartbeat has arrived, because the first one carries the
 * complete status.
 */
FIELD_DEFINE_NUMBER(is_status_known, world_node, object->is_local || object->last_seen.ns != 0)

static void write_mode(const struct field_context *ctx, FILE *out)
{
    const struct world_node *node = ctx->object;

    fprintf(out, "%s%s", operator_mode_name((enum operator_mode)node->status.mode),
            node->status.is_paused ? ", paused" : "");
}

/*
 * Writes the counts of rejected heartbeat frames. Frames from unknown senders are counted under the
 * local node.
 */
static void emit_rejected_frames(const struct metric *metric, struct metric_labels *labels,
                                 const struct field_context *ctx)
{
    const struct world_node *node = ctx->object;

    for (int drop = VRRP_FRAME_ACCEPTED + 1; drop < VRRP_FRAME_DROPS; drop++)
        if (node->is_local == (drop == VRRP_FRAME_UNKNOWN_SENDER))
            metric_write_count_with_label(metric, labels, "reason",
                                          vrrp_message_frame_drop_name((enum vrrp_frame_drop)drop),
                                          node->rejected_counts[drop]);
}

/* Writes the URL of the node's status page. All nodes use the same port. */
static void write_page_url(const struct field_context *ctx, FILE *out)
{
    const struct world_node *node = ctx->object;
    const bool is_ipv6 = node->settings.address.family == AF_INET6;
    char address[ADDRESS_TEXT_BYTES];

    if (ctx->world->settings->metrics.port != 0)
        fprintf(out, "http://%s%s%s:%d/", is_ipv6 ? "[" : "",
                address_format_host(&node->settings.address, address), is_ipv6 ? "]" : "",
                ctx->world->settings->metrics.port);
}

static const struct field fields[] = {
    {"name", "NAME", FIELD_VALUE(NAME, world_node, settings.name), .link = write_page_url,
     .help = "Name of the node."},
    {"address", "ADDRESS", FIELD_VALUE(ADDRESS, world_node, settings.address),
     .help = "Address of the node."},
    {"self", "SELF", FIELD_VALUE(FLAG, world_node, is_local),
     .help = "Whether this is the node that answers."},
    {"witness", "WITNESS", FIELD_VALUE(FLAG, world_node, settings.witness),
     .help = "Whether the node is a witness, which never holds an address."},
    {"reachable", "REACHED", FIELD_GET(FLAG, is_reachable),
     .help = "Whether frames of the node arrive."},
    {"seen_seconds", "SEEN, AGO", FIELD_GET(AGO, last_seen_ns),
     FIELD_GAUGE("regha_peer_last_seen_seconds"), .help = "Time since the last frame of the node."},
    {FIELD_COUNTER("regha_peer_frames_rejected_total", "reason", .emit = emit_rejected_frames),
     .help = "Rejected frames of the node; for this node, frames from unknown addresses."},
    {"mode", "MODE", FIELD_WRITE(NAME, write_mode), .known = FIELD_IF(is_status_known),
     .help = "Mode that an operator set for the node, and whether it is paused."},
    {"role", "ROLE", FIELD_ENUM(world_node, role, role_name), .known = FIELD_IF(is_status_known),
     .help = "State of the node's first virtual router."},
    {"registry", "REGISTRY", FIELD_ENUM(world_node, registry_state, registry_state_label),
     .known = FIELD_IF(is_status_known), .help = "State of the node's first registry."},
    {"digest", "FILES", FIELD_VALUE(TEXT, world_node, digest), .known = FIELD_IF(is_status_known),
     .help = "Beginning of the digest of that registry's configuration."},
    {"version", "VERSION", FIELD_VALUE(TEXT, world_node, version),
     .known = FIELD_IF(is_status_known), .help = "Version of regha on the node."},
    {.help = NULL},
};

const struct field_table fields_node = {
    .title = "Nodes",
    .command = "show nodes",
    .empty_message = "no nodes",
    .fields = fields,
    .each = visit_nodes,
    .label = label_node,
    .labels = "node",
};
