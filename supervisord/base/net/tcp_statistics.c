/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/net/tcp_statistics.h"

#include <linux/tcp.h>
#include <string.h>

#include "base/macro.h"

struct tcp_statistics tcp_statistics_parse(const void *tcp_info, size_t length_bytes)
{
    struct tcp_info info = {0};

    memcpy(&info, tcp_info, MIN(length_bytes, sizeof(info)));
    return (struct tcp_statistics){
        .acked_bytes = info.tcpi_bytes_acked,
        .received_bytes = info.tcpi_bytes_received,
        .network_limited_us =
            info.tcpi_busy_time - MIN(info.tcpi_rwnd_limited, info.tcpi_busy_time),
        .data_segments = info.tcpi_data_segs_out,
        .retransmitted_segments = info.tcpi_total_retrans,
        /* A retransmission counts as sent data, so a dead peer shows only in the missing ACKs. */
        .idle_ms =
            MIN(info.tcpi_last_data_recv, MAX(info.tcpi_last_data_sent, info.tcpi_last_ack_recv)),
        .awaits_response = info.tcpi_last_data_sent < info.tcpi_last_data_recv,
    };
}
