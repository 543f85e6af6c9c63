/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/console/fields/router.h"

void fields_router_visit_all_routers(struct field_iterator *iterator)
{
    for (size_t i = 0; i < iterator->ctx.world->router_count; i++)
        field_visit_object(iterator, iterator->ctx.world->routers[i], i);
}

const char *fields_router_get_ip_family_name(int family)
{
    return family == AF_INET6 ? "ipv6" : "ipv4";
}

void fields_router_add_metric_labels(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_router *router = ctx->object;
    char vrid[8];

    snprintf(vrid, sizeof(vrid), "%u", router->settings.params.vrid);
    metric_add_label(labels, "vrouter", router->settings.params.name);
    metric_add_label(labels, "vrid", vrid);
    metric_add_label(labels, "family",
                     fields_router_get_ip_family_name(router->settings.params.family));
}

static void write_virtual_addresses(const struct field_context *ctx, FILE *out)
{
    const struct world_router *router = ctx->object;
    char address[ADDRESS_TEXT_BYTES];

    for (int i = 0; i < router->settings.params.address_count; i++)
        fprintf(out, "%s%s", i ? " " : "",
                address_format(&router->settings.params.addresses[i], address));
}

FIELD_DEFINE_ENUM_NAME_FN(get_vrrp_state_name, vrrp_message_state_name, vrrp_state)
FIELD_DEFINE_ENUM_NAME_FN(get_transition_reason_name, vrrp_message_reason_name,
                          vrrp_transition_reason)
FIELD_DEFINE_ENUM_NAME_FN(get_advert_drop_reason_name, vrrp_message_drop_name, vrrp_drop_reason)
FIELD_DEFINE_ENUM_NAME_FN(get_handover_phase_name, handover_phase_name, handover_phase)

static const char *get_hook_state_name(int state)
{
    return registry_message_hook_state_name((unsigned)state);
}

static void add_labels_with_interface(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_router *router = ctx->object;

    fields_router_add_metric_labels(ctx, labels);
    metric_add_label(labels, "interface", router->status.interface);
}

/*
 * Writes the per-interface counters of discarded VRRP packets that belong to no configured virtual
 * router.
 */
static void write_unmatched_packet_samples(const struct metric *metric,
                                           const struct field_context *ctx)
{
    for (size_t i = 0; i < ctx->world->unmatched_interface_count; i++) {
        const struct vrrp_unmatched_counters *unmatched_packets =
            &ctx->world->unmatched_counters[i];
        struct metric_labels labels = {0};

        metric_add_label(&labels, "interface", unmatched_packets->interface);
        for (int drop_reason = VRRP_ACCEPTED + 1; drop_reason < VRRP_DROP_REASON_COUNT;
             drop_reason++)
            metric_write_integer_with_label(metric, &labels, "reason",
                                            get_advert_drop_reason_name(drop_reason),
                                            unmatched_packets->discarded[drop_reason]);
    }
}

/*
 * Writes the transition counters. Most combinations of old state, new state and reason never occur,
 * so a series appears only once its count is nonzero.
 */
static void write_state_transition_samples(const struct metric *metric,
                                           struct metric_labels *labels,
                                           const struct field_context *ctx)
{
    const struct world_router *router = ctx->object;
    const uint64_t *counts = &router->transition_counts[0][0][0];

    for (int i = 0; i < VRRP_STATE_COUNT * VRRP_STATE_COUNT * VRRP_REASON_COUNT; i++) {
        struct metric_labels transition_labels;

        if (counts[i] == 0)
            continue;
        transition_labels = *labels;
        metric_add_label(&transition_labels, "from",
                         get_vrrp_state_name(i / VRRP_REASON_COUNT / VRRP_STATE_COUNT));
        metric_add_label(&transition_labels, "to",
                         get_vrrp_state_name(i / VRRP_REASON_COUNT % VRRP_STATE_COUNT));
        metric_write_integer_with_label(metric, &transition_labels, "reason",
                                        get_transition_reason_name(i % VRRP_REASON_COUNT),
                                        counts[i]);
    }
}

/*
 * Returns the last planned handover of the virtual router from this node, or NULL. The routers of a
 * sync group are handed over together, so the handover is stored only in the router `group_leader`.
 */
