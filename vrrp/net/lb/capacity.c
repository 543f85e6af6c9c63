/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/capacity.h"

#include "base/macro.h"

/* For the system, and for regha, the registry and the store at rest. */
#define BASE_MIB 512U
/* Downloads leave this much available, whatever else runs on the node. */
#define MARGIN_MIB 128U
/* Between two requests, a client may fetch a token or verify a layer. */
#define CLIENT_PAUSE_MAX_MS 5000U
/* This wait is bounded too, because an idle client of HTTP/2 has often sent the last frame. */
#define RESPONSE_DELAY_MAX_MS 15000U
/* An overload delays logins, and clients wait this long for a token. */
#define LOGIN_DELAY_MAX_MS 30000U
/* A connection that has carried less has not begun a download. */
#define DOWNLOAD_BYTES_MIN (64U * 1024U)

static uint32_t get_pause_max_ms(const struct tcp_statistics *statistics, bool is_overloaded)
{
    const bool has_responded = statistics->awaits_response;

    if (is_overloaded && statistics->acked_bytes < DOWNLOAD_BYTES_MIN)
        return LOGIN_DELAY_MAX_MS;
    return has_responded ? CLIENT_PAUSE_MAX_MS : RESPONSE_DELAY_MAX_MS;
}

bool net_lb_capacity_is_busy(const struct tcp_statistics *statistics, uint32_t unacked_bytes,
                             bool is_overloaded)
{
    return unacked_bytes > 0 || statistics->idle_ms < get_pause_max_ms(statistics, is_overloaded);
}

static uint32_t subtract(uint32_t value, uint32_t amount)
{
    return value > amount ? value - amount : 0;
}

uint32_t net_lb_capacity_compute_limit(struct memory_amount memory, uint32_t download_mib,
                                       uint32_t busy_count)
{
    const uint32_t by_total = subtract(memory.total_mib, BASE_MIB) / download_mib;
    const uint32_t by_available =
        busy_count + subtract(memory.available_mib, MARGIN_MIB) / download_mib;

    return MAX(MIN(by_total, by_available), NET_LB_CAPACITY_MIN);
}

uint32_t net_lb_capacity_compute_allowance(const struct net_lb_capacity *capacity)
{
    const uint32_t quarter = capacity->limit / 4;

    /* A quarter stays free, because an idle connection can become busy without being admitted. */
    if (capacity->busy_count <= quarter)
        return capacity->limit - quarter;
    /* Small steps, because connections that arrive while the rules are replaced are counted late. */
    return MIN(subtract(capacity->limit, capacity->busy_count), quarter);
}

bool net_lb_capacity_can_keep_allowance(const struct net_lb_capacity *capacity, uint32_t allowance)
{
    return allowance >= capacity->limit / 2 &&
           allowance <= subtract(capacity->limit, capacity->open_count);
}
