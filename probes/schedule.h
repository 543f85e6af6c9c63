/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * schedule - computes when a probe's next attempt starts.
 *
 * Pure: no I/O, clock or global state. An attempt starts one interval after the start of the
 * previous one, with 10 % jitter so that the nodes of a cluster do not probe in lockstep. The gap
 * between the first two attempts is random, from half an interval to a full one, which spreads out
 * probes that started together.
 *
 * While a probe is counting results towards `rise` or `fall`, it runs twice as often. The period is
 * not shortened below the timeout, so that a slow server is not overloaded. Start times are rounded
 * to multiples of 4 ms to coalesce wakeups. The same seed gives the same times.
 */
#ifndef PROBES_SCHEDULE_H
#define PROBES_SCHEDULE_H

#include <stdint.h>

#include "base/monotime.h"
#include "probes/params.h"

/* Describes the attempt that has just completed. */
struct probe_schedule_last_attempt {
    uint64_t attempt_number; /* Attempt number, starting at 1. */
    struct monotime started_at;
    struct monotime ended_at;
    /*
     * The latest results contradict the probe's health, but there are not yet enough of them in a
     * row to change it.
     */
    bool health_change_pending;
    int64_t rest_ns; /* If it is longer than the interval, the period until the next attempt. */
};

/*
 * Returns the start time of the next attempt. It is always somewhat after the end of the last one,
 * so attempts never overlap.
 */
struct monotime
probe_schedule_next_start_time(const struct probe_params *params, uint64_t seed,
                               const struct probe_schedule_last_attempt *last_attempt);

/*
 * Returns the start time of an unscheduled attempt: now, but at least 1/20 of the probe's interval
 * after `last_ended_at`.
 */
struct monotime probe_schedule_earliest_start_time(const struct probe_params *params,
                                                   struct monotime last_ended_at,
                                                   struct monotime now);

/* Computes a probe's jitter seed from the process-wide random seed and the probe's name. */
uint64_t probe_schedule_compute_jitter_seed(uint64_t process_seed, const char *name);

#endif
