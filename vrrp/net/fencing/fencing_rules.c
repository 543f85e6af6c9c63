/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/fencing/fencing_rules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "vrrp/net/netlink/string_builder.h"

/*
 * Timers in Debian's kernel tick every 4 ms and expire late. Self-fencing must not be late, so its
 * timeouts are rounded down to a tick.
 */
#define KERNEL_TIMER_TICK_MS 4
/*
 * How long an interface stays in the nftables set that records adverts sent without regha's
 * firewall mark.
 */
#define NO_FWMARK_ADVERT_SET_TIMEOUT_S 10

/* Whether the name is safe inside a quoted nft string. */
static bool is_safe_in_nft_string(const char *name)
{
    static const char safe_chars[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._:@-";

    return name[0] != '\0' && name[strspn(name, safe_chars)] == '\0';
}

bool net_fencing_rules_can_cover_router(const struct net_links *links,
                                        const struct net_address_desired_state *desired_state)
{
    return desired_state->fencing_timeout_ns > 0 &&
           is_safe_in_nft_string(desired_state->interface) &&
           net_link_find(links, desired_state->interface) != NULL;
}

static int ip_version(const struct net_address_desired_state *desired_state)
{
    return desired_state->family == AF_INET6 ? 6 : 4;
}

static uint32_t advert_fwmark(const struct net_address_desired_state *desired_state)
{
    return NET_ADVERT_MARK_BASE |
           (desired_state->family == AF_INET6 ? NET_ADVERT_MARK_IPV6_BIT : 0U) |
           desired_state->vrid;
}

int64_t net_fencing_rules_timeout_ms(const struct net_address_desired_state *desired_state)
{
    const int64_t rounded_ms =
        desired_state->fencing_timeout_ns / NS_PER_MS / KERNEL_TIMER_TICK_MS * KERNEL_TIMER_TICK_MS;

    return MAX(rounded_ms, KERNEL_TIMER_TICK_MS);
}

/* A virtual router's chains are named by family, VRID and interface index, for example "4_51_2". */
#define CHAIN_SUFFIX_BYTES 24

static const char *format_chain_suffix(const struct net_address_desired_state *desired_state,
                                       uint32_t ifindex, char name[CHAIN_SUFFIX_BYTES])
{
    snprintf(name, CHAIN_SUFFIX_BYTES, "%d_%u_%u", ip_version(desired_state), desired_state->vrid,
             ifindex);
    return name;
}

static void write_router_chains(FILE *file, const struct net_address_desired_state *desired_state,
                                uint32_t ifindex)
{
    const char *const table = "netdev " NET_FENCING_NFT_TABLE;
    char advert_set_name[NET_FENCING_NFT_SET_NAME_BYTES], chain_suffix[CHAIN_SUFFIX_BYTES];

    net_fencing_rules_advert_set_name(desired_state, advert_set_name);
    format_chain_suffix(desired_state, ifindex, chain_suffix);
    fprintf(file, "add set %s %s { typeof meta oif; size 1024; flags dynamic,timeout; }\n", table,
            advert_set_name);
    fprintf(file, "add chain %s check_%s\n", table, chain_suffix);
    /*
     * "oif and 0 or N" evaluates to N, the virtual router's own interface, whichever interface the
     * packet leaves by. It is needed because nft cannot look up a constant in a set.
     */
    fprintf(file, "add rule %s check_%s meta oif and 0 or %u @%s accept\n", table, chain_suffix,
            ifindex, advert_set_name);
    fprintf(file, "add rule %s check_%s drop\n", table, chain_suffix);
    fprintf(file, "add chain %s advert_%s\n", table, chain_suffix);
    /*
     * Ignore adverts with priority 0. The priority is byte 2 of the message in both VRRP version 2
     * and 3.
     */
    fprintf(file, "add rule %s advert_%s @th,16,8 != 0 update @%s { meta oif timeout %lldms }\n",
            table, chain_suffix, advert_set_name,
            (long long)net_fencing_rules_timeout_ms(desired_state));
    fprintf(file, "add element %s adverts { %u . 0x%08x : goto advert_%s }\n", table, ifindex,
            advert_fwmark(desired_state), chain_suffix);
    fprintf(file, "add chain %s pulse_%s\n", table, chain_suffix);
    fprintf(file, "add rule %s pulse_%s jump advert_%s\n", table, chain_suffix, chain_suffix);
    fprintf(file, "add rule %s pulse_%s drop\n", table, chain_suffix);
    fprintf(file, "add element %s adverts { %u . 0x%08x : goto pulse_%s }\n", table, ifindex,
            advert_fwmark(desired_state) | NET_ADVERT_MARK_KEEPALIVE_BIT, chain_suffix);
}

/*
 * Writes a rule that recognizes adverts by VRID and local source address. Without it, another
 * program's rule that strips the firewall mark would fence a healthy Active node.
 */
static void write_advert_without_fwmark_rule(FILE *file,
                                             const struct net_address_desired_state *desired_state,
                                             uint32_t ifindex)
{
    char chain_suffix[CHAIN_SUFFIX_BYTES];

    fprintf(file,
            "add rule netdev " NET_FENCING_NFT_TABLE " unmarked_%d meta oif %u @th,8,8 %u "
            "@th,16,8 != 0 update @" NET_FENCING_NO_FWMARK_ADVERT_SET
            " { meta oif timeout %ds } goto advert_%s\n",
            ip_version(desired_state), ifindex, desired_state->vrid, NO_FWMARK_ADVERT_SET_TIMEOUT_S,
            format_chain_suffix(desired_state, ifindex, chain_suffix));
}

/*
 * Writes a rule that checks Neighbor Advertisements for this address. Each address needs its own
 * rule, because nft 1.0.6 cannot look up the target address in a set.
 */
static void write_neighbor_advert_rule(FILE *file, const struct address *address, uint32_t ifindex,
                                       const char *chain_suffix)
{
    fprintf(file,
            "add rule netdev " NET_FENCING_NFT_TABLE
            " local_6 meta oif %u icmpv6 type nd-neighbor-advert @th,64,128 0x",
            ifindex);
    for (size_t i = 0; i < ADDRESS_IPV6_BYTES; i++)
        fprintf(file, "%02x", address->bytes[i]);
    fprintf(file, " goto check_%s\n", chain_suffix);
}

/*
 * Adds an address to the self-fencing map, for the virtual router's own interface only. A packet
 * that leaves by another interface, such as an asymmetrically routed reply, cannot mislead hosts on
 * the virtual router's link.
 */
static void write_fencing_map_element(FILE *file,
                                      const struct net_address_desired_state *desired_state,
                                      uint32_t ifindex, const struct address *address)
{
    char chain_suffix[CHAIN_SUFFIX_BYTES], text[ADDRESS_TEXT_BYTES];

    format_chain_suffix(desired_state, ifindex, chain_suffix);
    fprintf(file,
            "add element netdev " NET_FENCING_NFT_TABLE " guarded_%d { %u . %s : goto check_%s }\n",
            ip_version(desired_state), ifindex, address_format_host(address, text), chain_suffix);
    if (desired_state->family == AF_INET6)
        write_neighbor_advert_rule(file, address, ifindex, chain_suffix);
}

static void write_egress_chain(FILE *file, const struct net_link_entry *link)
{
    fprintf(file,
            "add chain netdev " NET_FENCING_NFT_TABLE
            " out_%u { type filter hook egress device \"%s\" priority 0; policy accept; }\n",
            link->link.ifindex, link->link.name);
}

/*
 * Writes an interface's egress chain. Every outgoing packet traverses it, and unrelated packets
 * leave it after two lookups.
 */
static void write_interface_rules(FILE *file, const struct net_link_entry *link)
{
    const unsigned ifindex = link->link.ifindex;
    const char *const rule_prefix = "add rule netdev " NET_FENCING_NFT_TABLE;

    write_egress_chain(file, link);
    fprintf(file, "%s out_%u meta oif . meta mark vmap @adverts\n", rule_prefix, ifindex);
    fprintf(file, "%s out_%u meta oif != @guarding accept\n", rule_prefix, ifindex);
    fprintf(file, "%s out_%u meta mark & 0x%08x == 0x%08x meta l4proto tcp accept\n", rule_prefix,
            ifindex, NET_LB_FWMARK_MASK, NET_LB_FWMARK_OUTGOING);
    fprintf(file, "%s out_%u ip protocol 112 fib saddr type local jump unmarked_4\n", rule_prefix,
            ifindex);
    fprintf(file, "%s out_%u ip6 nexthdr 112 fib saddr type local jump unmarked_6\n", rule_prefix,
            ifindex);
    fprintf(file, "%s out_%u meta protocol ip fib saddr type local goto local_4\n", rule_prefix,
            ifindex);
    /*
     * Check link-local sources without a FIB lookup: a macvlan's link-local address does not count
     * as local on the parent, and such packets are never forwarded.
     */
    fprintf(file, "%s out_%u ip6 saddr fe80::/10 goto local_6\n", rule_prefix, ifindex);
    fprintf(file, "%s out_%u meta protocol ip6 fib saddr type local goto local_6\n", rule_prefix,
            ifindex);
    fprintf(file, "%s out_%u meta protocol arp goto local_arp\n", rule_prefix, ifindex);
    fprintf(file, "%s local_arp meta oif and 0 or %u . arp saddr ip vmap @guarded_4\n", rule_prefix,
            ifindex);
}

/*
 * Writes the ARP check for an interface that has no virtual router. Linux answers ARP for an
 * address on any interface, so a second interface on the same switch could otherwise announce a
 * fenced address.
 */
static void write_arp_only_interface_rules(FILE *file, const struct net_link_entry *link)
{
    write_egress_chain(file, link);
    fprintf(file,
            "add rule netdev " NET_FENCING_NFT_TABLE
            " out_%u meta protocol arp meta oif @guarding goto local_arp\n",
            link->link.ifindex);
}

/* Whether a virtual router with self-fencing is on this interface. */
static bool has_self_fencing_router(const struct net_desired_state *desired,
                                    const struct net_link_entry *link)
{
    for (size_t i = 0; i < desired->router_count; i++)
        if (desired->routers[i].desired_state.fencing_timeout_ns > 0 &&
            strcmp(desired->routers[i].desired_state.interface, link->link.name) == 0)
            return is_safe_in_nft_string(link->link.name);
    return false;
}

/*
 * Whether this interface may answer ARP requests for the addresses of other interfaces. Interfaces
 * without an IPv4 address, such as those of containers, are skipped because they are created and
 * deleted frequently.
 */
static bool may_answer_arp(const struct net_link_entry *link)
{
    return link->has_ever_had_ipv4 && link->link.uses_arp && is_safe_in_nft_string(link->link.name);
}

/*
 * Writes the ingress chain of a macvlan, so that a Backup discards Ethernet frames sent to the
 * virtual MAC address (RFC 9568 section 6.4.2). Otherwise packets that a switch floods would be
 * forwarded twice.
 */
static void write_macvlan_ingress_chain(FILE *file,
                                        const struct net_address_desired_state *desired_state,
                                        uint32_t ifindex, const struct net_link_entry *device)
{
    const unsigned device_ifindex = device->link.ifindex;
    char chain_suffix[CHAIN_SUFFIX_BYTES];

    fprintf(file,
            "add chain netdev " NET_FENCING_NFT_TABLE
            " in_%u { type filter hook ingress device \"%s\" priority 0; policy accept; }\n",
            device_ifindex, device->link.name);
    fprintf(file,
            "add rule netdev " NET_FENCING_NFT_TABLE
            " in_%u meta iif and 0 or %u @guarding goto check_%s\n",
            device_ifindex, ifindex, format_chain_suffix(desired_state, ifindex, chain_suffix));
}

/* A virtual address that the self-fencing rules cover, with its interface and virtual router. */
struct fencing_address {
    uint32_t ifindex;
    const struct net_address_desired_state *desired_state;
    const struct net_desired_address *desired_address;
};

static int compare_interface_and_address(const struct fencing_address *left,
                                         const struct fencing_address *right)
{
    const struct address *address = &left->desired_address->address;

    if (left->ifindex != right->ifindex)
        return left->ifindex < right->ifindex ? -1 : 1;
    if (left->desired_state->family != right->desired_state->family)
        return left->desired_state->family < right->desired_state->family ? -1 : 1;
    return memcmp(address->bytes, right->desired_address->address.bytes,
                  address_size_bytes(address));
}

/* Sorts by interface and address. Duplicates stay in the order of their virtual routers. */
static int compare_fencing_addresses(const void *left, const void *right)
{
    const struct fencing_address *a = left, *b = right;
    const int order = compare_interface_and_address(a, b);

    return order != 0 ? order : a->desired_address < b->desired_address ? -1 : 1;
}

/* Writes each address only once, because nft rejects the whole table for a duplicate. */
static void write_fencing_map_elements(FILE *file, struct fencing_address *addresses, size_t count)
{
    qsort(addresses, count, sizeof(*addresses), compare_fencing_addresses);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || compare_interface_and_address(&addresses[i - 1], &addresses[i]) != 0)
            write_fencing_map_element(file, addresses[i].desired_state, addresses[i].ifindex,
                                      &addresses[i].desired_address->address);
}

