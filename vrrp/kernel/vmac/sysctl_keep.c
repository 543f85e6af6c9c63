/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/vmac/sysctl_keep.h"

#include <stdio.h>
#include <string.h>

/* Values from the kernel's Documentation/networking/ip-sysctl. */
#define ARP_IGNORE_ANY        0 /* Reply for any address of this host. */
#define ARP_IGNORE_INTERFACE  1 /* Reply only for addresses of the interface. */
#define ARP_IGNORE_HOST_SCOPE 3 /* Reply for any address that does not have host scope. */
#define ARP_ANNOUNCE_BEST     2 /* Send requests only from an address of the interface. */

struct kernel_observe_sysctls
kernel_sysctl_keep_required(const struct kernel_observe_sysctls *current)
{
    struct kernel_observe_sysctls required = *current;

    if (current->arp_ignore == ARP_IGNORE_ANY || current->arp_ignore == ARP_IGNORE_HOST_SCOPE)
        required.arp_ignore = ARP_IGNORE_INTERFACE;
    required.arp_announce = ARP_ANNOUNCE_BEST;
    return required;
}

struct kernel_observe_sysctls kernel_sysctl_keep_undo(const struct kernel_observe_sysctls *before,
                                                      const struct kernel_observe_sysctls *current)
{
    const struct kernel_observe_sysctls required = kernel_sysctl_keep_required(before);
    struct kernel_observe_sysctls restored = *current;

    if (current->arp_ignore == required.arp_ignore)
        restored.arp_ignore = before->arp_ignore;
    if (current->arp_announce == required.arp_announce)
        restored.arp_announce = before->arp_announce;
    return restored;
}

bool kernel_sysctl_keep_is_same(const struct kernel_observe_sysctls *a,
                                const struct kernel_observe_sysctls *b)
{
    return a->arp_ignore == b->arp_ignore && a->arp_announce == b->arp_announce;
}

const struct kernel_sysctl_kept *kernel_sysctl_keep_find(const struct kernel_sysctl_keep *keep,
                                                         uint32_t ifindex)
{
    for (size_t i = 0; i < keep->count; i++)
        if (keep->entries[i].ifindex == ifindex)
            return &keep->entries[i];
    return NULL;
}

bool kernel_sysctl_keep_save(struct kernel_sysctl_keep *keep,
                             const struct kernel_observe_link *link)
{
    if (kernel_sysctl_keep_find(keep, link->ifindex) != NULL)
        return true;
    if (keep->count == KERNEL_SYSCTL_KEEP_ENTRIES)
        return false;
    struct kernel_sysctl_kept *entry = &keep->entries[keep->count++];
    *entry = (struct kernel_sysctl_kept){.ifindex = link->ifindex, .before = link->sysctls};
    memcpy(entry->name, link->name, sizeof(entry->name));
    return true;
}

void kernel_sysctl_keep_forget(struct kernel_sysctl_keep *keep, size_t position)
{
    keep->entries[position] = keep->entries[--keep->count];
}

size_t kernel_sysctl_keep_write(const struct kernel_sysctl_keep *keep, const char *boot_id,
                                char text[KERNEL_SYSCTL_KEEP_BYTES])
{
    size_t used = (size_t)snprintf(text, KERNEL_SYSCTL_KEEP_LINE, "boot %.40s\n", boot_id);

    for (size_t i = 0; i < keep->count; i++) {
        const struct kernel_sysctl_kept *entry = &keep->entries[i];
        used +=
            (size_t)snprintf(text + used, KERNEL_SYSCTL_KEEP_LINE, "%u %u %u %s\n", entry->ifindex,
                             entry->before.arp_ignore, entry->before.arp_announce, entry->name);
    }
    return used;
}

/* The name is only for human readers; the index identifies the interface. */
static bool read_line(struct kernel_sysctl_kept *entry, const char *line, int *ret_length)
{
    *entry = (struct kernel_sysctl_kept){0};
    *ret_length = 0;
    return sscanf(line, "%10u %10u %10u %15s%n", &entry->ifindex, &entry->before.arp_ignore,
                  &entry->before.arp_announce, entry->name, ret_length) == 4 &&
           line[*ret_length] == '\n' && entry->ifindex != 0;
}

bool kernel_sysctl_keep_read(struct kernel_sysctl_keep *keep, const char *boot_id, const char *text)
{
    char head[KERNEL_SYSCTL_KEEP_LINE];
    const int head_length = snprintf(head, sizeof(head), "boot %.40s\n", boot_id);
    int length;

    keep->count = 0;
    if (strncmp(text, head, (size_t)head_length) != 0)
        return false;
    for (text += head_length; *text != '\0'; text += length + 1) {
        struct kernel_sysctl_kept *entry = &keep->entries[keep->count];

        if (keep->count == KERNEL_SYSCTL_KEEP_ENTRIES || !read_line(entry, text, &length)) {
            keep->count = 0;
            return false;
        }
        keep->count++;
    }
    return true;
}
