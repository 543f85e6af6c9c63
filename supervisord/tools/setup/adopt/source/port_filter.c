/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/tools/setup/adopt/source/port_filter.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>

#include "base/cleanup.h"
#include "base/file.h"
#include "base/macro.h"
#include "supervisord/tools/setup/adopt/netfilter/walk.h"
#include "supervisord/tools/setup/system/command.h"

#define BUDGET_BYTES    (512 * 1024 * 1024)
#define SLICE_DEPTH_MAX 8
#define OMISSION        "...\n"
#define VIP_LABEL       "lo:regha" /* See vrrp/net/lb/routes.c. */

static const struct family {
    uint8_t number;
    const char *save, *legacy_save, *legacy_tables;
} families[] = {
    {AF_INET, "iptables-nft-save", "iptables-legacy-save", "/proc/net/ip_tables_names"},
    {AF_INET6, "ip6tables-nft-save", "ip6tables-legacy-save", "/proc/net/ip6_tables_names"},
};

struct inspection {
    const struct setup_port_filter_query *query;
    struct setup_port_filter *filter;
    struct ifaddrs *interfaces;
    struct strbuf networks, rules;
    struct setup_walk walk;
    bool is_incomplete; /* An unread rule could refuse any source. */
};

static void note_failure(struct inspection *inspection, const char *reason)
{
    strbuf_format(&inspection->rules, "    Unknown rules: %s\n", reason);
    inspection->is_incomplete = true;
}

/* Returns NULL after a failure, which counts unless the program is absent and not `is_needed`. */
static char *read_listing(struct inspection *inspection, const char *const *arguments,
                          bool is_needed)
{
    char *listing = NULL;
    struct err err;
    const int r = setup_command_capture(arguments, &listing, &err);

    if (r < 0 && (is_needed || r != -ENOENT))
        note_failure(inspection, err.text);
    return listing;
}

/* iptables cannot list a table that also has native rules. nft then lists all of them. */
static char *read_iptables(struct inspection *inspection, const struct family *family)
{
    const char *const arguments[] = {family->save, NULL};
    char *listing = NULL;
    struct err err;
    const int r = setup_command_capture(arguments, &listing, &err);

    if (inspection->walk.nftables[0] != '\0')
        return listing;
    if (r < 0 && r != -ENOENT)
        note_failure(inspection, err.text);
    else if (listing && strstr(listing, "incompatible"))
        note_failure(inspection, "some can only be listed with nft");
    return listing;
}

static char *read_legacy_iptables(struct inspection *inspection, const struct family *family)
{
    const char *const arguments[] = {family->legacy_save, NULL};
    char names[64];

    return file_read_start(family->legacy_tables, names, sizeof(names)) > 0
               ? read_listing(inspection, arguments, true)
               : NULL;
}

/* firewalld needs only the library of nftables, not the program. */
static char *read_nftables(struct inspection *inspection)
{
    const char *const arguments[] = {"nft", "--stateless", "list", "ruleset", NULL};

    return read_listing(inspection, arguments,
                        setup_command_check_unit_state("is-active", "firewalld"));
}

/* The lists of a unit's slices apply to it too. */
static void read_units(struct inspection *inspection, struct strbuf *lists)
{
    char unit[256];
    const char *const arguments[] = {
        "systemctl", "show", "--property=IPAddressAllow,IPAddressDeny,Slice", "--", unit, NULL};

    snprintf(unit, sizeof(unit), "%s", inspection->query->unit ? inspection->query->unit : "");
    for (int i = 0; i < SLICE_DEPTH_MAX && unit[0] != '\0'; i++) {
        CLEANUP(cleanup_free_string) char *properties = read_listing(inspection, arguments, false);
        const char *slice = properties ? strstr(properties, "Slice=") : NULL;

        strbuf_add(lists, properties ? properties : "");
        if (!slice || sscanf(slice, "Slice=%255[^\n]", unit) != 1)
            break;
    }
    if (lists->is_truncated)
        note_failure(inspection, "the unit's lists of addresses are too long");
}

