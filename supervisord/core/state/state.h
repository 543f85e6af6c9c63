/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * state/state - the state of reghad: the world, and its connections to other processes and nodes.
 *
 * core.c owns, opens and closes it. Everything runs on one event loop. A message, probe result,
 * timer or command changes the state and sets `is_dirty`; at the end of the loop pass,
 * reconcile_run() turns the state into goals. Callbacks therefore never evaluate, and each pass
 * evaluates once.
 */
#ifndef SUPERVISORD_CORE_STATE_STATE_H
#define SUPERVISORD_CORE_STATE_STATE_H

#include "base/ipc/channel.h"
#include "base/monotime.h"
#include "base/os/service.h"
#include "supervisord/cluster/requests.h"
#include "supervisord/core/state/maint_query.h"
#include "supervisord/core/state/operator_save.h"
#include "supervisord/policy/role.h"
#include "supervisord/settings/facts.h"
#include "supervisord/world/world.h"
#include "vrrp/kernel/message.h"

/* The last hold goal sent to regha-net, and its reply; see handover/holds.h. */

struct syn_hold_state {
    struct kernel_hold_goal sent_goal;
    struct kernel_hold_status status;
    struct monotime sent_at; /* When the last goal was sent; 0 means never. */
    /* Send time of the goal that `status` answers; 0 if none has been answered. */
    struct monotime confirmed_goal_at;
};

/* The state of the core. */

/* The handler for one request type. Types without a handler are answered with -EOPNOTSUPP. */
struct core_request_handler {
    requests_handler *handle;
    void *owner;
};

struct breakers;
struct bundles;
struct gc_coordinator;

struct core {
    struct loop *loop;
    struct service service;
    struct world world;
    struct facts facts;
    const char *allowlist_path; /* File in which root lists what the launcher may run. */
    struct vrrp_cluster_key heartbeat_keys[2]; /* Subkeys for heartbeats. */
    size_t heartbeat_key_count;
    bool missing_key_logged; /* The cluster key is missing, and that has been logged. */
    /* A reload has removed this node from the cluster: it holds no address and runs nothing. */
    bool is_removed;
    bool is_cluster_goal_sent;
    struct requests *requests;
    struct core_request_handler
        request_handlers[REQUESTS_TYPE_COUNT];  /* Registered during startup. */
    struct vrrp_cluster_goal sent_cluster_goal; /* The last cluster goal sent to regha-vrrp. */
    struct breakers *breakers;
    struct bundles *bundles;
    struct gc_coordinator *gc_coordinator;
    struct channel_client *clients[WORLD_PROCESS_COUNT]; /* The entry for reghad itself is NULL. */
    struct operator_save operator_save;
    struct monotime store_failed_at; /* When a storage probe last failed; 0 means never. */
    struct maint_query maint_query;
    struct syn_hold_state syn_hold; /* Holds on new connections during a handover. */
    bool are_share_goals_current;   /* The current goals for the shared ports have been sent. */
    bool has_sent_share_goals;      /* A goal for a shared port has been sent since startup. */
    struct peer_status sent_status; /* The status last sent to the other nodes. */
    struct monotime status_sent_at;
    int64_t
        wall_clock_offset_ns; /* Offset of the wall clock from the monotonic clock at the last tick. */
    struct monotime probing_since; /* When reghad began to collect evidence. */
    bool may_send_goals;           /* Goals may be sent. */
    bool is_dirty;                 /* Something has changed; evaluate at the end of the pass. */
    /* The process has just connected; the next evaluation sends it all goals. */
    bool needs_all_goals[WORLD_PROCESS_COUNT];
    bool settings_stale;        /* A registry's facts have changed; derive the settings again. */
    char postponed_reason[160]; /* Why the settings could not be derived again; empty on success. */
    struct loop_timer recheck_timer; /* Triggers an evaluation even if no event occurs. */
    struct loop_timer tick_timer;    /* Fires every second. */
    struct loop_timer
        ready_poll_timer; /* Polls the ready probe of a registry that has just started. */
    struct loop_timer network_scan_timer; /* Rescans this host's networks after a change. */
    /* Called after a settings change, to reopen listeners that have moved. */
    void (*on_settings_changed)(void *owner);
    void *owner;
};

#endif
