/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/route - placeholder routes that stand in for addresses until those are added.
 *
 * The kernel treats an IPv4 address as local if it has a route of type local. The host then answers
 * ARP for the address and accepts its packets, even if no interface has it.
 *
 * Adding an address makes the kernel walk all of the interface's addresses three times; adding a
 * route does not. 5,100 addresses (255 virtual routers with 20 each) take 360 ms, but as many
 * routes take 10 ms. With routes, the last address is announced after 210 ms, as fast as the rate
 * limit allows (tests/bench/announce_scale.py).
 *
 * A route has no lifetime, so placeholders are used only while many addresses move at once. Each is
 * removed within a second, by the request that adds its address. Routes left by a killed regha-net
 * are removed when the next one starts.
 *
 * Source: rtnetlink(7); arp_process() in Linux's net/ipv4/arp.c.
 */
#ifndef VRRP_NET_ADDRESS_ROUTE_H
#define VRRP_NET_ADDRESS_ROUTE_H

#include "vrrp/net/address/reconcile.h"

struct nl_msg;
struct nlmsghdr;

/*
 * Builds the netlink request for the local route of `change->address`.
 * NET_CHANGE_ADD_PLACEHOLDER_ROUTE adds the route, and any other kind removes it. With
 * `sequence` 0 the kernel replies only on failure. Returns 0 or -EMSGSIZE.
 */
int net_route_build_request(struct nl_msg *message, const struct net_address_change *change,
                            uint32_t sequence, uint32_t netlink_port_id);

struct net_route_filter {
    uint8_t family, protocol;
    uint32_t table;
};

/*
 * Passes each matching local route to `callback`, as a message with a complete rtmsg. After an
 * error some are missing.
 */
void net_route_for_each(const struct net_route_filter *filter,
                        void (*callback)(void *owner, struct nlmsghdr *message), void *owner);

/*
 * Removes all temporary local routes that regha added in place of addresses. Returns their count,
 * or a negative errno.
 */
int net_route_remove_placeholder_routes(void);

#endif