static struct address convert_address(const struct sockaddr *sockaddr, uint8_t family)
{
    struct sockaddr_storage storage = {.ss_family = family};

    memcpy(&storage, sockaddr,
           family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in));
    return address_from_sockaddr(&storage);
}

static bool has_family(const struct ifaddrs *interface, uint8_t family)
{
    return interface->ifa_addr && interface->ifa_netmask &&
           interface->ifa_addr->sa_family == family && (interface->ifa_flags & IFF_UP);
}

static const char *find_bridge(const void *interfaces, const struct address *container)
{
    for (const struct ifaddrs *i = interfaces; i; i = i->ifa_next) {
        if (!has_family(i, container->family))
            continue;
        const struct address mask = convert_address(i->ifa_netmask, container->family);
        struct address network = convert_address(i->ifa_addr, container->family);

        network.prefix_bits = 0;
        for (size_t j = 0; j < address_size_bytes(&mask); j++)
            network.prefix_bits += (uint8_t)__builtin_popcount(mask.bytes[j]);
        if (address_network_contains(&network, container))
            return address_is_same(&network, container) || address_is_loopback(container)
                       ? NULL
                       : i->ifa_name;
    }
    return NULL;
}

static bool is_container_bridge(const char *name)
{
    return string_has_prefix(name, "docker") || string_has_prefix(name, "podman") ||
           string_has_prefix(name, "cni-podman") ||
           (string_has_prefix(name, "br-") && strspn(name + 3, "0123456789abcdef") == 12);
}

/* Whether other machines can connect to the port at this address. */
static bool is_exposed(const struct address *address, const char *interface, const char *host)
{
    static const uint8_t wildcard[ADDRESS_IPV6_BYTES];
    struct address bound;

    if (address_is_loopback(address) || address_is_link_local(address))
        return false;
    if (host && address_parse(host, &bound) == 0 &&
        memcmp(bound.bytes, wildcard, address_size_bytes(&bound)) != 0)
        return address_is_same(&bound, address);
    return !is_container_bridge(interface);
}

/* Setup has added that address, so no client of the old registry uses it. */
static bool is_vip(const struct ifaddrs *interfaces, const struct address *address)
{
    for (const struct ifaddrs *i = interfaces; i; i = i->ifa_next) {
        if (!has_family(i, address->family) || strcmp(i->ifa_name, VIP_LABEL) != 0)
            continue;
        const struct address vip = convert_address(i->ifa_addr, address->family);
        if (address_is_same(&vip, address))
            return true;
    }
    return false;
}

/* A packet for an address of the loopback interface can arrive at any outer one, even if unnumbered. */
static unsigned walk_from_outside(struct inspection *inspection, struct setup_match_packet packet)
{
    unsigned outcomes = 0;

    for (const struct ifaddrs *i = inspection->interfaces; i; i = i->ifa_next) {
        packet.host.interface = i->ifa_name;
        if ((i->ifa_flags & IFF_UP) && !(i->ifa_flags & IFF_LOOPBACK) &&
            !is_container_bridge(i->ifa_name))
            outcomes |= setup_walk_run(&inspection->walk, packet);
    }
    return outcomes;
}

/* Returns the outcomes at all exposed addresses together; 0 if there is none. */
static unsigned walk_source(struct inspection *inspection, struct setup_match_networks *sources,
                            size_t index)
{
    struct setup_match_packet packet = {
        .source = sources->items[index], .sources = sources, .host.port = inspection->query->port};
    unsigned outcomes = 0;

    for (const struct ifaddrs *i = inspection->interfaces; i; i = i->ifa_next) {
        if (!has_family(i, packet.source.family))
            continue;
        packet.host.address = convert_address(i->ifa_addr, packet.source.family);
        packet.host.interface = i->ifa_name;
        if (!is_exposed(&packet.host.address, i->ifa_name, inspection->query->host) ||
            is_vip(inspection->interfaces, &packet.host.address))
            continue;
        outcomes |= i->ifa_flags & IFF_LOOPBACK ? walk_from_outside(inspection, packet)
                                                : setup_walk_run(&inspection->walk, packet);
    }
    return outcomes;
}

