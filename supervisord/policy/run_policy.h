/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * run_policy - decides whether a registry runs on this node, and which node purges uploads.
 *
 * Pure. No other module makes this decision. The inputs are the role verdict for the router that
 * the registry follows, the registry's mode, operator overrides, and what is still pending. A
 * registry found running keeps running while there is no verdict. A registry whose configuration
 * regha cannot parse runs anyway, because a degraded registry is better than none.
 */
#ifndef SUPERVISORD_RUN_POLICY_H
#define SUPERVISORD_RUN_POLICY_H

#include <stdbool.h>

#include "base/monotime.h"

/*
 * Upload purging follows the Active role only after the role has been stable this long, because the
 * change restarts the registry.
 */
#define RUN_POLICY_PURGING_SWITCH_DELAY_NS (10 * 60 * NS_PER_S)

/* A registry's `mode`: which nodes run it. */
enum run_mode {
    RUN_MODE_ACTIVE_STANDBY,
    RUN_MODE_ACTIVE_ACTIVE,
};

struct run_policy_inputs {
    enum run_mode mode;
    bool is_router_state_known;  /* The router's state is valid. */
    bool is_electing;            /* No node is known to be Active. */
    bool is_in_startup_wait;     /* No verdict yet, because the first results are pending. */
    bool role_requires_run;      /* Verdict: run the registries that run on the Active node only. */
    bool is_candidate;           /* Verdict: this node may serve. */
    bool is_stopped_for_storage; /* Verdict: nothing runs because of the storage. */
    bool is_lingering;           /* The Active role was lost a moment ago and may return. */
    bool is_finishing; /* The node is leaving the shared port but still has connections there. */
    bool is_config_pending;      /* The registry's configuration is still being read. */
    bool bundle_pending;         /* The nodes have not yet agreed on the registry's bundle. */
    bool is_gc_paused;           /* A garbage collector requires that no registry runs. */
    bool is_stopped_by_operator; /* An operator stopped the registry on this node. */
    /* New connections are held; requests in flight must finish before the addresses move. */
    bool stops_for_handover;
    bool was_run_desired; /* The previous decision. */
    /* The launcher already has a goal to run it, from this or a previous reghad. */
    bool found_running;
};

/* Why the registry runs or does not. The first reason that applies wins. */
enum run_reason {
    RUN_GC_PAUSED,
    RUN_STOPPED_BY_OPERATOR,
    RUN_HANDED_OVER,
    RUN_KEEPS_EXISTING_STATE,  /* No verdict yet: a registry found running keeps running. */
    RUN_AWAITS_CONFIG,         /* Unchanged until the registry's configuration has been read. */
    RUN_AWAITS_ELECTION,       /* Unchanged until a node is Active. */
    RUN_AWAITS_BUNDLE,         /* Unchanged until a majority has confirmed the current bundle. */
    RUN_FINISHING_CONNECTIONS, /* Unchanged until the registry's connections have finished. */
    RUN_LINGERING,             /* Unchanged for a short grace period. */
    RUN_BY_ROLE,               /* Follows the verdict for the registry's router. */
};

struct run_decision {
    bool should_run;
    enum run_reason reason;
};

struct run_decision run_policy_evaluate(const struct run_policy_inputs *inputs);

/* How a registry was started, and the current state of its virtual router. */
struct run_policy_purging {
    enum run_mode mode;
    bool is_active;
    bool is_running;
    bool is_purging_disabled; /* The registry was started with upload purging disabled. */
    bool restarts_gracefully; /* The registry can be restarted without interrupting clients. */
    bool is_busy;   /* Busy on a shared port, where a transfer may outlast the draintimeout. */
    bool is_paused; /* Paused by an operator; evaluated again on resume. */
    struct monotime router_state_since; /* When the router entered its current state. */
};

/* Whether a registry started now leaves upload purging to another node. */
bool run_policy_disables_purging(enum run_mode mode, bool is_active);

/*
 * Whether to restart the registry now to change its upload purging. `ret_next_check` is when to
 * call again, or MONOTIME_NEVER.
 */
bool run_policy_needs_purging_restart(const struct run_policy_purging *purging, struct monotime now,
                                      struct monotime *ret_next_check);

#endif
