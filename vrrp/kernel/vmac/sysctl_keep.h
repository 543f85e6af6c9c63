/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sysctl_keep - the former values of sysctls that were changed for virtual MAC addresses.
 *
 * While an interface has a macvlan, the interface itself must not answer ARP for addresses there
 * (arp_ignore), nor ask in their name with its own MAC address (arp_announce). The former values are
 * written to a file by the caller, so that the next regha-net can restore them if this one is killed. A
 * value that another program has changed since stays.
 */
#ifndef VRRP_KERNEL_VMAC_SYSCTL_KEEP_H
#define VRRP_KERNEL_VMAC_SYSCTL_KEEP_H

#include "vrrp/kernel/address/observe.h"

#define KERNEL_SYSCTL_KEEP_ENTRIES 512
#define KERNEL_SYSCTL_KEEP_LINE    64
#define KERNEL_SYSCTL_KEEP_BYTES   ((KERNEL_SYSCTL_KEEP_ENTRIES + 1) * KERNEL_SYSCTL_KEEP_LINE)

struct kernel_sysctl_kept {
    uint32_t ifindex;
    char name[IFNAMSIZ];
    struct kernel_observe_sysctls before;
};

struct kernel_sysctl_keep {
    size_t count;
    struct kernel_sysctl_kept entries[KERNEL_SYSCTL_KEEP_ENTRIES];
};

/* The values that are needed, given the present ones: one that is strict enough stays. */
struct kernel_observe_sysctls
kernel_sysctl_keep_required(const struct kernel_observe_sysctls *current);

/* The values to restore, given the present ones. */
struct kernel_observe_sysctls kernel_sysctl_keep_undo(const struct kernel_observe_sysctls *before,
                                                      const struct kernel_observe_sysctls *current);

bool kernel_sysctl_keep_is_same(const struct kernel_observe_sysctls *a,
                                const struct kernel_observe_sysctls *b);

/* NULL: nothing is kept of this interface. */
const struct kernel_sysctl_kept *kernel_sysctl_keep_find(const struct kernel_sysctl_keep *keep,
                                                         uint32_t ifindex);

/* Keep its values, unless older ones are kept. false: there is no room. */
bool kernel_sysctl_keep_save(struct kernel_sysctl_keep *keep,
                             const struct kernel_observe_link *link);
void kernel_sysctl_keep_forget(struct kernel_sysctl_keep *keep, size_t position);

/* As text, with the id of this boot. Returns its length. */
size_t kernel_sysctl_keep_write(const struct kernel_sysctl_keep *keep, const char *boot_id,
                                char text[KERNEL_SYSCTL_KEEP_BYTES]);

/* false, and nothing kept: the text is of another boot, or none of ours. */
bool kernel_sysctl_keep_read(struct kernel_sysctl_keep *keep, const char *boot_id,
                             const char *text);

#endif
