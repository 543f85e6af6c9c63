/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/networks.h"

#include <errno.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "vrrp/net/message.h"

#define BITS_PER_BYTE 8

struct local_address {
    char interface[IFNAMSIZ];
    struct address address; /* Includes the prefix length. */
    bool is_vip;            /* A virtual address that regha added. */
};

struct networks {
    struct ifaddrs *ifaddrs;
    size_t address_count;
    struct local_address *addresses;
};

static int compare_addresses(const void *a, const void *b)
{
    const struct address *left = a, *right = b;
    const int family_order = (int)left->family - (int)right->family;

    return family_order != 0 ? family_order
                             : memcmp(left->bytes, right->bytes, address_size_bytes(left));
}

/* Not address_from_sockaddr(): getifaddrs() does not align a netmask for sockaddr_storage. */
static bool parse_interface_address(const struct sockaddr *socket_address,
                                    struct address *ret_address)
{
    if (socket_address && socket_address->sa_family == AF_INET)
        *ret_address = address_from_bytes(
            AF_INET, &((const struct sockaddr_in *)(const void *)socket_address)->sin_addr);
    else if (socket_address && socket_address->sa_family == AF_INET6)
        *ret_address = address_from_bytes(
            AF_INET6, &((const struct sockaddr_in6 *)(const void *)socket_address)->sin6_addr);
    else
        return false;
    return true;
}

/* Matches the name of a virtual router's macvlan, such as "rg4-51-2". */
static bool is_regha_macvlan(const char *name)
{
    unsigned family, vrid, parent_ifindex;

    return sscanf(name, NET_MACVLAN_NAME_FORMAT, &family, &vrid, &parent_ifindex) == 3;
}

/* Strips an address label: "eth0:1" becomes "eth0". */
static void copy_interface_name(const char *name, char interface[IFNAMSIZ])
{
    memset(interface, 0, IFNAMSIZ);
    snprintf(interface, IFNAMSIZ, "%.*s", (int)strcspn(name, ":"), name);
}

static void add_local_address(struct networks *networks, const struct ifaddrs *entry)
{
    struct local_address local_address;
    struct address mask;

    /* Zero the padding too, because the struct is hashed as bytes. */
    memset(&local_address, 0, sizeof(local_address));
    if (!parse_interface_address(entry->ifa_addr, &local_address.address))
        return;
    local_address.is_vip = is_regha_macvlan(entry->ifa_name);
    local_address.address.prefix_bits = 0;
    if (parse_interface_address(entry->ifa_netmask, &mask))
        for (size_t i = 0; i < address_size_bytes(&mask); i++)
            local_address.address.prefix_bits += (uint8_t)__builtin_popcount(mask.bytes[i]);
    copy_interface_name(entry->ifa_name, local_address.interface);
    networks->addresses[networks->address_count++] = local_address;
}

int networks_new(struct networks **ret_networks, struct err *err)
{
    struct networks *networks = calloc(1, sizeof(*networks));
    size_t count = 1;

    if (!networks)
        return err_set(err, ENOMEM, "out of memory");
    if (getifaddrs(&networks->ifaddrs) < 0) {
        const int r = err_set_from_errno(err, "cannot list this host's addresses");
        networks_free(networks);
        return r;
    }
    for (const struct ifaddrs *entry = networks->ifaddrs; entry; entry = entry->ifa_next)
        count++;
    networks->addresses = calloc(count, sizeof(*networks->addresses));
    if (!networks->addresses) {
        networks_free(networks);
        return err_set(err, ENOMEM, "out of memory");
    }
    for (const struct ifaddrs *entry = networks->ifaddrs; entry; entry = entry->ifa_next)
        add_local_address(networks, entry);
    *ret_networks = networks;
    return 0;
}

void networks_free(struct networks *networks)
{
    if (!networks)
        return;
    freeifaddrs(networks->ifaddrs);
    free(networks->addresses);
    free(networks);
}

