/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * group - virtual routers that fail over together: their election, its timer and their startup.
 *
 * Routers that are configured with the same group name form a group. So do two routers with the
 * same name, which are the IPv4 and IPv6 halves of one virtual router (RFC 9568 section 1.2). Any
 * other router is a group by itself.
 *
 * A group runs a single VRRP state machine for all its routers (struct vrrp_election). struct
 * vrrp_routers owns the groups and the routers. A group receives these events:
 *
 *     vrrp_group_handle_advert()            an advert for one of the routers
 *     the group's timer                     the state machine's deadline
 *     vrrp_group_reconcile()                settings, link or regha-net changed
 *     vrrp_group_handle_peer_resignation()  the Active node lost its link
 *
 * Each of them becomes a state machine event, and the resulting actions are executed for every
 * router.
 *
 * The whole group gives up the Active state if one link is down, the kernel rejects its addresses,
 * or reghad forbids one router to be Active. A node with only some of the addresses is of little
 * use. However, all nodes may have the same problem, so there are two exceptions:
 * - A router added to a running group does not block the other routers until it has run once.
 * - A group starts without a router that has been unable to run for a few seconds. The group then
 *   advertises a low priority, so that a node with all routers wins.
 */
#ifndef VRRP_GROUP_H
#define VRRP_GROUP_H

#include "vrrp/protocol/address_failure.h"
#include "vrrp/router.h"

struct vrrp_group {
    struct vrrp_process_context *context;
    /* The `owner` of each election member is a struct vrrp_router. */
    struct vrrp_election election;
    struct loop_timer timer;
    /*
     * The desired address state may be sent to regha-net. This is false after startup, until it is
     * decided whether to keep the addresses that a previous regha-vrrp left.
     */
    bool may_send_address_desired_states;
    /*
     * After a restart: resume as Active once the link states are known, unless it is too late by
     * then.
     */
    bool should_resume_active;
    /* When to check next whether one router of the group receives no adverts. */
    struct monotime next_advert_check_at;
    /* Tracks how long the group has been Active without any of its virtual addresses. */
    struct vrrp_address_failure_state address_failure;
    /* Some virtual routers cannot run on this node, and the group continues without them. */
    bool runs_without_some_routers;
    struct vrrp_group *next;
};

/* Returns a group without routers, or NULL if out of memory. */
struct vrrp_group *vrrp_group_new(struct vrrp_process_context *context, struct monotime now);
void vrrp_group_free(struct vrrp_group *group);

/*
 * Adds a new router to the group. If the group is Active, the router adds its addresses as soon as
 * it is ready.
 */
void vrrp_group_add_router(struct vrrp_group *group, struct vrrp_router *router,
                           struct monotime now);

/* Stops a router that is about to be removed; the rest of its group may keep running. */
void vrrp_group_stop_router(struct vrrp_router *router, enum vrrp_transition_reason reason,
                            struct monotime now);

/*
 * Moves a router to the group `target_group`. The router keeps its VRRP state if that group is
 * empty or in the same state.
 */
void vrrp_group_move_router(struct vrrp_router *router, struct vrrp_group *target_group,
                            struct monotime now);

/*
 * Starts, stops or updates the group after a change of the process state, the desired state or a
 * link. Returns false if a socket is missing; the caller retries.
 */
bool vrrp_group_reconcile(struct vrrp_group *group, struct monotime now);

/* Passes an event other than an advert to the election and executes the resulting actions. */
void vrrp_group_handle_event(struct vrrp_group *group, const struct vrrp_event *event,
                             struct monotime now);

/* Handles an advert for `router` that passed every check. */
void vrrp_group_handle_advert(struct vrrp_router *router, const struct vrrp_advert *advert,
                              struct monotime now);

/*
 * Handles a resignation that the Active node sent in a node-to-node heartbeat, because its link is
 * down and it cannot send a priority 0 advert.
 */
void vrrp_group_handle_peer_resignation(struct vrrp_group *group, struct monotime now);

/*
 * Call once a second. An Active group resigns if all its virtual addresses have been missing for
 * too long.
 */
void vrrp_group_check_addresses(struct vrrp_group *group, struct monotime now);

/* Resigns if Active, and enters the Initialize state. */
void vrrp_group_stop(struct vrrp_group *group, enum vrrp_transition_reason reason,
                     struct monotime now);

#endif
