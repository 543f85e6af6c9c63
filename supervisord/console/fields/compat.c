/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Uses the metric names and values of the common keepalived exporter, so that existing dashboards
 * and alerts keep working.
 */
#include "supervisord/console/fields/router.h"

/*
 * keepalived's state numbers. FAULT is reported for a virtual router that is allowed to become
 * Active but is stuck in the Initialize state.
 */
enum keepalived_state {
    KEEPALIVED_INIT,
    KEEPALIVED_BACKUP,
    KEEPALIVED_MASTER,
    KEEPALIVED_FAULT,
};

static void visit_local_node(struct field_iterator *iterator)
{
    field_visit_object(iterator, iterator->ctx.world, 0);
}

static const struct field node_fields[] = {
    {FIELD_FROM_MEMBER(FLAG, world, processes[WORLD_PROCESS_VRRP].is_connected),
     FIELD_GAUGE_METRIC("keepalived_up"), .help = "Whether reghad is connected to regha-vrrp."},
    {.help = NULL},
};

const struct field_table keepalived_node_field_table = {
    .title = "Compatibility with the keepalived exporter",
    .fields = node_fields,
    .for_each_object = visit_local_node,
    .is_keepalived_compat = true,
};

static void visit_routers_with_known_status(struct field_iterator *iterator)
{
    for (size_t i = 0; i < iterator->ctx.world->router_count; i++)
        if (iterator->ctx.world->routers[i]->has_vrrp_status)
            field_visit_object(iterator, iterator->ctx.world->routers[i], i);
}

static void add_keepalived_instance_labels(const struct field_context *ctx,
                                           struct metric_labels *labels)
{
    const struct world_router *router = ctx->object;
    char vrid[8];

    snprintf(vrid, sizeof(vrid), "%u", router->settings.params.vrid);
    metric_add_label(labels, "iname", router->settings.params.name);
    metric_add_label(labels, "intf", router->status.interface);
    metric_add_label(labels, "vrid", vrid);
}

static enum keepalived_state get_keepalived_state(const struct world_router *router)
{
    if (router->status.state == VRRP_ACTIVE)
        return KEEPALIVED_MASTER;
    if (router->status.state == VRRP_BACKUP)
        return KEEPALIVED_BACKUP;
    return router->status.may_be_active ? KEEPALIVED_FAULT : KEEPALIVED_INIT;
}

static void write_keepalived_state_samples(const struct metric *metric,
                                           struct metric_labels *labels,
                                           const struct field_context *ctx)
{
    const struct world_router *router = ctx->object;
    char address[ADDRESS_TEXT_BYTES];

    for (int i = 0; i < router->settings.params.address_count; i++)
        metric_write_integer_with_label(
            metric, labels, "ip_address",
            address_format_host(&router->settings.params.addresses[i], address),
            get_keepalived_state(router));
}

static int64_t count_vrrp_state_transitions(const struct world_router *router, int from_state,
                                            int to_state)
{
    uint64_t sum = 0;

    for (int reason = 0; reason < VRRP_REASON_COUNT; reason++)
        sum += router->transition_counts[from_state][to_state][reason];
    return (int64_t)sum;
}

FIELD_DEFINE_NUMBER_GETTER(count_transitions_to_active, world_router,
                           count_vrrp_state_transitions(object, VRRP_INITIALIZE, VRRP_ACTIVE) +
                               count_vrrp_state_transitions(object, VRRP_BACKUP, VRRP_ACTIVE))
FIELD_DEFINE_NUMBER_GETTER(count_transitions_from_active, world_router,
                           count_vrrp_state_transitions(object, VRRP_ACTIVE, VRRP_BACKUP) +
                               count_vrrp_state_transitions(object, VRRP_ACTIVE, VRRP_INITIALIZE))

#define DISCARDED_ADVERT_COUNT(reason) (int64_t) object->counters.discarded[VRRP_DROP_##reason]

