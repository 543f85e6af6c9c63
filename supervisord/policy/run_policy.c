/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/run_policy.h"

static bool should_run(const struct run_policy_evidence *evidence)
{
    return evidence->run || (evidence->mode == RUN_MODE_ACTIVE_ACTIVE && evidence->candidate &&
                             !evidence->store_stop);
}

/* Returns why the decision is deferred, or RUN_BY_ROLE if nothing is pending. */
static enum run_reason deferral_reason(const struct run_policy_evidence *evidence)
{
    const bool is_active_active = evidence->mode == RUN_MODE_ACTIVE_ACTIVE;
    const bool is_up = evidence->wanted || evidence->found_running;

    if (!evidence->is_decided || (is_active_active && evidence->in_startup_hold))
        return RUN_AS_FOUND;
    if (evidence->facts_pending && !is_up)
        return RUN_AWAITS_FACTS;
    /*
     * The Active node purges uploads, so a cold cluster holds the election first. That takes less
     * than a second.
     */
    if (is_active_active && evidence->is_electing && !is_up)
        return RUN_AWAITS_ELECTION;
    if (!should_run(evidence) && evidence->is_finishing && evidence->wanted)
        return RUN_FINISHING;
    if (!should_run(evidence))
        return evidence->is_lingering ? RUN_LINGERING : RUN_BY_ROLE;
    return evidence->bundle_pending && !is_up ? RUN_AWAITS_BUNDLE : RUN_BY_ROLE;
}

struct run_decision run_policy_evaluate(const struct run_policy_evidence *evidence)
{
    if (evidence->is_gc_paused)
        return (struct run_decision){false, RUN_GC_PAUSED};
    if (evidence->is_stopped_by_operator)
        return (struct run_decision){false, RUN_STOPPED_BY_OPERATOR};
    if (evidence->stops_for_handover)
        return (struct run_decision){false, RUN_HANDED_OVER};
    const enum run_reason reason = deferral_reason(evidence);
    if (reason == RUN_BY_ROLE)
        return (struct run_decision){should_run(evidence), reason};
    return (struct run_decision){
        evidence->wanted || (reason == RUN_AS_FOUND && evidence->found_running), reason};
}

bool run_policy_disables_purging(enum run_mode mode, bool is_active)
{
    return mode == RUN_MODE_ACTIVE_ACTIVE && !is_active;
}

bool run_policy_needs_purging_restart(const struct run_policy_purging *purging, struct monotime now,
                                      struct monotime *ret_next_check)
{
    const struct monotime settled = monotime_add(purging->since, RUN_POLICY_SETTLED_NS);

    *ret_next_check = MONOTIME_NEVER;
    if (purging->mode != RUN_MODE_ACTIVE_ACTIVE || !purging->is_running ||
        !purging->restarts_gracefully || purging->is_paused ||
        purging->no_purging == run_policy_disables_purging(purging->mode, purging->is_active))
        return false;
    if (!monotime_reached(settled, now))
        *ret_next_check = settled;
    else if (purging->is_busy)
        *ret_next_check = monotime_add(now, NS_PER_S);
    return ret_next_check->ns == MONOTIME_NEVER.ns;
}
