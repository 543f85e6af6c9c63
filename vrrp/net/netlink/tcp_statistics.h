/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * netlink/tcp_statistics - parses the kernel's struct tcp_info.
 *
 * It is a module of its own because it needs linux/tcp.h, which conflicts with libnl's headers.
 */
#ifndef VRRP_NET_NETLINK_TCP_STATISTICS_H
#define VRRP_NET_NETLINK_TCP_STATISTICS_H

#include <stddef.h>
#include <stdint.h>

/* Totals of a socket's sending side. */
struct net_tcp_statistics {
    uint64_t acked_bytes;
    /* Time with data to deliver, except while the peer's receive window was the limit. */
    uint64_t network_limited_us;
    uint32_t data_segments, retransmitted_segments;
};

/* Members that an older kernel does not send are 0. */
struct net_tcp_statistics net_tcp_statistics_parse(const void *tcp_info, size_t length_bytes);

#endif
