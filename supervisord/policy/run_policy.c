/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/run_policy.h"

static bool should_run(const struct run_policy_inputs *inputs)
{
    return inputs->role_requires_run || (inputs->mode == RUN_MODE_ACTIVE_ACTIVE &&
                                         inputs->is_candidate && !inputs->is_stopped_for_storage);
}

/* Returns why the decision is deferred, or RUN_BY_ROLE if nothing is pending. */
static enum run_reason deferral_reason(const struct run_policy_inputs *inputs)
{
    const bool is_active_active = inputs->mode == RUN_MODE_ACTIVE_ACTIVE;
    const bool is_up = inputs->was_run_desired || inputs->found_running;

    if (!inputs->is_router_state_known || (is_active_active && inputs->is_in_startup_wait))
        return RUN_KEEPS_EXISTING_STATE;
    if (inputs->is_config_pending && !is_up)
        return RUN_AWAITS_CONFIG;
    /*
     * Only the Active node's registry purges uploads, so wait for the election before the first
     * start. The election takes less than a second.
     */
    if (is_active_active && inputs->is_electing && !is_up)
        return RUN_AWAITS_ELECTION;
    if (!should_run(inputs) && inputs->is_finishing && inputs->was_run_desired)
        return RUN_FINISHING_CONNECTIONS;
    if (!should_run(inputs))
        return inputs->is_lingering ? RUN_LINGERING : RUN_BY_ROLE;
    return inputs->bundle_pending && !is_up ? RUN_AWAITS_BUNDLE : RUN_BY_ROLE;
}

struct run_decision run_policy_evaluate(const struct run_policy_inputs *inputs)
{
    if (inputs->is_gc_paused)
        return (struct run_decision){false, RUN_GC_PAUSED};
    if (inputs->is_stopped_by_operator)
        return (struct run_decision){false, RUN_STOPPED_BY_OPERATOR};
    if (inputs->stops_for_handover)
        return (struct run_decision){false, RUN_HANDED_OVER};
    const enum run_reason reason = deferral_reason(inputs);
    if (reason == RUN_BY_ROLE)
        return (struct run_decision){should_run(inputs), reason};
    return (struct run_decision){inputs->was_run_desired ||
                                     (reason == RUN_KEEPS_EXISTING_STATE && inputs->found_running),
                                 reason};
}

bool run_policy_disables_purging(enum run_mode mode, bool is_active)
{
    return mode == RUN_MODE_ACTIVE_ACTIVE && !is_active;
}

bool run_policy_needs_purging_restart(const struct run_policy_purging *purging, struct monotime now,
                                      struct monotime *ret_next_check)
{
    const struct monotime stable_at =
        monotime_add(purging->router_state_since, RUN_POLICY_PURGING_SWITCH_DELAY_NS);

    *ret_next_check = MONOTIME_NEVER;
    if (purging->mode != RUN_MODE_ACTIVE_ACTIVE || !purging->is_running ||
        !purging->restarts_gracefully || purging->is_paused ||
        purging->is_purging_disabled ==
            run_policy_disables_purging(purging->mode, purging->is_active))
        return false;
    if (!monotime_reached(stable_at, now))
        *ret_next_check = stable_at;
    else if (purging->is_busy)
        *ret_next_check = monotime_add(now, NS_PER_S);
    return ret_next_check->ns == MONOTIME_NEVER.ns;
}
