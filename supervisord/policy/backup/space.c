/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/space.h"

#include "base/macro.h"
#include "base/monotime.h"

/* A backup leaves this much to its list, and to the other users of its file system. */
#define RESERVE_PERCENT   2
#define RESERVE_BYTES_MAX (UINT64_C(1) << 30)

/* This period includes a weekly build twice. */
#define RECENT_NS            (15 * 24 * NS_PER_HOUR)
#define RECENT_SNAPSHOTS_MIN 3

/* So many snapshots must fit. The higher number gives an earlier warning of slow growth. */
#define SPARE_SNAPSHOTS          2
#define SPARE_SNAPSHOTS_IF_TIGHT 14
#define TIGHT_FREE_PERCENT       10

static uint64_t get_excess(uint64_t amount, uint64_t limit)
{
    return amount > limit ? amount - limit : 0;
}

uint64_t backup_space_get_shortfall(struct backup_space space, uint64_t size_bytes)
{
    const uint64_t reserve_bytes =
        MIN(space.total_bytes / 100 * RESERVE_PERCENT, RESERVE_BYTES_MAX);

    return space.total_bytes == 0 ? 0 : get_excess(size_bytes + reserve_bytes, space.free_bytes);
}

void backup_space_count_snapshot(struct backup_space_demand *demand, int64_t age_ns,
                                 uint64_t added_bytes)
{
    if (++demand->snapshot_count > RECENT_SNAPSHOTS_MIN && age_ns > RECENT_NS)
        return;
    demand->usual_bytes = MAX(demand->usual_bytes, MIN(demand->largest_bytes, added_bytes));
    demand->largest_bytes = MAX(demand->largest_bytes, added_bytes);
}

bool backup_space_is_low(struct backup_space space, const struct backup_space_demand *demand)
{
    const bool is_tight = space.free_bytes < space.total_bytes / 100 * TIGHT_FREE_PERCENT;
    const uint64_t count = is_tight ? SPARE_SNAPSHOTS_IF_TIGHT : SPARE_SNAPSHOTS;
    const uint64_t next_bytes = get_excess(demand->usual_bytes, demand->displaced_bytes);
    const uint64_t later_bytes =
        MIN(next_bytes, get_excess(demand->usual_bytes, demand->freed_bytes));

    return backup_space_get_shortfall(space, next_bytes + (count - 1) * later_bytes) > 0;
}
