/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "supervisord/console/fields_router.h"

/* As regha-net has them; before it has reported, as they are configured. */
static void each_address(struct field_walk *walk)
{
    for (size_t i = 0; i < walk->of.world->router_count; i++) {
        const struct world_router *router = walk->of.world->routers[i];
        const size_t count = router->kernel_known ? router->kernel.address_count
                                                  : router->settings.params.address_count;

        for (size_t at = 0; at < count; at++)
            field_visit(walk, router, at);
    }
}

static const struct address *address_of(const struct field_of *of)
{
    const struct world_router *router = of->object;

    return router->kernel_known ? &router->kernel.addresses[of->at]
                                : &router->settings.params.addresses[of->at];
}

static void write_address(const struct field_of *of, FILE *out)
{
    char address[ADDRESS_TEXT_BYTES];

    fputs(address_format(address_of(of), address), out);
}

static void label_address(const struct field_of *of, struct metric_labels *labels)
{
    char address[ADDRESS_TEXT_BYTES];

    fields_router_label(of, labels);
    metric_label(labels, "vip", address_format(address_of(of), address));
}

/* Without its prefix. */
static void label_host(const struct field_of *of, struct metric_labels *labels)
{
    char address[ADDRESS_TEXT_BYTES];

    fields_router_label(of, labels);
    metric_label(labels, "vip", address_format_host(address_of(of), address));
}

/* Some values are the same for all addresses of a virtual router; their metric has one series. */
FIELD_NUMBER(is_first, world_router, of->at == 0 && it->kernel_known)
FIELD_NUMBER(is_present, world_router, it->kernel.present[of->at])

/* Another host that has the address, too; NULL: none was met. */
FIELD_PART(rival_of, world_router, it->kernel_known ? world_rival(it, address_of(of)) : NULL)

static int64_t conflicts(const struct field_of *of)
{
    const struct vrrp_address_conflict *rival = rival_of(of);

    return rival ? (int64_t)rival->count : 0;
}

static void write_rival_mac(const struct field_of *of, FILE *out)
{
    static const uint8_t unknown[KERNEL_MAC_BYTES];
    const struct vrrp_address_conflict *rival = rival_of(of);

    if (rival && memcmp(rival->mac, unknown, sizeof(unknown)) == 0)
        fputs("unknown", out);
    else if (rival)
        fields_router_write_bytes(rival->mac, out);
}

static const char *error_name(int error)
{
    return error ? strerror(error) : "";
}

#define IS(kind, member) FIELD_IS(kind, world_router, member)
#define IN_KERNEL        FIELDS_ROUTER_IN_KERNEL

static const struct field address_fields[] = {
    {"address", "ADDRESS", FIELD_WRITE(NAME, write_address), .help = "The virtual address."},
    {"router", "ROUTER", IS(NAME, settings.params.name),
     .help = "Name of the virtual router that the address belongs to."},
    {"interface", "INTERFACE", IS(NAME, kernel.interface), .known = IN_KERNEL,
     .help = "Interface of the virtual router."},
    {"present", "PRESENT", FIELD_GET(FLAG, is_present), .known = IN_KERNEL,
     FIELD_GAUGE("regha_vip_present", "vip", .label = label_address),
     .help = "Whether the kernel has the virtual address, whatever program added it."},
    {"wanted", "WANTED", IS(FLAG, kernel.hold), .known = IN_KERNEL,
     .help = "Whether this node is to hold the address."},
    {"settled", "SETTLED", IS(FLAG, kernel.settled), .known = IN_KERNEL,
     FIELD_GAUGE("regha_vip_settled", .known = FIELD_IF(is_first)),
     .help = "Whether the kernel's addresses are those that this node is to hold."},
    {"settled_seconds", "FOR", IS(SINCE, kernel.changed_ns), .known = IN_KERNEL,
     .help = "Time since the kernel's addresses last settled."},
    {"announcements", "ANNOUNCED", IS(NUMBER, kernel.announcements), .known = IN_KERNEL,
     FIELD_COUNTER("regha_announcements_sent_total", .known = FIELD_IF(is_first)),
     .help = "Gratuitous ARPs and neighbour advertisements sent."},
    {"restored", "RESTORED", IS(NUMBER, kernel.restored), .known = IN_KERNEL,
     FIELD_COUNTER("regha_address_restored_total", .known = FIELD_IF(is_first)),
     .help = "Virtual addresses added again after another program had removed them."},
    {"strays_removed", NULL, IS(NUMBER, kernel.removed_strays), .known = IN_KERNEL,
     FIELD_COUNTER("regha_address_strays_removed_total", .known = FIELD_IF(is_first)),
     .help = "Virtual addresses removed that an earlier run had left behind."},
    {"conflicts", "CONFLICTS", FIELD_GET(NUMBER, conflicts), .known = IN_KERNEL,
     FIELD_COUNTER("regha_address_conflicts_total", "vip", .label = label_host),
     .help = "Times that another host was seen to have the virtual address."},
    {"conflict_mac", "CLAIMED BY", FIELD_WRITE(TEXT, write_rival_mac),
     .help = "MAC address of the other host that has the address."},
    {"conflict_source", NULL, FIELD_IS(ADDRESS, vrrp_address_conflict, source), .part = rival_of,
     .help = "Source of that host's neighbour advertisement; absent with ARP."},
    {"conflict_seconds", NULL, FIELD_IS(SINCE, vrrp_address_conflict, at_ns), .part = rival_of,
     .help = "Time since that host was last seen with the address."},
    {"virtual_mac", "VIRTUAL MAC", FIELD_WRITE(NAME, fields_router_write_mac),
     .known = FIELDS_ROUTER_WITH_MAC,
     .help = "Virtual MAC address that moves with the address, if it has one."},
    {"device", "DEVICE", IS(TEXT, kernel.device), .known = IN_KERNEL,
     .help = "Device that the address is on."},
    {"error", "ERROR", FIELD_WORD(world_router, kernel.error, error_name), .known = IN_KERNEL,
     .help = "Error of the last change that the kernel refused."},
    {.help = NULL},
};

