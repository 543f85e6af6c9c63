/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/share.h"

enum share_state share_evaluate(const struct share_evidence *evidence)
{
    if (!evidence->has_address)
        return SHARE_ABSENT;
    if (evidence->path == VRRP_RING_UNTESTED)
        return evidence->is_starting_up ? SHARE_SUSPECT : SHARE_ABSENT;
    if (evidence->path != VRRP_RING_REACHABLE && !evidence->is_reachable)
        return SHARE_LOST;
    if (evidence->path == VRRP_RING_BROKEN)
        return SHARE_PATH_DOWN;
    if (evidence->is_unmanaged)
        return SHARE_ABSENT;
    if (evidence->path == VRRP_RING_LATE || !evidence->is_reachable || evidence->is_late ||
        evidence->has_returned)
        return SHARE_SUSPECT;
    return evidence->reports_serving && !evidence->is_skipped ? SHARE_SERVING : SHARE_STANDBY;
}

struct monotime share_leave_end(const struct share_leave *leave)
{
    const struct monotime last = monotime_later(leave->last_busy, leave->since);

    if (leave->since.ns == 0)
        return leave->since;
    return monotime_earlier(monotime_add(last, SHARE_QUIET_NS),
                            monotime_add(leave->since, leave->limit_ns));
}

bool share_syn_backoff_update(struct share_syn_backoff *backoff, uint64_t unanswered,
                              struct monotime now)
{
    if (unanswered < backoff->counted)
        *backoff = (struct share_syn_backoff){.counted = 0};
    if (!monotime_reached(backoff->until, now))
        backoff->counted = unanswered;
    if (unanswered - backoff->counted < SHARE_SYN_BACKOFF_THRESHOLD)
        return false;
    if (backoff->backoff_ns < SHARE_SYN_BACKOFF_MAX_NS)
        backoff->backoff_ns =
            backoff->backoff_ns == 0 ? SHARE_SYN_BACKOFF_NS : 2 * backoff->backoff_ns;
    backoff->until = monotime_add(now, backoff->backoff_ns);
    backoff->counted = unanswered;
    return true;
}

const char *share_state_name(enum share_state state)
{
    static const char *const names[SHARE_STATES] = {"absent",  "unreached", "lost",
                                                    "doubted", "rests",     "serves"};

    return names[state];
}
