/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * device - name, mode and sysctls of the macvlan of a virtual router with its own MAC address.
 *
 * A device of ours is known by its name, its kind and its MAC address together, so one that a former
 * regha-net left is recognised, and another program's never is. Its mode is vepa: then adverts with the
 * virtual MAC address arrive at the interface itself, where regha-vrrp listens (in mode private they do
 * not), and all that it sends leaves by the interface, where the guard is (in mode bridge not what is for
 * another macvlan there). Source: RFC 9568 section 7.3; linux/if_link.h.
 */
#ifndef VRRP_KERNEL_VMAC_DEVICE_H
#define VRRP_KERNEL_VMAC_DEVICE_H

#include "vrrp/kernel/address/observe.h"

/* Sysctls of our devices. */
#define KERNEL_DEVICE_ARP_IGNORE 1 /* it does not answer for addresses of other interfaces */
#define KERNEL_DEVICE_RP_FILTER  2 /* loose: the route to the source is by the interface itself */

/* "rg4-51-2": family, VRID, and the index of the interface in hexadecimal. false: too long. */
bool kernel_device_name(uint8_t family, uint8_t vrid, uint32_t parent, char name[IFNAMSIZ]);

/* Whether a regha-net made it. */
bool kernel_device_is_ours(const struct kernel_observe_link *link);

enum kernel_device_state {
    KERNEL_DEVICE_READY,
    KERNEL_DEVICE_DOWN,          /* new: all is set before it goes up */
    KERNEL_DEVICE_MISCONFIGURED, /* another program changed its sysctls */
};

enum kernel_device_state kernel_device_state(const struct kernel_observe_link *link);

#endif
