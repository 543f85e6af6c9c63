/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/transfers - counts the connections that are slow or retransmit a lot, from TCP's statistics.
 *
 * The counts mean nothing alone, because distant clients are slow too. Outlier detection compares
 * them with those of the other nodes.
 */
#ifndef VRRP_NET_LB_TRANSFERS_H
#define VRRP_NET_LB_TRANSFERS_H

#include "vrrp/net/message.h"
#include "vrrp/net/netlink/sockets.h"

#define NET_LB_COUNTED_SOCKETS_MAX 2048

/* The cookies of the sockets that qualified for one total. Further sockets are not counted. */
struct net_lb_socket_list {
    size_t previous_count, current_count;
    uint32_t previous[NET_LB_COUNTED_SOCKETS_MAX]; /* From the previous scan, sorted. */
    uint32_t current[NET_LB_COUNTED_SOCKETS_MAX];
};

struct net_lb_counted_sockets {
    struct net_lb_socket_list slow, retransmitting;
};

/* Call after each scan of all sockets. */
void net_lb_transfers_finish_scan(struct net_lb_counted_sockets *counted);

/* Adds the socket to each total that it qualifies for, unless it was counted there before. */
void net_lb_transfers_count_socket(const struct net_socket *socket,
                                   struct net_lb_counted_sockets *counted,
                                   struct net_lb_transfers *totals);

#endif
