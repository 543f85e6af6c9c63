/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/share.h"

enum share_state share_evaluate(const struct share_inputs *inputs)
{
    if (!inputs->has_address)
        return SHARE_ABSENT;
    if (inputs->ring_path == VRRP_RING_UNTESTED)
        return inputs->is_starting_up ? SHARE_SUSPECT : SHARE_ABSENT;
    if (inputs->ring_path != VRRP_RING_REACHABLE && !inputs->is_reachable)
        return SHARE_LOST;
    if (inputs->ring_path == VRRP_RING_BROKEN)
        return SHARE_PATH_DOWN;
    if (inputs->is_unmanaged)
        return SHARE_ABSENT;
    if (inputs->ring_path == VRRP_RING_LATE || !inputs->is_reachable || inputs->is_late ||
        inputs->has_returned)
        return SHARE_SUSPECT;
    return inputs->reports_serving && !inputs->is_skipped ? SHARE_SERVING : SHARE_STANDBY;
}

struct monotime share_leave_deadline(const struct share_leave *leave)
{
    const struct monotime last_activity_at = monotime_max(leave->last_busy_at, leave->since);

    if (leave->since.ns == 0)
        return leave->since;
    return monotime_min(monotime_add(last_activity_at, SHARE_DRAIN_IDLE_NS),
                        monotime_add(leave->since, leave->timeout_ns));
}

bool share_syn_backoff_update(struct share_syn_backoff *backoff, uint64_t unanswered_syns,
                              struct monotime now)
{
    if (unanswered_syns < backoff->counted_syns)
        *backoff = (struct share_syn_backoff){.counted_syns = 0};
    if (!monotime_reached(backoff->until, now))
        backoff->counted_syns = unanswered_syns;
    if (unanswered_syns - backoff->counted_syns < SHARE_SYN_BACKOFF_THRESHOLD)
        return false;
    if (backoff->backoff_ns < SHARE_SYN_BACKOFF_MAX_NS)
        backoff->backoff_ns =
            backoff->backoff_ns == 0 ? SHARE_SYN_BACKOFF_NS : 2 * backoff->backoff_ns;
    backoff->until = monotime_add(now, backoff->backoff_ns);
    backoff->counted_syns = unanswered_syns;
    return true;
}

const char *share_state_name(enum share_state state)
{
    static const char *const names[SHARE_STATE_COUNT] = {"absent",  "unreached", "lost",
                                                         "doubted", "rests",     "serves"};

    return names[state];
}
