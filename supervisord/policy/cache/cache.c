/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/cache/cache.h"

#define RESTART_INTERVAL_NS (30 * NS_PER_S)

enum free_space_level cache_evaluate_disk(const struct free_space_verdict *disk,
                                          enum free_space_level previous_level)
{
    const uint64_t quarter_reserve = disk->resume_at - disk->refuse_below;
    const uint64_t needed_quarters = previous_level == FREE_SPACE_FULL ? 3 : 2;

    if (disk->level <= FREE_SPACE_OK)
        return disk->level;
    if (disk->free < disk->refuse_below + needed_quarters * quarter_reserve)
        return FREE_SPACE_FULL;
    return disk->free < disk->refuse_below + 4 * quarter_reserve ? FREE_SPACE_LOW : FREE_SPACE_OK;
}

enum cache_trim cache_choose_trim(enum free_space_level worst_level, bool is_upstream_down)
{
    if (worst_level >= FREE_SPACE_LOW)
        return CACHE_TRIM_HALF;
    /* Without its upstream, the cache does not grow, and could not fetch an image again. */
    return is_upstream_down ? CACHE_TRIM_NOTHING : CACHE_TRIM_TO_LIMIT;
}

uint64_t cache_get_target_bytes(enum cache_trim trim, uint64_t size_bytes, uint64_t limit_bytes)
{
    if (trim == CACHE_TRIM_HALF)
        return (size_bytes < limit_bytes ? size_bytes : limit_bytes) / 2;
    if (trim == CACHE_TRIM_NOTHING || size_bytes <= limit_bytes)
        return size_bytes;
    /* With a margin, the next pull does not cause another scan. */
    return limit_bytes - limit_bytes / 10;
}

bool cache_is_restart_due(struct monotime *since, bool is_failing, struct monotime now)
{
    if (!is_failing) {
        *since = (struct monotime){0};
        return false;
    }
    if (since->ns == 0)
        *since = now;
    if (monotime_since(*since, now) < RESTART_INTERVAL_NS)
        return false;
    *since = now;
    return true;
}
