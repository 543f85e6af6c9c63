/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/bundle/rollback.h"

#include <stdio.h>
#include <string.h>

#include "base/bundle.h"
#include "base/macro.h"
#include "base/strbuf.h"
#include "supervisord/bundle/client_check.h"
#include "supervisord/bundle/diff.h"
#include "supervisord/world/readiness.h"

/*
 * A node may run a bundle before the proposer has reported that the bundle is on trial. The report
 * never arrives if the proposer has crashed.
 */
#define TRIAL_REPORT_TIMEOUT_NS (30 * NS_PER_S)

/* Whether the registry replied, but with an error. */
static bool is_error_reply(const struct probe_state *probe)
{
    return probe->outcome == PROBE_OUTCOME_FAILURE &&
           (probe->reason == PROBE_REASON_BAD_STATUS || probe->reason == PROBE_REASON_BAD_CONTENT ||
            probe->reason == PROBE_REASON_ACCESS_DENIED);
}

/*
 * Whether the registry is crash-looping. A single exit does not count: the first restart is
 * immediate, so the registry does not enter the backoff state.
 */
static bool is_crash_looping(const struct registry_status *status)
{
    return (status->state == REGISTRY_BACKOFF || status->state == REGISTRY_FAILED) &&
           (status->exit_cause == REGISTRY_EXIT_ON_ITS_OWN ||
            status->exit_cause == REGISTRY_EXIT_SIGNALLED);
}

/*
 * Whether the readiness probe reports the current registry process as down. A registry that is
 * still starting is not down: it must have been ready before, or its start timeout must have
 * expired.
 */
static bool is_registry_down(const struct world *world, const struct world_registry *registry,
                             const struct probe_state *probe, struct monotime now)
{
    const struct monotime started_at = {registry->status.started_ns};

    return probe->health == PROBE_HEALTH_DOWN && probe->first_failure_started_at.ns != 0 &&
           (world_readiness_has_passed_probe(world, registry) ||
            monotime_since(started_at, now) >= registry->settings.start_timeout_ns);
}

/*
 * Adds the result of the S3 bucket probe, because a reply from the registry does not prove that its
 * storage works. Probe attempts from before the registry's start are ignored, because the probe and
 * the registry do not switch to new S3 credentials at the same time.
 */
static void add_bucket_probe_result(const struct probe_state *bucket_probe,
                                    const struct registry_status *status,
                                    struct bundle_trial_inputs *inputs)
{
    const bool bucket_probe_failed = bucket_probe->attempt_started_at.ns > status->started_ns &&
                                     bucket_probe->outcome == PROBE_OUTCOME_FAILURE;

    inputs->has_registry_become_ready =
        bucket_probe->last_success_started_at.ns > status->started_ns;
    inputs->has_probe_error |= bucket_probe_failed && is_error_reply(bucket_probe);
    inputs->is_probe_inconclusive = !inputs->has_registry_become_ready && !bucket_probe_failed;
    inputs->is_probe_down |= bucket_probe_failed && bucket_probe->health == PROBE_HEALTH_DOWN;
}

static bool has_lost_login(const struct agreement *agreement, const struct probe_state *probe)
{
    return probe && probe->are_credentials_rejected && agreement->were_credentials_accepted &&
           bundle_trial_state(&agreement->state.own_report) == BUNDLE_CONFIG_TRIAL_IN_PROGRESS;
}

void bundle_rollback_note_credentials(struct agreement *agreement)
{
    const struct world_registry *registry = agreement->registry;
    const struct probe_state *probe =
        world_readiness_find_probe(agreement->replication->world, registry);
    const struct bundle_consensus_node_report *report = &agreement->state.own_report;
    int64_t earliest_ns = MAX(registry->status.started_ns, registry->bundle.users_replaced_at.ns);

    if (report->current_version.generation > 0 &&
        bundle_trial_state(report) == BUNDLE_CONFIG_TRIAL_NONE)
        earliest_ns += TRIAL_REPORT_TIMEOUT_NS;
    /* An earlier attempt may have tested a bundle that was rolled back. */
    if (probe && probe->outcome == PROBE_OUTCOME_SUCCESS &&
        probe->attempt_started_at.ns > earliest_ns && !bundle_trial_is_in_progress(report) &&
        strcmp(registry->status.running_config_digest, report->current_version.digest) == 0) {
        agreement->were_credentials_accepted = !probe->storage_test_skipped;
        agreement->has_view_before_trial = true;
        agreement->view_before_trial = probe->client_view;
        agreement->view_before_trial.is_open &= !registry->settings.is_open;
    }
}

