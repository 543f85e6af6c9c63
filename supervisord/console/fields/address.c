/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/console/fields/router.h"

/* Visits the addresses that regha-net reported, or the configured ones until its first report. */
static void visit_addresses(struct field_iterator *iterator)
{
    for (size_t i = 0; i < iterator->ctx.world->router_count; i++) {
        const struct world_router *router = iterator->ctx.world->routers[i];
        const size_t count = router->has_address_status ? router->address_status.address_count
                                                        : router->settings.params.address_count;

        for (size_t index = 0; index < count; index++)
            field_visit_object(iterator, router, index);
    }
}

static const struct address *get_current_address(const struct field_context *ctx)
{
    const struct world_router *router = ctx->object;

    return router->has_address_status ? &router->address_status.addresses[ctx->index]
                                      : &router->settings.params.addresses[ctx->index];
}

static void write_address(const struct field_context *ctx, FILE *out)
{
    char address[ADDRESS_TEXT_BYTES];

    fputs(address_format(get_current_address(ctx), address), out);
}

static void add_address_labels(const struct field_context *ctx, struct metric_labels *labels)
{
    char address[ADDRESS_TEXT_BYTES];

    fields_router_add_metric_labels(ctx, labels);
    metric_add_label(labels, "vip", address_format(get_current_address(ctx), address));
}

/* Like add_address_labels(), without the prefix length. */
static void add_address_labels_without_prefix(const struct field_context *ctx,
                                              struct metric_labels *labels)
{
    char address[ADDRESS_TEXT_BYTES];

    fields_router_add_metric_labels(ctx, labels);
    metric_add_label(labels, "vip", address_format_host(get_current_address(ctx), address));
}

/*
 * True if the current address is the first one of its virtual router. The table has one row per
 * address, so per-router metrics use this condition to be exported only once.
 */
FIELD_DEFINE_NUMBER_GETTER(is_first_address_of_router, world_router,
                           ctx->index == 0 && object->has_address_status)
FIELD_DEFINE_NUMBER_GETTER(is_address_in_kernel, world_router,
                           object->address_status.is_address_present[ctx->index])

/*
 * Returns the record of another host that also uses this virtual address, or NULL if none was seen.
 */
FIELD_DEFINE_STRUCT_GETTER(get_address_conflict, world_router,
                           object->has_address_status
                               ? world_find_conflicting_host(object, get_current_address(ctx))
                               : NULL)

static int64_t get_address_conflict_count(const struct field_context *ctx)
{
    const struct vrrp_address_conflict *conflict = get_address_conflict(ctx);

    return conflict ? (int64_t)conflict->count : 0;
}

static void write_conflicting_host_mac(const struct field_context *ctx, FILE *out)
{
    static const uint8_t unknown_mac[NET_MAC_BYTES];
    const struct vrrp_address_conflict *conflict = get_address_conflict(ctx);

    if (conflict && memcmp(conflict->mac, unknown_mac, sizeof(unknown_mac)) == 0)
        fputs("unknown", out);
    else if (conflict)
        fields_router_write_mac_address(conflict->mac, out);
}

static const char *get_errno_text(int error)
{
    return error ? strerror(error) : "";
}

#define ROUTER_FIELD(kind, member) FIELD_FROM_MEMBER(kind, world_router, member)
#define IF_KERNEL_STATUS_KNOWN     FIELDS_ROUTER_IF_KERNEL_STATUS_KNOWN