FIELD_DEFINE_NUMBER_GETTER(count_advert_length_errors, world_router,
                           DISCARDED_ADVERT_COUNT(BAD_LENGTH) + DISCARDED_ADVERT_COUNT(TRUNCATED))
FIELD_DEFINE_NUMBER_GETTER(count_advert_interval_errors, world_router,
                           DISCARDED_ADVERT_COUNT(ZERO_INTERVAL) +
                               DISCARDED_ADVERT_COUNT(INTERVAL_MISMATCH))
FIELD_DEFINE_NUMBER_GETTER(count_advert_address_list_errors, world_router,
                           DISCARDED_ADVERT_COUNT(NO_ADDRESSES) +
                               DISCARDED_ADVERT_COUNT(MISSING_LINK_LOCAL) +
                               DISCARDED_ADVERT_COUNT(ADDRESS_MISMATCH))

#define KEEPALIVED_COUNTER(metric_name) FIELD_COUNTER_METRIC("keepalived_" metric_name "_total")

static const struct field router_fields[] = {
    {FIELD_GAUGE_METRIC("keepalived_vrrp_state", "ip_address",
                        .write_samples = write_keepalived_state_samples),
     .help = "0 INIT, 1 BACKUP, 2 MASTER, 3 FAULT."},
    {FIELD_FROM_MEMBER(NUMBER, world_router, counters.adverts_received),
     KEEPALIVED_COUNTER("advertisements_received"), .help = "VRRP advertisements received."},
    {FIELD_FROM_MEMBER(NUMBER, world_router, counters.adverts_sent),
     KEEPALIVED_COUNTER("advertisements_sent"), .help = "VRRP advertisements sent."},
    {FIELD_FROM_GETTER(NUMBER, count_transitions_to_active), KEEPALIVED_COUNTER("become_master"),
     .help = "Changes to Active."},
    {FIELD_FROM_GETTER(NUMBER, count_transitions_from_active), KEEPALIVED_COUNTER("release_master"),
     .help = "Changes from Active."},
    {FIELD_FROM_GETTER(NUMBER, count_advert_length_errors),
     KEEPALIVED_COUNTER("packet_length_errors"),
     .help = "VRRP advertisements with a wrong length."},
    {FIELD_FROM_GETTER(NUMBER, count_advert_interval_errors),
     KEEPALIVED_COUNTER("advertisements_interval_errors"),
     .help = "VRRP advertisements with a wrong interval."},
    {FIELD_FROM_MEMBER(NUMBER, world_router, counters.discarded[VRRP_DROP_BAD_TTL]),
     KEEPALIVED_COUNTER("ip_ttl_errors"), .help = "VRRP advertisements with a TTL other than 255."},
    {FIELD_FROM_MEMBER(NUMBER, world_router, counters.discarded[VRRP_DROP_BAD_TYPE]),
     KEEPALIVED_COUNTER("invalid_type_received"),
     .help = "VRRP packets that are not advertisements."},
    {FIELD_FROM_GETTER(NUMBER, count_advert_address_list_errors),
     KEEPALIVED_COUNTER("address_list_errors"),
     .help = "VRRP advertisements with wrong addresses."},
    {FIELD_FROM_MEMBER(NUMBER, world_router, counters.resignations_received),
     KEEPALIVED_COUNTER("priority_zero_received"),
     .help = "VRRP advertisements with priority 0 received."},
    {FIELD_FROM_MEMBER(NUMBER, world_router, counters.resignations_sent),
     KEEPALIVED_COUNTER("priority_zero_sent"), .help = "VRRP advertisements with priority 0 sent."},
    {.help = NULL},
};

const struct field_table keepalived_router_field_table = {
    .title = "Virtual routers in the keepalived exporter's format",
    .fields = router_fields,
    .for_each_object = visit_routers_with_known_status,
    .add_labels = add_keepalived_instance_labels,
    .label_names = "iname, intf, vrid",
    .is_keepalived_compat = true,
};
