/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/schedule.h"

#include "base/macro.h"

#define FIXED_POINT_ONE           1024
#define JITTER_FIXED_POINT        102 /* Jitter of 10 %, in units of 1/FIXED_POINT_ONE. */
#define START_TIME_GRANULARITY_NS (4 * NS_PER_MS)
/* The minimum pause between two attempts is the probe's interval divided by this number. */
#define MIN_PAUSE_INTERVAL_DIVISOR 20

/* SplitMix64 (Steele, Lea, Flood 2014): every input bit affects every output bit. */
static uint64_t splitmix64(uint64_t state)
{
    state += UINT64_C(0x9e3779b97f4a7c15);
    state = (state ^ (state >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    state = (state ^ (state >> 27)) * UINT64_C(0x94d049bb133111eb);
    return state ^ (state >> 31);
}

uint64_t probe_schedule_compute_jitter_seed(uint64_t process_seed, const char *name)
{
    uint64_t seed = splitmix64(process_seed);

    for (; *name != '\0'; name++)
        seed = splitmix64(seed ^ (uint8_t)*name);
    return seed;
}

/*
 * Multiplies `duration_ns` by a random factor between `min_factor` and `max_factor`, which are in
 * units of 1/FIXED_POINT_ONE.
 */
static int64_t scale_randomly(int64_t duration_ns, int64_t min_factor, int64_t max_factor,
                              uint64_t random_bits)
{
    const int64_t factor =
        min_factor + (int64_t)(random_bits % (uint64_t)(max_factor - min_factor + 1));

    return duration_ns / FIXED_POINT_ONE * factor;
}

static int64_t attempt_period_ns(const struct probe_params *params, bool health_change_pending)
{
    if (!health_change_pending)
        return params->interval_ns;
    return MAX(params->interval_ns / 2, MIN(params->timeout_ns, params->interval_ns));
}

/*
 * Rounds a start time down to a multiple of 4 ms, so that probes due at almost the same time run in
 * one loop iteration.
 */
static struct monotime round_start_time(struct monotime start_time)
{
    return (struct monotime){start_time.ns - start_time.ns % START_TIME_GRANULARITY_NS};
}

struct monotime
probe_schedule_next_start_time(const struct probe_params *params, uint64_t seed,
                               const struct probe_schedule_last_attempt *last_attempt)
{
    const uint64_t random_bits = splitmix64(seed ^ last_attempt->attempt_number);
    const int64_t period_ns = last_attempt->rest_ns > 0
                                  ? MAX(last_attempt->rest_ns, params->interval_ns)
                                  : attempt_period_ns(params, last_attempt->health_change_pending);
    const struct monotime earliest_start =
        monotime_add(last_attempt->ended_at, params->interval_ns / MIN_PAUSE_INTERVAL_DIVISOR);
    int64_t duration_ns;

    if (last_attempt->attempt_number == 1 && !last_attempt->health_change_pending)
        duration_ns = scale_randomly(period_ns, FIXED_POINT_ONE / 2, FIXED_POINT_ONE, random_bits);
    else
        duration_ns = scale_randomly(period_ns, FIXED_POINT_ONE - JITTER_FIXED_POINT,
                                     FIXED_POINT_ONE + JITTER_FIXED_POINT, random_bits);
    return monotime_max(round_start_time(monotime_add(last_attempt->started_at, duration_ns)),
                        earliest_start);
}

/*
 * The worst case is that every attempt times out. After its first failure a probe runs more often,
 * so the later attempts use the shorter period.
 */
int64_t probe_schedule_max_time_for_attempts_ns(const struct probe_params *params,
                                                unsigned attempts)
{
    const int64_t period_after_timeout_ns =
        params->timeout_ns + params->interval_ns / MIN_PAUSE_INTERVAL_DIVISOR;
    const int64_t max_factor = FIXED_POINT_ONE + JITTER_FIXED_POINT;
    const int64_t normal_ns = MAX(attempt_period_ns(params, false) / FIXED_POINT_ONE * max_factor,
                                  period_after_timeout_ns);
    const int64_t pending_ns = MAX(attempt_period_ns(params, true) / FIXED_POINT_ONE * max_factor,
                                   period_after_timeout_ns);

    return normal_ns + (int64_t)(attempts - 1) * pending_ns + params->timeout_ns;
}

struct monotime probe_schedule_earliest_start_time(const struct probe_params *params,
                                                   struct monotime last_ended_at,
                                                   struct monotime now)
{
    if (last_ended_at.ns == 0)
        return now;
    return monotime_max(
        monotime_add(last_ended_at, params->interval_ns / MIN_PAUSE_INTERVAL_DIVISOR), now);
}
