/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * step - decides root's next action on the shared configuration.
 *
 * Pure: no I/O, clock or global state. No other module decides when a generation is proposed,
 * installed, confirmed or rolled back. writer.c repeats: query, admin_step_decide(), act,
 * admin_step_record(). A decision follows from what the node and the cluster have now, so any
 * process continues where a killed one has stopped.
 *
 * A trial that does not end is undone:
 * - With a majority, any node commits the former files after a timeout.
 * - Without one, a node restores them locally. The others may have confirmed the change meanwhile,
 *   so it then alternates between both versions until it reaches a majority.
 */
#ifndef SUPERVISORD_ADMIN_SHARED_STEP_H
#define SUPERVISORD_ADMIN_SHARED_STEP_H

#include "base/digest.h"
#include "base/monotime.h"
#include "supervisord/policy/bundle_consensus.h"
#include "supervisord/policy/bundle_install.h"
#include "supervisord/tools/admin/shared/generation.h"
#include "supervisord/tools/admin/shared/history.h"

enum admin_step_role {
    /* regha-sync. It ends when nothing can be done, because reghad starts it again. */
    ADMIN_STEP_WRITER,
    /* A command before its change. It ends when a majority has confirmed this node's files. */
    ADMIN_STEP_READER,
    /* A command with a change. It ends when the outcome is final, or cannot be known. */
    ADMIN_STEP_PROPOSER,
};

enum admin_step_action {
    ADMIN_STEP_WAIT,
    ADMIN_STEP_END,
    ADMIN_STEP_INSTALL,          /* Install the cluster's generation. */
    ADMIN_STEP_INSTALL_FALLBACK, /* Install the cluster's trial, but use its former files. */
    ADMIN_STEP_FINISH_INSTALL,   /* Complete an installation that was interrupted or has failed. */
    ADMIN_STEP_SWITCH_FILES,     /* Switch between the installed trial's new and former files. */
    ADMIN_STEP_CHECK_REGISTRIES, /* Have reghad publish the trial's bundles, and get the outcome. */
    /* The remaining actions offer a successor of the cluster's generation. */
    ADMIN_STEP_PROPOSE,   /* The command's change. */
    ADMIN_STEP_CONFIRM,   /* The trial's new files. */
    ADMIN_STEP_ROLL_BACK, /* The trial's former files. */
    ADMIN_STEP_RESTORE,   /* This node's proven files, which the cluster lacks. */
    ADMIN_STEP_OVERRULE,  /* This node's proven files, as a descendant of both branches. */
    ADMIN_STEP_ACTION_COUNT,
};

static inline bool admin_step_is_install(enum admin_step_action action)
{
    return action >= ADMIN_STEP_INSTALL && action <= ADMIN_STEP_SWITCH_FILES;
}

/* The causes of a failed ADMIN_STEP_END that --force can overrule. */
enum admin_step_blocker {
    ADMIN_STEP_NOT_BLOCKED,
    ADMIN_STEP_NO_MAJORITY,
    ADMIN_STEP_CONFLICT, /* The cluster's generation is forked or forged. */
};

struct admin_step {
    enum admin_step_action action;
    enum admin_step_blocker blocker;
    int result;        /* Of ADMIN_STEP_END: 0 or a negative errno. */
    struct err reason; /* What the step waits for, why it rolls back, or why it has failed. */
    struct bundle_install install; /* What reghad must know about this node. */
};

struct admin_step_node {
    const char *name;
    bool is_reachable;
    struct bundle_install install;
};

struct admin_step_inputs {
    struct monotime now;

    /* This node. */
    unsigned flags; /* Of the installed generation. */
    bool is_member;
    bool can_switch_files; /* The two versions of the installed trial differ in reghad's files. */
    int64_t registry_timeout_ns;

