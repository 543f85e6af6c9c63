/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * run_policy - decides whether a registry runs on this node, and which node purges stale uploads.
 *
 * Pure: no I/O, clock or global state. No other module makes this decision. The inputs are the role
 * decision for the registry's virtual router, the registry's mode, operator overrides, and pending
 * startup work. Until there is a role decision, a registry that is already running keeps running. A
 * registry whose configuration regha cannot parse runs anyway, because a degraded registry is
 * better than none.
 */
#ifndef SUPERVISORD_RUN_POLICY_H
#define SUPERVISORD_RUN_POLICY_H

#include <stdbool.h>

#include "base/monotime.h"

/*
 * Only the Active node's registry purges stale uploads. Switching that restarts the registry, so
 * the VRRP state must first be stable for this long.
 */
#define RUN_POLICY_PURGING_SWITCH_DELAY_NS (10 * 60 * NS_PER_S)

/* A registry's `mode`: which nodes run it. */
enum run_mode {
    RUN_MODE_ACTIVE_STANDBY,
    RUN_MODE_ACTIVE_ACTIVE,
};

struct run_policy_inputs {
    enum run_mode mode;
    bool is_router_state_known; /* regha-vrrp has determined the virtual router's state. */
    bool is_election_pending;   /* No node is known to be Active. */
    /* There is no role decision yet, because the first probe results are pending. */
    bool is_in_startup_wait;
    /* The role decision requires active-standby registries to run on this node. */
    bool is_active_or_taking_over;
    bool may_become_active; /* The role decision allows this node to become Active. */
    /* The role decision stops all registries because of a storage failure. */
    bool is_stopped_for_storage;
    bool was_recently_active; /* The Active role was lost a moment ago and may return. */
    /* The node is leaving a load-balanced port but still has connections on it. */
    bool is_draining_connections;
    bool is_config_pending; /* The registry's configuration is still being read. */
    bool
        is_bundle_unconfirmed; /* The nodes have not yet agreed on the registry's configuration bundle. */
    bool is_stopped_for_gc;      /* A garbage collector requires that no registry runs. */
    bool is_stopped_by_operator; /* An operator stopped the registry on this node. */
    /* A handover requires the registry to finish its requests and stop before the VIPs move. */
    bool must_stop_for_handover;
    bool was_run_desired; /* The previous decision was that the registry should run. */
    /* regha-launcher was already instructed to run the registry, by this or a previous reghad. */
    bool was_already_started;
};

/* Why the registry runs or does not. The first reason that applies wins. */
enum run_decision_reason {
    RUN_REASON_STOPPED_FOR_GC,
    RUN_REASON_STOPPED_BY_OPERATOR,
    RUN_REASON_STOPPED_FOR_HANDOVER,
    /* No role decision yet: a registry that is already running keeps running. */
    RUN_REASON_UNCHANGED_DURING_STARTUP,
    RUN_REASON_WAITING_FOR_CONFIG, /* No start until the registry's configuration has been read. */
    RUN_REASON_WAITING_FOR_ELECTION, /* No start until a node is Active. */
    RUN_REASON_WAITING_FOR_BUNDLE, /* No start until a majority has confirmed the configuration bundle. */
    /* Keeps running until its load-balanced connections have finished. */
    RUN_REASON_DRAINING_CONNECTIONS,
    /* The Active role was just lost; the previous decision stays for a grace period. */
    RUN_REASON_RECENTLY_ACTIVE,
    RUN_REASON_FOLLOWS_VRRP_STATE, /* Determined by the role decision for the registry's virtual router. */
};

struct run_decision {
    bool should_run;
    enum run_decision_reason reason;
};

struct run_decision run_policy_evaluate(const struct run_policy_inputs *inputs);

/* Inputs for deciding whether a registry must be restarted to switch upload purging on or off. */
struct run_policy_upload_purge_inputs {
    enum run_mode mode;
    bool is_active;
    bool is_running;
    bool is_purging_disabled; /* The registry was started with upload purging disabled. */
    bool restarts_gracefully; /* The registry can be restarted without interrupting clients. */
    /*
     * The registry serves transfers on a load-balanced port, which may outlast its drain timeout.
     */
    bool has_active_transfers;
    bool is_paused;                     /* Paused by an operator; evaluated again on resume. */
    struct monotime router_state_since; /* When the router entered its current state. */
};

/*
 * Whether a registry started now must have upload purging disabled, because the Active node's
 * registry purges.
 */
bool run_policy_must_disable_purging(enum run_mode mode, bool is_active);

/*
 * Whether to restart the registry now to change its upload purging. `ret_next_check` is when to
 * call again, or MONOTIME_NEVER.
 */
bool run_policy_needs_purging_restart(const struct run_policy_upload_purge_inputs *inputs,
                                      struct monotime now, struct monotime *ret_next_check);

#endif
