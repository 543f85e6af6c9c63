/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/fields.h"

static void visit_nodes(struct field_iterator *iterator)
{
    for (size_t i = 0; i < iterator->ctx.world->node_count; i++)
        field_visit_object(iterator, iterator->ctx.world->nodes[i], i);
}

static void add_node_label(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_node *node = ctx->object;

    metric_add_label(labels, "node", node->settings.name);
}

FIELD_DEFINE_NUMBER_GETTER(is_reachable, world_node, object->is_local || object->is_reachable)

/* The local node has no last-seen time, because it receives no heartbeats from itself. */
FIELD_DEFINE_NUMBER_GETTER(get_last_seen_ns, world_node,
                           object->is_local ? 0 : object->last_seen_at.ns)
FIELD_DEFINE_ENUM_NAME_FN(get_vrrp_state_name, vrrp_message_state_name, vrrp_state)
FIELD_DEFINE_ENUM_NAME_FN(get_registry_state_name, registry_message_state_name, registry_state)

/*
 * A peer's status is known once any heartbeat has arrived, because the first one carries the
 * complete status.
 */
FIELD_DEFINE_NUMBER_GETTER(is_node_status_known, world_node,
                           object->is_local || object->last_seen_at.ns != 0)

static void write_operator_mode(const struct field_context *ctx, FILE *out)
{
    const struct world_node *node = ctx->object;

    fprintf(out, "%s%s", operator_mode_name((enum operator_mode)node->status.operator_mode),
            node->status.is_paused ? ", paused" : "");
}

/*
 * Writes the counts of rejected heartbeat frames. Frames from unknown senders are counted under the
 * local node.
 */
static void write_rejected_heartbeat_samples(const struct metric *metric,
                                             struct metric_labels *labels,
                                             const struct field_context *ctx)
{
    const struct world_node *node = ctx->object;

    for (int drop_reason = VRRP_HEARTBEAT_ACCEPTED + 1;
         drop_reason < VRRP_HEARTBEAT_DROP_REASON_COUNT; drop_reason++)
        if (node->is_local == (drop_reason == VRRP_HEARTBEAT_UNKNOWN_SENDER))
            metric_write_integer_with_label(
                metric, labels, "reason",
                vrrp_message_heartbeat_drop_name((enum vrrp_heartbeat_drop)drop_reason),
                node->rejected_heartbeat_counts[drop_reason]);
}

static void write_status_page_url(const struct field_context *ctx, FILE *out)
{
    fields_write_status_page_url(ctx->world, ctx->object, out);
}

static const struct field node_fields[] = {
    {"name", "NAME", FIELD_FROM_MEMBER(STRING, world_node, settings.name),
     .write_url = write_status_page_url, .help = "Name of the node."},
    {"address", "ADDRESS", FIELD_FROM_MEMBER(ADDRESS, world_node, settings.address),
     .help = "Address of the node."},
    {"self", "SELF", FIELD_FROM_MEMBER(FLAG, world_node, is_local),
     .help = "Whether this is the local node."},
    {"witness", "WITNESS", FIELD_FROM_MEMBER(FLAG, world_node, settings.is_witness),
     .help = "Whether the node is a witness, which counts towards the quorum but never has a VIP."},
    {"reachable", "REACHABLE", FIELD_FROM_GETTER(FLAG, is_reachable),
     .help = "Whether heartbeats arrive from the node."},
    {"seen_seconds", "LAST SEEN", FIELD_FROM_GETTER(OPTIONAL_ELAPSED, get_last_seen_ns),
     FIELD_GAUGE_METRIC("regha_peer_last_seen_seconds"),
     .help = "Time since the last heartbeat from the node."},
    {FIELD_COUNTER_METRIC("regha_peer_frames_rejected_total", "reason",
                          .write_samples = write_rejected_heartbeat_samples),
     .help = "Heartbeats from the node that were rejected; the local node's row counts those from "
             "unknown addresses."},
    {"mode", "MODE", FIELD_FROM_TEXT_WRITER(STRING, write_operator_mode),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_node_status_known),
     .help = "Mode that an operator set for the node, and whether it is paused."},
    {"role", "ROLE", FIELD_FROM_ENUM_MEMBER(world_node, vrrp_state, get_vrrp_state_name),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_node_status_known),
     .help = "State of the node's first virtual router."},
    {"registry", "REGISTRY",
     FIELD_FROM_ENUM_MEMBER(world_node, registry_state, get_registry_state_name),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_node_status_known),
     .help = "State of the node's first registry."},
    {"digest", "CONFIG", FIELD_FROM_MEMBER(OPTIONAL_STRING, world_node, config_digest),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_node_status_known),
     .help = "First digits of the digest of the configuration of the node's first registry."},
    {"version", "VERSION", FIELD_FROM_MEMBER(OPTIONAL_STRING, world_node, version),
     .valid_if = FIELD_IF_GETTER_NONZERO(is_node_status_known),
     .help = "Version of regha on the node."},
    {.help = NULL},
};

const struct field_table node_field_table = {
    .title = "Nodes",
    .show_command = "show nodes",
    .empty_message = "no nodes",
    .fields = node_fields,
    .for_each_object = visit_nodes,
    .add_labels = add_node_label,
    .label_names = "node",
};
