/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * router - one virtual router on this node: its goal, send sockets, counters and reports.
 *
 * A router makes no decisions. The state machine belongs to its group's election (vrrp/group),
 * which may serve several virtual routers. The router has a `const` view of it, `fsm`, and executes
 * its actions. Calls come only from higher modules:
 *
 *     dispatch  vrrp_router_receive()  validates a datagram and returns the advert, which
 *                                      dispatch then passes to the group
 *     group     vrrp_router_perform()  executes actions: adverts are sent right away, the
 *                                      rest goes to regha-net at the end of the pass
 *     group     vrrp_router_prepare()  opens, keeps or closes sockets after a link change
 *
 * Updates are sent at the end of the event loop pass, so that many changes become one message:
 * `kernel_dirty` triggers a goal for regha-net (vrrp/net_client), and `status_dirty` a status and
 * new transitions for reghad (vrrp/goals).
 */
#ifndef VRRP_ROUTER_H
#define VRRP_ROUTER_H

#include "base/log.h"
#include "base/loop.h"
#include "vrrp/protocol/conflict.h"
#include "vrrp/protocol/election.h"
#include "vrrp/protocol/view.h"
#include "vrrp/sender.h"
#include "vrrp/state_file.h"

#define VRRP_ROUTER_TRANSITIONS 8

/* State shared by all virtual routers of the process. Higher modules provide the callbacks. */
struct vrrp_shared {
    struct loop *loop;
    const char *state_dir; /* Directory of the state files. */
    struct vrrp_view view;
    struct vrrp_tx *tx;
    bool kernel_ready; /* regha-net is connected and has sent its initial state. */
    bool orphaned;     /* reghad has been disconnected for orphan_grace. */
    /* Reghad is disconnected, or the node was orphaned less than orphan_grace ago. */
    bool unsupervised;
    bool has_pending_resignation; /* An Active router lost its link; a peer frame must be sent. */
    bool send_failed;             /* Sending an advert failed within the last second. */
    bool stopping;                /* Shutting down; no router may start. */
    bool flush_pending;           /* Something must be sent at the end of the pass. */
    /* Reads every advert that arrived before `deadline`. NULL if no adverts are received. */
    void (*drain_adverts)(void *rx, struct monotime deadline, struct monotime now);
    /* Whether the virtual router of `params` can receive adverts. NULL means that it always can. */
    bool (*can_receive)(void *rx, const struct vrrp_params *params);
    void *rx;
    /* Called for each accepted advert. NULL if peers are not tracked. */
    void (*on_advert)(void *peers, const struct vrrp_advert *advert, struct monotime now);
    /* Reads the queued peer frames. NULL if peers are not tracked. */
    void (*read_heartbeats)(void *peers, struct monotime now);
    void *peers;
    struct monotime last_stall; /* When a stall was last detected; 0 means never. */
};

/* Ordered by increasing readiness; a group is as ready as its least ready router. */
enum vrrp_router_readiness {
    /* The link is up, but a send or receive socket is missing; retry later. */
    VRRP_ROUTER_NO_SOCKET,
    VRRP_ROUTER_DOWN,    /* The link is down or missing. */
    VRRP_ROUTER_UNKNOWN, /* regha-net has not reported the link yet. */
    VRRP_ROUTER_READY,
};

/* Each persistent problem below is logged once per this interval. */
#define VRRP_ROUTER_LOG_INTERVAL_NS (60 * NS_PER_S)
struct vrrp_router_log_limits {
    struct log_limit interval, addresses, link_local, checksum, second_active, send, socket,
        not_ready, missing_adverts;
};

