/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/backup/pass.h"

struct backup_pass_slice backup_pass_advance(struct backup_pass *pass, int64_t period_s,
                                             int64_t interval_s, int64_t now_s)
{
    /* A blob that becomes due just after a run waits for one more interval. */
    const int64_t duration_s = period_s - interval_s;
    const bool is_time_known = pass->advanced_s > 0 && pass->advanced_s <= now_s;
    const int64_t elapsed_s = is_time_known ? now_s - pass->advanced_s : interval_s;
    struct backup_pass_slice slice = {pass->position, BACKUP_PASS_LENGTH};

    if (elapsed_s < duration_s)
        slice.length = BACKUP_PASS_LENGTH * (uint64_t)elapsed_s / (uint64_t)duration_s + 1;
    if (slice.start + slice.length >= BACKUP_PASS_LENGTH)
        pass->completed_s = now_s;
    pass->position = (uint32_t)(slice.start + slice.length);
    pass->advanced_s = now_s;
    return slice;
}

bool backup_pass_is_in_slice(struct backup_pass_slice slice, uint32_t position)
{
    return (uint32_t)(position - slice.start) < slice.length;
}
