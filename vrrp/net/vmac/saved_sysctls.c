/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/vmac/saved_sysctls.h"

#include <stdio.h>
#include <string.h>

/* Values from the kernel's Documentation/networking/ip-sysctl. */
#define ARP_IGNORE_REPLY_FOR_ANY_ADDRESS   0 /* Reply for any address of this host. */
#define ARP_IGNORE_REPLY_FOR_OWN_INTERFACE 1 /* Reply only for addresses of the interface. */
/* Reply for any address that does not have host scope. */
#define ARP_IGNORE_REPLY_UNLESS_HOST_SCOPE 3
/* Send requests only from an address of the interface. */
#define ARP_ANNOUNCE_USE_INTERFACE_ADDRESS 2

struct net_link_sysctls
net_saved_sysctls_required_values(const struct net_link_sysctls *current_values)
{
    struct net_link_sysctls required_values = *current_values;

    if (current_values->arp_ignore == ARP_IGNORE_REPLY_FOR_ANY_ADDRESS ||
        current_values->arp_ignore == ARP_IGNORE_REPLY_UNLESS_HOST_SCOPE)
        required_values.arp_ignore = ARP_IGNORE_REPLY_FOR_OWN_INTERFACE;
    required_values.arp_announce = ARP_ANNOUNCE_USE_INTERFACE_ADDRESS;
    return required_values;
}

struct net_link_sysctls
net_saved_sysctls_values_to_restore(const struct net_link_sysctls *original_values,
                                    const struct net_link_sysctls *current_values)
{
    const struct net_link_sysctls required_values =
        net_saved_sysctls_required_values(original_values);
    struct net_link_sysctls restored_values = *current_values;

    if (current_values->arp_ignore == required_values.arp_ignore)
        restored_values.arp_ignore = original_values->arp_ignore;
    if (current_values->arp_announce == required_values.arp_announce)
        restored_values.arp_announce = original_values->arp_announce;
    return restored_values;
}

bool net_saved_sysctls_are_equal(const struct net_link_sysctls *a, const struct net_link_sysctls *b)
{
    return a->arp_ignore == b->arp_ignore && a->arp_announce == b->arp_announce;
}

const struct net_saved_sysctls_entry *
net_saved_sysctls_find(const struct net_saved_sysctls *saved_sysctls, uint32_t ifindex)
{
    for (size_t i = 0; i < saved_sysctls->count; i++)
        if (saved_sysctls->entries[i].ifindex == ifindex)
            return &saved_sysctls->entries[i];
    return NULL;
}

bool net_saved_sysctls_save(struct net_saved_sysctls *saved_sysctls,
                            const struct net_link_info *link)
{
    if (net_saved_sysctls_find(saved_sysctls, link->ifindex) != NULL)
        return true;
    if (saved_sysctls->count == NET_SAVED_SYSCTLS_INTERFACES_MAX)
        return false;
    struct net_saved_sysctls_entry *entry = &saved_sysctls->entries[saved_sysctls->count++];
    *entry = (struct net_saved_sysctls_entry){.ifindex = link->ifindex,
                                              .original_values = link->sysctls};
    memcpy(entry->name, link->name, sizeof(entry->name));
    return true;
}

void net_saved_sysctls_remove_entry(struct net_saved_sysctls *saved_sysctls, size_t position)
{
    saved_sysctls->entries[position] = saved_sysctls->entries[--saved_sysctls->count];
}

size_t net_saved_sysctls_format(const struct net_saved_sysctls *saved_sysctls, const char *boot_id,
                                char text[NET_SAVED_SYSCTLS_FILE_BYTES])
{
    size_t used_bytes =
        (size_t)snprintf(text, NET_SAVED_SYSCTLS_LINE_BYTES, "boot %.40s\n", boot_id);

    for (size_t i = 0; i < saved_sysctls->count; i++) {
        const struct net_saved_sysctls_entry *entry = &saved_sysctls->entries[i];
        used_bytes += (size_t)snprintf(
            text + used_bytes, NET_SAVED_SYSCTLS_LINE_BYTES, "%u %u %u %s\n", entry->ifindex,
            entry->original_values.arp_ignore, entry->original_values.arp_announce, entry->name);
    }
    return used_bytes;
}

/*
 * Parses one line of the file. The interface index identifies the interface; the name is only for
 * human readers.
 */
static bool parse_entry_line(struct net_saved_sysctls_entry *entry, const char *line,
                             int *ret_length)
{
    *entry = (struct net_saved_sysctls_entry){0};
    *ret_length = 0;
    return sscanf(line, "%10u %10u %10u %15s%n", &entry->ifindex,
                  &entry->original_values.arp_ignore, &entry->original_values.arp_announce,
                  entry->name, ret_length) == 4 &&
           line[*ret_length] == '\n' && entry->ifindex != 0;
}

bool net_saved_sysctls_parse(struct net_saved_sysctls *saved_sysctls, const char *boot_id,
                             const char *text)
{
    char boot_id_line[NET_SAVED_SYSCTLS_LINE_BYTES];
    const int boot_id_line_length =
        snprintf(boot_id_line, sizeof(boot_id_line), "boot %.40s\n", boot_id);
    int length;

    saved_sysctls->count = 0;
    if (strncmp(text, boot_id_line, (size_t)boot_id_line_length) != 0)
        return false;
    for (text += boot_id_line_length; *text != '\0'; text += length + 1) {
        struct net_saved_sysctls_entry *entry = &saved_sysctls->entries[saved_sysctls->count];

        if (saved_sysctls->count == NET_SAVED_SYSCTLS_INTERFACES_MAX ||
            !parse_entry_line(entry, text, &length)) {
            saved_sysctls->count = 0;
            return false;
        }
        saved_sysctls->count++;
    }
    return true;
}
