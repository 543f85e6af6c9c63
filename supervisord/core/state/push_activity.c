/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/core/state/push_activity.h"

#include "base/macro.h"

static bool update_end(struct push_activity *activity, bool has_writer, uint64_t used_bytes,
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

/* Returns true if the store has grown by PUSH_ACTIVITY_HEAVY_BYTES in the current window. */
static bool update_window(struct push_activity *activity, uint64_t used_bytes, struct monotime now)
{
    const bool has_ended = monotime_is_deadline_reached(activity->window_ends_at, now);
    const bool has_grown = activity->window_used_bytes > 0 &&
                           used_bytes >= activity->window_used_bytes + PUSH_ACTIVITY_HEAVY_BYTES;

    if (has_ended || has_grown) {
        activity->window_ends_at = monotime_add(now, PUSH_ACTIVITY_WINDOW_NS);
        activity->window_used_bytes = used_bytes;
    }
    activity->window_used_bytes = MIN(activity->window_used_bytes, used_bytes);
    return has_grown;
}

enum push_activity_level push_activity_update(struct push_activity *activity,
                                              enum push_activity_writer writer, uint64_t used_bytes,
                                              struct monotime now)
{
    const bool has_grown = update_window(activity, used_bytes, now);

    if (!update_end(activity, writer != PUSH_ACTIVITY_WRITER_NONE, used_bytes, now))
        return PUSH_ACTIVITY_IDLE;
    if (has_grown || writer == PUSH_ACTIVITY_WRITER_UNANNOUNCED)
        activity->heavy_until = monotime_add(now, PUSH_ACTIVITY_WINDOW_NS);
    return monotime_is_deadline_reached(activity->heavy_until, now) ? PUSH_ACTIVITY_LIGHT
                                                                    : PUSH_ACTIVITY_HEAVY;
}
