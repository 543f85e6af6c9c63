/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_trial - verifies that the registry works with a new configuration bundle (its replicated
 * configuration files), and picks the rollback target if it does not. This verification period is
 * called a trial.
 *
 * Pure: no I/O, clock or global state. The node that publishes a bundle names the rollback target.
 * The node that runs the registry detects whether a rollback is needed. The other nodes learn both
 * from these nodes' status reports, and guess until the reports arrive.
 *
 *     IN_PROGRESS -> ACCEPTED              the new bundle works
 *     IN_PROGRESS => ROLLING_BACK          it fails; the previous one is republished
 *     ROLLING_BACK -> ROLLED_BACK          the previous one works
 *     ROLLING_BACK => NEW_AND_OLD_FAILED   that fails too; the new one is republished and kept
 *
 * The arrow => publishes a bundle with the next generation number. No final state does that, so
 * bundles cannot alternate forever. A bundle that an operator publishes again or rolls back to is
 * always kept.
 */
#ifndef SUPERVISORD_BUNDLE_TRIAL_H
#define SUPERVISORD_BUNDLE_TRIAL_H

#include "base/monotime.h"
#include "supervisord/policy/bundle_consensus.h"

/* A new bundle has failed if the registry's readiness probe returns only errors for this long. */
#define BUNDLE_TRIAL_MAX_ERROR_DURATION_NS (5 * NS_PER_S)

/*
 * A start that waits for a CPU shows no fault of the bundle, so that time extends the start timeout by
 * up to this much. By default, a trial then still ends before admin_trial_get_timeout_ns() expires.
 */
#define BUNDLE_TRIAL_MAX_CPU_WAIT_NS (40 * NS_PER_S)

/* What caused a configuration bundle to be published. */
enum bundle_publish_cause {
    BUNDLE_PUBLISH_CAUSE_AUTOMATIC,
    BUNDLE_PUBLISH_CAUSE_MANUAL, /* An operator ran "bundle publish". */
    BUNDLE_PUBLISH_CAUSE_MANUAL_ROLLBACK,
    /* Like an automatic publication: a bundle that failed before gets a new trial. */
    BUNDLE_PUBLISH_CAUSE_RETRY,
};

/*
 * Returns the initial trial state for the bundle `next_version`, which is about to replace
 * `report->current`.
 */
struct bundle_config_trial bundle_trial_begin(const struct bundle_consensus_node_report *report,
                                              const struct bundle_consensus_version *next_version,
                                              enum bundle_publish_cause cause);

/*
 * Guesses the trial state of the bundle `next_version`, which another node has published. The
 * publisher's status report later replaces the guess, unless the publisher is down or its regha is
 * too old to report that state.
 */
struct bundle_config_trial
bundle_trial_guess_state(const struct bundle_consensus_node_report *report,
                         const struct bundle_consensus_version *next_version);

/*
 * Returns the trial state of the current configuration bundle (new, accepted, rolled back, ...), as
 * far as it is known.
 */
enum bundle_config_trial_state
bundle_trial_state(const struct bundle_consensus_node_report *report);

/*
 * Whether the current configuration bundle is still on trial: no registry has become ready with it
 * yet, and it may be rolled back.
 */
bool bundle_trial_is_in_progress(const struct bundle_consensus_node_report *report);

/* Whether the bundle with this digest failed and was rolled back. */
bool bundle_trial_has_failed(const struct bundle_consensus_node_report *report, const char *digest);

/*
 * Copies the bundle's trial state into `own_report` from any reachable node that has newer
 * information on the same bundle version.
 */
void bundle_trial_merge_peer_reports(const struct bundle_consensus *consensus,
                                     struct bundle_consensus_node_report *own_report);

/*
 * The local registry's health, from its readiness probe and regha-launcher. If the readiness probe
 * does not read from the storage, the S3 bucket probe counts too.
 */
struct bundle_trial_inputs {
    bool is_registry_state_known; /* The launcher has reported the registry's state. */
    /* The registry has passed its readiness probe since it started. */
    bool has_registry_become_ready;
    bool has_probe_error; /* The last probe reply was an error. */
    /* The readiness probe is inconclusive; only the registry's process is known to be running. */
    bool is_probe_inconclusive;
    /* The registry's process exited unexpectedly, and its restart is pending. */
    bool has_registry_crashed;
    bool is_probe_down; /* The readiness probe has failed long enough to count as down. */
    /* Total number of registry starts. Used to count the starts with the new bundle. */
    uint32_t registry_start_count;
    int64_t start_timeout_ns;
    int64_t cpu_wait_ns; /* Total time that the registry has waited for a CPU during all starts. */
};

/* Tracks whether the local registry works with a new configuration bundle. Initially all zero. */
struct bundle_trial_monitor {
    /* The configuration bundle being tried; generation 0 if none. */
    struct bundle_consensus_version version;
    struct monotime started_at;
    /* Number of registry starts before the new bundle's trial period began. */
    uint32_t initial_start_count;
    int64_t initial_cpu_wait_ns; /* The input `cpu_wait_ns` when the trial period began. */
    /*
     * Since when the readiness probe has returned only errors; 0 if its last result was no error.
     */
    struct monotime probe_errors_since;
};

/*
 * Monitors the local registry during the trial period of a new configuration bundle. Returns true
 * if the bundle has failed. Accepts the bundle once the registry is ready.
 */
bool bundle_trial_monitor(struct bundle_trial_monitor *monitor,
                          struct bundle_consensus_node_report *own_report,
                          const struct bundle_trial_inputs *inputs, struct monotime now);

#endif
