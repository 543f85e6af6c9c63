/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * router - one virtual router on this node: its desired state, send sockets, counters and reports.
 *
 * A router makes no decisions. The VRRP state machine belongs to its group (group.h), which may
 * contain several virtual routers. The router has read-only access to the state machine, `fsm`, and
 * executes its actions. Calls come only from higher modules:
 *
 * - dispatch.c calls vrrp_router_receive_packet() to validate a datagram, and passes the resulting
 *   advert to the group.
 * - group.c calls vrrp_router_execute_actions() to send adverts and request address changes.
 * - group.c calls vrrp_router_prepare_sockets() after a link change.
 *
 * Updates are sent at the end of the event loop iteration, so that many changes become one message.
 * `is_address_desired_state_dirty` triggers a message to regha-net, and `is_status_dirty` a report
 * to reghad.
 */
#ifndef VRRP_ROUTER_H
#define VRRP_ROUTER_H

#include "base/log.h"
#include "base/loop.h"
#include "vrrp/protocol/conflict.h"
#include "vrrp/protocol/election.h"
#include "vrrp/protocol/net_cache.h"
#include "vrrp/sender.h"
#include "vrrp/state_file.h"

#define VRRP_ROUTER_TRANSITIONS_MAX 8

/* State shared by all virtual routers of the process. Higher modules provide the callbacks. */
struct vrrp_process_context {
    struct loop *loop;
    const char *state_dir; /* Directory of the state files. */
    struct vrrp_net_cache net_cache;
    struct vrrp_transmitter *transmitter;
    bool is_regha_net_ready; /* regha-net is connected and has sent its initial state. */
    /* Reghad has been disconnected for longer than its grace period (orphan_grace). */
    bool is_reghad_lost;
    /*
     * reghad is disconnected, or has only just returned from a long absence. During that time this
     * node does not preempt an Active router that advertises a degraded priority (1 to 8), because
     * that node may have lost its reghad too.
     */
    bool was_reghad_recently_absent;
    /* An Active router has lost its link, so a heartbeat must announce its resignation. */
    bool has_pending_resignation;
    bool send_failed; /* Sending an advert failed within the last second. */
    bool is_stopping; /* Shutting down; no router may start. */
    /* Messages are waiting to be sent at the end of the event loop iteration. */
    bool has_pending_messages;
    /* Reads every advert that arrived before `deadline`. NULL if there are no receive sockets. */
    void (*drain_adverts)(void *rx, struct monotime deadline, struct monotime now);
    /* Whether the virtual router of `params` can receive adverts. NULL means that it always can. */
    bool (*can_receive)(void *rx, const struct vrrp_params *params);
    void *receive_callback_owner;
    /* Called for each accepted advert. NULL if peers are not tracked. */
    void (*on_advert)(void *peers, const struct vrrp_advert *advert, struct monotime now);
    /* Reads the queued heartbeats of other nodes. NULL if peers are not tracked. */
    void (*read_heartbeats)(void *peers, struct monotime now);
    void *peers;
    /* When this process last detected that it had stalled; 0 means never. */
    struct monotime last_stall_at;
};

/*
 * Whether a router can take part in the election, in increasing order. A group is as ready as its
 * least ready router.
 */
enum vrrp_router_readiness {
    /* The link is up, but a send or receive socket is missing; retry later. */
    VRRP_ROUTER_NO_SOCKET,
    VRRP_ROUTER_LINK_DOWN,    /* The link is down or missing. */
    VRRP_ROUTER_LINK_UNKNOWN, /* regha-net has not reported the link yet. */
    VRRP_ROUTER_READY,
};

/* Minimum interval between log messages for each problem in struct vrrp_router_log_limits. */
#define VRRP_ROUTER_LOG_INTERVAL_NS (60 * NS_PER_S)
struct vrrp_router_log_limits {
    struct log_limit interval_mismatch, address_mismatch, missing_link_local, checksum_variant,
        other_active_router, send_error, socket_error, router_not_ready, missing_adverts;
};