const struct field_table fields_address = {
    .title = "Virtual addresses in the kernel",
    .command = "show vips",
    .empty = "no virtual addresses",
    .fields = address_fields,
    .each = each_address,
    .label = fields_router_label,
    .labels = FIELDS_ROUTER_LABELS,
};

FIELD_NUMBER(is_to_be_guarded, world_router, it->settings.params.guard_ns > 0 && it->kernel_known)
FIELD_NUMBER(is_held, world_router, it->kernel_known && it->kernel.hold)
FIELD_NUMBER(is_guarded, world_router, it->kernel_known && it->kernel.guarded)

static void write_why_unguarded(const struct field_of *of, FILE *out)
{
    const struct world_router *router = of->object;

    if (router->settings.params.guard_ns == 0)
        fputs("guard.enabled is false", out);
    else if (!router->kernel_known)
        fputs("regha-net has not reported", out);
    else if (!router->kernel.guarded)
        fputs("journalctl -u regha-net -u regha-vrrp has the reason", out);
}

static const struct field guard_fields[] = {
    {"router", "ROUTER", IS(NAME, settings.params.name), .help = "Name of the virtual router."},
    {"interface", "INTERFACE", IS(NAME, settings.params.interface),
     .help = "Configured interface of the virtual router."},
    {"held", "HELD", FIELD_GET(FLAG, is_held), .help = "Whether this node holds its addresses."},
    {"guarded", "GUARDED", FIELD_GET(FLAG, is_guarded),
     FIELD_GAUGE("regha_guard_active", .known = FIELD_IF(is_to_be_guarded)),
     .help = "Whether the kernel drops traffic from the addresses when adverts stop."},
    {"timeout_seconds", "TIMEOUT", IS(SPAN, settings.params.guard_ns),
     .known = FIELD_WHILE(world_router, settings.params.guard_ns),
     .help = "Time after the last advert until the kernel drops this traffic."},
    {"advert_interval_seconds", "ADVERTS EACH", IS(SPAN, settings.params.advert_interval_ns),
     .help = "Configured time from one advert to the next."},
    {"rebuilt", "REBUILT", IS(NUMBER, kernel.guard_rebuilt),
     FIELD_COUNTER("regha_guard_rebuilt_total", .known = IN_KERNEL),
     .help = "Times that the guard's rules were removed by another program and added again."},
    {"why_not", "WHY NOT", FIELD_WRITE(TEXT, write_why_unguarded),
     .help = "Why the addresses are not guarded."},
    {.help = NULL},
};

const struct field_table fields_guard = {
    .title = "Guard",
    .command = "show guard",
    .empty = "no virtual routers",
    .fields = guard_fields,
    .each = fields_router_each,
    .label = fields_router_label,
    .labels = FIELDS_ROUTER_LABELS,
};
