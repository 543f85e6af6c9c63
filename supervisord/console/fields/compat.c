/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Uses the metric names and values of the common keepalived exporter, so that existing dashboards
 * and alerts keep working.
 */
#include "supervisord/console/fields/router.h"

/*
 * keepalived's state numbers. FAULT is reported for a virtual router that is a candidate for Active
 * but is stuck in the Initialize state.
 */
enum keepalived_state {
    KEEPALIVED_INIT,
    KEEPALIVED_BACKUP,
    KEEPALIVED_MASTER,
    KEEPALIVED_FAULT,
};

static void visit_world(struct field_walk *walk)
{
    field_visit(walk, walk->ctx.world, 0);
}

static const struct field node_fields[] = {
    {FIELD_VALUE(FLAG, world, processes[WORLD_PROCESS_VRRP].connected),
     FIELD_GAUGE("keepalived_up"), .help = "Whether reghad is connected to regha-vrrp."},
    {.help = NULL},
};

const struct field_table fields_compat = {
    .title = "As the keepalived exporter",
    .fields = node_fields,
    .each = visit_world,
    .is_compat = true,
};

static void visit_reported_routers(struct field_walk *walk)
{
    for (size_t i = 0; i < walk->ctx.world->router_count; i++)
        if (walk->ctx.world->routers[i]->is_reported)
            field_visit(walk, walk->ctx.world->routers[i], i);
}

static void label_instance(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_router *router = ctx->object;
    char vrid[8];

    snprintf(vrid, sizeof(vrid), "%u", router->settings.params.vrid);
    metric_add_label(labels, "iname", router->settings.params.name);
    metric_add_label(labels, "intf", router->status.interface);
    metric_add_label(labels, "vrid", vrid);
}

static enum keepalived_state state_of(const struct world_router *router)
{
    if (router->status.state == VRRP_ACTIVE)
        return KEEPALIVED_MASTER;
    if (router->status.state == VRRP_BACKUP)
        return KEEPALIVED_BACKUP;
    return router->status.candidate ? KEEPALIVED_FAULT : KEEPALIVED_INIT;
}

static void emit_state(const struct metric *metric, struct metric_labels *labels,
                       const struct field_context *ctx)
{
    const struct world_router *router = ctx->object;
    char address[ADDRESS_TEXT_BYTES];

    for (int i = 0; i < router->settings.params.address_count; i++)
        metric_write_count_with_label(
            metric, labels, "ip_address",
            address_format_host(&router->settings.params.addresses[i], address), state_of(router));
}

static int64_t count_transitions(const struct world_router *router, int from, int to)
{
    uint64_t sum = 0;

    for (int reason = 0; reason < VRRP_REASONS; reason++)
        sum += router->transition_counts[from][to][reason];
    return (int64_t)sum;
}

FIELD_DEFINE_NUMBER(became_active_count, world_router,
                    count_transitions(object, VRRP_INITIALIZE, VRRP_ACTIVE) +
                        count_transitions(object, VRRP_BACKUP, VRRP_ACTIVE))
FIELD_DEFINE_NUMBER(left_active_count, world_router,
                    count_transitions(object, VRRP_ACTIVE, VRRP_BACKUP) +
                        count_transitions(object, VRRP_ACTIVE, VRRP_INITIALIZE))

#define DISCARDED(reason) (int64_t) object->counters.discarded[VRRP_DROP_##reason]

FIELD_DEFINE_NUMBER(wrong_length_count, world_router, DISCARDED(LENGTH) + DISCARDED(TRUNCATED))
FIELD_DEFINE_NUMBER(wrong_interval_count, world_router,
                    DISCARDED(INTERVAL) + DISCARDED(INTERVAL_MISMATCH))
FIELD_DEFINE_NUMBER(wrong_addresses_count, world_router,
                    DISCARDED(ADDRESS_COUNT) + DISCARDED(LINK_LOCAL) + DISCARDED(ADDRESSES))

#define COUNTER(metric_name) FIELD_COUNTER("keepalived_" metric_name "_total")

static const struct field fields[] = {
    {FIELD_GAUGE("keepalived_vrrp_state", "ip_address", .emit = emit_state),
     .help = "0 INIT, 1 BACKUP, 2 MASTER, 3 FAULT."},
    {FIELD_VALUE(NUMBER, world_router, counters.adverts_received),
     COUNTER("advertisements_received"), .help = "Adverts received."},
    {FIELD_VALUE(NUMBER, world_router, counters.adverts_sent), COUNTER("advertisements_sent"),
     .help = "Adverts sent."},
    {FIELD_GET(NUMBER, became_active_count), COUNTER("become_master"),
     .help = "Changes to Active."},
    {FIELD_GET(NUMBER, left_active_count), COUNTER("release_master"),
     .help = "Changes from Active."},
    {FIELD_GET(NUMBER, wrong_length_count), COUNTER("packet_length_errors"),
     .help = "Adverts of a wrong length."},
    {FIELD_GET(NUMBER, wrong_interval_count), COUNTER("advertisements_interval_errors"),
     .help = "Adverts with a wrong interval."},
    {FIELD_VALUE(NUMBER, world_router, counters.discarded[VRRP_DROP_TTL]), COUNTER("ip_ttl_errors"),
     .help = "Adverts with a TTL other than 255."},
    {FIELD_VALUE(NUMBER, world_router, counters.discarded[VRRP_DROP_TYPE]),
     COUNTER("invalid_type_received"), .help = "Packets that are no adverts."},
    {FIELD_GET(NUMBER, wrong_addresses_count), COUNTER("address_list_errors"),
     .help = "Adverts with wrong addresses."},
    {FIELD_VALUE(NUMBER, world_router, counters.resignations_received),
     COUNTER("priority_zero_received"), .help = "Adverts with priority 0 received."},
    {FIELD_VALUE(NUMBER, world_router, counters.resignations_sent), COUNTER("priority_zero_sent"),
     .help = "Adverts with priority 0 sent."},
    {.help = NULL},
};

const struct field_table fields_compat_routers = {
    .title = "Virtual routers as keepalived has them",
    .fields = fields,
    .each = visit_reported_routers,
    .label = label_instance,
    .labels = "iname, intf, vrid",
    .is_compat = true,
};
