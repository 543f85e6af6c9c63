/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/quorum.h"

/* Returns since when the quorum is missing, or 0 if nothing shows that it is. */
static struct monotime find_start_of_loss(const struct quorum_inputs *inputs, struct monotime now,
                                          struct monotime *ret_next_check)
{
    const struct monotime attempt_due_at = monotime_add(inputs->succeeded_at, inputs->interval_ns);
    const struct monotime answer_due_at = monotime_add(attempt_due_at, inputs->answer_timeout_ns);

    if (inputs->health == PROBE_HEALTH_DOWN && inputs->failing_since.ns != 0)
        return inputs->failing_since;
    if (!inputs->is_liveness_down && !inputs->is_cut_off)
        return (struct monotime){0};
    /* A slow or busy server fails the liveness probe too, but still completes its cluster checks. */
    if (monotime_is_deadline_reached(answer_due_at, now))
        return attempt_due_at;
    *ret_next_check = answer_due_at;
    return (struct monotime){0};
}

static bool has_recovered(const struct quorum_state *state, const struct quorum_inputs *inputs)
{
    return inputs->health == PROBE_HEALTH_UP && inputs->succeeded_at.ns > state->missing_since.ns;
}

/* One peer's failure suggests a common outage, but not if this node's server is dead. */
static bool lacks_comparison(const struct quorum_inputs *inputs)
{
    const struct quorum_peers *peers = &inputs->peers;

    return inputs->is_liveness_down ? peers->has_unreporting_peer || peers->reporting_count == 0
                                    : peers->has_unreporting_peer && peers->reporting_count == 0;
}

static enum quorum_verdict compare_with_peers(struct quorum_state *state,
                                              const struct quorum_inputs *inputs,
                                              struct monotime now, struct monotime *ret_next_check)
{
    const struct quorum_peers *peers = &inputs->peers;

    if (peers->reporting_count > 0 && peers->failing_count == peers->reporting_count)
        state->missing_everywhere_at = now;
    const struct monotime reconnected_at =
        monotime_add(state->missing_everywhere_at, QUORUM_RECONNECT_GRACE_NS);

    if (monotime_since(state->missing_since, peers->success_started_at) > peers->status_delay_ns) {
        if (state->missing_everywhere_at.ns == 0 ||
            monotime_is_deadline_reached(reconnected_at, now))
            return QUORUM_MISSING_LOCALLY;
        *ret_next_check = reconnected_at;
    }
    return lacks_comparison(inputs) ? QUORUM_MISSING_UNCOMPARED : QUORUM_MISSING;
}

struct monotime quorum_update(struct quorum_state *state, const struct quorum_inputs *inputs,
                              struct monotime now)
{
    struct monotime next_check_at = MONOTIME_NEVER;

    if (inputs->health != PROBE_HEALTH_UP && inputs->health != PROBE_HEALTH_DOWN) {
        *state = (struct quorum_state){.verdict = QUORUM_UNKNOWN};
        return next_check_at;
    }
    const struct monotime missing_since = find_start_of_loss(inputs, now, &next_check_at);

    if (missing_since.ns == 0) {
        if (state->missing_since.ns == 0 || has_recovered(state, inputs))
            *state = (struct quorum_state){.verdict = QUORUM_PRESENT};
        return next_check_at;
    }
    state->missing_since = missing_since;
    if (state->verdict != QUORUM_MISSING_LOCALLY)
        state->verdict = compare_with_peers(state, inputs, now, &next_check_at);
    return next_check_at;
}

bool quorum_demands_failover(enum quorum_verdict verdict, bool is_liveness_down, bool is_active)
{
    switch (verdict) {
    case QUORUM_UNKNOWN:
        return is_liveness_down;
    case QUORUM_PRESENT:
        return false;
    case QUORUM_MISSING:
        return is_liveness_down && !is_active;
    case QUORUM_MISSING_LOCALLY:
    case QUORUM_MISSING_UNCOMPARED:
        break;
    }
    return true;
}