struct bundle_trial_inputs bundle_rollback_gather_registry_health(const struct agreement *agreement,
                                                                  struct monotime now)
{
    const struct world *world = agreement->replication->world;
    const struct world_registry *registry = agreement->registry;
    const struct registry_status *status = &registry->status;
    const struct probe_state *probe = world_readiness_find_probe(world, registry);
    const int64_t configured_ns = MAX(status->started_ns, registry->bundle.users_replaced_at.ns);
    const bool was_probed_since_start = probe && probe->attempt_started_at.ns > configured_ns;
    const struct probe_state *bucket_probe = world_readiness_find_bucket_probe(world, registry);
    struct bundle_trial_inputs inputs = {
        .is_registry_state_known =
            registry->has_launcher_status && world->processes[WORLD_PROCESS_LAUNCHER].is_connected,
        .has_registry_become_ready = status->pid != 0 &&
                                     world_readiness_is_registry_alive(registry) &&
                                     world_readiness_has_passed_probe(world, registry) &&
                                     (!probe || probe->last_success_started_at.ns > configured_ns),
        .has_probe_error = status->pid != 0 && was_probed_since_start && is_error_reply(probe),
        .is_probe_inconclusive = status->state == REGISTRY_RUNNING && was_probed_since_start &&
                                 probe->outcome == PROBE_OUTCOME_UNKNOWN,
        .has_registry_crashed = is_crash_looping(status),
        .is_probe_down = probe && is_registry_down(world, registry, probe, now),
        .registry_start_count = status->start_count,
        .start_timeout_ns = registry->settings.start_timeout_ns,
        .cpu_wait_ns = registry->drain_status.start_cpu_wait_s * NS_PER_S,
    };
    struct err ignored_err;

    /* The probe succeeds even so, but clients are probably locked out, or nobody is. */
    if (was_probed_since_start &&
        (has_lost_login(agreement, probe) ||
         bundle_client_check_has_regressed(agreement, now, &ignored_err))) {
        inputs.has_registry_become_ready = false;
        inputs.has_probe_error = true;
    }
    if (bucket_probe && inputs.has_registry_become_ready)
        add_bucket_probe_result(bucket_probe, status, &inputs);
    if (agreement->was_failing_before_change && !inputs.has_registry_become_ready)
        return (struct bundle_trial_inputs){.is_registry_state_known = false};
    return inputs;
}

/* Returns the probe whose last result explains why the registry is not working, or NULL. */
static const struct probe_state *find_failing_probe(const struct world *world,
                                                    const struct world_registry *registry)
{
    const struct probe_state *bucket_probe = world_readiness_find_bucket_probe(world, registry);
    const struct probe_state *probe = world_readiness_find_probe(world, registry);

    return bucket_probe && world_readiness_has_passed_probe(world, registry) &&
                   !has_lost_login(registry->bundle_consensus, probe)
               ? bucket_probe
               : probe;
}

/*
 * Builds the failure reason from the file that differs from the previous bundle and the last probe
 * result.
 */
static void describe_rollback_reason(const struct agreement *agreement,
                                     const struct bundle_buffer *previous_buffer, char *reason,
                                     size_t size_bytes)
{
    const struct world_registry *registry = agreement->registry;
    const struct registry_status *status = &registry->status;
    const struct probe_state *probe = find_failing_probe(agreement->replication->world, registry);
    struct bundle current_bundle, previous_bundle;
    char name[96] = "";
    struct err regression;

    if (bundle_buffer_decode(agreement->current_bundle, &current_bundle) &&
        bundle_buffer_decode(previous_buffer, &previous_bundle))
        bundle_diff_summarize(&current_bundle, &previous_bundle,
                              registry->settings.params.config_path, name, sizeof(name));
    const char *cause =
        probe && probe->text[0] != '\0' ? probe->text : "the registry is not running";
    if (status->pid == 0 && status->detail[0] != '\0')
        cause = status->detail;
    else if (bundle_client_check_has_regressed(agreement, monotime_now(), &regression))
        cause = regression.text;
    strbuf_format_message(reason, size_bytes, "%s%s%s", name, name[0] != '\0' ? ": " : "", cause);
}

void bundle_rollback_begin(struct agreement *agreement,
                           const struct bundle_consensus_version *version, struct monotime now)
{
    struct bundle_step_state *state = &agreement->state;
    const unsigned long long generation = state->own_report.current_version.generation;
    struct err err;
    struct bundle_buffer *bundle_data =
        bundle_store_read_bundle(agreement->store.job.dir, version->digest, &err);

    if (!bundle_data) {
        agreement->registry->bundle.publish_attempt.generation = version->generation;
        bundle_agreement_end_proposal(agreement, false, err.text, now);
        return;
    }
    if (state->proposed_trial.state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK)
        describe_rollback_reason(agreement, bundle_data, state->proposed_trial.failure_reason,
                                 sizeof(state->proposed_trial.failure_reason));
    bundle_agreement_log(agreement, LOG_LEVEL_WARNING, now,
                         "the registry failed with generation %llu%s%s", generation,
                         state->proposed_trial.failure_reason[0] != '\0' ? ": " : "",
                         state->proposed_trial.failure_reason);
    bundle_agreement_begin_proposal(agreement, version, bundle_data,
                                    BUNDLE_AGREEMENT_AUTO_PUBLISH_UID, now);
    bundle_buffer_unref(bundle_data);
}

void bundle_rollback_log_config_trial_passed(
    const struct agreement *agreement, const struct bundle_config_trial *previous_config_trial,
    struct monotime now)
{
    const struct bundle_consensus_node_report *own_report = &agreement->state.own_report;
    const bool was_config_trial_running =
        previous_config_trial->state == BUNDLE_CONFIG_TRIAL_IN_PROGRESS ||
        previous_config_trial->state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK;

    if (was_config_trial_running &&
        previous_config_trial->generation == own_report->config_trial.generation &&
        !bundle_trial_is_in_progress(own_report) &&
        agreement->state.trial_monitor.version.generation != 0)
        bundle_agreement_log(agreement, LOG_LEVEL_INFO, now,
                             "the registry is ready with generation %llu",
                             (unsigned long long)own_report->current_version.generation);
}
