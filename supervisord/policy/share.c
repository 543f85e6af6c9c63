/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/share.h"

enum share_state share_judge(const struct share_evidence *evidence)
{
    if (!evidence->has_address)
        return SHARE_ABSENT;
    if (evidence->path == VRRP_RING_UNTESTED)
        return evidence->is_beginning ? SHARE_DOUBTED : SHARE_ABSENT;
    if (evidence->path != VRRP_RING_ANSWERS && !evidence->is_heard)
        return SHARE_LOST;
    if (evidence->path == VRRP_RING_BROKEN)
        return SHARE_UNREACHED;
    if (evidence->is_unsteered)
        return SHARE_ABSENT;
    if (evidence->path == VRRP_RING_LATE || !evidence->is_heard || evidence->is_late ||
        evidence->has_returned)
        return SHARE_DOUBTED;
    return evidence->says_serves && !evidence->is_passed_over ? SHARE_SERVES : SHARE_RESTS;
}

struct monotime share_leave_end(const struct share_leave *leave)
{
    const struct monotime last = monotime_later(leave->busy, leave->since);

    if (leave->since.ns == 0)
        return leave->since;
    return monotime_earlier(monotime_add(last, SHARE_QUIET_NS),
                            monotime_add(leave->since, leave->limit_ns));
}

bool share_deaf_hear(struct share_deaf *deaf, uint64_t unanswered, struct monotime now)
{
    if (unanswered < deaf->counted)
        *deaf = (struct share_deaf){.counted = 0};
    if (!monotime_reached(deaf->until, now))
        deaf->counted = unanswered;
    if (unanswered - deaf->counted < SHARE_DEAF_SYNS)
        return false;
    if (deaf->rest_ns < SHARE_DEAF_MAX_NS)
        deaf->rest_ns = deaf->rest_ns == 0 ? SHARE_DEAF_NS : 2 * deaf->rest_ns;
    deaf->until = monotime_add(now, deaf->rest_ns);
    deaf->counted = unanswered;
    return true;
}

const char *share_state_name(enum share_state state)
{
    static const char *const names[SHARE_STATES] = {"absent",  "unreached", "lost",
                                                    "doubted", "rests",     "serves"};

    return names[state];
}
