/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * wall_clock - CLOCK_REALTIME, for display and for comparison with kernel timestamps.
 *
 * It may step, so deadlines and durations use CLOCK_MONOTONIC (base/monotime).
 */
#ifndef BASE_WALL_CLOCK_H
#define BASE_WALL_CLOCK_H

#include <stdint.h>

int64_t wall_clock_ns(void);

#endif
