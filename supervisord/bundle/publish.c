/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/publish.h"

#include <errno.h>
#include <string.h>

#include "base/bundle.h"
#include "supervisord/bundle/agreement.h"
#include "supervisord/bundle/diff.h"
#include "supervisord/bundle/exemption.h"
#include "supervisord/bundle/outcome.h"
#include "supervisord/bundle/overrides.h"
#include "supervisord/bundle/status.h"
#include "supervisord/world/readiness.h"

/*
 * Number of bundle generations that the command "bundle forget" skips, so that a node that lost its
 * saved votes cannot vote twice on one generation. The unreachable nodes cannot have proposed this
 * many in the meantime.
 */
#define GENERATIONS_SKIPPED_AFTER_LOST_VOTES 1000

static int check_majority_reachable(const struct bundle_consensus *consensus, struct err *err)
{
    const size_t reachable_count = bundle_consensus_count_reachable_nodes(consensus),
                 majority_size = bundle_consensus_majority_size(consensus->node_count);

    return reachable_count >= majority_size
               ? 0
               : err_set(err, EPERM,
                         "no quorum: %zu of %zu nodes are reachable, but %zu are needed",
                         reachable_count, consensus->node_count, majority_size);
}

int bundle_publish_check_ready(const struct agreement *agreement, struct err *err)
{
    const struct bundle_step_state *state = &agreement->state;
    const struct bundle_consensus *consensus = &state->consensus;

    if (agreement->replication->disabled_reason)
        return err_set(err, EPERM, "%s", agreement->replication->disabled_reason);
    if (state->has_save_failed)
        return err_set(err, EPERM, "%s", agreement->save_error_message);
    if (state->own_report.lacks_vote_record)
        return err_set(
            err, EPERM,
            "this node has no record of its votes on configuration changes, so all nodes must "
            "be reachable (%zu of %zu are); if one is lost, run reghactl bundle forget",
            bundle_consensus_count_reachable_nodes(consensus), consensus->node_count);
    if (state->is_proposing_version)
        return err_set(err, EBUSY, "generation %llu is being published",
                       (unsigned long long)state->proposal_ballot.version.generation);
    if (bundle_status_describe_lost_votes(agreement, err->text, sizeof(err->text)))
        return -EPERM;
    return check_majority_reachable(consensus, err);
}

static int check_can_publish(const struct agreement *agreement, struct err *err)
{
    const uint64_t undecided =
        bundle_consensus_undecided_version(&agreement->state.consensus).generation;
    const int r = bundle_publish_check_ready(agreement, err);

    if (r == 0 && undecided > 0)
        return err_set(err, EAGAIN,
                       "the vote on configuration generation %llu is still in progress; try again",
                       (unsigned long long)undecided);
    return r;
}

bool bundle_publish_is_waiting_for_nodes(const struct world *world)
{
    struct err ignored_err;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct agreement *agreement = world->registries[i]->bundle_consensus;

        if (!agreement->replication->disabled_reason && !agreement->state.has_save_failed &&
            check_can_publish(agreement, &ignored_err) < 0)
            return true;
    }
    return false;
}

int bundle_publish_buffer(struct agreement *agreement, struct bundle_buffer *bundle_data,
                          enum bundle_publish_cause cause, uid_t uid, struct err *err)
{
    struct bundle_step_state *state = &agreement->state;
    const struct bundle_consensus_version current =
        bundle_consensus_current_version(&state->consensus);
    struct bundle_consensus_version version = {bundle_consensus_next_generation(&state->consensus),
                                               ""};
    const int r = check_can_publish(agreement, err);

    if (r < 0)
        return r;
    memcpy(version.digest, bundle_data->digest, sizeof(version.digest));
    /*
     * Publishing the current bundle again is normally refused. It is allowed while the registry has
     * not yet proved to work with that bundle: the operator thereby accepts the bundle and prevents
     * an automatic rollback.
     */
    if (strcmp(version.digest, current.digest) == 0 &&
        !bundle_consensus_has_version_conflict(&state->consensus, &current) &&
        (cause == BUNDLE_PUBLISH_CAUSE_RETRY || !bundle_trial_is_in_progress(&state->own_report)))
        return err_set(err, EALREADY, "the current generation %llu already has this content",
                       (unsigned long long)current.generation);
    if (bundle_exemption_applies(agreement, bundle_data))
        cause = BUNDLE_PUBLISH_CAUSE_MANUAL_ROLLBACK;
    state->proposed_trial = bundle_trial_begin(&state->own_report, &version, cause);
    agreement->registry->bundle.publish_attempt.has_skipped_trial =
        cause == BUNDLE_PUBLISH_CAUSE_MANUAL && current.generation > 0 &&
        state->proposed_trial.state == BUNDLE_CONFIG_TRIAL_ACCEPTED;
    bundle_agreement_begin_proposal(agreement, &version, bundle_data, uid, monotime_now());
    return 0;
}