int networks_exclude_vips(struct networks *networks, const struct settings *settings)
{
    size_t count = 0;

    for (size_t i = 0; i < settings->router_count; i++)
        count += settings->routers[i].params.address_count;
    struct address *vips = calloc(count + 1, sizeof(*vips));
    if (!vips)
        return -ENOMEM;
    count = 0;
    for (size_t i = 0; i < settings->router_count; i++)
        for (size_t j = 0; j < settings->routers[i].params.address_count; j++)
            vips[count++] = settings->routers[i].params.addresses[j];
    qsort(vips, count, sizeof(*vips), compare_addresses);
    for (size_t i = 0; i < networks->address_count; i++)
        networks->addresses[i].is_vip |= bsearch(&networks->addresses[i].address, vips, count,
                                                 sizeof(*vips), compare_addresses) != NULL;
    free(vips);
    return 0;
}

int networks_find_interface_by_address(const struct networks *networks,
                                       const struct address *address, char interface[IFNAMSIZ])
{
    for (size_t i = 0; i < networks->address_count; i++) {
        if (!address_is_same(&networks->addresses[i].address, address))
            continue;
        memcpy(interface, networks->addresses[i].interface, IFNAMSIZ);
        return 0;
    }
    return -ENOENT;
}

int networks_find_interface_by_prefix(const struct networks *networks,
                                      const struct address *address, char interface[IFNAMSIZ])
{
    int best_prefix_bits = -1;

    for (size_t i = 0; i < networks->address_count; i++) {
        const struct local_address *local_address = &networks->addresses[i];
        /* A host prefix (/32 or /128) is not a network. */
        if (local_address->is_vip ||
            local_address->address.prefix_bits ==
                address_size_bytes(&local_address->address) * BITS_PER_BYTE ||
            local_address->address.prefix_bits <= best_prefix_bits ||
            !address_network_contains(&local_address->address, address))
            continue;
        best_prefix_bits = local_address->address.prefix_bits;
        memcpy(interface, local_address->interface, IFNAMSIZ);
    }
    return best_prefix_bits < 0 ? -ENOENT : 0;
}

bool networks_has_interface(const struct networks *networks, const char *name)
{
    /* getifaddrs(3) also lists interfaces without an IP address, through their AF_PACKET entry. */
    for (const struct ifaddrs *entry = networks->ifaddrs; entry; entry = entry->ifa_next)
        if (strcmp(entry->ifa_name, name) == 0)
            return true;
    return false;
}

bool networks_is_reserved_address(const struct address *address)
{
    const in_addr_t candidate = address_to_in_addr(address).s_addr;
    struct ifaddrs *list;
    bool is_reserved = false;

    if (address->family != AF_INET || getifaddrs(&list) < 0)
        return false;
    for (const struct ifaddrs *entry = list; entry; entry = entry->ifa_next) {
        struct sockaddr_in local, netmask;
        if (!entry->ifa_addr || entry->ifa_addr->sa_family != AF_INET)
            continue;
        memcpy(&local, entry->ifa_addr, sizeof(local));
        memcpy(&netmask, entry->ifa_netmask, sizeof(netmask));
        const in_addr_t mask = netmask.sin_addr.s_addr, network = local.sin_addr.s_addr & mask;
        /* A /31 or /32 has neither (RFC 3021). */
        is_reserved |= ntohl(~mask) > 1 && (candidate == network || candidate == (network | ~mask));
    }
    freeifaddrs(list);
    return is_reserved;
}

/*
 * The per-address hashes are summed, so the order in which the kernel lists the addresses does not
 * matter.
 */
uint32_t networks_hash(const struct networks *networks)
{
    uint32_t hash_sum = 1;

    for (size_t i = 0; i < networks->address_count; i++) {
        const struct local_address *local_address = &networks->addresses[i];

        if (!local_address->is_vip && !address_is_link_local(&local_address->address))
            hash_sum += fnv32_add(FNV32_INIT, local_address, sizeof(*local_address));
    }
    return hash_sum != 0 ? hash_sum : 1;
}
