/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * macvlan - makes and removes the devices of virtual MAC addresses, and sets their sysctls.
 *
 * Where a virtual router has its own MAC address (RFC 9568 section 7.3), its addresses are on a
 * macvlan on top of the interface, on a Backup as on the Active. regha-vrrp sends its adverts
 * through the device, so that bridges learn where the MAC address is; kernel_status.device names
 * it. All that the device sends passes the interface, where the guard is; on a Backup it has no
 * addresses and answers nothing, and the guard discards what comes to it.
 *
 * work() in addresses.c calls kernel_macvlan_fit() with each event. If goals or links have changed since
 * (kernel_macvlan_note()), it compares them, and
 *   - prepares the interface: its ARP sysctls are set so that it neither answers nor asks for
 *     addresses of the device. Their former values are noted in /run/regha/net/sysctls first
 *     (sysctl_keep), and restored when no device is left, by the next regha-net if this one is
 *     killed;
 *   - makes what is missing. For IPv6 a device also gets a route to link-local neighbours, and
 *     forwards if its interface does. A device that another program removed is made again;
 *   - removes devices of ours that no goal names, once all goals are known.
 * A failed step is tried again each second; other devices do not wait for it.
 *
 * Sysctls of IPv4 are read and set by netlink; those of IPv6, on our own devices only and before they go
 * up, in /proc/sys. Source: rtnetlink(7), linux/if_link.h.
 */
#ifndef VRRP_KERNEL_VMAC_MACVLAN_H
#define VRRP_KERNEL_VMAC_MACVLAN_H

#include "base/err.h"
#include "vrrp/kernel/address/state.h"

struct kernel_macvlan;

struct kernel_macvlan_params {
    const struct kernel_state *state;
    const char *path; /* the file with the former values of sysctls */
    void *owner;
    void (*read_events)(void *owner); /* those of changes that were made here */
};

int kernel_macvlan_open(const struct kernel_macvlan_params *params,
                        struct kernel_macvlan **ret_macvlan, struct err *err);
void kernel_macvlan_close(struct kernel_macvlan *macvlan); /* NULL is fine; devices stay */

/* Goals or links may have changed. */
void kernel_macvlan_mark_outdated(struct kernel_macvlan *macvlan);

/* Make what is missing, if anything has changed. Returns when to come again. */
struct monotime kernel_macvlan_reconcile(struct kernel_macvlan *macvlan, struct monotime now);

/* An orderly end: no device of ours, sysctls as they were. */
void kernel_macvlan_release(struct kernel_macvlan *macvlan);

#endif
