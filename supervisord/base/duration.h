/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * duration - parses and formats durations such as "10ms", "1s" and "2m": an integer and a unit.
 *
 * Pure: no I/O, clock or global state. A number without a unit is rejected as ambiguous.
 */
#ifndef BASE_DURATION_H
#define BASE_DURATION_H

#include <stdint.h>

#include "base/macro.h"

struct duration {
    int64_t count;
    const char *unit;
};

/* Returns 0, -EINVAL if `text` is not a duration, or -ERANGE on overflow. */
int duration_parse(const char *text, int64_t *ret_ns);

/*
 * Expresses `duration_ns` in the largest unit that leaves no remainder; print the count followed by
 * the unit. Days and weeks are not used, because older releases cannot parse them.
 */
struct duration duration_from_ns(int64_t duration_ns);

/* Exponential backoff: `first_ns` after a delay of 0, then twice the delay, up to `max_ns`. */
static inline int64_t duration_next_backoff_ns(int64_t delay_ns, int64_t first_ns, int64_t max_ns)
{
    return delay_ns > max_ns / 2 ? max_ns : MAX(2 * delay_ns, first_ns);
}

/* Returns `first_ns`, doubled `count` times, but at most `max_ns`. */
static inline int64_t duration_nth_backoff_ns(unsigned count, int64_t first_ns, int64_t max_ns)
{
    int64_t delay_ns = first_ns;

    for (; count > 0 && delay_ns < max_ns; count--)
        delay_ns = duration_next_backoff_ns(delay_ns, first_ns, max_ns);
    return delay_ns;
}

#endif
