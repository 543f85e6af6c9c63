/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * run_policy - decides whether a registry runs on this node, and which node purges stale uploads.
 *
 * Pure: no I/O, clock or global state. No other module makes this decision. The main input is the
 * result of failover_evaluate(), which determines whether this node may be Active for the
 * registry's virtual router. The others are the registry's mode, operator overrides, and pending
 * startup work. Until the first result exists, a registry that is already running keeps running. A
 * registry whose configuration regha cannot parse runs anyway, because a degraded registry is
 * better than none.
 */
#ifndef SUPERVISORD_RUN_POLICY_H
#define SUPERVISORD_RUN_POLICY_H

#include "base/monotime.h"

/*
 * Only the Active node's registry purges stale uploads. Turning purging on or off requires a
 * registry restart, so the VRRP state must first be stable for this long.
 */
#define UPLOAD_PURGE_TOGGLE_DELAY_NS (10 * 60 * NS_PER_S)

/* A registry's `mode`: which nodes run it. */
enum registry_run_mode {
    RUN_MODE_ACTIVE_STANDBY,
    RUN_MODE_ACTIVE_ACTIVE,
};

struct run_policy_inputs {
    enum registry_run_mode mode;
    bool is_router_state_known; /* regha-vrrp has determined the virtual router's state. */
    bool is_election_pending;   /* No node is known to be Active. */
    /* reghad has just started and is waiting for the first probe results. */
    bool is_in_startup_wait;
    /* This node is Active or about to take over, so active-standby registries must run here. */
    bool is_active_or_taking_over;
    bool may_become_active; /* This node may become Active. */
    /* All registries must be stopped because of a storage failure. */
    bool is_stopped_for_storage;
    /* This node stopped being Active a moment ago and may become Active again. */
    bool was_recently_active;
    /* This node takes no new load-balanced connections but still has open ones. */
    bool is_draining_connections;
    bool is_config_pending; /* The registry's configuration is still being read. */
    /* The nodes have not yet agreed on the registry's configuration bundle. */
    bool is_bundle_unconfirmed;
    bool lacks_login; /* The registry would be open, although regha.conf requires a login. */
    bool is_stopped_by_operator; /* An operator stopped the registry on this node. */
    /* A handover requires the registry to finish its requests and stop before the VIPs move. */
    bool must_stop_for_handover;
    bool lacks_filter; /* The registry has allowed_networks, which this node cannot enforce. */
    bool must_stop_for_space; /* The registry is a cache, and the storage is nearly full. */
    bool previous_should_run; /* The previous decision was that the registry should run. */
    /* regha-launcher was already instructed to run the registry, by this or a previous reghad. */
    bool was_already_started;
};

/* Why the registry runs or does not. The first reason that applies wins. */
enum registry_run_reason {
    RUN_REASON_STOPPED_BY_OPERATOR,
    RUN_REASON_NO_FILTER,
    RUN_REASON_STOPPED_FOR_HANDOVER,
    RUN_REASON_STOPPED_FOR_SPACE,
    /* reghad is still starting: a registry that is already running keeps running. */
    RUN_REASON_UNCHANGED_DURING_STARTUP,
    RUN_REASON_WAITING_FOR_CONFIG, /* No start until the registry's configuration has been read. */
    RUN_REASON_WAITING_FOR_ELECTION, /* No start until a node is Active. */
    /*
     * No start until a majority of the nodes has confirmed which configuration bundle is current.
     */
    RUN_REASON_WAITING_FOR_BUNDLE,
    RUN_REASON_WAITING_FOR_LOGIN, /* No start until the configuration has its required login. */
    /* Keeps running until its load-balanced connections have finished. */
    RUN_REASON_DRAINING_CONNECTIONS,
    /* This node has just stopped being Active. The registry stays as it is for a grace period. */
    RUN_REASON_RECENTLY_ACTIVE,
    /* The normal case: it depends on whether this node is, or may become, Active. */
    RUN_REASON_FOLLOWS_VRRP_STATE,
};

struct registry_run_decision {
    bool should_run;
    enum registry_run_reason reason;
};

struct registry_run_decision run_policy_evaluate(const struct run_policy_inputs *inputs);

/* Inputs for deciding whether a registry must be restarted to switch upload purging on or off. */
struct run_policy_upload_purge_inputs {
    enum registry_run_mode mode;
    bool is_active;
    bool is_running;
    bool is_upload_purge_disabled; /* The registry was started with upload purging disabled. */
    bool restarts_gracefully;      /* The registry can be restarted without interrupting clients. */
    /*
     * Transfers are in progress on the registry's load-balanced port, and a restart might cut them
     * off.
     */
    bool has_active_transfers;
    bool is_paused; /* An operator has paused automatic decisions on this node. */
    struct monotime router_state_since; /* When the router entered its current state. */
    bool is_slow; /* The registry's probe times out, so a new process would be slow to start. */
    bool is_gc_scheduled; /* Each collection removes stale uploads, so no registry has to. */
};

/*
 * Whether a registry started now must have upload purging disabled, because the Active node's
 * registry purges.
 */
bool run_policy_must_disable_upload_purge(enum registry_run_mode mode, bool is_active);

/*
 * Whether to restart the registry now to change its upload purging. `ret_next_check` is when to
 * call again, or MONOTIME_NEVER.
 */
bool run_policy_needs_restart_for_upload_purge(const struct run_policy_upload_purge_inputs *inputs,
                                               struct monotime now,
                                               struct monotime *ret_next_check);

#endif
