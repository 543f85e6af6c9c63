/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/link.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <stdlib.h>
#include <string.h>

#include "vrrp/net/vmac/device.h"

#define LINK_TABLE_CAPACITY_MIN 8

void net_link_free_table(struct net_links *links)
{
    free(links->entries);
    *links = (struct net_links){0};
}

struct net_link_entry *net_link_find_by_index(const struct net_links *links, uint32_t ifindex)
{
    for (size_t i = 0; i < links->count; i++)
        if (links->entries[i].link.ifindex == ifindex)
            return &links->entries[i];
    return NULL;
}

struct net_link_entry *net_link_find(const struct net_links *links, const char *name)
{
    for (size_t i = 0; i < links->count; i++)
        if (strcmp(links->entries[i].link.name, name) == 0)
            return &links->entries[i];
    return NULL;
}

struct net_link_entry *
net_link_find_router_device(const struct net_links *links,
                            const struct net_address_desired_state *desired_state)
{
    struct net_link_entry *parent = net_link_find(links, desired_state->interface);
    char name[IFNAMSIZ];

    if (parent == NULL || !desired_state->virtual_mac)
        return parent;
    if (!net_vmac_device_format_name(desired_state->family, desired_state->vrid,
                                     parent->link.ifindex, name))
        return NULL;
    struct net_link_entry *device = net_link_find(links, name);
    return device != NULL && net_vmac_device_is_ours(&device->link) ? device : NULL;
}

static struct net_link_entry *append_entry(struct net_links *links)
{
    if (links->count == links->capacity) {
        const size_t new_capacity =
            links->capacity == 0 ? LINK_TABLE_CAPACITY_MIN : 2 * links->capacity;
        struct net_link_entry *entries =
            reallocarray(links->entries, new_capacity, sizeof(*entries));

        if (entries == NULL)
            return NULL;
        links->entries = entries;
        links->capacity = new_capacity;
    }
    struct net_link_entry *entry = &links->entries[links->count++];
    *entry = (struct net_link_entry){0};
    return entry;
}

int net_link_upsert(struct net_links *links, const struct net_link_info *link,
                    uint32_t dump_generation)
{
    struct net_link_entry *entry = net_link_find_by_index(links, link->ifindex);

    if (entry == NULL)
        entry = append_entry(links);
    if (entry == NULL)
        return -ENOMEM;
    const bool must_announce_addresses =
        link->is_oper_up &&
        (!entry->link.is_oper_up || entry->link.is_ipv6_router != link->is_ipv6_router ||
         memcmp(entry->link.mac, link->mac, sizeof(link->mac)) != 0);
    /*
     * Assume that the link-local route is gone if the interface is down, because the kernel then
     * drops its routes. Assume the same after a new dump, because a down event may have been
     * missed.
     */
    entry->has_link_local_route = entry->has_link_local_route && link->is_admin_up &&
                                  entry->dump_generation == dump_generation;
    links->ipv4_link_change_count +=
        entry->has_ever_had_ipv4 &&
        (strcmp(entry->link.name, link->name) != 0 || entry->link.uses_arp != link->uses_arp);
    entry->link = *link;
    entry->dump_generation = dump_generation;
    links->change_count++;
    return must_announce_addresses;
}

void net_link_mark_has_ipv4(struct net_links *links, uint32_t ifindex)
{
    struct net_link_entry *entry = net_link_find_by_index(links, ifindex);

    if (entry == NULL || entry->has_ever_had_ipv4)
        return;
    entry->has_ever_had_ipv4 = true;
    links->ipv4_link_count++;
}

static void remove_link_at_index(struct net_links *links, size_t position)
{
    links->ipv4_link_change_count += links->entries[position].has_ever_had_ipv4;
    links->change_count++;
    links->count--;
    memmove(&links->entries[position], &links->entries[position + 1],
            (links->count - position) * sizeof(links->entries[0]));
}

void net_link_remove(struct net_links *links, uint32_t ifindex)
{
    for (size_t i = 0; i < links->count; i++)
        if (links->entries[i].link.ifindex == ifindex)
            remove_link_at_index(links, i--);
}

void net_link_remove_missing(struct net_links *links, uint32_t dump_generation)
{
    for (size_t i = 0; i < links->count; i++)
        if (links->entries[i].dump_generation != dump_generation)
            remove_link_at_index(links, i--);
}

/*
 * Whether `entry` is a better source address for adverts than `best_entry`. IPv4 prefers the oldest
 * address with the widest scope; IPv6 needs a link-local address.
 */
static bool is_better_advert_source(const struct net_observed_address *entry,
                                    const struct net_observed_address *best_entry)
{
    if (!entry->is_usable_as_source || entry->scope >= RT_SCOPE_HOST)
        return false;
    if (entry->address.family == AF_INET6 && !address_is_link_local(&entry->address))
        return false;
    if (best_entry == NULL || entry->scope != best_entry->scope)
        return best_entry == NULL || entry->scope < best_entry->scope;
    return entry->insertion_order < best_entry->insertion_order;
}

struct net_link net_link_build_status(const struct net_links *links, const char *name,
                                      const struct net_reconciler *reconciler)
{
    const struct net_observed_addresses *observed = reconciler->observed;
    const struct net_link_entry *link_entry = net_link_find(links, name);
    const struct net_observed_address *best_ipv4 = NULL, *best_ipv6 = NULL;
    struct net_link link;

    /* Clear the padding too, because the struct is compared with memcmp(). */
    memset(&link, 0, sizeof(link));
    memcpy(link.interface, name, strnlen(name, sizeof(link.interface) - 1));
    if (link_entry == NULL)
        return link;
    for (size_t i = 0; i < observed->slot_count; i++) {
        const struct net_observed_address *entry = &observed->entries[i];
        const struct net_observed_address **best_entry =
            entry->address.family == AF_INET6 ? &best_ipv6 : &best_ipv4;

        if (entry->ifindex == link_entry->link.ifindex &&
            is_better_advert_source(entry, *best_entry) &&
            !net_reconcile_is_virtual_address(reconciler, entry))
            *best_entry = entry;
    }
    link.ifindex = link_entry->link.ifindex;
    link.is_up = link_entry->link.is_oper_up;
    memcpy(link.mac, link_entry->link.mac, sizeof(link.mac));
    link.mtu = link_entry->link.mtu;
    if (best_ipv4 != NULL)
        link.ipv4 = best_ipv4->address;
    if (best_ipv6 != NULL)
        link.ipv6 = best_ipv6->address;
    return link;
}
