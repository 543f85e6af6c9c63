/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/net/address/announce_rate.h"

#include "base/macro.h"

static const int64_t burst_offsets_ns[] = {0, NET_ANNOUNCE_SECOND_BURST_DELAY_NS,
                                           NET_ANNOUNCE_THIRD_BURST_DELAY_NS};

static void consume_token(struct net_announce_token_bucket *bucket, int64_t ns_per_token,
                          int64_t bucket_capacity, struct monotime now)
{
    const struct monotime earliest_empty_at = monotime_add(now, -bucket_capacity * ns_per_token);

    bucket->empty_at =
        monotime_add(monotime_max(bucket->empty_at, earliest_empty_at), ns_per_token);
}

void net_announce_rate_start_schedule(struct net_announce_schedule *schedule,
                                      uint8_t frames_per_burst, int64_t refresh_interval_ns,
                                      struct monotime now)
{
    *schedule = (struct net_announce_schedule){
        .is_running = true,
        .frames_per_burst = frames_per_burst == 0 ? 1 : frames_per_burst,
        .refresh_interval_ns = refresh_interval_ns,
        .started_at = now,
        .due_at = now,
    };
}

void net_announce_rate_stop_schedule(struct net_announce_schedule *schedule)
{
    *schedule = (struct net_announce_schedule){0};
}

void net_announce_rate_set_refresh_interval(struct net_announce_schedule *schedule,
                                            int64_t interval_ns)
{
    if (!schedule->is_running || schedule->refresh_interval_ns == interval_ns)
        return;
    schedule->refresh_interval_ns = interval_ns;
    if (schedule->sent_count / schedule->frames_per_burst < ARRAY_SIZE(burst_offsets_ns))
        return;
    if (interval_ns > 0)
        net_announce_rate_make_due_now(schedule);
    else
        schedule->due_at = MONOTIME_NEVER;
}

void net_announce_rate_make_due_now(struct net_announce_schedule *schedule)
{
    if (schedule->is_running)
        schedule->due_at = (struct monotime){0};
}

bool net_announce_rate_is_first_frame_pending(const struct net_announce_schedule *schedule)
{
    return schedule->is_running && schedule->sent_count == 0;
}

/*
 * Returns the time at which the next announcement is due. An announcement that was sent late delays
 * the rest of its burst.
 */
static struct monotime compute_next_due_time(const struct net_announce_schedule *schedule,
                                             struct monotime now)
{
    const uint32_t burst_index = schedule->sent_count / schedule->frames_per_burst;
    const struct monotime earliest_next_frame_at = monotime_add(now, NET_ANNOUNCE_FRAME_SPACING_NS);

    if (burst_index >= ARRAY_SIZE(burst_offsets_ns))
        return schedule->refresh_interval_ns > 0 ? monotime_add(now, schedule->refresh_interval_ns)
                                                 : MONOTIME_NEVER;
    if (schedule->sent_count % schedule->frames_per_burst != 0)
        return earliest_next_frame_at;

    const struct monotime burst_start =
        monotime_add(schedule->started_at, burst_offsets_ns[burst_index]);
    return monotime_max(burst_start, earliest_next_frame_at);
}

bool net_announce_rate_try_send(struct net_announce_schedule *schedule,
                                struct net_announce_rate_limits *limits, struct monotime now)
{
    if (!schedule->is_running ||
        !monotime_is_deadline_reached(net_announce_rate_next_send_time(schedule, limits), now))
        return false;
    if (schedule->sent_count == 0)
        consume_token(&limits->initial_bucket, NS_PER_S / NET_ANNOUNCE_INITIAL_FRAMES_PER_S,
                      NET_ANNOUNCE_INITIAL_BUCKET_FRAMES, now);
    else
        consume_token(&limits->repeat_bucket, NS_PER_S / NET_ANNOUNCE_REPEAT_FRAMES_PER_S,
                      NET_ANNOUNCE_REPEAT_BUCKET_FRAMES, now);
    if (schedule->sent_count < UINT32_MAX)
        schedule->sent_count++;
    schedule->due_at = compute_next_due_time(schedule, now);
    return true;
}

struct monotime net_announce_rate_next_send_time(const struct net_announce_schedule *schedule,
                                                 const struct net_announce_rate_limits *limits)
{
    if (!schedule->is_running)
        return MONOTIME_NEVER;

    /* A bucket has a token when the time per token has passed since it was last empty. */
    const struct monotime next_token_at =
        schedule->sent_count == 0 ? monotime_add(limits->initial_bucket.empty_at,
                                                 NS_PER_S / NET_ANNOUNCE_INITIAL_FRAMES_PER_S)
                                  : monotime_add(limits->repeat_bucket.empty_at,
                                                 NS_PER_S / NET_ANNOUNCE_REPEAT_FRAMES_PER_S);
    return monotime_max(next_token_at, schedule->due_at);
}
