/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/settings/networks.h"

#include <errno.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/fnv.h"
#include "vrrp/kernel/message.h"

#define BITS_PER_BYTE 8

struct place {
    char interface[IFNAMSIZ];
    struct address address; /* with the length of its prefix */
    bool is_ours;           /* regha put it there */
};

struct networks {
    struct ifaddrs *list;
    size_t place_count;
    struct place *places;
};

static int compare(const void *a, const void *b)
{
    const struct address *left = a, *right = b;
    const int families = (int)left->family - (int)right->family;

    return families != 0 ? families : memcmp(left->bytes, right->bytes, address_bytes(left));
}

static bool take_address(const struct sockaddr *from, struct address *ret_address)
{
    if (from && from->sa_family == AF_INET)
        *ret_address = address_from_bytes(
            AF_INET, &((const struct sockaddr_in *)(const void *)from)->sin_addr);
    else if (from && from->sa_family == AF_INET6)
        *ret_address = address_from_bytes(
            AF_INET6, &((const struct sockaddr_in6 *)(const void *)from)->sin6_addr);
    else
        return false;
    return true;
}

/* "rg4-51-2": the macvlan of a virtual router. */
static bool is_our_device(const char *name)
{
    unsigned family, vrid, parent;

    return sscanf(name, KERNEL_DEVICE_NAME, &family, &vrid, &parent) == 3;
}

/* "eth0:1" is a label of an address on eth0. */
static void take_interface(const char *name, char interface[IFNAMSIZ])
{
    memset(interface, 0, IFNAMSIZ);
    snprintf(interface, IFNAMSIZ, "%.*s", (int)strcspn(name, ":"), name);
}

static void take_place(struct networks *networks, const struct ifaddrs *entry)
{
    struct place place;
    struct address mask;

    memset(&place, 0, sizeof(place)); /* it is hashed as bytes */
    if (!take_address(entry->ifa_addr, &place.address))
        return;
    place.is_ours = is_our_device(entry->ifa_name);
    place.address.prefix_bits = 0;
    if (take_address(entry->ifa_netmask, &mask))
        for (size_t at = 0; at < address_bytes(&mask); at++)
            place.address.prefix_bits += (uint8_t)__builtin_popcount(mask.bytes[at]);
    take_interface(entry->ifa_name, place.interface);
    networks->places[networks->place_count++] = place;
}

int networks_new(struct networks **ret_networks, struct err *err)
{
    struct networks *networks = calloc(1, sizeof(*networks));
    size_t count = 1;

    if (!networks)
        return err_set(err, ENOMEM, "no memory");
    if (getifaddrs(&networks->list) < 0) {
        const int failed = err_errno(err, "cannot list this host's addresses");
        networks_free(networks);
        return failed;
    }
    for (const struct ifaddrs *entry = networks->list; entry; entry = entry->ifa_next)
        count++;
    networks->places = calloc(count, sizeof(*networks->places));
    if (!networks->places) {
        networks_free(networks);
        return err_set(err, ENOMEM, "no memory");
    }
    for (const struct ifaddrs *entry = networks->list; entry; entry = entry->ifa_next)
        take_place(networks, entry);
    *ret_networks = networks;
    return 0;
}

void networks_free(struct networks *networks)
{
    if (!networks)
        return;
    freeifaddrs(networks->list);
    free(networks->places);
    free(networks);
}

int networks_set_aside(struct networks *networks, const struct settings *settings)
{
    size_t count = 0;

    for (size_t at = 0; at < settings->router_count; at++)
        count += settings->routers[at].params.address_count;
    struct address *ours = calloc(count + 1, sizeof(*ours));
    if (!ours)
        return -ENOMEM;
    count = 0;
    for (size_t at = 0; at < settings->router_count; at++)
        for (size_t which = 0; which < settings->routers[at].params.address_count; which++)
            ours[count++] = settings->routers[at].params.addresses[which];
    qsort(ours, count, sizeof(*ours), compare);
    for (size_t at = 0; at < networks->place_count; at++)
        networks->places[at].is_ours |=
            bsearch(&networks->places[at].address, ours, count, sizeof(*ours), compare) != NULL;
    free(ours);
    return 0;
}

int networks_find_address(const struct networks *networks, const struct address *address,
                          char interface[IFNAMSIZ])
{
    for (size_t at = 0; at < networks->place_count; at++) {
        if (!address_is_same(&networks->places[at].address, address))
            continue;
        memcpy(interface, networks->places[at].interface, IFNAMSIZ);
        return 0;
    }
    return -ENOENT;
}

int networks_find_prefix(const struct networks *networks, const struct address *address,
                         char interface[IFNAMSIZ])
{
    int best = -1;

    for (size_t at = 0; at < networks->place_count; at++) {
        const struct place *place = &networks->places[at];
        /* A /32 is no network. */
        if (place->is_ours ||
            place->address.prefix_bits == address_bytes(&place->address) * BITS_PER_BYTE ||
            place->address.prefix_bits <= best ||
            !address_network_contains(&place->address, address))
            continue;
        best = place->address.prefix_bits;
        memcpy(interface, place->interface, IFNAMSIZ);
    }
    return best < 0 ? -ENOENT : 0;
}

bool networks_has_interface(const struct networks *networks, const char *name)
{
    /* getifaddrs(3) lists an interface without an IP address, too: by its link, AF_PACKET. */
    for (const struct ifaddrs *entry = networks->list; entry; entry = entry->ifa_next)
        if (strcmp(entry->ifa_name, name) == 0)
            return true;
    return false;
}

/* The order in which the kernel has them does not count. */
uint32_t networks_hash(const struct networks *networks)
{
    uint32_t sum = 1;

    for (size_t at = 0; at < networks->place_count; at++) {
        const struct place *place = &networks->places[at];

        if (!place->is_ours && !address_is_link_local(&place->address))
            sum += fnv32_add(FNV32_INIT, place, sizeof(*place));
    }
    return sum != 0 ? sum : 1;
}
