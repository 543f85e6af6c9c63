/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vmac/saved_sysctls - remembers the original values of sysctls that were changed for virtual MAC
 * addresses.
 *
 * While an interface has a macvlan, the interface itself must not answer ARP for the macvlan's
 * addresses (arp_ignore), nor send ARP requests from them with its own MAC address (arp_announce).
 * The caller writes the original values to a file, so that the next regha-net can restore them
 * after a crash. A value that another program has changed since is left alone.
 */
#ifndef VRRP_NET_VMAC_SAVED_SYSCTLS_H
#define VRRP_NET_VMAC_SAVED_SYSCTLS_H

#include "vrrp/net/address/observer.h"

#define NET_SAVED_SYSCTLS_INTERFACES_MAX 512
#define NET_SAVED_SYSCTLS_LINE_BYTES     64
#define NET_SAVED_SYSCTLS_FILE_BYTES                                                               \
    ((NET_SAVED_SYSCTLS_INTERFACES_MAX + 1) * NET_SAVED_SYSCTLS_LINE_BYTES)

struct net_saved_sysctls_entry {
    uint32_t ifindex;
    char name[IFNAMSIZ];
    struct net_link_sysctls original_values;
};

struct net_saved_sysctls {
    size_t count;
    struct net_saved_sysctls_entry entries[NET_SAVED_SYSCTLS_INTERFACES_MAX];
};

/*
 * Returns the sysctl values that a macvlan's parent interface needs. A current value that is
 * already strict enough is kept.
 */
struct net_link_sysctls
net_saved_sysctls_required_values(const struct net_link_sysctls *current_values);

/*
 * Returns the sysctl values to restore: the original ones, except those that another program has
 * changed since.
 */
struct net_link_sysctls
net_saved_sysctls_values_to_restore(const struct net_link_sysctls *original_values,
                                    const struct net_link_sysctls *current_values);

bool net_saved_sysctls_are_equal(const struct net_link_sysctls *a,
                                 const struct net_link_sysctls *b);

/* Returns NULL if nothing is saved for this interface. */
const struct net_saved_sysctls_entry *
net_saved_sysctls_find(const struct net_saved_sysctls *saved_sysctls, uint32_t ifindex);

/*
 * Saves the link's values, unless earlier ones are already saved. Returns false if the table is
 * full.
 */
bool net_saved_sysctls_save(struct net_saved_sysctls *saved_sysctls,
                            const struct net_link_info *link);
void net_saved_sysctls_remove_entry(struct net_saved_sysctls *saved_sysctls, size_t position);

/* Serialises the saved values with the boot ID. Returns the length. */
size_t net_saved_sysctls_format(const struct net_saved_sysctls *saved_sysctls, const char *boot_id,
                                char text[NET_SAVED_SYSCTLS_FILE_BYTES]);

/*
 * Parses saved values. Returns false, with nothing loaded, if the text is from another boot or
 * malformed.
 */
bool net_saved_sysctls_parse(struct net_saved_sysctls *saved_sysctls, const char *boot_id,
                             const char *text);

#endif