/* Returns false if out of memory. */
static bool write_all_router_rules(FILE *file, const struct net_desired_state *desired,
                                   const struct net_links *links)
{
    struct fencing_address *addresses = calloc(desired->address_count + 1, sizeof(*addresses));
    size_t count = 0;

    if (addresses == NULL)
        return false;
    for (size_t i = 0; i < desired->router_count; i++) {
        const struct net_desired_router *entry = &desired->routers[i];
        const struct net_address_desired_state *desired_state = &entry->desired_state;

        if (!net_fencing_rules_can_cover_router(links, desired_state))
            continue;
        const uint32_t ifindex = net_link_find(links, desired_state->interface)->link.ifindex;
        write_router_chains(file, desired_state, ifindex);
        write_advert_without_fwmark_rule(file, desired_state, ifindex);
        const struct net_link_entry *device = net_link_find_router_device(links, desired_state);
        if (desired_state->virtual_mac && device != NULL)
            write_macvlan_ingress_chain(file, desired_state, ifindex, device);
        for (size_t j = entry->first_address_index;
             j < entry->first_address_index + desired_state->address_count; j++)
            addresses[count++] =
                (struct fencing_address){ifindex, desired_state, &desired->addresses[j]};
    }
    write_fencing_map_elements(file, addresses, count);
    free(addresses);
    return true;
}