struct vrrp_router {
    struct vrrp_process_context *context;
    /* The routers that fail over with this one; NULL until the router is added to a group. */
    struct vrrp_group *group;
    const struct vrrp_fsm *fsm; /* State machine of the group's election. */
    /* Compatibility quirks of other routers, learned from their adverts. */
    struct vrrp_peer_quirks peer_quirks;
    struct vrrp_election_member election_member; /* This router's entry in the group's election. */
    struct vrrp_params params; /* Effective parameters, with the source address actually used. */
    struct vrrp_sender sender;
    struct vrrp_state_file state_file;
    struct vrrp_counters counters;
    struct vrrp_router_log_limits log_limits;
    struct vrrp_desired_state desired_state; /* The desired state, exactly as reghad sent it. */
    struct net_address_desired_state address_desired_state;
    /* Other hosts that use this router's virtual addresses. */
    struct vrrp_conflict_detector conflict_detector;
    /*
     * Ring buffer of recent state changes: transition n is at index n %
     * VRRP_ROUTER_TRANSITIONS_MAX.
     */
    struct vrrp_transition transitions[VRRP_ROUTER_TRANSITIONS_MAX];
    uint64_t transition_count;
    uint64_t reported_transition_count;
    /*
     * `address_desired_state` may be sent to regha-net. This is false after startup, until it is
     * decided whether to keep the addresses that a previous regha-vrrp left.
     */
    bool may_send_address_desired_state;
    /*
     * The router was added to a running group and has not joined its election yet. Until it joins,
     * its link being down does not stop the group.
     */
    bool is_waiting_to_join;
    /* This router receives no adverts, although another router of its group does. */
    bool is_missing_adverts;
    enum vrrp_router_readiness readiness;
    /* The router was Active until its link went down, and has not started again since. */
    bool has_resigned;
    bool is_address_desired_state_dirty;
    bool is_status_dirty;
    struct vrrp_router *next;
};

/* Whether two desired states are for the same virtual router: same interface, VRID and family. */
bool vrrp_router_has_same_identity(const struct vrrp_desired_state *a,
                                   const struct vrrp_desired_state *b);

/* Returns NULL if out of memory. */
struct vrrp_router *vrrp_router_new(struct vrrp_process_context *context,
                                    const struct vrrp_desired_state *desired_state);

/*
 * Frees a router that has left its group. Set `erase_saved_state` if the router was removed from
 * the configuration.
 */
void vrrp_router_free(struct vrrp_router *router, bool erase_saved_state);

/*
 * Applies a new desired state to the router with the least possible disruption. The caller must
 * then call vrrp_group_reconcile().
 */
void vrrp_router_set_desired_state(struct vrrp_router *router,
                                   const struct vrrp_desired_state *desired_state);

/*
 * Validates and counts a received packet that has the router's VRID and has passed
 * vrrp_packet_check_header(). Returns VRRP_ACCEPTED and fills in `ret_advert`, or returns the drop
 * reason.
 */
enum vrrp_drop_reason vrrp_router_receive_packet(struct vrrp_router *router,
                                                 const struct vrrp_datagram *datagram,
                                                 struct vrrp_advert *ret_advert,
                                                 struct monotime now);

/* Whether this router is Backup and has seen no Active router. */
bool vrrp_router_is_backup_without_active(const struct vrrp_router *router);

/*
 * Returns the VRRP state of the router's group, or VRRP_INITIALIZE until the router has joined the
 * group's election.
 */
enum vrrp_state vrrp_router_state(const struct vrrp_router *router);

void vrrp_router_get_status(const struct vrrp_router *router, struct vrrp_status *ret_status);

/*
 * Returns the router's inputs to the election, such as its priority and whether it may be Active.
 */
struct vrrp_election_conditions vrrp_router_get_election_inputs(const struct vrrp_router *router);

/*
 * Executes a mask of enum vrrp_action. Has no effect until the router has joined its group's
 * election.
 */
void vrrp_router_execute_actions(struct vrrp_router *router, unsigned actions, struct monotime now);

/* Records, logs and reports a transition from `from_state` to the current state. */
void vrrp_router_record_transition(struct vrrp_router *router, enum vrrp_state from_state,
                                   enum vrrp_transition_reason reason, struct monotime now);
void vrrp_router_mark_status_dirty(struct vrrp_router *router);

/* Opens the send sockets, or updates them to match the link. */
enum vrrp_router_readiness vrrp_router_prepare_sockets(struct vrrp_router *router,
                                                       struct monotime now);

/*
 * Starts sending the router's desired address state to regha-net. If `keep_addresses` is set,
 * regha-net initially keeps the addresses.
 */
void vrrp_router_start_sending_address_desired_state(struct vrrp_router *router,
                                                     bool keep_addresses);
bool vrrp_router_may_resume_as_active(const struct vrrp_router *router, struct monotime now);
void vrrp_router_release_addresses(struct vrrp_router *router);

/* Whether regha-net has removed the addresses since their removal was requested. */
bool vrrp_router_are_addresses_released(const struct vrrp_router *router);

#endif
