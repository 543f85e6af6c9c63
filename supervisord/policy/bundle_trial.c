/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "supervisord/policy/bundle_trial.h"

#include <string.h>

#include "base/macro.h"

static bool is_same_digest(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

enum bundle_config_trial_state bundle_trial_state(const struct bundle_consensus_node_report *report)
{
    const struct bundle_config_trial *trial = &report->config_trial;

    /* A peer with a newer regha may report a state that this version does not define. */
    return report->current_version.generation > 0 &&
                   trial->generation == report->current_version.generation &&
                   trial->state < BUNDLE_CONFIG_TRIAL_STATE_COUNT
               ? (enum bundle_config_trial_state)trial->state
               : BUNDLE_CONFIG_TRIAL_NONE;
}

bool bundle_trial_is_in_progress(const struct bundle_consensus_node_report *report)
{
    const enum bundle_config_trial_state state = bundle_trial_state(report);

    return state == BUNDLE_CONFIG_TRIAL_IN_PROGRESS || state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK;
}

bool bundle_trial_has_failed(const struct bundle_consensus_node_report *report, const char *digest)
{
    const enum bundle_config_trial_state state = bundle_trial_state(report);

    return (state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK ||
            state == BUNDLE_CONFIG_TRIAL_ROLLED_BACK) &&
           is_same_digest(report->config_trial.other_version.digest, digest);
}

struct bundle_config_trial bundle_trial_begin(const struct bundle_consensus_node_report *report,
                                              const struct bundle_consensus_version *next_version,
                                              enum bundle_publish_cause cause)
{
    const enum bundle_config_trial_state state = bundle_trial_state(report);
    const bool is_fallback_version =
        state != BUNDLE_CONFIG_TRIAL_NONE && state != BUNDLE_CONFIG_TRIAL_ACCEPTED &&
        is_same_digest(report->config_trial.other_version.digest, next_version->digest);
    struct bundle_config_trial trial = {.generation = next_version->generation,
                                        .state = BUNDLE_CONFIG_TRIAL_ACCEPTED};

    if (report->current_version.generation == 0 || cause == BUNDLE_PUBLISH_CAUSE_MANUAL_ROLLBACK ||
        is_same_digest(report->current_version.digest, next_version->digest) ||
        (cause == BUNDLE_PUBLISH_CAUSE_MANUAL && is_fallback_version))
        return trial;
    trial.state = BUNDLE_CONFIG_TRIAL_IN_PROGRESS;
    trial.other_version = report->current_version;
    if (is_fallback_version && state == BUNDLE_CONFIG_TRIAL_IN_PROGRESS) {
        trial.state = BUNDLE_CONFIG_TRIAL_ROLLING_BACK;
    } else if (is_fallback_version && state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK) {
        trial.state = BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED;
        memcpy(trial.failure_reason, report->config_trial.failure_reason,
               sizeof(trial.failure_reason));
    } else if (state == BUNDLE_CONFIG_TRIAL_IN_PROGRESS) {
        /*
         * The bundle being replaced was never verified, so a rollback must go to the bundle before
         * it.
         */
        trial.other_version = report->config_trial.other_version;
    }
    return trial;
}

struct bundle_config_trial
bundle_trial_guess_state(const struct bundle_consensus_node_report *report,
                         const struct bundle_consensus_version *next_version)
{
    const struct bundle_config_trial trial =
        bundle_trial_begin(report, next_version, BUNDLE_PUBLISH_CAUSE_AUTOMATIC);

    /*
     * Leave the trial state unknown if this bundle already took part in the previous trial. An
     * operator may have chosen such a bundle deliberately, and in that case it must not be rolled
     * back.
     */
    if (trial.state != BUNDLE_CONFIG_TRIAL_IN_PROGRESS ||
        is_same_digest(report->config_trial.other_version.digest, next_version->digest))
        return (struct bundle_config_trial){.generation = next_version->generation};
    return trial;
}

/*
 * Whether the peer has newer information on the bundle's trial than this node. A node that was down
 * may have an outdated rollback target.
 */
static bool has_newer_trial_state(const struct bundle_consensus_node_report *peer_report,
                                  const struct bundle_consensus_node_report *own_report)
{
    const struct bundle_config_trial *peer_trial = &peer_report->config_trial,
                                     *own_trial = &own_report->config_trial;

    if (bundle_trial_state(peer_report) != bundle_trial_state(own_report))
        return bundle_trial_state(peer_report) > bundle_trial_state(own_report);
    if (bundle_trial_state(own_report) == BUNDLE_CONFIG_TRIAL_NONE)
        return false;
    return peer_trial->other_version.generation != own_trial->other_version.generation
               ? peer_trial->other_version.generation > own_trial->other_version.generation
               : peer_trial->failure_reason[0] != '\0' && own_trial->failure_reason[0] == '\0';
}

void bundle_trial_merge_peer_reports(const struct bundle_consensus *consensus,
                                     struct bundle_consensus_node_report *own_report)
{
    for (size_t i = 0; i < consensus->node_count; i++) {
        const struct bundle_consensus_node_report *report = &consensus->reports[i];

        if (i != consensus->self_index && report->is_reachable &&
            bundle_consensus_is_same_version(&report->current_version,
                                             &own_report->current_version) &&
            has_newer_trial_state(report, own_report))
            own_report->config_trial = report->config_trial;
    }
}

/* Marks the configuration bundle as verified, because the registry works with it. */
static void accept_bundle(struct bundle_consensus_node_report *own_report)
{
    const enum bundle_config_trial_state state = bundle_trial_state(own_report);

    if (state == BUNDLE_CONFIG_TRIAL_ROLLING_BACK)
        own_report->config_trial.state = BUNDLE_CONFIG_TRIAL_ROLLED_BACK;
    else if (state == BUNDLE_CONFIG_TRIAL_IN_PROGRESS ||
             state == BUNDLE_CONFIG_TRIAL_NEW_AND_OLD_FAILED)
        own_report->config_trial.state = BUNDLE_CONFIG_TRIAL_ACCEPTED;
}

static int64_t get_timeout_ns(const struct bundle_trial_monitor *monitor,
                              const struct bundle_trial_inputs *inputs)
{
    /* The total returns to zero if regha-launcher restarts. */
    const int64_t cpu_wait_ns = MAX(inputs->cpu_wait_ns - monitor->initial_cpu_wait_ns, 0);

    return inputs->start_timeout_ns + MIN(cpu_wait_ns, BUNDLE_TRIAL_MAX_CPU_WAIT_NS);
}

bool bundle_trial_monitor(struct bundle_trial_monitor *monitor,
                          struct bundle_consensus_node_report *own_report,
                          const struct bundle_trial_inputs *inputs, struct monotime now)
{
    if (!bundle_consensus_is_same_version(&monitor->version, &own_report->current_version))
        *monitor =
            (struct bundle_trial_monitor){.version = own_report->current_version,
                                          .started_at = now,
                                          .initial_start_count = inputs->registry_start_count,
                                          .initial_cpu_wait_ns = inputs->cpu_wait_ns};
    if (!inputs->has_probe_error)
        monitor->probe_errors_since = (struct monotime){0};
    else if (monitor->probe_errors_since.ns == 0)
        monitor->probe_errors_since = now;
    const bool has_timed_out =
        monotime_since(monitor->started_at, now) >= get_timeout_ns(monitor, inputs);

    if (inputs->has_registry_become_ready || (has_timed_out && inputs->is_probe_inconclusive)) {
        accept_bundle(own_report);
        return false;
    }
    /*
     * A crash counts only from the second start, because the first start may still have used the
     * previous bundle.
     */
    return has_timed_out ||
           (inputs->has_registry_crashed &&
            inputs->registry_start_count - monitor->initial_start_count >= 2) ||
           (monitor->probe_errors_since.ns != 0 &&
            monotime_since(monitor->probe_errors_since, now) >= BUNDLE_TRIAL_MAX_ERROR_DURATION_NS);
}