struct vrrp_router {
    struct vrrp_shared *shared;
    struct vrrp_group *group;   /* Opaque here; NULL until the router is added to a group. */
    const struct vrrp_fsm *fsm; /* State machine of the group's election. */
    struct vrrp_peer_quirks peer_quirks; /* Learned from received adverts. */
    struct vrrp_election_member member;  /* This router's entry in the group's election. */
    struct vrrp_params params; /* Effective parameters, with the source address actually used. */
    struct vrrp_sender sender;
    struct vrrp_state_file state_file;
    struct vrrp_counters counters;
    struct vrrp_router_log_limits log_limits;
    struct vrrp_goal goal; /* The goal as reghad sent it. */
    struct kernel_goal kernel_goal;
    /* Other hosts that use its addresses; see vrrp/conflict/conflicts. */
    struct vrrp_conflict_watch conflicts;
    /* Ring buffer: transition n is at index n % size. */
    struct vrrp_transition transitions[VRRP_ROUTER_TRANSITIONS];
    uint64_t transition_count;
    uint64_t reported_transition_count;
    bool kernel_goal_enabled; /* Its goal may be sent to regha-net. */
    /* Added to a running group, which it does not block until it has joined. */
    bool waiting_to_join;
    bool
        is_missing_adverts; /* It receives no adverts, although another member of its group does. */
    enum vrrp_router_readiness readiness;
    bool has_resigned; /* It was Active until its link went down, and has not restarted since. */
    bool kernel_dirty;
    bool status_dirty;
    struct vrrp_router *next;
};

/* Whether two goals are for the same virtual router. */
bool vrrp_router_is_same(const struct vrrp_goal *a, const struct vrrp_goal *b);

/* Returns NULL if out of memory. */
struct vrrp_router *vrrp_router_new(struct vrrp_shared *shared, const struct vrrp_goal *goal);

/* Frees a router that has left its group. Set `forget` if it was removed from the configuration. */
void vrrp_router_free(struct vrrp_router *router, bool erase_saved_state);

/*
 * Applies a new goal for the same virtual router with the least possible disruption. The caller
 * then reconciles the group.
 */
void vrrp_router_set_goal(struct vrrp_router *router, const struct vrrp_goal *goal);

/*
 * Validates, counts and logs a packet with the router's VRID that passed vrrp_packet_peek().
 * Returns VRRP_ACCEPTED and the advert for the group, or the drop reason.
 */
enum vrrp_drop vrrp_router_receive(struct vrrp_router *router, const struct vrrp_datagram *datagram,
                                   struct vrrp_advert *ret_advert, struct monotime now);

/* Whether none of our nodes is known to be Active. */
bool vrrp_router_has_no_active(const struct vrrp_router *router);

/* Returns the group's state, or VRRP_INITIALIZE until the router has joined. */
enum vrrp_state vrrp_router_state(const struct vrrp_router *router);

void vrrp_router_status(const struct vrrp_router *router, struct vrrp_status *ret_status);

/* Returns the router's election conditions, derived from its goal and the process state. */
struct vrrp_conditions vrrp_router_conditions(const struct vrrp_router *router);

/* Executes a mask of enum vrrp_action. Has no effect until the router has joined. */
void vrrp_router_execute_actions(struct vrrp_router *router, unsigned actions, struct monotime now);

/* Records, logs and reports a transition from state `from` to the current state. */
void vrrp_router_record_transition(struct vrrp_router *router, enum vrrp_state from,
                                   enum vrrp_reason reason, struct monotime now);
void vrrp_router_mark_status_dirty(struct vrrp_router *router);

/* Opens the send sockets, or updates them to match the link. */
enum vrrp_router_readiness vrrp_router_prepare_sockets(struct vrrp_router *router,
                                                       struct monotime now);

/*
 * Starts sending the router's goal to regha-net. If `hold`, the goal keeps the addresses for now.
 */
void vrrp_router_enable_kernel_goal(struct vrrp_router *router, bool keep_addresses);
bool vrrp_router_may_resume(const struct vrrp_router *router, struct monotime now);
void vrrp_router_release_addresses(struct vrrp_router *router);

/* Whether regha-net has removed the addresses since their removal was requested. */
bool vrrp_router_is_released(const struct vrrp_router *router);

#endif
