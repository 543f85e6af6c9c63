/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/console/fields/fields.h"
#include "supervisord/console/health/health.h"

/* One row of `show cluster`. An empty string means that the value is not known. */
struct cluster_row {
    const struct world_node *node;
    const char *role, *health, *registry, *storage;
    int64_t traffic_percent, used_bytes, free_bytes;
};

static const char *get_role(const struct world *world, const struct world_node *node)
{
    if (node->settings.is_witness)
        return "witness";
    if (node->status.operator_mode != OPERATOR_MODE_READY)
        return operator_mode_name((enum operator_mode)node->status.operator_mode);
    if (node->is_local)
        return strcmp(world_overall_vrrp_state_name(world), "mixed") == 0
                   ? "active"
                   : world_overall_vrrp_state_name(world);
    return vrrp_message_state_name(
        node->active_router_count > 0 ? VRRP_ACTIVE : (enum vrrp_state)node->vrrp_state);
}

/* Prefers this node's view of the other node's storage server, which old releases lack. */
static const char *get_storage_state(const struct field_context *ctx, const struct world_node *node,
                                     uint8_t reported_state)
{
    static const char *const names[PEER_STATUS_STORAGE_COUNT] = {"", "up", "healing", "down"};
    const struct breaker_view *breakers = &ctx->world->breakers;

    for (size_t i = 0; i < breakers->peer_count; i++) {
        const struct breaker_view_peer *peer = &breakers->peers[i];

        if (strcmp(peer->node_name, node->settings.name) == 0 &&
            (peer->verdict.state == BREAKER_OPEN ||
             world_has_storage_server_stopped(peer, ctx->now)))
            return names[PEER_STATUS_STORAGE_DOWN];
    }
    return names[reported_state];
}

/* Returns the node's share of the bytes that the reachable nodes have sent on all shared ports. */
static int64_t get_traffic_percent(const struct world *world, const struct world_node *node)
{
    double node_bytes = 0, total_bytes = 0;

    for (size_t i = 0; i < world->lb_port_count; i++)
        for (size_t j = 0; j < world->lb_ports[i].node_count; j++) {
            const struct world_lb_node *lb_node = &world->lb_ports[i].nodes[j];
            const double bytes = (double)lb_node->port_status.sent_bytes;

            total_bytes += lb_node->node->is_local || lb_node->node->is_reachable ? bytes : 0;
            node_bytes += lb_node->node == node ? bytes : 0;
        }
    return total_bytes > 0 ? (int64_t)(100 * node_bytes / total_bytes + 0.5) : FIELD_NO_VALUE;
}

static struct cluster_row build_row(const struct field_context *ctx, const struct world_node *node)
{
    static const char *const level_names[PEER_STATUS_HEALTH_COUNT] = {"unknown", "well", "degraded",
                                                                      "down"};
    const bool is_reporting = node->is_local || world_node_has_recent_status(node, ctx->now);
    struct cluster_row row = {
        node, "", "unreachable", "", "", FIELD_NO_VALUE, FIELD_NO_VALUE, FIELD_NO_VALUE};
    struct peer_status_health health = {0};

    if (node->is_local)
        health_summarize(ctx->world, ctx->now, &health);
    else if (is_reporting)
        health = node->status.health;
    row.storage = get_storage_state(ctx, node, health.storage);
    if (!node->is_local && !node->is_reachable)
        return row;
    row.role = get_role(ctx->world, node);
    row.health = level_names[health.level];
    row.traffic_percent = get_traffic_percent(ctx->world, node);
    if (is_reporting && node->status.registry_count > 0)
        row.registry = registry_message_state_name((enum registry_state)node->registry_state);
    if (is_reporting && (node->status.disk.used_bytes > 0 || node->status.disk.free_bytes > 0)) {
        row.used_bytes = (int64_t)node->status.disk.used_bytes;
        row.free_bytes = (int64_t)node->status.disk.free_bytes;
    }
    return row;
}

static void visit_rows(struct field_iterator *iterator)
{
    for (size_t i = 0; i < iterator->ctx.world->node_count; i++) {
        const struct cluster_row row = build_row(&iterator->ctx, iterator->ctx.world->nodes[i]);

        field_visit_object(iterator, &row, i);
    }
}

static void write_status_page_url(const struct field_context *ctx, FILE *out)
{
    const struct cluster_row *row = ctx->object;

    fields_write_status_page_url(ctx->world, row->node, out);
}

FIELD_DEFINE_STRUCT_GETTER(get_node, cluster_row, object->node)
FIELD_DEFINE_NUMBER_GETTER(get_row_traffic_percent, cluster_row, object->traffic_percent)
FIELD_DEFINE_NUMBER_GETTER(get_used_bytes, cluster_row, object->used_bytes)
FIELD_DEFINE_NUMBER_GETTER(get_free_bytes, cluster_row, object->free_bytes)

static const struct field cluster_fields[] = {
    {"name", "NODE", FIELD_FROM_MEMBER(STRING, world_node, settings.name),
     .get_containing_struct = get_node, .write_url = write_status_page_url,
     .help = "Name of the node."},
    {"self", NULL, FIELD_FROM_MEMBER(FLAG, world_node, is_local), .get_containing_struct = get_node,
     .help = "Whether this is the local node."},
    {"role", "ROLE", FIELD_FROM_MEMBER(OPTIONAL_STRING, cluster_row, role),
     .help = "Active if the node has a VIP; otherwise its VRRP state, its mode (such as drain), or "
             "witness."},
    {"health", "HEALTH", FIELD_FROM_MEMBER(STRING, cluster_row, health),
     .help = "Health of the node itself: well, degraded, down, unreachable or unknown."},
    {"registry", "REGISTRY", FIELD_FROM_MEMBER(OPTIONAL_STRING, cluster_row, registry),
     .help = "State of the node's first registry."},
    {"storage", "STORAGE", FIELD_FROM_MEMBER(OPTIONAL_STRING, cluster_row, storage),
     .help =
         "State of the storage server on the node, or of the remote storage that it probes: up, "
         "healing or down."},
    {"traffic_percent", "TRAFFIC %", FIELD_FROM_GETTER(NUMBER, get_row_traffic_percent),
     .help = "The node's share of the data that the reachable nodes have sent on "
             "load-balanced ports."},
    {"version", "VERSION", FIELD_FROM_MEMBER(OPTIONAL_STRING, world_node, version),
     .get_containing_struct = get_node, .help = "Version of regha that the node last reported."},
    {"used_bytes", "USED", FIELD_FROM_GETTER(BYTES, get_used_bytes),
     .help = "Used space on the node's storage disk that has the least free space."},
    {"free_bytes", "FREE", FIELD_FROM_GETTER(BYTES, get_free_bytes),
     .help = "Free space on that disk."},
    {.help = NULL},
};

const struct field_table cluster_field_table = {
    .title = "Cluster",
    .show_command = "show cluster",
    .empty_message = "no nodes",
    .fields = cluster_fields,
    .for_each_object = visit_rows,
};