char *net_fencing_rules_format_table(const struct net_desired_state *desired,
                                     const struct net_links *links)
{
    static const char table_preamble[] = NET_FENCING_REMOVAL_COMMANDS
        "add table netdev " NET_FENCING_NFT_TABLE "\n"
        "add map netdev " NET_FENCING_NFT_TABLE
        " adverts { typeof meta oif . meta mark : verdict; }\n"
        "add map netdev " NET_FENCING_NFT_TABLE
        " guarded_4 { typeof meta oif . ip saddr : verdict; }\n"
        "add map netdev " NET_FENCING_NFT_TABLE
        " guarded_6 { typeof meta oif . ip6 saddr : verdict; }\n"
        "add set netdev " NET_FENCING_NFT_TABLE " guarding { typeof meta oif; flags timeout; }\n"
        "add chain netdev " NET_FENCING_NFT_TABLE " local_4\n"
        "add rule netdev " NET_FENCING_NFT_TABLE " local_4 meta oif . ip saddr vmap @guarded_4\n"
        "add chain netdev " NET_FENCING_NFT_TABLE " local_6\n"
        "add rule netdev " NET_FENCING_NFT_TABLE " local_6 meta oif . ip6 saddr vmap @guarded_6\n"
        "add chain netdev " NET_FENCING_NFT_TABLE " local_arp\n"
        "add set netdev " NET_FENCING_NFT_TABLE " " NET_FENCING_NO_FWMARK_ADVERT_SET
        " { typeof meta oif; size 1024; flags dynamic,timeout; }\n"
        "add chain netdev " NET_FENCING_NFT_TABLE " unmarked_4\n"
        "add chain netdev " NET_FENCING_NFT_TABLE " unmarked_6\n";
    struct net_string_builder text;
    bool has_fencing_link = false;

    for (size_t i = 0; i < links->count && !has_fencing_link; i++)
        has_fencing_link = has_self_fencing_router(desired, &links->entries[i]);
    if (!net_string_builder_begin(&text))
        return NULL;
    fputs(has_fencing_link ? table_preamble : "", text.file);
    for (size_t i = 0; i < links->count && has_fencing_link; i++) {
        const struct net_link_entry *link = &links->entries[i];

        if (has_self_fencing_router(desired, link))
            write_interface_rules(text.file, link);
        else if (may_answer_arp(link))
            write_arp_only_interface_rules(text.file, link);
    }
    const bool is_complete = !has_fencing_link || write_all_router_rules(text.file, desired, links);
    char *table = net_string_builder_finish(&text);
    if (is_complete)
        return table;
    free(table);
    return NULL;
}

