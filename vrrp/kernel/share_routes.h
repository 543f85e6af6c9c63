/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * share_routes - lets a node take packets for a virtual address, and answer, without holding it.
 *
 * A rule leads packets with KERNEL_SHARE_MARK_LOCAL to a routing table of ours, where the address is
 * local. For all else it is not: the node answers no ARP or Neighbor Solicitation for it, asks none in its
 * name, and reaches its other ports at the holder. So no sysctl is changed, and without the marks that
 * share_rules sets neither rule nor route does anything.
 *
 * IPv4 sends only from addresses that some interface has. So the address is on lo as well, with scope host
 * and a lifetime, and the route that the kernel adds for it to table `local` is removed.
 *
 * The kernel answers within the call. Source: rtnetlink(7), ip-rule(8); net/ipv4/route.c in Linux.
 */
#ifndef VRRP_KERNEL_SHARE_ROUTES_H
#define VRRP_KERNEL_SHARE_ROUTES_H

#include "base/address.h"

struct nl_sock; /* of NETLINK_ROUTE */

/* Add what is missing, and renew the lifetime. Returns 0 or a negative errno. */
int kernel_share_routes_put(struct nl_sock *socket, const struct address *address,
                            uint32_t valid_s);

/*
 * Remove the addresses of a family that are not wanted, also those of a former regha-net, and the rule
 * with the last one.
 */
void kernel_share_routes_sweep(struct nl_sock *socket, uint8_t family,
                               bool (*is_wanted)(void *owner, const struct address *address),
                               void *owner);

#endif