/* Refuses local files that still name a file of the current bundle, but do not have it. */
static int check_no_file_vanished(const struct agreement *agreement, struct err *err)
{
    struct bundle local, current;

    if (!bundle_buffer_decode(agreement->local_bundle, &local) ||
        !bundle_buffer_decode(agreement->current_bundle, &current))
        return 0;
    const char *path = bundle_diff_find_vanished_file(&local, &current);
    return path ? err_set(err, ENOENT,
                          "%s is in the current bundle but missing on this node: copy it from "
                          "another node, or remove it from the configuration",
                          path)
                : 0;
}

int bundle_publish_begin(struct world_registry *registry, enum bundle_publish_cause cause,
                         uid_t uid, struct err *err)
{
    struct agreement *agreement = registry->bundle_consensus;
    const struct bundle_step_state *state = &agreement->state;
    struct bundle_buffer *files = agreement->local_bundle;

    if (state->is_proposing_version &&
        strcmp(state->proposal_ballot.version.digest, state->own_report.config_files_digest) == 0)
        return 0; /* These files are already being published; the caller waits for that outcome. */
    int r = check_can_publish(agreement, err);
    if (r < 0)
        return r;
    if (!files)
        return err_set(err, ENOENT, "cannot read the registry's configuration files on this node");
    r = check_no_file_vanished(agreement, err);
    if (r == 0)
        r = registry_cache_check_login(agreement->replication->registry_cache, &registry->settings,
                                       files->bytes, files->length_bytes, err);
    return r < 0 ? r : bundle_publish_buffer(agreement, files, cause, uid, err);
}

static int resume_voting(struct agreement *agreement, uid_t uid, struct err *err)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;
    const struct monotime now = monotime_now();

    if (!agreement->state.own_report.lacks_vote_record)
        return err_set(
            err, EALREADY,
            "nothing to forget: this node has a record of its votes on configuration changes "
            "and can already vote");
    if (agreement->replication->disabled_reason || agreement->state.has_save_failed)
        return err_set(err, EPERM, "%s", agreement->registry->bundle.replication_issue);
    const int r = check_majority_reachable(consensus, err);
    if (r < 0)
        return r;
    bundle_agreement_log(
        agreement, LOG_LEVEL_WARNING, now,
        "uid %u allowed this node to vote on configuration changes without a record of its "
        "earlier votes; %zu of %zu nodes are reachable",
        (unsigned)uid, bundle_consensus_count_reachable_nodes(consensus), consensus->node_count);
    bundle_agreement_resume_voting(agreement,
                                   bundle_step_highest_generation(&agreement->state) +
                                       GENERATIONS_SKIPPED_AFTER_LOST_VOTES,
                                   now);
    return 0;
}

int bundle_publish_resume_after_lost_votes(struct world_registry *registry, uid_t uid,
                                           struct err *err)
{
    struct agreement *agreement = registry->bundle_consensus;
    struct agreement *shared = agreement->replication->shared.agreement;
    const int r = resume_voting(agreement, uid, err);

    return shared && shared->state.own_report.lacks_vote_record && (r == 0 || r == -EALREADY)
               ? resume_voting(shared, uid, err)
               : r;
}

int bundle_publish_write_diff(const struct world_registry *registry, FILE *out, struct err *err)
{
    const struct agreement *agreement = registry->bundle_consensus;
    const struct bundle_buffer *files = agreement->local_bundle;
    const struct bundle_buffer *bundle_data =
        bundle_agreement_find_by_digest(agreement, agreement->state.active_version.digest);
    struct bundle current_bundle, local_bundle;

    if (!bundle_data)
        return err_set(err, ENOENT, "no configuration bundle has been published for this registry");
    if (!files)
        return err_set(err, ENOENT, "cannot read the registry's configuration files on this node");
    if (!bundle_buffer_decode(bundle_data, &current_bundle) ||
        !bundle_buffer_decode(files, &local_bundle))
        return err_set(err, EPROTO, "cannot decode the configuration bundle");
    if (bundle_diff_write(&local_bundle, &current_bundle, out) == 0)
        fprintf(out, "the local files match the current bundle\n");
    return 0;
}

bool bundle_publish_write_trial_outcome(const struct agreement *agreement, const char *digest,
                                        FILE *out)
{
    const struct bundle_consensus_node_report *report = &agreement->state.own_report;
    const enum bundle_config_trial_state state = bundle_trial_state(report);
    const char *name = agreement->registry->settings.params.name;
    const bool is_current = strcmp(report->current_version.digest, digest) == 0;

    if (agreement->state.is_proposing_version || bundle_trial_is_in_progress(report))
        bundle_outcome_write(out, BUNDLE_OUTCOME_PENDING,
                             "registry \"%s\" has not passed its health check yet", name);
    else if (bundle_trial_has_failed(report, digest) ||
             (is_current && state == BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED))
        bundle_outcome_write(out, BUNDLE_OUTCOME_FAILED, "registry \"%s\" did not become ready: %s",
                             name, report->config_trial.failure_reason);
    else if (!is_current)
        bundle_outcome_write(out, BUNDLE_OUTCOME_PENDING,
                             "registry \"%s\" has a different configuration bundle", name);
    else
        return false;
    return true;
}

