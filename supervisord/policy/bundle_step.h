/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bundle_step - what this node does next about the bundle of a registry.
 *
 * Pure, and the only place that decides it. bundle_order has the rules of the agreement; here they meet
 * the disk, the requests under way, the registry that runs and the settings. Each step changes the
 * state, so the caller asks again until nothing is left to do.
 */
#ifndef SUPERVISORD_BUNDLE_STEP_H
#define SUPERVISORD_BUNDLE_STEP_H

#include "base/monotime.h"
#include "supervisord/policy/bundle_trial.h"

/* After a failure. */
#define BUNDLE_STEP_RETRY_NS (5 * NS_PER_S)

struct bundle_step_state {
    struct bundle_order order;             /* our own report in it is what is on the disk */
    struct bundle_order_report own_report; /* our own report once everything is on the disk */
    bool is_saving;
    bool is_disk_broken;               /* the last save failed */
    struct bundle_order_version offer; /* by another node, which waits for our disk; 0: none */

    /* This node's own attempt to make a version current. */
    bool is_proposing;
    bool is_offered; /* our vote is on the disk, and the others were asked for theirs */
    struct bundle_order_ballot ballot;
    struct monotime deadline;                 /* of the attempt */
    struct monotime retry_at;                 /* no other attempt before this */
    struct bundle_order_trial proposed_trial; /* of the version that is tried to be made current */
    bool is_fetching;

    /* The bundle that a start uses; generation 0: this node's own files. */
    struct bundle_order_version active;
    bool is_ready;     /* it is known what a start uses */
    bool is_confirmed; /* by a majority, now */

    char common_files[DIGEST_TEXT_BYTES]; /* new files that all nodes have; "": there are none */
    struct monotime common_since;
    struct bundle_order_version restart_version; /* the registry is to be restarted with it */
    struct monotime restart_due_since;
    struct bundle_order_version restarted_version; /* once for each, whatever runs afterwards */

    struct bundle_trial_watch watch; /* of the registry here, with the current bundle */
    bool has_failed;                 /* it does not serve with that */
};

/* The rest of the node, as far as it matters here. */
struct bundle_step_evidence {
    bool wait_expired;     /* the time is over in which a start waits for a majority */
    bool is_standalone;    /* there is no key, or this host is none of the nodes */
    bool has_voted_bundle; /* the bytes of the bundle that was acknowledged last are here */
    bool auto_publish;     /* new files that all nodes have are published without being asked for */
    bool is_paused;        /* nothing changes unless people ask for it */
    bool has_error;        /* the files here cannot be understood */
    bool should_run;       /* the registry is to run here */
    const char *
        running_digest; /* the digest that it runs with; "": it does not run, or without a bundle */
    int64_t settle_ns;  /* new files are published after they stayed the same for so long */
    int64_t restart_delay_ns; /* this node restarts its registry so long after the first one */
    struct bundle_trial_evidence trial;
};

enum bundle_step {
    BUNDLE_STEP_SAVE,    /* write what is not on the disk yet */
    BUNDLE_STEP_REPLY,   /* the offer that waited for the disk */
    BUNDLE_STEP_OFFER,   /* our version to the other nodes */
    BUNDLE_STEP_COMMIT,  /* a majority acknowledged it */
    BUNDLE_STEP_ABORT,   /* the attempt has failed */
    BUNDLE_STEP_FOLLOW,  /* take what the nodes know to be current */
    BUNDLE_STEP_REJOIN,  /* this node lost its state: it votes again */
    BUNDLE_STEP_PROPOSE, /* an attempt with bundle_step_version() */
    BUNDLE_STEP_RESTART, /* the registry, with the bundle in force */
    BUNDLE_STEP_NONE,
};

/*
 * The next step but those of `done`, a bit each: a step that fails is not repeated at once. Updates
 * in_force and what belongs to it, and the times.
 */
enum bundle_step bundle_step_next(struct bundle_step_state *state,
                                  const struct bundle_step_evidence *evidence, unsigned done,
                                  struct monotime now);

/*
 * The undecided version, which must be settled first; the bundle that is to come back, for the current
 * one does not serve; or the new files that all nodes have.
 */
struct bundle_order_version bundle_step_version(const struct bundle_step_state *state);

/* Why new files are not published, or the registry is not restarted, though that is due; or NULL. */
const char *bundle_step_delay_reason(const struct bundle_step_state *state,
                                     const struct bundle_step_evidence *evidence,
                                     struct monotime now);

/* The registry runs with another bundle than the one in force, and is still to be restarted. */
bool bundle_step_awaits_restart(const struct bundle_step_state *state, const char *running_digest);

/* The current bundle does not serve, and another one is to come back. */
bool bundle_step_needs_rollback(const struct bundle_step_state *state);

/* Nothing is under way and nothing follows: the other nodes need not be asked often. */
bool bundle_step_is_idle(const struct bundle_step_state *state);

/* As bundle_order_judge() and _known(), with what is on its way to the disk. */
enum bundle_order_vote bundle_step_check_offer(const struct bundle_step_state *state,
                                               const struct bundle_order_version *offered);
uint64_t bundle_step_highest_seen(const struct bundle_step_state *state);

#endif
