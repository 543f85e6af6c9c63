/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/capacity - decides how many more client connections fit into this node's memory.
 *
 * Pure: no I/O, clock or global state. A download holds its buffers for as long as it runs, and a
 * rollout starts hundreds within a second. The free memory would show that too late, so each busy
 * connection is charged the memory of one download in advance.
 */
#ifndef VRRP_NET_LB_CAPACITY_H
#define VRRP_NET_LB_CAPACITY_H

#include "base/net/tcp_statistics.h"
#include "base/os/memory.h"

/* A node serves this many connections, however short its memory is. */
#define NET_LB_CAPACITY_MIN 8U

struct net_lb_capacity {
    uint32_t limit; /* Of busy connections. */
    uint32_t open_count, busy_count;
};

/* Whether a connection has a transfer, or may be about to start one. */
bool net_lb_capacity_is_busy(const struct tcp_statistics *statistics, uint32_t unacked_bytes,
                             bool is_overloaded);

uint32_t net_lb_capacity_compute_limit(struct memory_amount memory, uint32_t download_mib,
                                       uint32_t busy_count);

/* The allowance is the number of connections, opened from now on, that may exist at a time. */
uint32_t net_lb_capacity_compute_allowance(const struct net_lb_capacity *capacity);

/* Whether an earlier allowance is still safe and ample, so that a quiet node changes no rules. */
bool net_lb_capacity_can_keep_allowance(const struct net_lb_capacity *capacity, uint32_t allowance);

#endif
