/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "probes/health.h"

#include <string.h>

static void set_health(struct probe_state *state, enum probe_health health, struct monotime now)
{
    if (state->health == health)
        return;
    state->health = health;
    state->health_changed_at = now;
}

void probe_health_reset(struct probe_state *state, bool applicable, struct monotime now)
{
    state->is_applicable = applicable;
    state->consecutive_count = state->consecutive_config_errors = state->consecutive_pull_errors =
        0;
    state->pull_error = PROBE_PULL_ERROR_NONE;
    state->consecutive_outcome = PROBE_OUTCOME_UNKNOWN;
    state->outcome = PROBE_OUTCOME_UNKNOWN;
    state->reason = PROBE_REASON_NONE;
    state->text[0] = '\0';
    state->cause_text_offset = 0;
    state->failure_origin = PROBE_ORIGIN_UNKNOWN;
    state->readable = state->writable = PROBE_ACCESS_UNKNOWN;
    /* Results from before the probe was stopped do not count. */
    state->success_started_at = state->failure_started_at = (struct monotime){0};
    set_health(state, applicable ? PROBE_UNKNOWN : PROBE_NOT_APPLICABLE, now);
}

/*
 * Returns true if the attempt points to a configuration error: the probe could not run, was denied
 * access or reached the wrong kind of server. Only an operator can fix that.
 */
static bool is_misconfigured(const struct probe_verdict *verdict)
{
    return verdict->outcome != PROBE_OUTCOME_FAILURE &&
           (verdict->reason == PROBE_REASON_DENIED || verdict->reason == PROBE_REASON_OTHER ||
            verdict->reason == PROBE_REASON_BAD_CONTENT);
}

static void store_result(struct probe_state *state, const struct probe_verdict *verdict,
                         struct monotime started, struct monotime ended)
{
    state->outcome = verdict->outcome;
    state->reason = verdict->reason;
    memcpy(state->text, verdict->text, sizeof(state->text));
    state->cause_text_offset = verdict->cause_text_offset;
    if (verdict->outcome == PROBE_OUTCOME_FAILURE) {
        state->failure_origin = verdict->failure_origin;
        state->is_storage_full = verdict->is_storage_full;
    }
    state->started_at = started;
    state->ended_at = ended;
    state->duration_ns = monotime_since(started, ended);
    state->attempts++;
    state->consecutive_config_errors =
        is_misconfigured(verdict) ? state->consecutive_config_errors + 1 : 0;
    if (verdict->outcome != PROBE_OUTCOME_SUCCESS)
        state->failures[verdict->reason]++;
    histogram_add(&state->duration_histogram, state->duration_ns);
    state->outcome_history[state->history_next] = (uint8_t)verdict->outcome;
    state->history_next = (state->history_next + 1) % PROBE_HISTORY_LENGTH;
    if (state->history_count < PROBE_HISTORY_LENGTH)
        state->history_count++;
    if (verdict->readable != PROBE_ACCESS_UNKNOWN && verdict->readable != state->readable) {
        state->readable = verdict->readable;
        state->readable_changed_at = ended;
    }
    if (verdict->writable != PROBE_ACCESS_UNKNOWN)
        state->writable = verdict->writable;
    if (!verdict->server_responded)
        return;
    state->storage_untested = verdict->storage_untested;
    state->write_quorum = verdict->write_quorum;
    state->read_quorum = verdict->read_quorum;
    state->healing_drives = verdict->healing_drives;
    memcpy(state->server_status, verdict->server_status, sizeof(state->server_status));
}

static void record_blocker(struct probe_state *state, const struct probe_verdict *verdict)
{
    state->consecutive_pull_errors =
        verdict->pull_error != PROBE_PULL_ERROR_NONE ? state->consecutive_pull_errors + 1 : 0;
    state->pull_error =
        state->consecutive_pull_errors >= state->params.fall || state->health == PROBE_DOWN
            ? verdict->pull_error
            : PROBE_PULL_ERROR_NONE;
}

static void record_success(struct probe_state *state, struct monotime started,
                           struct monotime ended)
{
    state->success_started_at = started;
    state->failure_started_at = (struct monotime){0};
    if (state->health == PROBE_UNKNOWN || state->consecutive_count >= state->params.rise)
        set_health(state, PROBE_UP, ended);
}

static void record_failure(struct probe_state *state, struct monotime started,
                           struct monotime ended)
{
    if (state->failure_started_at.ns == 0)
        state->failure_started_at = started;
    if (state->consecutive_count >= state->params.fall)
        set_health(state, PROBE_DOWN, ended);
}

/*
 * Handles an inconclusive attempt. A probe that is down becomes unknown if the server responds
 * again but rejects the credentials or lacks the health endpoint. Such a response does not show
 * whether the server works for its clients.
 */
static void record_inconclusive(struct probe_state *state, struct monotime ended)
{
    if (state->health != PROBE_DOWN || state->reason == PROBE_REASON_OTHER ||
        state->consecutive_config_errors < state->params.fall)
        return;
    state->failure_started_at = (struct monotime){0};
    state->consecutive_count = 0;
    state->consecutive_outcome = PROBE_OUTCOME_UNKNOWN;
    set_health(state, PROBE_UNKNOWN, ended);
}

/*
 * A server that has just been started refuses connections until it listens, so ignore early
 * failures.
 */
static bool is_in_grace_period(const struct probe_state *state, const struct probe_verdict *verdict,
                               struct monotime started)
{
    return state->health == PROBE_UNKNOWN && verdict->outcome == PROBE_OUTCOME_FAILURE &&
           !monotime_is_deadline_reached(state->grace_until, started);
}

bool probe_health_record(struct probe_state *state, const struct probe_verdict *verdict,
                         struct monotime started, struct monotime ended)
{
    const enum probe_health old_health = state->health;

    if (state->health == PROBE_NOT_APPLICABLE)
        return false;
    store_result(state, verdict, started, ended);
    if (verdict->outcome == PROBE_OUTCOME_UNKNOWN)
        record_inconclusive(state, ended);
    if (verdict->outcome == PROBE_OUTCOME_UNKNOWN || is_in_grace_period(state, verdict, started))
        return state->health != old_health;
    state->consecutive_count =
        verdict->outcome == state->consecutive_outcome ? state->consecutive_count + 1 : 1;
    state->consecutive_outcome = verdict->outcome;
    if (verdict->outcome == PROBE_OUTCOME_SUCCESS)
        record_success(state, started, ended);
    else
        record_failure(state, started, ended);
    record_blocker(state, verdict);
    return state->health != old_health;
}

bool probe_health_change_is_pending(const struct probe_state *state)
{
    switch (state->health) {
    case PROBE_UNKNOWN:
    case PROBE_UP:
        return state->consecutive_outcome == PROBE_OUTCOME_FAILURE;
    case PROBE_DOWN:
        return state->consecutive_outcome == PROBE_OUTCOME_SUCCESS;
    case PROBE_NOT_APPLICABLE:
    case PROBE_HEALTH_COUNT:
        return false;
    }
    return false;
}

const char *probe_health_name(enum probe_health health)
{
    static const char *const names[PROBE_HEALTH_COUNT] = {
        [PROBE_UNKNOWN] = "unknown",
        [PROBE_UP] = "up",
        [PROBE_DOWN] = "down",
        [PROBE_NOT_APPLICABLE] = "not-applicable",
    };

    return (unsigned)health < PROBE_HEALTH_COUNT ? names[health] : "unknown";
}
