/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/bundle_step.h"

#include <string.h>

static bool is_same_text(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static const struct bundle_consensus_node_report *
get_saved_report(const struct bundle_step_state *state)
{
    return &state->consensus.reports[state->consensus.self_index];
}

/* Copies only the reports in use, because this runs several times for each message. */
static void get_consensus_with_unsaved_changes(const struct bundle_step_state *state,
                                               struct bundle_consensus *ret_consensus)
{
    const struct bundle_consensus *saved = &state->consensus;

    ret_consensus->node_count = saved->node_count;
    ret_consensus->self_index = saved->self_index;
    memcpy(ret_consensus->reports, saved->reports, saved->node_count * sizeof(saved->reports[0]));
    ret_consensus->reports[saved->self_index] = state->own_report;
}

enum bundle_consensus_vote
bundle_step_check_offer(const struct bundle_step_state *state,
                        const struct bundle_consensus_version *offered_version)
{
    struct bundle_consensus consensus;

    get_consensus_with_unsaved_changes(state, &consensus);
    return bundle_consensus_decide_vote(&consensus, offered_version);
}

uint64_t bundle_step_highest_generation(const struct bundle_step_state *state)
{
    struct bundle_consensus consensus;

    get_consensus_with_unsaved_changes(state, &consensus);
    return bundle_consensus_highest_generation(&consensus);
}

static bool is_own_report_on_disk(const struct bundle_step_state *state)
{
    const struct bundle_consensus_node_report *disk_report = get_saved_report(state),
                                              *unsaved_report = &state->own_report;

    return bundle_consensus_is_same_version(&disk_report->last_voted_version,
                                            &unsaved_report->last_voted_version) &&
           bundle_consensus_is_same_version(&disk_report->current_version,
                                            &unsaved_report->current_version) &&
           disk_report->lacks_vote_record == unsaved_report->lacks_vote_record &&
           disk_report->highest_unvotable_generation ==
               unsaved_report->highest_unvotable_generation &&
           disk_report->config_trial.generation == unsaved_report->config_trial.generation &&
           disk_report->config_trial.state == unsaved_report->config_trial.state &&
           disk_report->config_trial.other_version.generation ==
               unsaved_report->config_trial.other_version.generation &&
           is_same_text(disk_report->config_trial.failure_reason,
                        unsaved_report->config_trial.failure_reason) &&
           is_same_text(disk_report->superseded_config_files_digest,
                        unsaved_report->superseded_config_files_digest);
}

static bool must_save_state(const struct bundle_step_state *state, struct monotime now)
{
    return !state->is_saving_to_disk &&
           (state->has_save_failed ? monotime_is_deadline_reached(state->next_retry_at, now)
                                   : !is_own_report_on_disk(state));
}

/* Whether our vote for `version` was abandoned and will never be saved. */
static bool is_vote_abandoned(const struct bundle_step_state *state,
                              const struct bundle_consensus_version *version)
{
    return !state->is_saving_to_disk &&
           !bundle_consensus_is_same_version(&state->own_report.last_voted_version, version);
}

static bool is_vote_saved(const struct bundle_step_state *state,
                          const struct bundle_consensus_version *version)
{
    return bundle_consensus_is_same_version(&get_saved_report(state)->last_voted_version, version);
}

static bool has_proposal_failed(const struct bundle_step_state *state, struct monotime now)
{
    return state->is_proposing_version &&
           (monotime_is_deadline_reached(state->proposal_deadline, now) ||
            bundle_consensus_ballot_outcome(&state->proposal_ballot) ==
                BUNDLE_CONSENSUS_BALLOT_LOST ||
            (!state->is_offer_sent && is_vote_abandoned(state, &state->proposal_ballot.version)));
}

/*
 * Decides whether the registry may start yet. If so, selects this node's current bundle and records
 * whether a majority confirms it.
 */
static void choose_active_bundle(struct bundle_step_state *state,
                                 const struct bundle_step_inputs *inputs)
{
    const struct bundle_consensus *consensus = &state->consensus;
    const struct bundle_consensus_version cluster_version =
        bundle_consensus_current_version(consensus);
    const bool has_current_bundle =
        bundle_consensus_is_same_version(&state->own_report.current_version, &cluster_version);
    bool is_confirmed_by_majority = false;

    switch (bundle_consensus_start_decision(consensus, inputs->majority_wait_expired ||
                                                           inputs->is_standalone)) {
    case BUNDLE_CONSENSUS_START_WAIT_FOR_MAJORITY:
        return; /* No decision is possible yet, so keep the active version unchanged. */
    case BUNDLE_CONSENSUS_START_WITH_AGREED_BUNDLE:
        if (!has_current_bundle && !inputs->majority_wait_expired)
            return; /* Wait, because this node is still fetching the current bundle. */
        is_confirmed_by_majority = has_current_bundle;
        break;
    case BUNDLE_CONSENSUS_START_WITH_LOCAL_FILES:
        /*
         * The local files count as confirmed only if a majority is reachable and no vote is
         * undecided.
         */
        is_confirmed_by_majority = bundle_consensus_has_majority(consensus) &&
                                   bundle_consensus_undecided_version(consensus).generation == 0;
        break;
    case BUNDLE_CONSENSUS_START_WITH_LAST_KNOWN_BUNDLE:
        break;
    }
    state->active_version = state->own_report.current_version;
    state->is_active_version_known = true;
    state->is_confirmed_by_majority = is_confirmed_by_majority;
}

/* Whether this node may start a proposal automatically, without an operator's command. */
static bool may_propose_version(const struct bundle_step_state *state,
                                const struct bundle_step_inputs *inputs, struct monotime now)
{
    /* Right after this node commits a version, the other nodes still report the previous one. */
    const bool is_ahead_of_peers = state->own_report.current_version.generation >
                                   bundle_consensus_current_version(&state->consensus).generation;

    return !is_ahead_of_peers && !state->is_proposing_version &&
           !state->own_report.lacks_vote_record && !inputs->is_standalone &&
           !state->has_save_failed && monotime_is_deadline_reached(state->next_retry_at, now) &&
           bundle_consensus_has_majority(&state->consensus);
}

static bool should_reoffer_undecided_version(const struct bundle_step_state *state,
                                             const struct bundle_step_inputs *inputs,
                                             struct monotime now)
{
    const struct bundle_consensus_version undecided_version =
        bundle_consensus_undecided_version(&state->consensus);

    return may_propose_version(state, inputs, now) && undecided_version.generation > 0 &&
           is_vote_saved(state, &undecided_version) && inputs->has_files_of_last_vote;
}

/*
 * Whether all nodes have the same new configuration files and publishing is possible.
 * get_publish_delay_reason() may still postpone it.
 */
static bool should_publish_new_files(const struct bundle_step_state *state,
                                     const struct bundle_step_inputs *inputs, struct monotime now)
{
    /*
     * A node that has not yet fetched the newest bundle would wrongly regard the superseded files
     * as new.
     */
    const bool is_behind_cluster = state->own_report.current_version.generation <
                                   bundle_consensus_current_version(&state->consensus).generation;

    return state->unpublished_files_digest[0] != '\0' && !is_behind_cluster &&
           may_propose_version(state, inputs, now) &&
           bundle_consensus_undecided_version(&state->consensus).generation == 0;
}

bool bundle_step_needs_rollback(const struct bundle_step_state *state)
{
    return state->has_registry_failed && bundle_trial_is_in_progress(&state->own_report);
}

static bool may_roll_back(const struct bundle_step_state *state,
                          const struct bundle_step_inputs *inputs, struct monotime now)
{
    const struct bundle_consensus_version cluster_version =
        bundle_consensus_current_version(&state->consensus);

    return bundle_step_needs_rollback(state) && may_propose_version(state, inputs, now) &&
           bundle_consensus_is_same_version(&cluster_version, &state->own_report.current_version) &&
           bundle_consensus_undecided_version(&state->consensus).generation == 0;
}

static const char *get_publish_delay_reason(const struct bundle_step_state *state,
                                            const struct bundle_step_inputs *inputs,
                                            struct monotime now)
{
    const bool is_first_bundle = state->own_report.current_version.generation == 0;

    /*
     * Operators copy files one by one, so all nodes may briefly have a new certificate with the old
     * key. Wait until the files are stable. The first bundle is published without this delay.
     */
    if (!is_first_bundle &&
        monotime_since(state->unpublished_files_since, now) < inputs->auto_publish_delay_ns)
        return "all nodes have the same new files, which will be published if they stay unchanged";
    if (!bundle_consensus_is_auto_publisher(&state->consensus))
        return NULL;
    if (bundle_trial_has_failed(&state->own_report, state->unpublished_files_digest))
        return "all nodes have files with which the registry failed before; to use them anyway, "
               "run reghactl bundle publish";
    if (is_same_text(state->unpublished_files_digest,
                     state->own_report.superseded_config_files_digest))
        return "all nodes have the same files, but a different bundle was published after them; "
               "to use the files, run reghactl bundle publish";
    /*
     * Do not publish invalid files, because the running registries would be restarted with a
     * configuration that cannot start.
     */
    if (!is_first_bundle && inputs->has_config_error)
        return "all nodes have the same new files, but the files are invalid, so they are not "
               "published automatically";
    return inputs->is_paused
               ? "all nodes have the same new files, which will be published after reghactl resume"
               : NULL;
}

bool bundle_step_is_restart_pending(const struct bundle_step_state *state,
                                    const char *running_bundle_digest)
{
    return running_bundle_digest[0] != '\0' &&
           !is_same_text(running_bundle_digest, state->active_version.digest) &&
           !bundle_consensus_is_same_version(&state->last_restart_version, &state->active_version);
}

static bool should_restart_registry(const struct bundle_step_state *state,
                                    const struct bundle_step_inputs *inputs)
{
    return bundle_step_is_restart_pending(state, inputs->running_bundle_digest) &&
           inputs->should_run_registry && state->is_confirmed_by_majority &&
           state->active_version.digest[0] != '\0';
}

static const char *get_restart_delay_reason(const struct bundle_step_state *state,
                                            const struct bundle_step_inputs *inputs,
                                            struct monotime now)
{
    /*
     * Wait twice as long if no registry has worked with the bundle yet, so that the first node can
     * detect a failure before the others restart.
     */
    const int64_t delay_factor =
        bundle_trial_state(&state->own_report) == BUNDLE_CONFIG_TRIAL_IN_PROGRESS ? 2 : 1;

    if (inputs->is_paused)
        return "the registry runs an outdated bundle and will restart after reghactl resume";
    if (inputs->awaits_upstream)
        return "the cache runs an outdated bundle and will restart when its upstream is reachable";
    if (inputs->must_wait_for_earlier_node)
        return "the registry runs an outdated bundle and waits until the previous node serves again";
    return monotime_since(state->restart_due_since, now) < delay_factor * inputs->restart_stagger_ns
               ? "the registry runs an outdated bundle and waits for its turn in the rolling restart"
               : NULL;
}

const char *bundle_step_get_delay_reason(const struct bundle_step_state *state,
                                         const struct bundle_step_inputs *inputs,
                                         struct monotime now)
{
    if (should_restart_registry(state, inputs))
        return get_restart_delay_reason(state, inputs, now);
    if (bundle_step_needs_rollback(state))
        return inputs->is_paused
                   ? "the registry fails with the current bundle; the rollback waits for reghactl resume"
                   : "the registry fails with the current bundle; the rollback "
                     "waits for a majority of the nodes";
    return should_publish_new_files(state, inputs, now)
               ? get_publish_delay_reason(state, inputs, now)
               : NULL;
}

struct bundle_consensus_version
bundle_step_version_to_propose(const struct bundle_step_state *state)
{
    struct bundle_consensus_version version =
        bundle_consensus_version_to_propose_again(&state->consensus);
    const char *digest = bundle_step_needs_rollback(state)
                             ? state->own_report.config_trial.other_version.digest
                             : state->unpublished_files_digest;

    if (version.generation == 0) {
        version.generation = bundle_consensus_next_generation(&state->consensus);
        memcpy(version.digest, digest, sizeof(version.digest));
    }
    return version;
}

bool bundle_step_is_idle(const struct bundle_step_state *state)
{
    return !state->is_proposing_version && !state->is_fetching_bundle &&
           !state->is_saving_to_disk && !bundle_trial_is_in_progress(&state->own_report) &&
           bundle_consensus_are_all_nodes_in_sync(&state->consensus);
}

/*
 * Records since when all nodes have had the same new files, and since when a restart has been due.
 */
static void update_publish_and_restart_timers(struct bundle_step_state *state,
                                              const struct bundle_step_inputs *inputs,
                                              struct monotime now)
{
    const char *files_digest = inputs->is_auto_publish_enabled
                                   ? bundle_consensus_config_digest_to_publish(&state->consensus)
                                   : NULL;

    if (!is_same_text(state->unpublished_files_digest, files_digest ? files_digest : "")) {
        memset(state->unpublished_files_digest, 0, sizeof(state->unpublished_files_digest));
        memcpy(state->unpublished_files_digest, files_digest ? files_digest : "",
               files_digest ? strlen(files_digest) : 0);
        state->unpublished_files_since = now;
    }
    if (should_restart_registry(state, inputs) && !inputs->is_paused &&
        !bundle_consensus_is_same_version(&state->pending_restart_version,
                                          &state->active_version)) {
        state->pending_restart_version = state->active_version;
        state->restart_due_since = now;
    } else if (inputs->must_wait_for_earlier_node || inputs->awaits_upstream) {
        /* Otherwise the turns of all later nodes would pass, and they would restart together. */
        state->restart_due_since =
            monotime_add(state->restart_due_since, monotime_since(state->timers_updated_at, now));
    }
    state->timers_updated_at = now;
}

/*
 * Whether the registry should run on this node and is running or starting with the current bundle.
 */
static bool is_running_current_bundle(const struct bundle_step_state *state,
                                      const struct bundle_step_inputs *inputs)
{
    return inputs->should_run_registry && inputs->trial_inputs.is_registry_state_known &&
           state->active_version.generation > 0 &&
           bundle_consensus_is_same_version(&state->active_version,
                                            &state->own_report.current_version) &&
           (inputs->running_bundle_digest[0] == '\0' ||
            is_same_text(inputs->running_bundle_digest, state->active_version.digest));
}

/*
 * Checks whether the local registry works with the current bundle. If the registry was already down
 * with the previous bundle, a rollback would not help, so the new bundle is accepted.
 */
static void update_bundle_trial(struct bundle_step_state *state,
                                const struct bundle_step_inputs *inputs, struct monotime now)
{
    const bool was_unknown = bundle_trial_state(&state->own_report) == BUNDLE_CONFIG_TRIAL_NONE;

    bundle_trial_merge_peer_reports(&state->consensus, &state->own_report);
    if (bundle_trial_state(&state->own_report) == BUNDLE_CONFIG_TRIAL_IN_PROGRESS &&
        inputs->trial_inputs.is_probe_down &&
        is_same_text(inputs->running_bundle_digest,
                     state->own_report.config_trial.other_version.digest) &&
        should_restart_registry(state, inputs) && !get_restart_delay_reason(state, inputs, now))
        state->own_report.config_trial.state = BUNDLE_CONFIG_TRIAL_ACCEPTED;
    if (!is_running_current_bundle(state, inputs))
        state->trial_monitor = (struct bundle_trial_monitor){.version = {.generation = 0}};
    /* Inputs that predate the report of a trial lack its checks of logins and certificates. */
    const bool is_trial_new =
        was_unknown && bundle_trial_state(&state->own_report) == BUNDLE_CONFIG_TRIAL_IN_PROGRESS;
    state->has_registry_failed =
        !is_trial_new && is_running_current_bundle(state, inputs) &&
        bundle_trial_monitor(&state->trial_monitor, &state->own_report, &inputs->trial_inputs, now);
}

static bool is_step_due(enum bundle_step step, const struct bundle_step_state *state,
                        const struct bundle_step_inputs *inputs, struct monotime now)
{
    const struct bundle_consensus_version *proposed_version = &state->proposal_ballot.version;

    switch (step) {
    case BUNDLE_STEP_SAVE_STATE:
        return must_save_state(state, now);
    case BUNDLE_STEP_REPLY_TO_OFFER:
        return state->pending_offer.generation > 0 &&
               (is_vote_saved(state, &state->pending_offer) ||
                is_vote_abandoned(state, &state->pending_offer));
    case BUNDLE_STEP_SEND_OFFER:
        return state->is_proposing_version && !state->is_offer_sent &&
               is_vote_saved(state, proposed_version);
    case BUNDLE_STEP_COMMIT_PROPOSAL:
        return state->is_proposing_version &&
               bundle_consensus_ballot_outcome(&state->proposal_ballot) ==
                   BUNDLE_CONSENSUS_BALLOT_WON;
    case BUNDLE_STEP_ABORT_PROPOSAL:
        return has_proposal_failed(state, now);
    case BUNDLE_STEP_ADOPT_CLUSTER_VERSION:
        return bundle_consensus_current_version(&state->consensus).generation >
               state->own_report.current_version.generation;
    case BUNDLE_STEP_RESUME_VOTING:
        return state->own_report.lacks_vote_record && !state->has_save_failed &&
               !inputs->is_standalone && bundle_consensus_may_resume_voting(&state->consensus);
    case BUNDLE_STEP_PROPOSE_VERSION:
        return should_reoffer_undecided_version(state, inputs, now) ||
               (may_roll_back(state, inputs, now) && !inputs->is_paused) ||
               (should_publish_new_files(state, inputs, now) &&
                bundle_consensus_is_auto_publisher(&state->consensus) &&
                !get_publish_delay_reason(state, inputs, now));
    case BUNDLE_STEP_RESTART_REGISTRY:
        return should_restart_registry(state, inputs) &&
               !get_restart_delay_reason(state, inputs, now) &&
               (!inputs->may_need_no_restart ||
                monotime_since(state->restart_due_since, now) >= BUNDLE_STEP_USERS_TIMEOUT_NS);
    case BUNDLE_STEP_NONE:
        break;
    }
    return true;
}

enum bundle_step bundle_step_choose_next(struct bundle_step_state *state,
                                         const struct bundle_step_inputs *inputs,
                                         unsigned done_steps_mask, struct monotime now)
{
    enum bundle_step step = BUNDLE_STEP_SAVE_STATE;

    choose_active_bundle(state, inputs);
    update_publish_and_restart_timers(state, inputs, now);
    update_bundle_trial(state, inputs, now);
    while (((done_steps_mask >> step) & 1) != 0 || !is_step_due(step, state, inputs, now))
        step++;
    return step;
}
