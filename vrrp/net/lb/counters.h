/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/counters - reads the nftables counters of a load-balanced port.
 */
#ifndef VRRP_NET_LB_COUNTERS_H
#define VRRP_NET_LB_COUNTERS_H

#include "vrrp/net/lb/table.h"

/* The values of a port's counters in one table at the previous read. */
struct net_lb_counter_values {
    struct net_lb_counters traffic;
    uint64_t transfers, refused, rewritten, handshakes;
    uint64_t started[NET_LB_CONTROL_GROUP_INDEX + 1], completed[NET_LB_CONTROL_GROUP_INDEX + 1];
};

/* Adds the traffic since the previous read to `total`. Not for the ingress table. */
void net_lb_counters_add_traffic(const struct net_lb_table *table, uint32_t port_id,
                                 struct net_lb_counter_values *last, struct net_lb_counters *total);

/* Adds the increases since the previous read to `measurements`, whose ID and node count are set. */
void net_lb_counters_add_measurements(const struct net_lb_table *table,
                                      struct net_lb_counter_values *last,
                                      struct net_lb_measurements *measurements);

#endif
