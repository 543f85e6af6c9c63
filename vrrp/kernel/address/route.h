/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * route - local routes that stand in for addresses until those are added.
 *
 * An IPv4 address is local to the kernel if a route of that type leads to it: then the host answers ARP for
 * it and takes its packets, even if no interface has the address.
 *
 * To add an address the kernel looks at every address of the interface three times, but not to add
 * a route: 5,100 addresses (255 virtual routers with 20 each) take 360 ms, as many routes 10 ms.
 * With routes the last address is announced after 210 ms, which is what pace allows
 * (tests/bench/announce_scale.py).
 *
 * A route has no lifetime. So it stands in only while many addresses move at once, and goes with
 * the request that adds its address, within a second. Routes that a killed regha-net left are
 * removed when the next one starts.
 *
 * Source: rtnetlink(7); net/ipv4/arp.c in Linux, arp_process().
 */
#ifndef VRRP_KERNEL_ADDRESS_ROUTE_H
#define VRRP_KERNEL_ADDRESS_ROUTE_H

#include "vrrp/kernel/address/reconcile.h"

struct nl_msg;
struct nlmsghdr;

/*
 * Write the request that adds (KERNEL_CHANGE_ROUTE) or else removes the route for `change->address`. With
 * `sequence` 0 only a failure is answered. Returns 0, or -EMSGSIZE.
 */
int kernel_route_put(struct nl_msg *message, const struct kernel_change *change, uint32_t sequence,
                     uint32_t port);

struct kernel_route_filter {
    uint8_t family, protocol;
    uint32_t table;
};

/* Each such local route to `handle`, as a message with a whole rtmsg. Returns 0 or a negative errno. */
int kernel_route_visit(const struct kernel_route_filter *filter,
                       void (*handle)(void *owner, struct nlmsghdr *message), void *owner);

/* Remove all routes of ours. Returns how many there were, or a negative errno. */
int kernel_route_purge(void);

#endif
