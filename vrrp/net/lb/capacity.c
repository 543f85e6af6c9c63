/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/lb/capacity.h"

#include "base/macro.h"

/* A server with less unacknowledged data is not blocked by its client. */
#define STALLED_BYTES_MIN 8192U
/* In a series of small requests, neither direction carries this many times the other's bytes. */
#define TRANSFER_RATIO_MIN 16U
/*
 * A transfer that waits for the storage looks like a finished one, whose buffers are freed late
 * anyway. Both stay charged for a time that grows with their size, up to the maximum at 1 MB.
 */
#define TRANSFER_BYTES_PER_PAUSE_MS 200U
#define TRANSFER_PAUSE_MAX_MS       5000U
/* A running transfer can still grow by this fraction of its charge, because it leaves garbage. */
#define TRANSFER_GROWTH_DIVISOR 8U
/* A queued upload has filled the receive buffer, so its client has had to pause. */
#define QUEUED_BYTES_MIN    8192U
#define QUEUED_PAUSE_MIN_MS 500U
/* With Garage's share, an upload takes about 24 MiB in Distribution 3, and 60 MiB in 2.8. */
#define DOWNLOADS_PER_UPLOAD 4U
#define UPLOAD_MIB_MAX       64U

struct reserve {
    uint32_t base_mib;   /* What the programs need at rest. */
    uint32_t margin_mib; /* Downloads leave this much available, whatever else runs. */
};

static const struct reserve node_reserve = {.base_mib = 512, .margin_mib = 128};
static const struct reserve unit_reserve = {.base_mib = 128, .margin_mib = 32};

static uint32_t subtract(uint32_t value, uint32_t amount)
{
    return value > amount ? value - amount : 0;
}

static uint64_t estimate_transferred_bytes(const struct tcp_statistics *statistics)
{
    const uint64_t larger = MAX(statistics->acked_bytes, statistics->received_bytes);
    const uint64_t smaller = MIN(statistics->acked_bytes, statistics->received_bytes);

    return larger / TRANSFER_RATIO_MIN > smaller ? larger - smaller * TRANSFER_RATIO_MIN : 0;
}

bool net_lb_capacity_has_transfer(const struct tcp_statistics *statistics, uint32_t unacked_bytes)
{
    const uint64_t pause_ms = estimate_transferred_bytes(statistics) / TRANSFER_BYTES_PER_PAUSE_MS;

    return unacked_bytes >= STALLED_BYTES_MIN ||
           statistics->idle_ms < MIN(pause_ms, TRANSFER_PAUSE_MAX_MS);
}

bool net_lb_capacity_is_upload(const struct tcp_statistics *statistics)
{
    const bool has_responded = statistics->awaits_response;

    return statistics->received_bytes > statistics->acked_bytes && !has_responded;
}

bool net_lb_capacity_is_queued(const struct tcp_statistics *statistics, uint32_t unacked_bytes,
                               uint32_t unread_bytes)
{
    return unacked_bytes == 0 && unread_bytes >= QUEUED_BYTES_MIN &&
           statistics->idle_ms >= QUEUED_PAUSE_MIN_MS;
}

struct memory_amount net_lb_capacity_charge_uploads(struct memory_amount memory,
                                                    uint32_t download_mib, uint32_t upload_count)
{
    const uint32_t upload_mib = MIN(DOWNLOADS_PER_UPLOAD * download_mib, UPLOAD_MIB_MAX);

    memory.total_mib =
        subtract(memory.total_mib, upload_count * subtract(upload_mib, download_mib));
    return memory;
}

static uint32_t count_fitting_downloads(struct memory_amount memory, struct reserve reserve,
                                        uint32_t download_mib, uint32_t transfer_count)
{
    const uint32_t by_total = subtract(memory.total_mib, reserve.base_mib) / download_mib;
    const uint32_t growth_mib =
        MIN(transfer_count, by_total) * download_mib / TRANSFER_GROWTH_DIVISOR;
    const uint64_t further_count =
        subtract(memory.available_mib, reserve.margin_mib + growth_mib) / download_mib;

    return (uint32_t)MIN(by_total, transfer_count + further_count);
}

uint32_t net_lb_capacity_compute_limit(struct memory_amount node, struct memory_amount unit,
                                       uint32_t download_mib, uint32_t transfer_count)
{
    const uint32_t by_node =
        count_fitting_downloads(node, node_reserve, download_mib, transfer_count);
    const uint32_t by_unit =
        count_fitting_downloads(unit, unit_reserve, download_mib, transfer_count);

    return MAX(MIN(by_node, by_unit), NET_LB_CAPACITY_MIN);
}

struct net_lb_allowance net_lb_capacity_grant(uint32_t limit, uint32_t busy_count,
                                              uint32_t waiting_count)
{
    const uint32_t granted = subtract(limit, busy_count);

    return (struct net_lb_allowance){
        .granted = granted, .reserved = MIN(waiting_count, granted), .limit = limit};
}

bool net_lb_capacity_is_running_low(struct net_lb_allowance allowance)
{
    return allowance.used > allowance.granted / 4 ||
           subtract(allowance.granted, allowance.used) < NET_LB_CAPACITY_MIN;
}

bool net_lb_capacity_can_keep(struct net_lb_allowance allowance, struct net_lb_allowance fresh)
{
    const uint32_t remaining = subtract(allowance.granted, allowance.used);
    const uint32_t tolerance = fresh.granted / 16;

    if (allowance.reserved > 0 || fresh.reserved > 0)
        return false;
    return !net_lb_capacity_is_running_low(allowance) && remaining <= fresh.granted + tolerance &&
           remaining + tolerance >= fresh.granted && allowance.limit <= fresh.limit + tolerance;
}