static const struct field address_fields[] = {
    {"address", "ADDRESS", FIELD_FROM_TEXT_WRITER(STRING, write_address),
     .help = "The virtual address."},
    {"router", "ROUTER", ROUTER_FIELD(STRING, settings.params.name),
     .help = "Name of the virtual router that the address belongs to."},
    {"interface", "INTERFACE", ROUTER_FIELD(STRING, address_status.interface),
     .valid_if = IF_KERNEL_STATUS_KNOWN, .help = "Interface of the virtual router."},
    {"present", "PRESENT", FIELD_FROM_GETTER(FLAG, is_address_in_kernel),
     .valid_if = IF_KERNEL_STATUS_KNOWN,
     FIELD_GAUGE_METRIC("regha_vip_present", "vip", .add_labels = add_address_labels),
     .help = "Whether the kernel has the virtual address, regardless of which program added it."},
    {"wanted", "WANTED", ROUTER_FIELD(FLAG, address_status.should_own_addresses),
     .valid_if = IF_KERNEL_STATUS_KNOWN, .help = "Whether this node should have the VIP."},
    {"settled", "SETTLED", ROUTER_FIELD(FLAG, address_status.is_converged),
     .valid_if = IF_KERNEL_STATUS_KNOWN,
     FIELD_GAUGE_METRIC("regha_vip_settled",
                        .export_if = FIELD_IF_GETTER_NONZERO(is_first_address_of_router)),
     .help = "Whether the kernel has exactly the VIPs that this node should have."},
    {"settled_seconds", "FOR", ROUTER_FIELD(ELAPSED, address_status.converged_at_ns),
     .valid_if = IF_KERNEL_STATUS_KNOWN,
     .help =
         "Time since the VIPs in the kernel started to match those that this node should have."},
    {"announcements", "ANNOUNCED", ROUTER_FIELD(NUMBER, address_status.announcement_count),
     .valid_if = IF_KERNEL_STATUS_KNOWN,
     FIELD_COUNTER_METRIC("regha_announcements_sent_total",
                          .export_if = FIELD_IF_GETTER_NONZERO(is_first_address_of_router)),
     .help = "Gratuitous ARPs and neighbour advertisements sent."},
    {"restored", "RESTORED", ROUTER_FIELD(NUMBER, address_status.readded_address_count),
     .valid_if = IF_KERNEL_STATUS_KNOWN,
     FIELD_COUNTER_METRIC("regha_address_restored_total",
                          .export_if = FIELD_IF_GETTER_NONZERO(is_first_address_of_router)),
     .help = "Virtual addresses added again after another program had removed them."},
    {"strays_removed", NULL, ROUTER_FIELD(NUMBER, address_status.removed_stale_address_count),
     .valid_if = IF_KERNEL_STATUS_KNOWN,
     FIELD_COUNTER_METRIC("regha_address_strays_removed_total",
                          .export_if = FIELD_IF_GETTER_NONZERO(is_first_address_of_router)),
     .help = "Virtual addresses that were removed because an earlier regha process had left them "
             "behind."},
    {"conflicts", "CONFLICTS", FIELD_FROM_GETTER(NUMBER, get_address_conflict_count),
     .valid_if = IF_KERNEL_STATUS_KNOWN,
     FIELD_COUNTER_METRIC("regha_address_conflicts_total", "vip",
                          .add_labels = add_address_labels_without_prefix),
     .help = "Times that another host was detected using the VIP."},
    {"conflict_mac", "CLAIMED BY",
     FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_conflicting_host_mac),
     .help = "MAC address of another host that uses the VIP."},
    {"conflict_source", NULL, FIELD_FROM_MEMBER(ADDRESS, vrrp_address_conflict, source),
     .get_containing_struct = get_address_conflict,
     .help = "Source address of the conflicting host's neighbour advertisement; absent for IPv4."},
    {"conflict_seconds", NULL, FIELD_FROM_MEMBER(ELAPSED, vrrp_address_conflict, detected_ns),
     .get_containing_struct = get_address_conflict,
     .help = "Time since the conflicting host was last seen using the VIP."},
    {"virtual_mac", "VIRTUAL MAC", FIELD_FROM_TEXT_WRITER(STRING, fields_router_write_virtual_mac),
     .valid_if = FIELDS_ROUTER_IF_HAS_VIRTUAL_MAC,
     .help = "Virtual MAC address that moves with the VIP, if one is configured."},
    {"device", "DEVICE", ROUTER_FIELD(OPTIONAL_STRING, address_status.device),
     .valid_if = IF_KERNEL_STATUS_KNOWN, .help = "Network device that the VIP is on."},
    {"error", "ERROR", FIELD_FROM_ENUM_MEMBER(world_router, address_status.error, get_errno_text),
     .valid_if = IF_KERNEL_STATUS_KNOWN,
     .help = "Error of the last VIP change that the kernel refused."},
    {.help = NULL},
};

