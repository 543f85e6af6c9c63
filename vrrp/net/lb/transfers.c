/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/transfers.h"

#include <stdlib.h>
#include <string.h>

#define US_PER_S UINT64_C(1000000)

/* A connection is slow if it has this much data queued and has delivered below this rate. */
#define SLOW_QUEUED_BYTES_MIN 8192
#define SLOW_BYTES_PER_S      (UINT64_C(512) * 1024)

/* A connection retransmits a lot if it has resent this many segments, and one in ten. */
#define RETRANSMITTED_SEGMENTS_MIN 3
#define RETRANSMITTED_DIVISOR      10

static bool is_slow(const struct net_socket *socket)
{
    const struct tcp_statistics *statistics = &socket->statistics;

    return socket->unacked_bytes >= SLOW_QUEUED_BYTES_MIN &&
           statistics->network_limited_us >= US_PER_S &&
           statistics->acked_bytes < SLOW_BYTES_PER_S * statistics->network_limited_us / US_PER_S;
}

static bool is_retransmitting(const struct tcp_statistics *statistics)
{
    return statistics->retransmitted_segments >= RETRANSMITTED_SEGMENTS_MIN &&
           statistics->retransmitted_segments > statistics->data_segments / RETRANSMITTED_DIVISOR;
}

static int compare_cookies(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(uint32_t));
}

/* A socket that was counted stays in the list while it exists, so that it counts only once. */
static bool is_newly_qualified(struct net_lb_socket_list *list, uint32_t cookie, bool qualifies)
{
    const bool was_counted = bsearch(&cookie, list->previous, list->previous_count, sizeof(cookie),
                                     compare_cookies) != NULL;

    if ((!was_counted && !qualifies) || list->current_count == NET_LB_COUNTED_SOCKETS_MAX)
        return false;
    list->current[list->current_count++] = cookie;
    return !was_counted;
}

void net_lb_transfers_count_socket(const struct net_socket *socket,
                                   struct net_lb_counted_sockets *counted,
                                   struct net_lb_transfers *totals)
{
    const uint32_t cookie = socket->id.idiag_cookie[0];

    totals->slow += is_newly_qualified(&counted->slow, cookie, is_slow(socket));
    totals->retransmitting += is_newly_qualified(&counted->retransmitting, cookie,
                                                 is_retransmitting(&socket->statistics));
}

static void finish_list(struct net_lb_socket_list *list)
{
    memcpy(list->previous, list->current, list->current_count * sizeof(list->current[0]));
    qsort(list->previous, list->current_count, sizeof(list->previous[0]), compare_cookies);
    list->previous_count = list->current_count;
    list->current_count = 0;
}

void net_lb_transfers_finish_scan(struct net_lb_counted_sockets *counted)
{
    finish_list(&counted->slow);
    finish_list(&counted->retransmitting);
}