const char *net_fencing_rules_advert_set_name(const struct net_address_desired_state *desired_state,
                                              char name[NET_FENCING_NFT_SET_NAME_BYTES])
{
    snprintf(name, NET_FENCING_NFT_SET_NAME_BYTES, "alive_%d_%u", ip_version(desired_state),
             desired_state->vrid);
    return name;
}

char *
net_fencing_rules_format_grace_periods(const struct net_desired_state *desired,
                                       const struct net_links *links,
                                       const struct net_fencing_grace_period_callback *grace_period)
{
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    for (size_t i = 0; i < desired->router_count; i++) {
        const struct net_address_desired_state *desired_state = &desired->routers[i].desired_state;
        char name[NET_FENCING_NFT_SET_NAME_BYTES];

        if (!desired_state->should_own_addresses ||
            !net_fencing_rules_can_cover_router(links, desired_state))
            continue;
        const uint32_t ifindex = net_link_find(links, desired_state->interface)->link.ifindex;
        const int64_t remaining_ms =
            grace_period->remaining_ms(grace_period->owner, desired_state, ifindex);
        if (remaining_ms > 0)
            /*
             * Set both the element's full timeout and its remaining time, because their difference
             * is later read as the age of the last advert.
             */
            fprintf(text.file,
                    "add element netdev " NET_FENCING_NFT_TABLE
                    " %s { %u timeout %lldms expires %lldms }\n",
                    net_fencing_rules_advert_set_name(desired_state, name), ifindex,
                    (long long)net_fencing_rules_timeout_ms(desired_state),
                    (long long)remaining_ms);
    }
    return net_string_builder_finish(&text);
}

