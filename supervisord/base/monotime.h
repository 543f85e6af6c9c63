/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * monotime - points in time on CLOCK_MONOTONIC.
 *
 * A point in time is a struct, so the compiler rejects mixing it with a duration or with wall-clock
 * time. Durations are int64_t and have their unit in their name (_ns).
 */
#ifndef BASE_MONOTIME_H
#define BASE_MONOTIME_H

#include <stdckdint.h>
#include <stdint.h>

#define NS_PER_US          INT64_C(1000)
#define NS_PER_MS          INT64_C(1000000)
#define NS_PER_CENTISECOND INT64_C(10000000)
#define NS_PER_S           INT64_C(1000000000)
#define NS_PER_MINUTE      (60 * NS_PER_S)
#define NS_PER_HOUR        (60 * NS_PER_MINUTE)

struct monotime {
    int64_t ns;
};

#define MONOTIME_NEVER ((struct monotime){INT64_MAX})

/* Reads the clock. Only event loop callbacks and program startup call it. */
struct monotime monotime_now(void);

/* Saturates to MONOTIME_NEVER on overflow. */
static inline struct monotime monotime_add(struct monotime start, int64_t duration_ns)
{
    int64_t ns;

    if (ckd_add(&ns, start.ns, duration_ns))
        return MONOTIME_NEVER;
    return (struct monotime){ns};
}

static inline int64_t monotime_since(struct monotime earlier, struct monotime now)
{
    return now.ns - earlier.ns;
}

static inline bool monotime_is_deadline_reached(struct monotime deadline, struct monotime now)
{
    return now.ns >= deadline.ns;
}

static inline struct monotime monotime_min(struct monotime a, struct monotime b)
{
    return a.ns < b.ns ? a : b;
}

static inline struct monotime monotime_max(struct monotime a, struct monotime b)
{
    return a.ns > b.ns ? a : b;
}

#endif
