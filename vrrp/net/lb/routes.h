/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/routes - routes that let a node accept and reply to packets for a virtual address that another
 * node has.
 *
 * The address is local in a private routing table. Two kinds of policy rule select that table:
 * - One per port matches the interface and the TCP port. It uses no firewall mark, because a
 *   changed mark could make a client's packet fail the host's reverse path filter.
 * - One matches NET_LB_FWMARK_DELIVER_LOCALLY, for ICMP errors and local clients.
 *
 * For all other traffic the address stays remote: the node does not use it in ARP or Neighbor
 * Discovery, and reaches its other ports on the Active node. No sysctl needs changing.
 *
 * IPv4 can send only from addresses that some interface has. The address is therefore also added to
 * lo, with host scope and a lifetime. The route that the kernel then adds to table `local` is
 * removed.
 *
 * Requests are synchronous. Source: rtnetlink(7), ip-rule(8); Linux's net/ipv4/route.c.
 */
#ifndef VRRP_NET_LB_ROUTES_H
#define VRRP_NET_LB_ROUTES_H

#include "vrrp/net/lb/rules.h"

struct nl_sock; /* A NETLINK_ROUTE socket. */

/*
 * Installs a port's policy rules and routes, or renews them. Returns 0 or a negative errno. The
 * port's own rule is added only with `has_nft_rules`, because without those TCP would reset the
 * packets of other nodes' connections.
 */
int net_lb_routes_install(struct nl_sock *socket, const struct net_lb_desired_state *desired_state,
                          bool has_nft_rules);

/*
 * Removes the policy rules, routes and addresses on lo that none of these ports needs, including
 * those of a previous regha-net. A failure is ignored: the address expires, and the rest is unused.
 */
void net_lb_routes_remove_unused(struct nl_sock *socket, const struct net_lb_port_binding *bindings,
                                 size_t count);

#endif
