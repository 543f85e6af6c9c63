/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "vrrp/kernel/address/pace.h"

#include "base/macro.h"

/* Returns the time from which the bucket has a token: `frame_ns` after it was last empty. */
static struct monotime next_token_time(const struct kernel_pace_bucket *bucket, int64_t frame_ns)
{
    return monotime_add(bucket->empty_at, frame_ns);
}

static void consume_token(struct kernel_pace_bucket *bucket, int64_t frame_ns, int64_t burst,
                          struct monotime now)
{
    const struct monotime full_bucket_empty_at = monotime_add(now, -burst * frame_ns);

    if (bucket->empty_at.ns < full_bucket_empty_at.ns)
        bucket->empty_at = full_bucket_empty_at;
    bucket->empty_at = monotime_add(bucket->empty_at, frame_ns);
}

void kernel_pace_start(struct kernel_pace *pace, uint8_t repeat, int64_t refresh_ns,
                       struct monotime now)
{
    *pace = (struct kernel_pace){
        .active = true,
        .repeat = repeat == 0 ? 1 : repeat,
        .refresh_ns = refresh_ns,
        .started_at = now,
        .due_at = now,
    };
}

void kernel_pace_stop(struct kernel_pace *pace)
{
    *pace = (struct kernel_pace){0};
}

void kernel_pace_announce_now(struct kernel_pace *pace)
{
    if (pace->active)
        pace->due_at = (struct monotime){0};
}

bool kernel_pace_is_first(const struct kernel_pace *pace)
{
    return pace->active && pace->sent_count == 0;
}

/*
 * Returns when the next announcement is due. An announcement that was sent late delays the rest of
 * its burst.
 */
static struct monotime next_due_time(const struct kernel_pace *pace, struct monotime now)
{
    const int64_t bursts_ns[] = {0, KERNEL_PACE_SECOND_BURST_NS, KERNEL_PACE_THIRD_BURST_NS};
    const uint32_t burst = pace->sent_count / pace->repeat;
    const struct monotime earliest_next = monotime_add(now, KERNEL_PACE_SPACING_NS);

    if (burst >= ARRAY_SIZE(bursts_ns))
        return pace->refresh_ns > 0 ? monotime_add(now, pace->refresh_ns) : MONOTIME_NEVER;
    if (pace->sent_count % pace->repeat != 0)
        return earliest_next;

    const struct monotime next = monotime_add(pace->started_at, bursts_ns[burst]);
    return monotime_max(next, earliest_next);
}

bool kernel_pace_try_send(struct kernel_pace *pace, struct kernel_pace_limits *limits,
                          struct monotime now)
{
    if (!pace->active || !monotime_reached(kernel_pace_next_time(pace, limits), now))
        return false;
    if (pace->sent_count == 0)
        consume_token(&limits->first, NS_PER_S / KERNEL_PACE_FIRST_RATE, KERNEL_PACE_FIRST_BURST,
                      now);
    else
        consume_token(&limits->repeat, NS_PER_S / KERNEL_PACE_REPEAT_RATE, KERNEL_PACE_REPEAT_BURST,
                      now);
    if (pace->sent_count < UINT32_MAX)
        pace->sent_count++;
    pace->due_at = next_due_time(pace, now);
    return true;
}

struct monotime kernel_pace_next_time(const struct kernel_pace *pace,
                                      const struct kernel_pace_limits *limits)
{
    if (!pace->active)
        return MONOTIME_NEVER;

    const struct monotime token_at =
        pace->sent_count == 0
            ? next_token_time(&limits->first, NS_PER_S / KERNEL_PACE_FIRST_RATE)
            : next_token_time(&limits->repeat, NS_PER_S / KERNEL_PACE_REPEAT_RATE);
    return monotime_max(token_at, pace->due_at);
}
