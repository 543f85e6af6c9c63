/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/space.h"

#include "base/macro.h"

/* A backup leaves this much to its list, and to the other users of its file system. */
#define RESERVE_PERCENT   2
#define RESERVE_BYTES_MAX (UINT64_C(1) << 30)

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