    /* What reghad reports. */
    const struct err *query_error; /* NULL if reghad has answered. */
    int query_result;
    bool has_majority;
    struct monotime majority_at; /* A majority has answered requests that were sent since then. */
    bool is_stable;
    bool is_serving;
    size_t node_count; /* The nodes of the installed regha.conf. */
    struct admin_step_node nodes[BUNDLE_CONSENSUS_NODES_MAX];

    /* The cluster's generation. Without one, `relation` is ADMIN_HISTORY_OLDER. */
    const char *digest;
    const struct err *forgery; /* Why it cannot be verified; NULL if the rest is valid. */
    enum admin_history_relation relation;
    unsigned cluster_flags;
    const char *origin, *failure;
    bool is_own;             /* This node is its origin. */
    bool is_trial_of_change; /* It is the trial of the proposer's change. */
    bool is_next_rollback;   /* It rolls back a trial that had the serial of that change. */
    bool has_change;         /* Its proven files include that change. */
};

enum admin_step_stage {
    ADMIN_STEP_STAGE_NEW,
    ADMIN_STEP_STAGE_OFFERED,
    ADMIN_STEP_STAGE_INSTALLING, /* On trial, until the nodes have the files. */
    ADMIN_STEP_STAGE_SERVING,    /* Until the registries serve with them. */
    ADMIN_STEP_STAGE_CONFIRMING, /* Until the final generation is stable. */
};

/* The proposer's change. Node masks are indexed like the new regha.conf. */
struct admin_step_change {
    uint32_t awaited_nodes;
    uint32_t silent_nodes; /* Their heartbeats had stopped before the change. */
    bool needs_all_nodes;  /* Otherwise a majority suffices, unless the change breaks a node. */
    bool may_lose_nodes;   /* reghad's files are unchanged, so the change cannot cut a node off. */
    bool skips_registries; /* The change cannot affect them. */
    bool must_serve;       /* The registries were ready before, and --force was not given. */
    int64_t observation_ns;

    /* Maintained by this module. */
    enum admin_step_stage stage;
    bool has_lost_offer; /* The offer has failed, or another change has gone on trial instead. */
    struct monotime trial_at, stage_at;
    uint32_t lacking_nodes; /* The nodes that have not installed the trial, and why. */
    struct bundle_install causes[BUNDLE_CONSENSUS_NODES_MAX];
    int registry_result;
    struct err pending; /* What the trial waits for, or why the offer has failed. */
};

struct admin_step_state {
    enum admin_step_role role;
    bool may_overrule; /* --force: replace a generation that is forked or forged. */
    struct admin_step_change change;

    /* Maintained by this module. */
    struct monotime started_at;
    struct monotime majority_at; /* When a majority was last reachable. */
    struct monotime progress_at; /* When the last wait began that is not part of a running trial. */
    struct monotime installed_at;
    bool
        has_seen_trial; /* The installed trial was the cluster's generation while this process ran. */
    /* The remaining members apply to the cluster's generation with this digest. */
    char digest[DIGEST_TEXT_BYTES];
    struct monotime seen_at; /* Since when it is stable; 0 if it is not. */
    struct monotime retry_at[ADMIN_STEP_ACTION_COUNT];
    int install_result;
    bool must_fall_back; /* The files on trial are invalid here, or reghad does not load them. */
    bool has_rejected;   /* This node works with the trial's former files only. */
    struct err install_error;
    struct err failure; /* Why the trial has failed, or "". */
};

void admin_step_begin(struct admin_step_state *state, enum admin_step_role role,
                      struct monotime now);

struct admin_step admin_step_decide(struct admin_step_state *state,
                                    const struct admin_step_inputs *inputs);

struct admin_step_outcome {
    int result;
    struct err err;
    bool
        is_rejected; /* An installation has failed because of the files, not because of the disk. */
    struct monotime ended_at;
};

void admin_step_record(struct admin_step_state *state, enum admin_step_action action,
                       const struct admin_step_outcome *outcome);

#endif