FIELD_DEFINE_STRUCT_GETTER(get_last_handover, world_router,
                           object->group_leader->handover.phase == HANDOVER_NONE
                               ? NULL
                               : &object->group_leader->handover)

static const void *get_handover_target_node(const struct field_context *ctx)
{
    const struct handover *handover = get_last_handover(ctx);

    return handover && handover->successor_node >= 0 &&
                   (size_t)handover->successor_node < ctx->world->node_count
               ? ctx->world->nodes[handover->successor_node]
               : NULL;
}

void fields_router_write_mac_address(const uint8_t mac[NET_MAC_BYTES], FILE *out)
{
    fprintf(out, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
}

void fields_router_write_virtual_mac(const struct field_context *ctx, FILE *out)
{
    const struct world_router *router = ctx->object;
    uint8_t mac[NET_MAC_BYTES];

    net_message_get_virtual_mac(router->settings.params.family, router->settings.params.vrid, mac);
    fields_router_write_mac_address(mac, out);
}

/* True if the virtual router uses a virtual MAC address and its device exists. */
FIELD_DEFINE_NUMBER_GETTER(has_virtual_mac_device, world_router,
                           object->settings.params.virtual_mac && object->has_address_status &&
                               object->address_status.device_ifindex != 0)

static void add_labels_with_device(const struct field_context *ctx, struct metric_labels *labels)
{
    const struct world_router *router = ctx->object;

    fields_router_add_metric_labels(ctx, labels);
    metric_add_label(labels, "device", router->address_status.device);
}

static void write_ineligible_reason(const struct field_context *ctx, FILE *out)
{
    char text[128];

    fputs(world_router_ineligible_reason(ctx->object, text), out);
}

#define ROUTER_FIELD(kind, member) FIELD_FROM_MEMBER(kind, world_router, member)
/* Field condition: regha-vrrp has reported the virtual router's status. */
#define IF_VRRP_STATUS_KNOWN   FIELD_IF_MEMBER_NONZERO(world_router, has_vrrp_status)
#define IF_HAS_TRANSITION_HOOK FIELD_IF_MEMBER_NONZERO(world_router, hook_status.name)

static const struct field router_fields[] = {
    {"name", "NAME", ROUTER_FIELD(STRING, settings.params.name),
     .help = "Name of the virtual router."},
    {"vrid", "VRID", ROUTER_FIELD(NUMBER, settings.params.vrid),
     .help = "VRID, the number of the virtual router."},
    {"family", "FAMILY",
     FIELD_FROM_ENUM_MEMBER(world_router, settings.params.family, fields_router_get_ip_family_name),
     .help = "ipv4 or ipv6; a dual-stack virtual router is shown twice."},
    {"state", "STATE",
     FIELD_FROM_STATE_MEMBER(world_router, status.state, get_vrrp_state_name, VRRP_STATE_COUNT),
     .valid_if = IF_VRRP_STATUS_KNOWN, FIELD_GAUGE_METRIC("regha_vrrp_state", "state"),
     .help = "State of the virtual router on this node."},
    {"state_seconds", "FOR", ROUTER_FIELD(ELAPSED, status.state_changed_ns),
     .valid_if = IF_VRRP_STATUS_KNOWN, .help = "Time since the state last changed."},
    {"priority", "PRIORITY", ROUTER_FIELD(NUMBER, status.priority),
     .valid_if = IF_VRRP_STATUS_KNOWN, FIELD_GAUGE_METRIC("regha_vrrp_priority"),
     .help = "Priority that the virtual router advertises."},
    {"active", "ACTIVE NODE", ROUTER_FIELD(ADDRESS, status.active_address),
     .valid_if = IF_VRRP_STATUS_KNOWN, .help = "Address of the Active node, as this node sees it."},
    {"left_active_seconds", "LAST ACTIVE", ROUTER_FIELD(OPTIONAL_ELAPSED, left_active_at),
     FIELD_GAUGE_METRIC("regha_vrrp_left_active_seconds"),
     .help = "Time since this node stopped being Active; absent if the node is Active now or never "
             "was."},
    {"interface", "INTERFACE", ROUTER_FIELD(STRING, status.interface),
     .valid_if = IF_VRRP_STATUS_KNOWN, .help = "Interface for VRRP advertisements."},
    {"advert_interval_seconds", NULL, ROUTER_FIELD(DURATION, status.advert_interval_ns),
     .valid_if = IF_VRRP_STATUS_KNOWN,
     .help = "Interval between VRRP advertisements, as set by the Active node."},
    {"down_interval_seconds", NULL, ROUTER_FIELD(DURATION, status.active_down_interval_ns),
     .valid_if = IF_VRRP_STATUS_KNOWN,
     .help = "Time without VRRP advertisements after which this node takes over."},
    {"orphaned", NULL, ROUTER_FIELD(FLAG, status.is_reghad_lost), .valid_if = IF_VRRP_STATUS_KNOWN,
     FIELD_GAUGE_METRIC("regha_orphaned"),
     .help = "Whether regha-vrrp was disconnected from reghad for longer than orphan_grace."},
    {"gap", NULL, ROUTER_FIELD(FLAG, status.is_missing_adverts), .valid_if = IF_VRRP_STATUS_KNOWN,
     FIELD_GAUGE_METRIC("regha_vrrp_gap"),
     .help = "Whether this virtual router receives no VRRP advertisements while others in "
             "its group do."},
    {"adverts_sent", NULL, ROUTER_FIELD(NUMBER, counters.adverts_sent),
     .valid_if = IF_VRRP_STATUS_KNOWN, FIELD_COUNTER_METRIC("regha_vrrp_adverts_sent_total"),
     .help = "VRRP advertisements sent."},
    {"adverts_received", NULL, ROUTER_FIELD(NUMBER, counters.adverts_received),
     .valid_if = IF_VRRP_STATUS_KNOWN, FIELD_COUNTER_METRIC("regha_vrrp_adverts_received_total"),
     .help = "VRRP advertisements received and accepted."},
    {"adverts_late", NULL, ROUTER_FIELD(NUMBER, counters.adverts_late),
     .valid_if = IF_VRRP_STATUS_KNOWN, FIELD_COUNTER_METRIC("regha_vrrp_advert_late_total"),
     .help = "VRRP advertisements sent late by more than a tenth of the interval."},
    {ROUTER_FIELD(NUMBER, counters.resignations_sent), .valid_if = IF_VRRP_STATUS_KNOWN,
     FIELD_COUNTER_METRIC("regha_vrrp_resignations_sent_total"),
     .help = "VRRP advertisements with priority 0 sent."},
    {ROUTER_FIELD(NUMBER, counters.resignations_received), .valid_if = IF_VRRP_STATUS_KNOWN,
     FIELD_COUNTER_METRIC("regha_vrrp_resignations_received_total"),
     .help = "VRRP advertisements with priority 0 received."},
    {"packets_discarded", NULL,
     FIELD_FROM_COUNTER_ARRAY(COUNTER_SUM, world_router, counters.discarded,
                              get_advert_drop_reason_name, VRRP_ACCEPTED + 1,
                              VRRP_DROP_REASON_COUNT),
     .valid_if = IF_VRRP_STATUS_KNOWN,
     FIELD_COUNTER_METRIC("regha_vrrp_packets_discarded_total", "interface, reason",
                          .add_labels = add_labels_with_interface,
                          .write_global_samples = write_unmatched_packet_samples),
     .help = "Discarded VRRP packets, by reason; packets for other VRIDs are sampled 1 in 16."},
    {"send_errors", NULL, ROUTER_FIELD(NUMBER, counters.send_errors),
     .valid_if = IF_VRRP_STATUS_KNOWN, FIELD_COUNTER_METRIC("regha_vrrp_send_errors_total"),
     .help = "VRRP advertisements that could not be sent."},
    {.valid_if = IF_VRRP_STATUS_KNOWN,
     FIELD_COUNTER_METRIC("regha_vrrp_transitions_total", "from, to, reason",
                          .write_samples = write_state_transition_samples),
     .help = "State changes of the virtual router; the metric is absent until the first change."},
    {FIELD_FROM_HISTOGRAM_MEMBER(world_router, failover_durations, 99),
     .valid_if = IF_VRRP_STATUS_KNOWN, FIELD_HISTOGRAM_METRIC("regha_failover_duration_seconds"),
     .help = "Time from the previous Active node's last advertisement until this node was "
             "serving."},
    {"group", "GROUP", ROUTER_FIELD(OPTIONAL_STRING, settings.params.group),
     FIELD_GAUGE_METRIC("regha_vrrp_group_info", "group"),
     .help = "Group of virtual routers that move together."},
    {"addresses", "ADDRESSES", FIELD_FROM_TEXT_WRITER(LIST, write_virtual_addresses),
     .help = "Virtual addresses."},
    {"eligible", "ELIGIBLE", ROUTER_FIELD(FLAG, is_eligible),
     FIELD_GAUGE_METRIC("regha_vrrp_eligible", .export_if = IF_VRRP_STATUS_KNOWN),
     .help = "Whether this node is eligible to become Active."},
    {"why_not", "WHY NOT", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_ineligible_reason),
     .help = "Why this node is not eligible to become Active."},
    {"handover", NULL, FIELD_FROM_ENUM_MEMBER(handover, phase, get_handover_phase_name),
     .get_containing_struct = get_last_handover,
     .help = "Phase of the last handover to another node."},
    {"handover_to", NULL, FIELD_FROM_MEMBER(OPTIONAL_STRING, world_node, settings.name),
     .get_containing_struct = get_handover_target_node,
     .help = "Node that the virtual router is handed over to."},
    {"handover_phase_seconds", NULL, FIELD_FROM_MEMBER(ELAPSED, handover, phase_started_at),
     .get_containing_struct = get_last_handover,
     .help = "Time since the current handover phase began."},
    {"handover_failed", NULL, FIELD_FROM_MEMBER(OPTIONAL_STRING, handover, failure_reason),
     .get_containing_struct = get_last_handover, .help = "Why the handover failed."},
    {"hook_state", NULL,
     FIELD_FROM_ENUM_MEMBER(world_router, hook_status.state, get_hook_state_name),
     .valid_if = IF_HAS_TRANSITION_HOOK,
     .help = "State that was last passed to the on_transition hooks."},
    {"hook_running", NULL, ROUTER_FIELD(FLAG, hook_status.is_running),
     .valid_if = IF_HAS_TRANSITION_HOOK, .help = "Whether an on_transition hook is running."},
    {ROUTER_FIELD(NUMBER, hook_status.run_count),
     FIELD_COUNTER_METRIC("regha_hook_runs_total", .export_if = IF_VRRP_STATUS_KNOWN),
     .help = "The on_transition hooks that were started."},
    {"hook_failures", NULL, ROUTER_FIELD(NUMBER, hook_status.failure_count),
     .valid_if = IF_HAS_TRANSITION_HOOK,
     FIELD_COUNTER_METRIC("regha_hook_failures_total", .export_if = IF_VRRP_STATUS_KNOWN),
     .help = "The on_transition hooks that failed, hung or could not be started."},
    {"hook_error", NULL, ROUTER_FIELD(OPTIONAL_STRING, hook_status.last_error),
     .valid_if = IF_HAS_TRANSITION_HOOK,
     .help = "Error of the last on_transition hook that failed."},
    {"virtual_mac", NULL, FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, fields_router_write_virtual_mac),
     .valid_if = FIELDS_ROUTER_IF_HAS_VIRTUAL_MAC,
     FIELD_GAUGE_METRIC("regha_vrrp_virtual_mac_info", "device, mac",
                        .export_if = FIELD_IF_GETTER_NONZERO(has_virtual_mac_device),
                        .add_labels = add_labels_with_device),
     .help = "Virtual MAC address that moves with the VIPs, if one is configured."},
    {"device", NULL, ROUTER_FIELD(OPTIONAL_STRING, address_status.device),
     .valid_if = FIELDS_ROUTER_IF_KERNEL_STATUS_KNOWN,
     .help = "Network device that the VIPs are on."},
    {.help = NULL},
};

const struct field_table router_field_table = {
    .title = "Virtual routers",
    .show_command = "show routers",
    .empty_message = "no virtual routers",
    .fields = router_fields,
    .for_each_object = fields_router_visit_all_routers,
    .add_labels = fields_router_add_metric_labels,
    .label_names = FIELDS_ROUTER_METRIC_LABEL_NAMES,
};