const struct field_table address_field_table = {
    .title = "VIPs on this node",
    .show_command = "show vips",
    .empty_message = "no VIPs are configured",
    .fields = address_fields,
    .for_each_object = visit_addresses,
    .add_labels = fields_router_add_metric_labels,
    .label_names = FIELDS_ROUTER_METRIC_LABEL_NAMES,
};

FIELD_DEFINE_NUMBER_GETTER(is_self_fencing_enabled, world_router,
                           object->settings.params.fencing_timeout_ns > 0 &&
                               object->has_address_status)
FIELD_DEFINE_NUMBER_GETTER(should_own_addresses, world_router,
                           object->has_address_status &&
                               object->address_status.should_own_addresses)
FIELD_DEFINE_NUMBER_GETTER(is_self_fencing_active, world_router,
                           object->has_address_status && object->address_status.has_self_fencing)

static void write_fencing_inactive_reason(const struct field_context *ctx, FILE *out)
{
    const struct world_router *router = ctx->object;

    if (router->settings.params.fencing_timeout_ns == 0)
        fputs("guard.enabled is false", out);
    else if (!router->has_address_status)
        fputs("regha-net has not reported its status", out);
    else if (!router->address_status.has_self_fencing)
        fputs("see journalctl -u regha-net -u regha-vrrp", out);
}

static const struct field self_fencing_fields[] = {
    {"router", "ROUTER", ROUTER_FIELD(STRING, settings.params.name),
     .help = "Name of the virtual router."},
    {"interface", "INTERFACE", ROUTER_FIELD(STRING, settings.params.interface),
     .help = "Configured interface of the virtual router."},
    {"held", "HAS VIP", FIELD_FROM_GETTER(FLAG, should_own_addresses),
     .help = "Whether this node has the virtual router's VIPs."},
    {"guarded", "GUARDED", FIELD_FROM_GETTER(FLAG, is_self_fencing_active),
     FIELD_GAUGE_METRIC("regha_guard_active",
                        .export_if = FIELD_IF_GETTER_NONZERO(is_self_fencing_enabled)),
     .help = "Whether self-fencing is armed: the kernel drops the VIPs' traffic if VRRP "
             "advertisements stop."},
    {"timeout_seconds", "TIMEOUT", ROUTER_FIELD(DURATION, settings.params.fencing_timeout_ns),
     .valid_if = FIELD_IF_MEMBER_NONZERO(world_router, settings.params.fencing_timeout_ns),
     .help = "Time from the last advertisement until the kernel drops the VIPs' traffic."},
    {"advert_interval_seconds", "ADVERT INTERVAL",
     ROUTER_FIELD(DURATION, settings.params.advert_interval_ns),
     .help = "Configured interval between VRRP advertisements."},
    {"rebuilt", "REBUILT", ROUTER_FIELD(NUMBER, address_status.fencing_rebuild_count),
     FIELD_COUNTER_METRIC("regha_guard_rebuilt_total", .export_if = IF_KERNEL_STATUS_KNOWN),
     .help = "Times that the self-fencing rules were restored after another program "
             "removed them."},
    {"why_not", "WHY NOT", FIELD_FROM_TEXT_WRITER(OPTIONAL_STRING, write_fencing_inactive_reason),
     .help = "Why self-fencing is not armed."},
    {.help = NULL},
};

const struct field_table self_fencing_field_table = {
    .title = "Self-fencing (guard)",
    .show_command = "show guard",
    .empty_message = "no virtual routers",
    .fields = self_fencing_fields,
    .for_each_object = fields_router_visit_all_routers,
    .add_labels = fields_router_add_metric_labels,
    .label_names = FIELDS_ROUTER_METRIC_LABEL_NAMES,
};
