/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/console/fields/router.h"

/* Visits the addresses that regha-net reported, or the configured ones until its first report. */
static void visit_addresses(struct field_walk *walk)
{
    for (size_t i = 0; i < walk->ctx.world->router_count; i++) {
        const struct world_router *router = walk->ctx.world->routers[i];
        const size_t count = router->is_kernel_status_known ? router->kernel_status.address_count
                                                            : router->settings.params.address_count;

        for (size_t index = 0; index < count; index++)
            field_visit(walk, router, index);
    }
}

static const struct address *address_of(const struct field_context *ctx)
{
    const struct world_router *router = ctx->object;

    return router->is_kernel_status_known ? &router->kernel_status.addresses[ctx->index]
                                          : &router->settings.params.addresses[ctx->index];
}

static void write_address(const struct field_context *ctx, FILE *out)
{
    char address[ADDRESS_TEXT_BYTES];

    fputs(address_format(address_of(ctx), address), out);
}

static void label_address(const struct field_context *ctx, struct metric_labels *labels)
{
    char address[ADDRESS_TEXT_BYTES];

    fields_router_label(ctx, labels);
    metric_add_label(labels, "vip", address_format(address_of(ctx), address));
}

/* Like label_address(), without the prefix length. */
static void label_address_without_prefix(const struct field_context *ctx,
                                         struct metric_labels *labels)
{
    char address[ADDRESS_TEXT_BYTES];

    fields_router_label(ctx, labels);
    metric_add_label(labels, "vip", address_format_host(address_of(ctx), address));
}

/*
 * Condition for metrics that apply to a whole virtual router: they are exported only with its first
 * address.
 */
FIELD_DEFINE_NUMBER(is_first_address, world_router,
                    ctx->index == 0 && object->is_kernel_status_known)
FIELD_DEFINE_NUMBER(is_present, world_router, object->kernel_status.present[ctx->index])

/*
 * Returns the record of another host that also uses this virtual address, or NULL if none was seen.
 */
FIELD_DEFINE_CONTAINER(conflict_of, world_router,
                       object->is_kernel_status_known
                           ? world_find_conflicting_host(object, address_of(ctx))
                           : NULL)

static int64_t conflict_count(const struct field_context *ctx)
{
    const struct vrrp_address_conflict *conflict = conflict_of(ctx);

    return conflict ? (int64_t)conflict->count : 0;
}

static void write_conflict_mac(const struct field_context *ctx, FILE *out)
{
    static const uint8_t unknown_mac[KERNEL_MAC_BYTES];
    const struct vrrp_address_conflict *conflict = conflict_of(ctx);

    if (conflict && memcmp(conflict->mac, unknown_mac, sizeof(unknown_mac)) == 0)
        fputs("unknown", out);
    else if (conflict)
        fields_router_write_mac_bytes(conflict->mac, out);
}

static const char *error_name(int error)
{
    return error ? strerror(error) : "";
}

#define VALUE(kind, member) FIELD_VALUE(kind, world_router, member)
#define IF_KERNEL_REPORTED  FIELDS_ROUTER_IF_KERNEL_REPORTED

