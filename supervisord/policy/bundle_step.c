/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/bundle_step.h"

#include <string.h>

static bool is_same_text(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static const struct bundle_order_report *saved_report(const struct bundle_step_state *state)
{
    return &state->order.reports[state->order.self_index];
}

static struct bundle_order order_with_unsaved(const struct bundle_step_state *state)
{
    struct bundle_order order = state->order;

    order.reports[order.self_index] = state->own_report;
    return order;
}

enum bundle_order_vote bundle_step_check_offer(const struct bundle_step_state *state,
                                               const struct bundle_order_version *offered_version)
{
    const struct bundle_order order = order_with_unsaved(state);

    return bundle_order_check_offer(&order, offered_version);
}

uint64_t bundle_step_highest_seen(const struct bundle_step_state *state)
{
    const struct bundle_order order = order_with_unsaved(state);

    return bundle_order_highest_seen(&order);
}

static bool is_report_saved(const struct bundle_step_state *state)
{
    const struct bundle_order_report *disk_report = saved_report(state),
                                     *unsaved_report = &state->own_report;

    return bundle_order_is_same_version(&disk_report->acknowledged,
                                        &unsaved_report->acknowledged) &&
           bundle_order_is_same_version(&disk_report->current, &unsaved_report->current) &&
           disk_report->lacks_vote_record == unsaved_report->lacks_vote_record &&
           disk_report->vote_floor == unsaved_report->vote_floor &&
           disk_report->trial.generation == unsaved_report->trial.generation &&
           disk_report->trial.state == unsaved_report->trial.state &&
           disk_report->trial.other_version.generation ==
               unsaved_report->trial.other_version.generation &&
           is_same_text(disk_report->trial.reason, unsaved_report->trial.reason) &&
           is_same_text(disk_report->replaced_files_digest, unsaved_report->replaced_files_digest);
}

static bool must_save(const struct bundle_step_state *state, struct monotime now)
{
    return !state->is_saving && (state->is_disk_broken ? monotime_reached(state->retry_at, now)
                                                       : !is_report_saved(state));
}

/* Whether our vote for `version` was abandoned and will never be saved. */
static bool is_vote_abandoned(const struct bundle_step_state *state,
                              const struct bundle_order_version *version)
{
    return !state->is_saving &&
           !bundle_order_is_same_version(&state->own_report.acknowledged, version);
}

static bool is_vote_saved(const struct bundle_step_state *state,
                          const struct bundle_order_version *version)
{
    return bundle_order_is_same_version(&saved_report(state)->acknowledged, version);
}

static bool has_proposal_failed(const struct bundle_step_state *state, struct monotime now)
{
    return state->is_proposing &&
           (monotime_reached(state->deadline, now) ||
            bundle_order_outcome(&state->ballot) == BUNDLE_ORDER_BALLOT_LOST ||
            (!state->is_offered && is_vote_abandoned(state, &state->ballot.version)));
}

/*
 * Decides whether the registry may start yet. If so, selects this node's current bundle and records
 * whether a majority confirms it.
 */
static void choose_active_bundle(struct bundle_step_state *state,
                                 const struct bundle_step_inputs *inputs)
{
    const struct bundle_order *order = &state->order;
    const struct bundle_order_version current = bundle_order_current_version(order);
    const bool has_current = bundle_order_is_same_version(&state->own_report.current, &current);
    bool is_confirmed = false;

    switch (bundle_order_start(order, inputs->wait_expired || inputs->is_standalone)) {
    case BUNDLE_ORDER_START_WAIT:
        return; /* Keep the active bundle. */
    case BUNDLE_ORDER_START_WITH_CURRENT:
        if (!has_current && !inputs->wait_expired)
            return; /* The current bundle is still being fetched. */
        is_confirmed = has_current;
        break;
    case BUNDLE_ORDER_START_WITH_LOCAL_FILES:
        /*
         * The local files count as confirmed only if a majority is reachable and no vote is
         * undecided.
         */
        is_confirmed = bundle_order_has_majority(order) &&
                       bundle_order_undecided_version(order).generation == 0;
        break;
    case BUNDLE_ORDER_START_WITH_UNCONFIRMED:
        break;
    }
    state->active = state->own_report.current;
    state->is_ready = true;
    state->is_confirmed = is_confirmed;
}

/* Whether this node may start a proposal on its own. */
static bool may_propose(const struct bundle_step_state *state,
                        const struct bundle_step_inputs *inputs, struct monotime now)
{
    /* Right after a commit, the other nodes' reports lag behind our current version. */
    const bool is_ahead = state->own_report.current.generation >
                          bundle_order_current_version(&state->order).generation;

    return !is_ahead && !state->is_proposing && !state->own_report.lacks_vote_record &&
           !inputs->is_standalone && !state->is_disk_broken &&
           monotime_reached(state->retry_at, now) && bundle_order_has_majority(&state->order);
}

static bool should_reoffer_undecided(const struct bundle_step_state *state,
                                     const struct bundle_step_inputs *inputs, struct monotime now)
{
    const struct bundle_order_version undecided = bundle_order_undecided_version(&state->order);

    return may_propose(state, inputs, now) && undecided.generation > 0 &&
           is_vote_saved(state, &undecided) && inputs->has_voted_bundle;
}

/*
 * Whether all nodes have the same new configuration files and publishing is possible.
 * publish_delay_reason() may still postpone it.
 */
static bool should_publish(const struct bundle_step_state *state,
                           const struct bundle_step_inputs *inputs, struct monotime now)
{
    /*
     * A node that has not yet fetched the newest bundle would wrongly regard the superseded files
     * as new.
     */
    const bool is_behind = state->own_report.current.generation <
                           bundle_order_current_version(&state->order).generation;

    return state->common_files_digest[0] != '\0' && !is_behind && may_propose(state, inputs, now) &&
           bundle_order_undecided_version(&state->order).generation == 0;
}

bool bundle_step_needs_rollback(const struct bundle_step_state *state)
{
    return state->has_failed && bundle_trial_is_in_progress(&state->own_report);
}

static bool may_roll_back(const struct bundle_step_state *state,
                          const struct bundle_step_inputs *inputs, struct monotime now)
{
    const struct bundle_order_version current = bundle_order_current_version(&state->order);

    return bundle_step_needs_rollback(state) && may_propose(state, inputs, now) &&
           bundle_order_is_same_version(&current, &state->own_report.current) &&
           bundle_order_undecided_version(&state->order).generation == 0;
}

static const char *publish_delay_reason(const struct bundle_step_state *state,
                                        const struct bundle_step_inputs *inputs,
                                        struct monotime now)
{
    const bool is_first_bundle = state->own_report.current.generation == 0;

    /*
     * Operators copy files one by one, so all nodes may briefly have a new certificate with the old
     * key. Wait until the files are stable. The first bundle is published without this delay.
     */
    if (!is_first_bundle &&
        monotime_since(state->common_files_since, now) < inputs->auto_publish_delay_ns)
        return "all nodes have the same new files: published once they have stayed the same";
    if (!bundle_order_is_publisher(&state->order))
        return NULL;
    if (bundle_trial_has_failed(&state->own_report, state->common_files_digest))
        return "all nodes have files that did not serve: see bundle publish";
    if (is_same_text(state->common_files_digest, state->own_report.replaced_files_digest))
        return "all nodes have the same files, and another bundle was published later: see bundle "
               "publish";
    /* Publishing would replace a running registry with one that cannot start. */
    if (!is_first_bundle && inputs->has_config_error)
        return "all nodes have the same new files, which cannot be understood: see bundle publish";
    return inputs->is_paused ? "all nodes have the same new files: published after the pause"
                             : NULL;
}

bool bundle_step_awaits_restart(const struct bundle_step_state *state, const char *running_digest)
{
    return running_digest[0] != '\0' && !is_same_text(running_digest, state->active.digest) &&
           !bundle_order_is_same_version(&state->restarted_version, &state->active);
}

static bool should_restart(const struct bundle_step_state *state,
                           const struct bundle_step_inputs *inputs)
{
    return bundle_step_awaits_restart(state, inputs->running_digest) && inputs->should_run &&
           state->is_confirmed && state->active.digest[0] != '\0';
}

static const char *restart_delay_reason(const struct bundle_step_state *state,
                                        const struct bundle_step_inputs *inputs,
                                        struct monotime now)
{
    /*
     * Delay longer for an unverified bundle, so that the first node can detect a failure before the
     * others restart.
     */
    const int64_t delay_factor =
        bundle_trial_state(&state->own_report) == BUNDLE_ORDER_TRIAL_NEW ? 2 : 1;

    if (inputs->is_paused)
        return "the registry runs with another one: restarted after the pause";
    return monotime_since(state->restart_due_since, now) < delay_factor * inputs->restart_delay_ns
               ? "the registry runs with another one: restarted when it is this node's turn"
               : NULL;
}

const char *bundle_step_delay_reason(const struct bundle_step_state *state,
                                     const struct bundle_step_inputs *inputs, struct monotime now)
{
    if (should_restart(state, inputs))
        return restart_delay_reason(state, inputs, now);
    if (bundle_step_needs_rollback(state))
        return inputs->is_paused
                   ? "the current one does not serve: the former one comes back after the pause"
                   : "the current one does not serve: the former one comes back once a majority "
                     "agrees";
    return should_publish(state, inputs, now) ? publish_delay_reason(state, inputs, now) : NULL;
}

struct bundle_order_version bundle_step_version_to_propose(const struct bundle_step_state *state)
{
    struct bundle_order_version version = bundle_order_version_to_settle(&state->order);
    const char *digest = bundle_step_needs_rollback(state)
                             ? state->own_report.trial.other_version.digest
                             : state->common_files_digest;

    if (version.generation == 0) {
        version.generation = bundle_order_next_generation(&state->order);
        memcpy(version.digest, digest, sizeof(version.digest));
    }
    return version;
}

bool bundle_step_is_idle(const struct bundle_step_state *state)
{
    return !state->is_proposing && !state->is_fetching && !state->is_saving &&
           !bundle_trial_is_in_progress(&state->own_report) && bundle_order_is_idle(&state->order);
}

/*
 * Records since when all nodes have had the same new files, and since when a restart has been due.
 */
static void update_timestamps(struct bundle_step_state *state,
                              const struct bundle_step_inputs *inputs, struct monotime now)
{
    const char *files_digest =
        inputs->auto_publish ? bundle_order_common_files_digest(&state->order) : NULL;

    if (!is_same_text(state->common_files_digest, files_digest ? files_digest : "")) {
        memset(state->common_files_digest, 0, sizeof(state->common_files_digest));
        memcpy(state->common_files_digest, files_digest ? files_digest : "",
               files_digest ? strlen(files_digest) : 0);
        state->common_files_since = now;
    }
    if (should_restart(state, inputs) && !inputs->is_paused &&
        !bundle_order_is_same_version(&state->restart_version, &state->active)) {
        state->restart_version = state->active;
        state->restart_due_since = now;
    }
}

/*
 * Whether the registry should run on this node and is running or starting with the current bundle.
 */
static bool is_on_trial_here(const struct bundle_step_state *state,
                             const struct bundle_step_inputs *inputs)
{
    return inputs->should_run && inputs->trial.is_known && state->active.generation > 0 &&
           bundle_order_is_same_version(&state->active, &state->own_report.current) &&
           (inputs->running_digest[0] == '\0' ||
            is_same_text(inputs->running_digest, state->active.digest));
}

/*
 * Checks whether the local registry serves with the current bundle. If the registry was already
 * down with the previous bundle, a rollback would not help, so the new bundle is accepted.
 */
static void monitor_trial(struct bundle_step_state *state, const struct bundle_step_inputs *inputs,
                          struct monotime now)
{
    bundle_trial_merge(&state->order, &state->own_report);
    if (bundle_trial_state(&state->own_report) == BUNDLE_ORDER_TRIAL_NEW && inputs->trial.is_down &&
        is_same_text(inputs->running_digest, state->own_report.trial.other_version.digest) &&
        should_restart(state, inputs) && !restart_delay_reason(state, inputs, now))
        state->own_report.trial.state = BUNDLE_ORDER_TRIAL_ACCEPTED;
    if (!is_on_trial_here(state, inputs))
        state->trial_monitor = (struct bundle_trial_watch){.version = {.generation = 0}};
    state->has_failed =
        is_on_trial_here(state, inputs) &&
        bundle_trial_watch(&state->trial_monitor, &state->own_report, &inputs->trial, now);
}

static bool step_applies(enum bundle_step step, const struct bundle_step_state *state,
                         const struct bundle_step_inputs *inputs, struct monotime now)
{
    const struct bundle_order_version *proposed_version = &state->ballot.version;

    switch (step) {
    case BUNDLE_STEP_SAVE:
        return must_save(state, now);
    case BUNDLE_STEP_REPLY:
        return state->offer.generation > 0 &&
               (is_vote_saved(state, &state->offer) || is_vote_abandoned(state, &state->offer));
    case BUNDLE_STEP_OFFER:
        return state->is_proposing && !state->is_offered && is_vote_saved(state, proposed_version);
    case BUNDLE_STEP_COMMIT:
        return state->is_proposing &&
               bundle_order_outcome(&state->ballot) == BUNDLE_ORDER_BALLOT_WON;
    case BUNDLE_STEP_ABORT:
        return has_proposal_failed(state, now);
    case BUNDLE_STEP_ADOPT_CURRENT:
        return bundle_order_current_version(&state->order).generation >
               state->own_report.current.generation;
    case BUNDLE_STEP_RESUME_VOTING:
        return state->own_report.lacks_vote_record && !state->is_disk_broken &&
               !inputs->is_standalone && bundle_order_may_resume_voting(&state->order);
    case BUNDLE_STEP_PROPOSE:
        return should_reoffer_undecided(state, inputs, now) ||
               (may_roll_back(state, inputs, now) && !inputs->is_paused) ||
               (should_publish(state, inputs, now) && bundle_order_is_publisher(&state->order) &&
                !publish_delay_reason(state, inputs, now));
    case BUNDLE_STEP_RESTART:
        return should_restart(state, inputs) && !restart_delay_reason(state, inputs, now);
    case BUNDLE_STEP_NONE:
        break;
    }
    return true;
}

enum bundle_step bundle_step_next(struct bundle_step_state *state,
                                  const struct bundle_step_inputs *inputs, unsigned done_steps_mask,
                                  struct monotime now)
{
    enum bundle_step step = BUNDLE_STEP_SAVE;

    choose_active_bundle(state, inputs);
    update_timestamps(state, inputs, now);
    monitor_trial(state, inputs, now);
    while (((done_steps_mask >> step) & 1) != 0 || !step_applies(step, state, inputs, now))
        step++;
    return step;
}
