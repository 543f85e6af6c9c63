/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vmac/device - name, mode and sysctls of the macvlan device that carries a virtual MAC address.
 *
 * regha's devices are identified by name, type and MAC address together. A device left by a
 * previous regha-net is thus recognized, and another program's device never is.
 *
 * The mode is vepa, for two reasons:
 * - Adverts from the virtual MAC address arrive on the parent interface, where regha-vrrp listens.
 *   In private mode they would not.
 * - All traffic from the device leaves through the parent, which has the self-fencing rules. In
 *   bridge mode, traffic to a sibling macvlan would not.
 *
 * Source: RFC 9568 section 7.3; linux/if_link.h.
 */
#ifndef VRRP_NET_VMAC_DEVICE_H
#define VRRP_NET_VMAC_DEVICE_H

#include "vrrp/net/address/observer.h"

/* Sysctl values for regha's macvlan devices. */
#define NET_VMAC_DEVICE_ARP_IGNORE 1 /* Do not answer ARP for addresses of other interfaces. */
/*
 * Loose reverse path filtering, because the route back to a packet's source uses the parent
 * interface, not the macvlan.
 */
#define NET_VMAC_DEVICE_RP_FILTER 2

/*
 * Builds a name such as "rg4-51-2": family, VRID and the parent's index in hexadecimal. Returns
 * false if it is too long.
 */
bool net_vmac_device_format_name(uint8_t family, uint8_t vrid, uint32_t parent_ifindex,
                                 char name[IFNAMSIZ]);

/* Whether regha-net created the device. */
bool net_vmac_device_is_ours(const struct net_link_info *link);

enum net_vmac_device_state {
    NET_VMAC_DEVICE_READY,
    NET_VMAC_DEVICE_DOWN, /* Newly created; it is fully configured before it is brought up. */
    NET_VMAC_DEVICE_MISCONFIGURED, /* Another program changed its sysctls. */
};

enum net_vmac_device_state net_vmac_device_state(const struct net_link_info *link);

#endif