static bool is_wholly_admitted(const struct setup_match_networks *sources, const unsigned *outcomes,
                               size_t index)
{
    for (size_t i = 0; i < sources->count; i++)
        if (outcomes[i] != SETUP_WALK_ADMITTED &&
            setup_match_is_subnet(&sources->items[i], &sources->items[index]))
            return false;
    return true;
}

static void list_networks(struct inspection *inspection, const struct setup_match_networks *sources,
                          const unsigned *outcomes)
{
    struct setup_port_filter *filter = inspection->filter;
    char text[ADDRESS_TEXT_BYTES];

    /* A family without a filter is often an oversight, and the old port may not even listen in it. */
    if (is_wholly_admitted(sources, outcomes, 0)) {
        filter->is_in_doubt = true;
        return;
    }
    for (size_t i = 0; i < sources->count; i++) {
        filter->is_restricted |= (outcomes[i] & SETUP_WALK_REFUSED) != 0;
        if (is_wholly_admitted(sources, outcomes, i))
            strbuf_add_item(&inspection->networks, ",", "%s",
                            address_format(&sources->items[i], text));
        else if (outcomes[i] & SETUP_WALK_ADMITTED)
            filter->is_in_doubt = true;
    }
}

static void inspect_family(struct inspection *inspection, const struct family *family)
{
    CLEANUP(cleanup_free_string) char *current = read_iptables(inspection, family);
    CLEANUP(cleanup_free_string) char *legacy = read_legacy_iptables(inspection, family);
    struct setup_match_networks sources = {.count = 1, .items = {{.family = family->number}}};
    unsigned outcomes[SETUP_MATCH_NETWORKS_MAX] = {0};

    inspection->walk.iptables = current ? current : "";
    inspection->walk.legacy_iptables = legacy ? legacy : "";
    /* The list begins with the network of all addresses, and grows during the walks. */
    for (size_t i = 0; i < sources.count && !sources.is_incomplete; i++)
        outcomes[i] = walk_source(inspection, &sources, i);
    list_networks(inspection, &sources, outcomes);
    if (sources.is_incomplete || inspection->networks.is_truncated)
        note_failure(inspection, "they name too many networks");
}

void setup_port_filter_inspect(const struct setup_port_filter_query *query,
                               struct setup_port_filter *ret_filter)
{
    struct setup_port_filter filter = {.is_restricted = false};
    struct inspection inspection = {
        .query = query,
        .filter = &filter,
        .networks = strbuf_from_buffer(filter.networks, sizeof(filter.networks)),
        .rules = strbuf_from_buffer(filter.rules, sizeof(filter.rules) - strlen(OMISSION)),
    };
    CLEANUP(cleanup_free_string) char *nftables = read_nftables(&inspection);
    char units[8192];
    struct strbuf unit_lists = strbuf_from_buffer(units, sizeof(units));

    read_units(&inspection, &unit_lists);
    if (getifaddrs(&inspection.interfaces) < 0)
        note_failure(&inspection, "cannot list this machine's addresses");
    inspection.walk = (struct setup_walk){
        .nftables = nftables ? nftables : "",
        .units = units,
        .find_bridge = find_bridge,
        .context = inspection.interfaces,
        .container_port = query->container_port,
        .budget_bytes = BUDGET_BYTES,
        .rules = &inspection.rules,
    };
    for (size_t i = 0; i < ARRAY_SIZE(families); i++)
        inspect_family(&inspection, &families[i]);
    freeifaddrs(inspection.interfaces);
    if (inspection.rules.is_truncated)
        memcpy(filter.rules + inspection.rules.length, OMISSION, sizeof(OMISSION));
    if (inspection.is_incomplete) {
        filter.is_restricted = filter.is_in_doubt = true;
        filter.networks[0] = '\0';
    }
    *ret_filter =
        filter.is_restricted ? filter : (struct setup_port_filter){.is_restricted = false};
}
