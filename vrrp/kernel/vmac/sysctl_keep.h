/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vmac/sysctl_keep - remembers the original values of sysctls that were changed for virtual MAC
 * addresses.
 *
 * While an interface has a macvlan, the interface itself must not answer ARP for the macvlan's
 * addresses (arp_ignore), nor send ARP requests from them with its own MAC address (arp_announce).
 * The caller writes the original values to a file, so that the next regha-net can restore them if
 * this one is killed. A value that another program has changed since is left alone.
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

/*
 * Returns the required values, given the current ones. A value that is already strict enough is
 * kept.
 */
struct kernel_observe_sysctls
kernel_sysctl_keep_required(const struct kernel_observe_sysctls *current);

/* Returns the values to restore, given the current ones. */
struct kernel_observe_sysctls kernel_sysctl_keep_undo(const struct kernel_observe_sysctls *before,
                                                      const struct kernel_observe_sysctls *current);

bool kernel_sysctl_keep_is_same(const struct kernel_observe_sysctls *a,
                                const struct kernel_observe_sysctls *b);

/* Returns NULL if nothing is saved for this interface. */
const struct kernel_sysctl_kept *kernel_sysctl_keep_find(const struct kernel_sysctl_keep *keep,
                                                         uint32_t ifindex);

/*
 * Saves the link's values, unless earlier ones are already saved. Returns false if the table is
 * full.
 */
bool kernel_sysctl_keep_save(struct kernel_sysctl_keep *keep,
                             const struct kernel_observe_link *link);
void kernel_sysctl_keep_forget(struct kernel_sysctl_keep *keep, size_t position);

/* Serialises the saved values with the boot ID. Returns the length. */
size_t kernel_sysctl_keep_write(const struct kernel_sysctl_keep *keep, const char *boot_id,
                                char text[KERNEL_SYSCTL_KEEP_BYTES]);

/*
 * Parses saved values. Returns false, with nothing loaded, if the text is from another boot or
 * malformed.
 */
bool kernel_sysctl_keep_read(struct kernel_sysctl_keep *keep, const char *boot_id,
                             const char *text);

#endif
