/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_step - decides this node's next action for the configuration bundle of a registry.
 *
 * Pure: no I/O, clock or global state. No other module makes this decision. It combines the rules
 * in bundle_consensus.h with the state of the disk, the pending requests, the running registry and
 * the settings. Each step changes the state, so the caller repeats bundle_step_choose_next() until
 * nothing is left to do. A "proposal" is this node's own attempt to make a version current.
 */
#ifndef SUPERVISORD_BUNDLE_STEP_H
#define SUPERVISORD_BUNDLE_STEP_H

#include "base/monotime.h"
#include "supervisord/policy/bundle_trial.h"

/* Delay before retrying after a failure. */
#define BUNDLE_STEP_RETRY_DELAY_NS (5 * NS_PER_S)
/* Limits the wait for regha-launcher to replace the users. An older launcher never does. */
#define BUNDLE_STEP_USERS_TIMEOUT_NS (10 * NS_PER_S)

struct bundle_step_state {
    /* The reports of all nodes. The local node's entry reflects what is saved on disk. */
    struct bundle_consensus consensus;
    /* This node's report, including changes that are not yet saved to disk. */
    struct bundle_consensus_node_report own_report;
    bool is_saving_to_disk;
    bool has_save_failed; /* The last save failed. */
    /*
     * A version that another node has offered. The reply is delayed until this node's vote is saved
     * to disk. Generation 0 means none.
     */
    struct bundle_consensus_version pending_offer;

    /*
     * This node is trying to make a bundle version the cluster's current one. The members up to
     * `proposed_trial` describe that proposal.
     */
    bool is_proposing_version;
    bool is_offer_sent; /* Our vote is on disk, and the offer was sent to the other nodes. */
    struct bundle_consensus_ballot proposal_ballot;
    struct monotime proposal_deadline; /* Deadline of the proposal. */
    struct monotime next_retry_at;     /* No new proposal starts before this time. */
    /*
     * Trial state (see bundle_trial.h) that the proposed bundle version gets if it becomes current.
     */
    struct bundle_config_trial proposed_trial;
    bool is_fetching_bundle;

    /*
     * The bundle version that the local registry is to run with; generation 0 means this node's
     * local files.
     */
    struct bundle_consensus_version active_version;
    /* `active_version` has been determined, so the registry may start. */
    bool is_active_version_known;
    /* A majority of the nodes currently confirms `active_version`. */
    bool is_confirmed_by_majority;

    /*
     * Digest of unpublished configuration files that are identical on all nodes; empty if there are
     * none.
     */
    char unpublished_files_digest[DIGEST_TEXT_BYTES];
    struct monotime unpublished_files_since;
    /* The version that the registry must be restarted with. */
    struct bundle_consensus_version pending_restart_version;
    struct monotime restart_due_since; /* Advances while an earlier node does not serve. */
    struct monotime timers_updated_at;
    /*
     * The version for which the registry was last restarted. Each version causes at most one
     * restart.
     */
    struct bundle_consensus_version last_restart_version;

    /* Monitors whether the local registry works with the current bundle. */
    struct bundle_trial_monitor trial_monitor;
    bool has_registry_failed; /* The local registry does not work with the current bundle. */
};

/* The inputs for choosing the next consensus step. */
struct bundle_step_inputs {
    /*
     * The registry's start has been delayed for the whole "bundle_wait" timeout, because no
     * majority of the nodes confirmed the current bundle.
     */
    bool majority_wait_expired;
    bool is_standalone; /* There is no cluster key, or this host is not in the node list. */
    /* The files of the bundle that this node last voted for are stored locally. */
    bool has_files_of_last_vote;
    /* Changed configuration files are published automatically once all nodes have them. */
    bool is_auto_publish_enabled;
    bool is_paused;           /* An operator has paused all automatic changes. */
    bool has_config_error;    /* The registry's local configuration files are invalid. */
    bool should_run_registry; /* The registry should run on this node. */
    /*
     * Digest of the bundle that the registry runs with; empty if it is not running or has no
     * bundle.
     */
    const char *running_bundle_digest;
    /* regha-launcher has yet to find out whether replacing the users makes a restart unnecessary. */
    bool may_need_no_restart;
    /* New files are published after staying unchanged for this long. */
    int64_t auto_publish_delay_ns;
    /*
     * How much later than the first node this node restarts its registry, so that restarts are
     * staggered.
     */
    int64_t restart_stagger_ns;
    /* The registry serves here, but not yet again on a node that restarts before this one. */
    bool must_wait_for_earlier_node;
    bool awaits_upstream; /* The registry is a cache that could not start now. */
    struct bundle_trial_inputs trial_inputs;
};

enum bundle_step {
    BUNDLE_STEP_SAVE_STATE, /* Write pending changes to disk. */
    BUNDLE_STEP_REPLY_TO_OFFER, /* Reply to another node's offer, now that saving our vote has finished. */
    BUNDLE_STEP_SEND_OFFER,      /* Offer our version to the other nodes. */
    BUNDLE_STEP_COMMIT_PROPOSAL, /* Make our proposal current, because a majority has acknowledged it. */
    BUNDLE_STEP_ABORT_PROPOSAL,        /* Give up our proposal, which has failed. */
    BUNDLE_STEP_ADOPT_CLUSTER_VERSION, /* Adopt the version that the nodes report as current. */
    /*
     * Resume voting on bundle versions. Voting was suspended because this node lost the saved
     * record of its earlier votes.
     */
    BUNDLE_STEP_RESUME_VOTING,
    BUNDLE_STEP_PROPOSE_VERSION,  /* Propose the version from bundle_step_version_to_propose(). */
    BUNDLE_STEP_RESTART_REGISTRY, /* Restart the registry with the active bundle. */
    BUNDLE_STEP_NONE,
};

/*
 * Returns the next step to perform. Skips the steps in `done_steps_mask`, so that a failed step is
 * not repeated immediately. Also updates the active version, its flags and the timestamps in
 * `state`.
 */
enum bundle_step bundle_step_choose_next(struct bundle_step_state *state,
                                         const struct bundle_step_inputs *inputs,
                                         unsigned done_steps_mask, struct monotime now);

/*
 * Returns the version to propose. In order of precedence:
 * - a version whose vote is still undecided,
 * - the previous bundle, if the current bundle has failed,
 * - the new configuration files that all nodes have.
 */
struct bundle_consensus_version
bundle_step_version_to_propose(const struct bundle_step_state *state);

/* Returns why a pending publication, rollback or registry restart is being delayed, or NULL. */
const char *bundle_step_get_delay_reason(const struct bundle_step_state *state,
                                         const struct bundle_step_inputs *inputs,
                                         struct monotime now);

/* Whether the registry runs with a bundle other than the active one and still needs a restart. */
bool bundle_step_is_restart_pending(const struct bundle_step_state *state,
                                    const char *running_bundle_digest);

/* Whether the current bundle has failed and must be rolled back. */
bool bundle_step_needs_rollback(const struct bundle_step_state *state);

/* Whether nothing is in progress or pending, so that the other nodes can be polled less often. */
bool bundle_step_is_idle(const struct bundle_step_state *state);

/*
 * Like bundle_consensus_decide_vote() and bundle_consensus_highest_generation(), but these include
 * this node's unsaved changes.
 */
enum bundle_consensus_vote
bundle_step_check_offer(const struct bundle_step_state *state,
                        const struct bundle_consensus_version *offered_version);
uint64_t bundle_step_highest_generation(const struct bundle_step_state *state);

#endif
