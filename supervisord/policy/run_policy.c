/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/run_policy.h"

static bool should_run(const struct run_policy_inputs *inputs)
{
    return inputs->is_active_or_taking_over ||
           (inputs->mode == RUN_MODE_ACTIVE_ACTIVE && inputs->may_become_active &&
            !inputs->is_stopped_for_storage);
}

/* Returns why the decision is deferred, or RUN_REASON_FOLLOWS_VRRP_STATE if nothing is pending. */
static enum registry_run_reason find_deferral_reason(const struct run_policy_inputs *inputs)
{
    const bool is_active_active = inputs->mode == RUN_MODE_ACTIVE_ACTIVE;
    const bool is_up = inputs->previous_should_run || inputs->was_already_started;

    if (!inputs->is_router_state_known || (is_active_active && inputs->is_in_startup_wait))
        return RUN_REASON_UNCHANGED_DURING_STARTUP;
    if (inputs->is_config_pending && !is_up)
        return RUN_REASON_WAITING_FOR_CONFIG;
    /*
     * Upload purging is set when the registry starts, and is enabled only on the Active node. So
     * wait for the election, which takes less than a second.
     */
    if (is_active_active && inputs->is_election_pending && !is_up)
        return RUN_REASON_WAITING_FOR_ELECTION;
    if (!should_run(inputs) && inputs->is_draining_connections && inputs->previous_should_run)
        return RUN_REASON_DRAINING_CONNECTIONS;
    if (!should_run(inputs))
        return inputs->was_recently_active ? RUN_REASON_RECENTLY_ACTIVE
                                           : RUN_REASON_FOLLOWS_VRRP_STATE;
    if (inputs->is_bundle_unconfirmed && !is_up)
        return RUN_REASON_WAITING_FOR_BUNDLE;
    return inputs->lacks_login && !is_up ? RUN_REASON_WAITING_FOR_LOGIN
                                         : RUN_REASON_FOLLOWS_VRRP_STATE;
}

struct registry_run_decision run_policy_evaluate(const struct run_policy_inputs *inputs)
{
    if (inputs->is_stopped_by_operator)
        return (struct registry_run_decision){false, RUN_REASON_STOPPED_BY_OPERATOR};
    if (inputs->lacks_filter)
        return (struct registry_run_decision){false, RUN_REASON_NO_FILTER};
    if (inputs->must_stop_for_handover)
        return (struct registry_run_decision){false, RUN_REASON_STOPPED_FOR_HANDOVER};
    if (inputs->must_stop_for_space)
        return (struct registry_run_decision){false, RUN_REASON_STOPPED_FOR_SPACE};
    const enum registry_run_reason reason = find_deferral_reason(inputs);
    if (reason == RUN_REASON_FOLLOWS_VRRP_STATE)
        return (struct registry_run_decision){should_run(inputs), reason};
    return (struct registry_run_decision){
        inputs->previous_should_run ||
            (reason == RUN_REASON_UNCHANGED_DURING_STARTUP && inputs->was_already_started),
        reason};
}

bool run_policy_must_disable_upload_purge(enum registry_run_mode mode, bool is_active)
{
    return mode == RUN_MODE_ACTIVE_ACTIVE && !is_active;
}

bool run_policy_needs_restart_for_upload_purge(const struct run_policy_upload_purge_inputs *inputs,
                                               struct monotime now, struct monotime *ret_next_check)
{
    const struct monotime stable_at =
        monotime_add(inputs->router_state_since, UPLOAD_PURGE_TOGGLE_DELAY_NS);

    *ret_next_check = MONOTIME_NEVER;
    if (inputs->mode != RUN_MODE_ACTIVE_ACTIVE || !inputs->is_running ||
        !inputs->restarts_gracefully || inputs->is_paused || inputs->is_gc_scheduled ||
        inputs->is_upload_purge_disabled ==
            run_policy_must_disable_upload_purge(inputs->mode, inputs->is_active))
        return false;
    if (!monotime_is_deadline_reached(stable_at, now))
        *ret_next_check = stable_at;
    else if (inputs->has_active_transfers || inputs->is_slow)
        *ret_next_check = monotime_add(now, NS_PER_S);
    return ret_next_check->ns == MONOTIME_NEVER.ns;
}
