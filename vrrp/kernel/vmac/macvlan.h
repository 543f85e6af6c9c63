/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vmac/macvlan - creates and removes the devices for virtual MAC addresses, and sets their sysctls.
 *
 * If a virtual router has its own MAC address (RFC 9568 section 7.3), its addresses go on a macvlan
 * on top of the interface. The device exists on both Backup and Active nodes. regha-vrrp sends its
 * adverts through it, so that bridges learn where the MAC address is; kernel_status.device names
 * it. All its traffic passes through the parent interface, where the guard is. On a Backup it has
 * no addresses and sends no replies, and the guard discards what it receives.
 *
 * addresses.c calls kernel_macvlan_reconcile() on every event. If goals or links have changed
 * (kernel_macvlan_mark_outdated()), it:
 * - prepares the parent interface: its ARP sysctls are set so that it sends neither ARP replies nor
 *   requests with the device's addresses. The original values are first saved in
 *   /run/regha/net/sysctls (vmac/sysctl_keep) and are restored when no device is left, by the next
 *   regha-net if this one is killed;
 * - creates missing devices, including any that another program removed. An IPv6 device also gets a
 *   route to link-local neighbours, and forwards if its parent does;
 * - removes our devices that no goal names, once all goals are known.
 *
 * A failed step is retried every second and does not block other devices.
 *
 * IPv4 sysctls are read and set through netlink. IPv6 sysctls are set in /proc/sys, only on our own
 * devices and before they come up. Source: rtnetlink(7), linux/if_link.h.
 */
#ifndef VRRP_KERNEL_VMAC_MACVLAN_H
#define VRRP_KERNEL_VMAC_MACVLAN_H

#include "base/err.h"
#include "vrrp/kernel/address/state.h"

struct kernel_macvlan;

struct kernel_macvlan_params {
    const struct kernel_state *state;
    const char *path; /* File that stores the original sysctl values. */
    void *owner;
    void (*read_events)(void *owner); /* Reads the kernel events caused by this module's changes. */
};

int kernel_macvlan_open(const struct kernel_macvlan_params *params,
                        struct kernel_macvlan **ret_macvlan, struct err *err);
/* Accepts NULL. Leaves the devices in place. */
void kernel_macvlan_close(struct kernel_macvlan *macvlan);

/* Call when goals or links may have changed. */
void kernel_macvlan_mark_outdated(struct kernel_macvlan *macvlan);

/* Updates the devices if anything has changed. Returns when to call it again. */
struct monotime kernel_macvlan_reconcile(struct kernel_macvlan *macvlan, struct monotime now);

/* Removes our devices and restores the sysctls, for an orderly shutdown. */
void kernel_macvlan_release(struct kernel_macvlan *macvlan);

#endif
