/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * address/announce_rate - schedules and rate-limits each address's announcements (gratuitous ARP or
 * NA).
 *
 * Pure: no I/O, clock or global state. An address is announced immediately with a burst of
 * `frames_per_burst` frames, because frames may be lost. The burst is repeated after 1 s and 5 s,
 * for switches and hosts that missed it. Single announcements then follow at a low rate.
 *
 * On each interface, the first announcement of an address takes precedence over repeats, and each
 * kind has its own rate limit. Repeats for thousands of addresses thus cannot delay a takeover.
 */
#ifndef VRRP_NET_ADDRESS_ANNOUNCE_RATE_H
#define VRRP_NET_ADDRESS_ANNOUNCE_RATE_H

#include <stddef.h>
#include <stdint.h>

#include "base/monotime.h"

#define NET_ANNOUNCE_FRAME_SPACING_NS (20 * NS_PER_MS)
/* Delay from the first burst of gratuitous ARPs or NAs to the second and third. */
#define NET_ANNOUNCE_SECOND_BURST_DELAY_NS (1 * NS_PER_S)
#define NET_ANNOUNCE_THIRD_BURST_DELAY_NS  (5 * NS_PER_S)

/*
 * Rate limits per interface, in Ethernet frames per second, and the capacities of their token
 * buckets. 20,000 frames per second are 13 Mbit/s.
 */
#define NET_ANNOUNCE_INITIAL_FRAMES_PER_S  20000
#define NET_ANNOUNCE_INITIAL_BUCKET_FRAMES 1024
#define NET_ANNOUNCE_REPEAT_FRAMES_PER_S   4000
#define NET_ANNOUNCE_REPEAT_BUCKET_FRAMES  256

/* A token bucket with one token per announcement. A zeroed bucket is full. */
struct net_announce_token_bucket {
    /*
     * Encodes the fill level: the number of tokens is the time since `empty_at` divided by the time
     * per token.
     */
    struct monotime empty_at;
};

/*
 * Announcement rate limits of one interface: one for the first announcement of each address and one
 * for repeats.
 */
struct net_announce_rate_limits {
    struct net_announce_token_bucket initial_bucket;
    struct net_announce_token_bucket repeat_bucket;
};

/* Announcement schedule of one address. A zeroed schedule is idle. */
struct net_announce_schedule {
    bool is_running;
    uint8_t frames_per_burst;
    uint32_t sent_count;
    int64_t refresh_interval_ns;
    struct monotime started_at;
    struct monotime due_at;
};

/*
 * Restarts the announcement schedule at `now`. A `frames_per_burst` of 0 counts as 1. If
 * `refresh_interval_ns` is 0, the announcements stop after the initial three bursts.
 */
void net_announce_rate_start_schedule(struct net_announce_schedule *schedule,
                                      uint8_t frames_per_burst, int64_t refresh_interval_ns,
                                      struct monotime now);
void net_announce_rate_stop_schedule(struct net_announce_schedule *schedule);

/* Changes the interval of a running schedule. Its initial bursts are unaffected. */
void net_announce_rate_set_refresh_interval(struct net_announce_schedule *schedule,
                                            int64_t interval_ns);

/* Requests one extra announcement immediately. An idle schedule stays idle. */
void net_announce_rate_make_due_now(struct net_announce_schedule *schedule);

bool net_announce_rate_is_first_frame_pending(const struct net_announce_schedule *schedule);

/*
 * Returns true, and counts the announcement as sent, if one is allowed now. Otherwise the caller
 * must wait until net_announce_rate_next_send_time(). The caller must send the first
 * announcement of every address before any repeats.
 */
bool net_announce_rate_try_send(struct net_announce_schedule *schedule,
                                struct net_announce_rate_limits *limits, struct monotime now);

/*
 * Returns the earliest time at which the schedule and the rate limits allow the next announcement.
 */
struct monotime net_announce_rate_next_send_time(const struct net_announce_schedule *schedule,
                                                 const struct net_announce_rate_limits *limits);

#endif
