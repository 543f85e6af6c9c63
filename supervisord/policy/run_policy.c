/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/run_policy.h"

static bool shall_run(const struct run_policy_evidence *evidence)
{
    return evidence->run || (evidence->mode == RUN_MODE_ACTIVE_ACTIVE && evidence->candidate &&
                             !evidence->store_stop);
}

/* Why it is not changed yet; RUN_BY_ROLE: nothing is awaited. */
static enum run_reason awaited(const struct run_policy_evidence *evidence)
{
    const bool is_everywhere = evidence->mode == RUN_MODE_ACTIVE_ACTIVE;
    const bool is_up = evidence->wanted || evidence->is_found;

    if (!evidence->is_decided || (is_everywhere && evidence->is_held))
        return RUN_AS_FOUND;
    if (evidence->facts_awaited && !is_up)
        return RUN_AWAITS_FACTS;
    /* The Active node purges, so a cold cluster elects first; that takes no second. */
    if (is_everywhere && evidence->is_election && !is_up)
        return RUN_AWAITS_ELECTION;
    if (!shall_run(evidence) && evidence->finishes && evidence->wanted)
        return RUN_FINISHES;
    if (!shall_run(evidence))
        return evidence->lingers ? RUN_LINGERS : RUN_BY_ROLE;
    return evidence->bundle_awaited && !is_up ? RUN_AWAITS_BUNDLE : RUN_BY_ROLE;
}

struct run_decision run_policy_judge(const struct run_policy_evidence *evidence)
{
    if (evidence->is_closed)
        return (struct run_decision){false, RUN_CLOSED};
    if (evidence->is_told_to_stop)
        return (struct run_decision){false, RUN_TOLD_TO_STOP};
    if (evidence->ends_for_handover)
        return (struct run_decision){false, RUN_HANDED_OVER};
    const enum run_reason reason = awaited(evidence);
    if (reason == RUN_BY_ROLE)
        return (struct run_decision){shall_run(evidence), reason};
    return (struct run_decision){evidence->wanted || (reason == RUN_AS_FOUND && evidence->is_found),
                                 reason};
}

bool run_policy_leaves_purging(enum run_mode mode, bool is_active)
{
    return mode == RUN_MODE_ACTIVE_ACTIVE && !is_active;
}

bool run_policy_moves_purging(const struct run_policy_purging *purging, struct monotime now,
                              struct monotime *ret_again)
{
    const struct monotime settled = monotime_add(purging->since, RUN_POLICY_SETTLED_NS);

    *ret_again = MONOTIME_NEVER;
    if (purging->mode != RUN_MODE_ACTIVE_ACTIVE || !purging->is_running || !purging->hands_over ||
        purging->is_paused ||
        purging->no_purging == run_policy_leaves_purging(purging->mode, purging->is_active))
        return false;
    if (!monotime_reached(settled, now))
        *ret_again = settled;
    else if (purging->is_busy)
        *ret_again = monotime_add(now, NS_PER_S);
    return ret_again->ns == MONOTIME_NEVER.ns;
}
