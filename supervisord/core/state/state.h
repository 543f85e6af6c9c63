/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * core_state - reghad's state: what it knows (world), and the processes and nodes it talks to.
 *
 * Owned by core.c, which opens and closes it. All of it lives on one loop: a message, a probe's result,
 * a deadline or a command changes the state and sets `is_dirty`, and at the end of the pass steer_judge()
 * turns what is known into goals. So no callback judges, and each pass judges once.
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

/*
 * what regha-net was told of connections that wait, and what it answered; see holds.h.
 */

struct holds {
    struct kernel_hold_goal sent;
    struct kernel_hold_status status;
    struct monotime sent_at; /* 0: never */
    struct monotime
        confirmed_goal_at; /* when the goal was sent that `status` answers; 0: none is answered */
};

/* The state of the core. */

/* The handler of a type of requests; without one they are answered with -EOPNOTSUPP. */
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
    const char *policy_path;         /* what root allows the launcher to run */
    struct vrrp_cluster_key keys[2]; /* subkeys for peer frames */
    size_t key_count;
    bool missing_key_logged; /* and it has been said */
    bool is_removed;         /* a reload has left this node out: it holds and runs nothing */
    bool is_cluster_sent;
    struct requests *requests;
    struct core_request_handler request_handlers[REQUESTS_TYPES]; /* put there while opening */
    struct vrrp_cluster_goal cluster_sent; /* what regha-vrrp was told last of the other nodes */
    struct breakers *breakers;
    struct bundles *bundles;
    struct gc_coordinator *gc_coordinator;
    struct channel_client *clients[WORLD_PROCESSES]; /* none to ourselves */
    struct operator_save operator_save;
    struct monotime store_failed_at; /* when a probe of the store last failed; 0: never */
    struct maint_query maint_query;
    struct holds holds;        /* new connections that wait for a hand-over */
    bool are_shares_sent;      /* the goals of shared ports, as they are now */
    bool any_share_sent;       /* any have been sent since the start */
    struct peer_status status; /* as told to the other nodes last */
    struct monotime status_at;
    int64_t wall_ahead_ns;         /* of the monotonic clock, at the last tick */
    struct monotime probing_since; /* when evidence was first asked for */
    bool may_send_goals;           /* goals may be sent */
    bool is_dirty;                 /* something changed: judge at the end of the pass */
    bool needs_all_goals
        [WORLD_PROCESSES];      /* its channel: with the next judgement it is told everything */
    bool settings_stale;        /* a registry's facts changed: complete the settings again */
    char postponed_reason[160]; /* why the settings could not be completed; "": they could */
    struct loop_timer recheck_timer; /* judge even if nothing happens */
    struct loop_timer tick_timer;    /* each second */
    struct loop_timer
        ready_poll_timer; /* ask the ready probe of a registry that has just started */
    struct loop_timer network_scan_timer;  /* at the networks of this host, which have changed */
    void (*settings_changed)(void *owner); /* to open what serves elsewhere now */
    void *owner;
};

#endif
