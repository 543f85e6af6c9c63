/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/counters - reads the nftables counters of a load-balanced port.
 */
#ifndef VRRP_KERNEL_LB_COUNTERS_H
#define VRRP_KERNEL_LB_COUNTERS_H

#include "vrrp/kernel/lb/table.h"

/* The values of a port's counters in one table at the previous read. */
struct kernel_lb_counter_values {
    struct kernel_lb_counters traffic;
    uint64_t transfers, refused, rewritten, handshakes;
    uint64_t started[KERNEL_LB_CONTROL_GROUP_INDEX + 1],
        completed[KERNEL_LB_CONTROL_GROUP_INDEX + 1];
};

/* Adds the traffic since the previous read to `total`. Not for the ingress table. */
void kernel_lb_counters_add_traffic(const struct kernel_lb_table *table, uint32_t port_id,
                                    struct kernel_lb_counter_values *last,
                                    struct kernel_lb_counters *total);

/* Adds the increases since the previous read to `measurements`, whose ID and node count are set. */
void kernel_lb_counters_add_measurements(const struct kernel_lb_table *table,
                                         struct kernel_lb_counter_values *last,
                                         struct kernel_lb_measurements *measurements);

#endif
