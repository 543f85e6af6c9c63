/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * lb/capacity - decides how many more requests fit into this node's memory.
 *
 * Pure: no I/O, clock or global state. A download holds its buffers for as long as it runs, and a
 * rollout starts hundreds within a second. The free memory would show that too late, so each
 * transfer and each unanswered request is charged the memory of one download. Such a connection is
 * busy. An idle connection costs nothing. No charge depends on whether clients had to wait, so an
 * overload ends with its cause.
 *
 * An upload needs more memory than a download. regha's build of Distribution limits its uploads
 * itself, and those in its queue cost nothing here. Another registry's uploads are charged extra,
 * but only once they are recognized, which is too late for many that begin together.
 */
#ifndef VRRP_NET_LB_CAPACITY_H
#define VRRP_NET_LB_CAPACITY_H

#include "base/net/tcp_statistics.h"
#include "base/os/memory.h"

/* A node serves this many busy connections, however short its memory is. */
#define NET_LB_CAPACITY_MIN 8U

/* Whether a connection has a download or an upload, even a stalled one. */
bool net_lb_capacity_has_transfer(const struct tcp_statistics *statistics, uint32_t unacked_bytes);

/* Whether a transfer is an upload that has no response yet. */
bool net_lb_capacity_is_upload(const struct tcp_statistics *statistics);

/* Whether the server has stopped reading a request's body. */
bool net_lb_capacity_is_queued(const struct tcp_statistics *statistics, uint32_t unacked_bytes,
                               uint32_t unread_bytes);

/* Returns the memory that remains after the extra charge for uploads. */
struct memory_amount net_lb_capacity_charge_uploads(struct memory_amount memory,
                                                    uint32_t download_mib, uint32_t upload_count);

/* Returns the limit of busy connections. `unit` is the tightest limit of the servers' units. */
uint32_t net_lb_capacity_compute_limit(struct memory_amount node, struct memory_amount unit,
                                       uint32_t download_mib, uint32_t transfer_count);

/* The number of connections that the kernel may make busy before it gets a new allowance. */
struct net_lb_allowance {
    uint32_t granted, used;
    uint32_t reserved; /* The part of `granted` that new connections leave to waiting requests. */
    uint32_t limit;    /* At the time of the grant. */
};

/*
 * Waiting requests go first. Otherwise all clients of a rollout would connect and log in, and some
 * would then wait until its end, while their tokens and read timeouts expire. A client whose SYN
 * waits has nothing that expires, and may reach another node.
 */
struct net_lb_allowance net_lb_capacity_grant(uint32_t limit, uint32_t busy_count,
                                              uint32_t waiting_count);

/* Whether the allowance could run out before the next regular count of the busy connections. */
bool net_lb_capacity_is_running_low(struct net_lb_allowance allowance);

/* Whether an allowance is close enough to a fresh one, so that a quiet node changes no rules. */
bool net_lb_capacity_can_keep(struct net_lb_allowance allowance, struct net_lb_allowance fresh);

#endif
