/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vmac/macvlan - creates and removes the devices for virtual MAC addresses, and sets their sysctls.
 *
 * If a virtual router has its own MAC address (RFC 9568 section 7.3), its addresses go on a macvlan
 * on top of the interface. The device exists on both Backup and Active nodes, and
 * net_status.device names it. regha-vrrp sends its adverts through it, so that bridges learn
 * where the MAC address is. All its traffic passes through the parent interface, which has the
 * self-fencing rules. On a Backup the device has no addresses, and those rules discard what it
 * receives.
 *
 * addresses.c calls net_macvlan_reconcile() on every event. If virtual routers or links have
 * changed (net_macvlan_request_reconcile()), the function:
 * - sets the parent interface's ARP sysctls, so that the parent does not use the device's addresses
 *   in ARP. The original values are first saved in /run/regha/net/sysctls (vmac/saved_sysctls), and
 *   are restored when no device is left;
 * - creates missing devices, including any that another program removed. An IPv6 device also gets a
 *   route to link-local neighbours, and forwards if its parent does;
 * - removes regha's devices that no virtual router uses, once regha-vrrp has sent its complete
 *   desired state.
 *
 * A failed step is retried every second and does not block other devices.
 *
 * IPv4 sysctls are read and set through netlink. IPv6 sysctls are set in /proc/sys, only on regha's
 * own devices. Source: rtnetlink(7), linux/if_link.h.
 */
#ifndef VRRP_NET_VMAC_MACVLAN_H
#define VRRP_NET_VMAC_MACVLAN_H

#include "base/err.h"
#include "vrrp/net/address/state.h"

struct net_macvlan_manager;

struct net_macvlan_params {
    const struct net_state *state;
    const char *saved_sysctls_path; /* File that stores the original sysctl values. */
    void *owner;
    void (*read_events)(void *owner); /* Reads the kernel events caused by this module's changes. */
};

int net_macvlan_open(const struct net_macvlan_params *params,
                     struct net_macvlan_manager **ret_manager, struct err *err);
/* Accepts NULL. Leaves the devices in place. */
void net_macvlan_close(struct net_macvlan_manager *manager);

/* Call when virtual routers or links may have changed. */
void net_macvlan_request_reconcile(struct net_macvlan_manager *manager);

/* Updates the devices if anything has changed. Returns when to call it again. */
struct monotime net_macvlan_reconcile(struct net_macvlan_manager *manager, struct monotime now);

/* Removes regha's macvlan devices and restores the sysctls, for an orderly shutdown. */
void net_macvlan_remove_all(struct net_macvlan_manager *manager);

#endif
