/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * net/tcp_statistics - parses the kernel's struct tcp_info.
 *
 * It is a module of its own because it needs linux/tcp.h, which conflicts with libnl's headers.
 */
#ifndef BASE_NET_TCP_STATISTICS_H
#define BASE_NET_TCP_STATISTICS_H

#include <stddef.h>
#include <stdint.h>

struct tcp_statistics {
    uint64_t acked_bytes, received_bytes;
    /* Time with data to deliver, except while the peer's receive window was the limit. */
    uint64_t network_limited_us;
    uint32_t data_segments, retransmitted_segments; /* Sent segments. */
    /* Time since data last arrived at either end. Keepalives and window probes do not count. */
    uint32_t idle_ms;
    bool awaits_response; /* Data was sent more recently than it was received. */
};

/* Members that an older kernel does not send are 0. */
struct tcp_statistics tcp_statistics_parse(const void *tcp_info, size_t length_bytes);

#endif