bool bundle_publish_write_outdated_node(const struct agreement *agreement, FILE *out)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;

    for (size_t node = 0; node < consensus->node_count; node++)
        /* A node that cannot save its state, or is in a fork, may keep reporting another bundle. */
        if (consensus->reports[node].is_reachable &&
            agreement->replication->peers[node].save_error == 0 &&
            agreement->replication->peers[node].install.status != BUNDLE_INSTALL_CONFLICT &&
            !bundle_agreement_has_node_restarted(agreement, node)) {
            const char *paused = bundle_overrides_find(agreement).paused_node;

            bundle_outcome_write(
                out, BUNDLE_OUTCOME_PENDING, "registry \"%s\" has not restarted on %s yet%s%s",
                agreement->registry->settings.params.name,
                agreement->replication->world->nodes[node]->settings.name,
                paused ? "; reghactl pause is in effect on " : "", paused ? paused : "");
            return true;
        }
    return false;
}

/* Whether the registry should run on the node, and has not passed its probe since it started. */
static bool has_failed_to_start(const struct agreement *agreement, size_t node)
{
    const struct world *world = agreement->replication->world;
    const struct world_registry *registry = agreement->registry;
    const struct peer_status_registry *peer =
        peer_status_registry(&world->nodes[node]->status, registry->settings.params.name);

    if (node == agreement->state.consensus.self_index)
        return registry->should_run && (registry->status.state == REGISTRY_FAILED ||
                                        !world_readiness_has_passed_probe(world, registry));
    return peer && peer->state != REGISTRY_STOPPED && peer->state != REGISTRY_STOPPING &&
           !(peer->flags & PEER_STATUS_REGISTRY_READY);
}

bool bundle_publish_write_broken_node(const struct agreement *agreement, FILE *out)
{
    const struct bundle_consensus *consensus = &agreement->state.consensus;

    if (agreement->state.own_report.current_version.generation <=
        agreement->generation_before_change)
        return false;
    for (size_t node = 0; node < consensus->node_count; node++)
        if (agreement->was_ready_before_change[node] && consensus->reports[node].is_reachable &&
            !consensus->reports[node].is_registry_ready &&
            bundle_agreement_has_node_restarted(agreement, node) &&
            has_failed_to_start(agreement, node)) {
            bundle_outcome_write(out, BUNDLE_OUTCOME_FAILED,
                                 "registry \"%s\" did not become ready on %s; see the log there",
                                 agreement->registry->settings.params.name,
                                 agreement->replication->world->nodes[node]->settings.name);
            return true;
        }
    return false;
}

/*
 * All nodes take new users at once, so a command can wait for them, unlike for a rolling restart.
 * The time is limited, because an old version of regha does not report its registry's bundle.
 */
static bool has_just_replaced_users(const struct agreement *agreement)
{
    const struct world_registry *registry = agreement->registry;

    return registry->bundle.users_replaced_at.ns != 0 &&
           monotime_since(registry->bundle.users_replaced_at, monotime_now()) <
               (int64_t)agreement->state.consensus.node_count * registry->settings.start_timeout_ns;
}

/* Whether the trial of the published files cannot begin until an operator's override ends. */
static bool is_trial_deferred(const struct agreement *agreement)
{
    const struct bundle_overrides overrides = bundle_overrides_find(agreement);
    const struct world_registry *registry = agreement->registry;
    const bool may_need_no_restart =
        registry->should_run && registry->bundle.users_item != 0 &&
        strcmp(registry->drain_status.restart_digest, registry->bundle.digest) != 0;

    return bundle_trial_state(&agreement->state.own_report) == BUNDLE_CONFIG_TRIAL_IN_PROGRESS &&
           (overrides.is_stopped_everywhere ||
            (overrides.is_paused_everywhere && !may_need_no_restart));
}

void bundle_publish_write_outcome(const struct world *world, FILE *out)
{
    const char *deferred = NULL;

    for (size_t i = 0; i < world->registry_count; i++) {
        const struct agreement *agreement = world->registries[i]->bundle_consensus;

        if (is_trial_deferred(agreement))
            deferred = agreement->registry->settings.params.name;
        else if (bundle_publish_write_trial_outcome(
                     agreement, agreement->state.own_report.config_files_digest, out) ||
                 (has_just_replaced_users(agreement) &&
                  bundle_publish_write_outdated_node(agreement, out)))
            return;
    }
    if (deferred)
        bundle_outcome_write(
            out, BUNDLE_OUTCOME_DEFERRED,
            "registry \"%s\" is stopped or paused on every node; it tests the change "
            "when it next starts",
            deferred);
    else
        bundle_outcome_write_serving(out);
}