static const struct field address_fields[] = {
    {"address", "ADDRESS", FIELD_WRITE(NAME, write_address), .help = "The virtual address."},
    {"router", "ROUTER", VALUE(NAME, settings.params.name),
     .help = "Name of the virtual router that the address belongs to."},
    {"interface", "INTERFACE", VALUE(NAME, kernel_status.interface), .known = IF_KERNEL_REPORTED,
     .help = "Interface of the virtual router."},
    {"present", "PRESENT", FIELD_GET(FLAG, is_present), .known = IF_KERNEL_REPORTED,
     FIELD_GAUGE("regha_vip_present", "vip", .label = label_address),
     .help = "Whether the kernel has the virtual address, whatever program added it."},
    {"wanted", "WANTED", VALUE(FLAG, kernel_status.should_own), .known = IF_KERNEL_REPORTED,
     .help = "Whether this node is to hold the address."},
    {"settled", "SETTLED", VALUE(FLAG, kernel_status.settled), .known = IF_KERNEL_REPORTED,
     FIELD_GAUGE("regha_vip_settled", .known = FIELD_IF(is_first_address)),
     .help = "Whether the kernel's addresses are those that this node is to hold."},
    {"settled_seconds", "FOR", VALUE(SINCE, kernel_status.changed_ns), .known = IF_KERNEL_REPORTED,
     .help = "Time since the kernel's addresses last settled."},
    {"announcements", "ANNOUNCED", VALUE(NUMBER, kernel_status.announcements),
     .known = IF_KERNEL_REPORTED,
     FIELD_COUNTER("regha_announcements_sent_total", .known = FIELD_IF(is_first_address)),
     .help = "Gratuitous ARPs and neighbour advertisements sent."},
    {"restored", "RESTORED", VALUE(NUMBER, kernel_status.restored_count),
     .known = IF_KERNEL_REPORTED,
     FIELD_COUNTER("regha_address_restored_total", .known = FIELD_IF(is_first_address)),
     .help = "Virtual addresses added again after another program had removed them."},
    {"strays_removed", NULL, VALUE(NUMBER, kernel_status.removed_strays),
     .known = IF_KERNEL_REPORTED,
     FIELD_COUNTER("regha_address_strays_removed_total", .known = FIELD_IF(is_first_address)),
     .help = "Virtual addresses removed that an earlier run had left behind."},
    {"conflicts", "CONFLICTS", FIELD_GET(NUMBER, conflict_count), .known = IF_KERNEL_REPORTED,
     FIELD_COUNTER("regha_address_conflicts_total", "vip", .label = label_address_without_prefix),
     .help = "Times that another host was seen to have the virtual address."},
    {"conflict_mac", "CLAIMED BY", FIELD_WRITE(TEXT, write_conflict_mac),
     .help = "MAC address of the other host that has the address."},
    {"conflict_source", NULL, FIELD_VALUE(ADDRESS, vrrp_address_conflict, source),
     .container = conflict_of,
     .help = "Source of that host's neighbour advertisement; absent with ARP."},
    {"conflict_seconds", NULL, FIELD_VALUE(SINCE, vrrp_address_conflict, at_ns),
     .container = conflict_of, .help = "Time since that host was last seen with the address."},
    {"virtual_mac", "VIRTUAL MAC", FIELD_WRITE(NAME, fields_router_write_mac),
     .known = FIELDS_ROUTER_IF_VIRTUAL_MAC,
     .help = "Virtual MAC address that moves with the address, if it has one."},
    {"device", "DEVICE", VALUE(TEXT, kernel_status.device), .known = IF_KERNEL_REPORTED,
     .help = "Device that the address is on."},
    {"error", "ERROR", FIELD_ENUM(world_router, kernel_status.error, error_name),
     .known = IF_KERNEL_REPORTED, .help = "Error of the last change that the kernel refused."},
    {.help = NULL},
};

const struct field_table fields_address = {
    .title = "Virtual addresses in the kernel",
    .command = "show vips",
    .empty_message = "no virtual addresses",
    .fields = address_fields,
    .each = visit_addresses,
    .label = fields_router_label,
    .labels = FIELDS_ROUTER_LABELS,
};

FIELD_DEFINE_NUMBER(is_guard_enabled, world_router,
                    object->settings.params.guard_ns > 0 && object->is_kernel_status_known)
FIELD_DEFINE_NUMBER(has_addresses, world_router,
                    object->is_kernel_status_known && object->kernel_status.should_own)
FIELD_DEFINE_NUMBER(is_guarded, world_router,
                    object->is_kernel_status_known && object->kernel_status.guarded)

static void write_unguarded_reason(const struct field_context *ctx, FILE *out)
{
    const struct world_router *router = ctx->object;

    if (router->settings.params.guard_ns == 0)
        fputs("guard.enabled is false", out);
    else if (!router->is_kernel_status_known)
        fputs("regha-net has not reported", out);
    else if (!router->kernel_status.guarded)
        fputs("journalctl -u regha-net -u regha-vrrp has the reason", out);
}

static const struct field guard_fields[] = {
    {"router", "ROUTER", VALUE(NAME, settings.params.name), .help = "Name of the virtual router."},
    {"interface", "INTERFACE", VALUE(NAME, settings.params.interface),
     .help = "Configured interface of the virtual router."},
    {"held", "HELD", FIELD_GET(FLAG, has_addresses),
     .help = "Whether this node holds its addresses."},
    {"guarded", "GUARDED", FIELD_GET(FLAG, is_guarded),
     FIELD_GAUGE("regha_guard_active", .known = FIELD_IF(is_guard_enabled)),
     .help = "Whether the kernel drops traffic from the addresses when adverts stop."},
    {"timeout_seconds", "TIMEOUT", VALUE(DURATION, settings.params.guard_ns),
     .known = FIELD_IF_SET(world_router, settings.params.guard_ns),
     .help = "Time after the last advert until the kernel drops this traffic."},
    {"advert_interval_seconds", "ADVERTS EACH", VALUE(DURATION, settings.params.advert_interval_ns),
     .help = "Configured time from one advert to the next."},
    {"rebuilt", "REBUILT", VALUE(NUMBER, kernel_status.guard_rebuild_count),
     FIELD_COUNTER("regha_guard_rebuilt_total", .known = IF_KERNEL_REPORTED),
     .help = "Times that the guard's rules were removed by another program and added again."},
    {"why_not", "WHY NOT", FIELD_WRITE(TEXT, write_unguarded_reason),
     .help = "Why the addresses are not guarded."},
    {.help = NULL},
};

const struct field_table fields_guard = {
    .title = "Guard",
    .command = "show guard",
    .empty_message = "no virtual routers",
    .fields = guard_fields,
    .each = fields_router_visit_all,
    .label = fields_router_label,
    .labels = FIELDS_ROUTER_LABELS,
};
