/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cache - decides when a pull-through cache shrinks, stops and restarts.
 *
 * Pure: no I/O, clock or global state. A cache gives way in the reserve above the one that
 * free_space.h keeps for the store:
 *
 *     free, in reserves   2 or more   below 2   below 3/2
 *     level               OK          LOW       FULL
 *
 * At LOW each run of the collector halves the cache. At FULL the cache also stops, because a
 * running cache cannot be kept from writing. FULL ends at 7/4 of the reserve.
 */
#ifndef SUPERVISORD_POLICY_CACHE_CACHE_H
#define SUPERVISORD_POLICY_CACHE_CACHE_H

#include "supervisord/policy/free_space.h"

/* Begins the name of a managed cache's bucket or directory. */
#define CACHE_PLACE_PREFIX "regha-cache-"

enum cache_trim {
    CACHE_TRIM_TO_LIMIT,
    CACHE_TRIM_NOTHING, /* Only measure the size. */
    CACHE_TRIM_HALF,
};

/* Returns a cache's level on a disk, from the private registry's verdict. */
enum free_space_level cache_evaluate_disk(const struct free_space_verdict *disk,
                                          enum free_space_level previous_level);

enum cache_trim cache_choose_trim(enum free_space_level worst_level, bool is_upstream_down);

/* Returns the size to which a cache of `size_bytes` must shrink, or that size itself. */
uint64_t cache_get_target_bytes(enum cache_trim trim, uint64_t size_bytes, uint64_t limit_bytes);

/* Returns true if a cache that `is_failing` must be restarted now. `since` starts at zero. */
bool cache_is_restart_due(struct monotime *since, bool is_failing, struct monotime now);

#endif