static uint32_t rules_lifetime_s(const struct net_desired_state *desired)
{
    return NET_FENCING_RULES_LIFETIME_S * net_reconcile_lifetime_multiplier(desired->address_count);
}

char *net_fencing_rules_format_renewal(const struct net_desired_state *desired,
                                       const struct net_links *links)
{
    struct net_string_builder text;

    if (!net_string_builder_begin(&text))
        return NULL;
    fputs("flush set netdev " NET_FENCING_NFT_TABLE " guarding\n", text.file);
    for (size_t i = 0; i < links->count; i++) {
        const struct net_link_entry *link = &links->entries[i];

        if (may_answer_arp(link) || has_self_fencing_router(desired, link))
            fprintf(text.file,
                    "add element netdev " NET_FENCING_NFT_TABLE " guarding { %u timeout %us }\n",
                    link->link.ifindex, rules_lifetime_s(desired));
    }
    return net_string_builder_finish(&text);
}

/* The key is the interface index in host byte order. */
size_t net_fencing_rules_build_renewal_elements(const struct net_desired_state *desired,
                                                const struct net_links *links,
                                                struct net_nft_element *elements)
{
    size_t count = 0;

    for (size_t i = 0; i < links->count; i++) {
        const struct net_link_entry *link = &links->entries[i];
        struct net_nft_element *element = &elements[count];

        if (!may_answer_arp(link) && !has_self_fencing_router(desired, link))
            continue;
        *element = (struct net_nft_element){.set_name = NET_FENCING_ENABLED_INTERFACE_SET,
                                            .key_bytes = sizeof(link->link.ifindex),
                                            .timeout_ms = rules_lifetime_s(desired) * 1000};
        memcpy(element->key, &link->link.ifindex, sizeof(link->link.ifindex));
        count++;
    }
    return count;
}
