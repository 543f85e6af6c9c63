/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/state/push_activity.h"

#include "base/macro.h"

bool push_activity_update(struct push_activity *activity, bool has_writer, uint64_t used_bytes,
                          struct monotime now)
{
    const bool is_active = !monotime_is_deadline_reached(activity->ends_at, now);
    const bool has_grown = used_bytes >= activity->used_bytes + PUSH_ACTIVITY_GROWTH_BYTES;

    if (has_writer || (is_active && has_grown)) {
        activity->ends_at = monotime_add(now, PUSH_ACTIVITY_QUIET_NS);
        activity->used_bytes = used_bytes;
        return true;
    }
    activity->used_bytes = MIN(activity->used_bytes, used_bytes);
    return is_active;
}
