/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/hang.h"

#include "base/macro.h"
#include "registry-launcher/params.h"

/* A manifest takes up to four storage reads, so this tolerates about 7 s for each. */
#define LIMIT_MIN_NS            (30 * NS_PER_S)
#define LIMIT_IN_PROBE_TIMEOUTS 2

/* An overloaded node passes a probe now and then, and must not attract all clients each time. */
#define TIMEOUT_REPORT_DURATION_NS (10 * NS_PER_S)

/* The announcement must reach a peer, and the report of a restart that it has begun must return. */
#define ANNOUNCEMENT_DURATION_NS (4 * NS_PER_S)

int64_t hang_get_limit_ns(const struct probe_params *readiness_probe)
{
    return MAX(LIMIT_MIN_NS, LIMIT_IN_PROBE_TIMEOUTS * readiness_probe->timeout_ns);
}

/* The timeouts are over when the probe is up again, or fails for another reason. */
static bool is_timing_out(const struct hang_state *state, const struct probe_state *probe)
{
    if (!probe || !probe->is_applicable)
        return false;
    if (probe->outcome == PROBE_OUTCOME_FAILURE)
        return probe->reason == PROBE_REASON_TIMEOUT;
    if (probe->outcome == PROBE_OUTCOME_SUCCESS && probe->health == PROBE_HEALTH_UP)
        return false;
    return state->verdict != HANG_VERDICT_NO_TIMEOUT;
}

static void record_response(struct hang_state *state, const struct probe_state *probe)
{
    if (!probe || probe->outcome != PROBE_OUTCOME_SUCCESS ||
        probe->attempt_ended_at.ns <= state->responded_at.ns)
        return;
    state->responded_at = probe->attempt_ended_at;
    state->turn_ends_at = (struct monotime){0};
}

void hang_update_verdict(struct hang_state *state, const struct hang_inputs *inputs,
                         struct monotime now)
{
    record_response(state, inputs->readiness_probe);
    record_response(state, inputs->liveness_probe);
    state->unanswered_at = (struct monotime){0};
    if (!is_timing_out(state, inputs->readiness_probe)) {
        state->verdict = HANG_VERDICT_NO_TIMEOUT;
        return;
    }
    if (state->verdict == HANG_VERDICT_NO_TIMEOUT)
        state->timeouts_began_at = now;
    state->last_timeout_at = now;

    const struct monotime watched_since =
        monotime_max(state->timeouts_began_at, inputs->process_started_at);
    const int64_t silent_ns = monotime_since(monotime_max(watched_since, state->responded_at), now);

    if (silent_ns >= hang_get_limit_ns(&inputs->readiness_probe->params))
        state->verdict = HANG_VERDICT_HUNG;
    else if (state->responded_at.ns > watched_since.ns)
        state->verdict = HANG_VERDICT_SLOW;
    else
        state->verdict = HANG_VERDICT_PENDING;
    if (state->verdict != HANG_VERDICT_SLOW && !inputs->is_paused &&
        inputs->readiness_probe->health == PROBE_HEALTH_DOWN)
        state->unanswered_at = inputs->readiness_probe->attempt_ended_at;
}

void hang_set_awaits_restart(struct hang_state *state, bool awaits_restart, struct monotime now)
{
    if (!awaits_restart)
        state->awaits_restart_since = (struct monotime){0};
    else if (state->awaits_restart_since.ns == 0)
        state->awaits_restart_since = now;
}

void hang_record_restart(struct hang_state *state, int64_t start_timeout_ns, struct monotime now)
{
    /* A hung process may keep its port until regha-launcher kills it. */
    state->turn_ends_at = monotime_add(now, REGISTRY_BLOCKING_DRAIN_TIMEOUT_NS + start_timeout_ns);
}

enum hang_report hang_get_report(const struct hang_state *state, struct monotime now)
{
    if (!monotime_is_deadline_reached(state->turn_ends_at, now))
        return HANG_REPORT_RESTARTING;
    if (state->awaits_restart_since.ns != 0)
        return HANG_REPORT_AWAITS_RESTART;
    if (state->last_timeout_at.ns != 0 &&
        monotime_since(state->last_timeout_at, now) < TIMEOUT_REPORT_DURATION_NS)
        return HANG_REPORT_TIMEOUTS;
    return HANG_REPORT_NONE;
}

bool hang_is_restart_announced(const struct hang_state *state, struct monotime now)
{
    return state->awaits_restart_since.ns != 0 &&
           monotime_since(state->awaits_restart_since, now) >= ANNOUNCEMENT_DURATION_NS;
}

bool hang_has_peer_precedence(enum hang_report peer_report, bool is_peer_earlier)
{
    return peer_report == HANG_REPORT_RESTARTING ||
           (peer_report == HANG_REPORT_AWAITS_RESTART && is_peer_earlier);
}
