/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * router - one virtual router on this node: its goal, its sockets to send, its counters and
 * reports.
 *
 * It decides nothing. The state machine belongs to the election of its group (vrrp/group), which
 * may serve several virtual routers; a router has a `const` view of it, `fsm`, and carries out what
 * it says. Calls only come down:
 *
 *     vrrp/dispatch  vrrp_router_receive()  turns a datagram into an advert that passed all checks;
 *                                           dispatch then gives it to the group
 *     vrrp/group     vrrp_router_perform()  an action of the state machine: adverts leave at once,
 *                                           regha-net gets the rest at the end of the pass
 *     vrrp/group     vrrp_router_prepare()  the link changed: open, keep or close the sockets
 *
 * Notes leave at the end of the loop's pass, so that many changes become one message:
 * `kernel_dirty` to regha-net (vrrp/net_client), `status_dirty` and new transitions to reghad
 * (vrrp/goals).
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

/* Shared by all virtual routers of the process. The functions belong to files above this one. */
struct vrrp_shared {
    struct loop *loop;
    const char *state_dir; /* of the state files */
    struct vrrp_view view;
    struct vrrp_tx *tx;
    bool kernel_ready; /* regha-net is connected and has sent all it knows */
    bool orphaned;     /* no connection to reghad for orphan_grace */
    bool
        unsupervised; /* no connection to reghad, or not yet for orphan_grace after being orphaned */
    bool resigned;    /* a router lost its link while Active: peers are told by a frame */
    bool send_failed;   /* some advert, since the last second */
    bool stopping;      /* nothing starts any more */
    bool flush_pending; /* there is something to send at the end of the pass */
    /* Read every advert that arrived before `deadline`. NULL: no adverts arrive. */
    void (*drain)(void *rx, struct monotime deadline, struct monotime now);
    /* Whether the virtual router of `params` would receive adverts. NULL: yes. */
    bool (*can_receive)(void *rx, const struct vrrp_params *params);
    void *rx;
    /* An advert was accepted. NULL: no peers are watched. */
    void (*on_advert)(void *peers, const struct vrrp_advert *advert, struct monotime now);
    /* Read the peer frames that wait. NULL: as above. */
    void (*read_frames)(void *peers, struct monotime now);
    void *peers;
    struct monotime last_stall; /* when a standstill was last noticed; 0: never */
};

/* In order: a group is as ready as the least ready of its routers. */
enum vrrp_router_readiness {
    VRRP_ROUTER_NO_SOCKET, /* there is a link, but no socket to send or to receive: try again */
    VRRP_ROUTER_DOWN,      /* no link */
    VRRP_ROUTER_UNKNOWN,   /* regha-net has not reported the link yet */
    VRRP_ROUTER_READY,
};

/* Each of these is logged once in such a span, as long as it lasts. */
#define VRRP_ROUTER_LOG_INTERVAL_NS (60 * NS_PER_S)
struct vrrp_router_log_limits {
    struct log_limit interval, addresses, link_local, checksum, second_active, send, socket,
        not_ready, gap;
};

struct vrrp_router {
    struct vrrp_shared *shared;
    struct vrrp_group *group;            /* opaque here; NULL: not yet in one */
    const struct vrrp_fsm *fsm;          /* of that group's election */
    struct vrrp_peer_quirks peer_quirks; /* of those it hears */
    struct vrrp_election_member member;  /* of the group's election */
    struct vrrp_params params;           /* in force: with the source that is used */
    struct vrrp_sender sender;
    struct vrrp_state_file state_file;
    struct vrrp_counters counters;
    struct vrrp_router_log_limits log_limits;
    struct vrrp_goal goal; /* as reghad sent it */
    struct kernel_goal kernel_goal;
    struct vrrp_conflict_watch conflicts; /* other hosts with its addresses: vrrp/conflicts */
    struct vrrp_transition transitions[VRRP_ROUTER_TRANSITIONS]; /* number n is at n % size */
    uint64_t transition_count;
    uint64_t transition_reported;
    bool goal_enabled; /* regha-net may be sent its goal */
    bool
        waiting_to_join; /* it was added to a running group, which does not wait for it until it has joined */
    bool gap; /* no advert arrives for it, but one does for another member of its group */
    enum vrrp_router_readiness readiness;
    bool resigned; /* Active until its link went down, and not up again */
    bool kernel_dirty;
    bool status_dirty;
    struct vrrp_router *next;
};

/* Whether two goals are for the same virtual router. */
bool vrrp_router_is_same(const struct vrrp_goal *a, const struct vrrp_goal *b);

/* Returns NULL without memory. */
struct vrrp_router *vrrp_router_new(struct vrrp_shared *shared, const struct vrrp_goal *goal);

/* It has left its group. `forget`: it is no longer in the configuration. */
void vrrp_router_free(struct vrrp_router *router, bool forget);

/* Another goal for the same virtual router; its group considers it. Nothing moves that need not. */
void vrrp_router_set_goal(struct vrrp_router *router, const struct vrrp_goal *goal);

/*
 * A packet with its VRID that passed vrrp_packet_peek(): check, count and log it. Returns
 * VRRP_ACCEPTED and the advert for its group, or why to drop it.
 */
enum vrrp_drop vrrp_router_receive(struct vrrp_router *router, const struct vrrp_datagram *datagram,
                                   struct vrrp_advert *ret_advert, struct monotime now);

/* Whether no node of ours is known to be Active. */
bool vrrp_router_has_no_active(const struct vrrp_router *router);

/* That of its group; INITIALIZE as long as it has not joined. */
enum vrrp_state vrrp_router_state(const struct vrrp_router *router);

void vrrp_router_status(const struct vrrp_router *router, struct vrrp_status *ret_status);

/* Its conditions for the election, from the goal and the process. */
struct vrrp_conditions vrrp_router_conditions(const struct vrrp_router *router);

/* Carry out a set of enum vrrp_action. Does nothing before it has joined. */
void vrrp_router_perform(struct vrrp_router *router, unsigned actions, struct monotime now);

/* Record, log and report that its state was `from` and is another one now. */
void vrrp_router_record_transition(struct vrrp_router *router, enum vrrp_state from,
                                   enum vrrp_reason reason, struct monotime now);
void vrrp_router_mark_status_dirty(struct vrrp_router *router);

/* Open the sockets to send, or fit them to the link as it is now. */
enum vrrp_router_readiness vrrp_router_prepare(struct vrrp_router *router, struct monotime now);

/* From now on regha-net is sent its goal; `hold`: to keep the addresses for the time being. */
void vrrp_router_enable_kernel_goal(struct vrrp_router *router, bool hold);
bool vrrp_router_may_resume(const struct vrrp_router *router, struct monotime now);
void vrrp_router_release_addresses(struct vrrp_router *router);

/* Whether regha-net has removed the addresses since it was told to. */
bool vrrp_router_is_released(const struct vrrp_router *router);

#endif
