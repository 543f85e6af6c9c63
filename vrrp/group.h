/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * group - virtual routers that move as one: their election, its timer, and what surrounds it.
 *
 * Routers whose goals name the same group form one, and so do the two of one name, which are the
 * IPv4 and the IPv6 half of a virtual router (RFC 9568 section 1.2). Any other router is a group by
 * itself.
 *
 * A group owns the election (vrrp/election), and with it the one state machine of all its routers.
 * vrrp/routers owns the groups and the routers, and puts these into those. Events come from above:
 *
 *     vrrp/dispatch      vrrp_group_hear()           an advert for one of its routers
 *     the loop           the timer                   at the state machine's deadline
 *     vrrp/routers       vrrp_group_consider()       a goal, a link or regha-net changed
 *     vrrp/peer_routers  vrrp_group_peer_resigned()  the Active lost its link: a peer frame said so
 *
 * Each becomes an event of the state machine, and its actions are carried out for each router.
 *
 * All routers of a group need what any of them needs: a link that is down, addresses that the
 * kernel refuses or a candidacy that is withdrawn count for the whole group, because a node with a
 * part of the addresses serves few. But what one of them lacks may be missing on all nodes. So the others
 * do not wait for a router that is added to a running group until it has run once, and start without one
 * that cannot run for some seconds. Then the group has a degraded priority, and a node with all of them
 * comes first.
 */
#ifndef VRRP_GROUP_H
#define VRRP_GROUP_H

#include "vrrp/protocol/no_address.h"
#include "vrrp/router.h"

struct vrrp_group {
    struct vrrp_shared *shared;
    struct vrrp_election election; /* its members' owners are routers */
    struct loop_timer timer;
    bool goals_enabled;                /* regha-net may be sent the routers' goals */
    bool wants_resume;                 /* once the links are known, if nothing prevents it then */
    struct monotime next_gap_check;    /* for a router without adverts */
    struct vrrp_no_address no_address; /* of its addresses is there */
    bool is_partial;                   /* it runs without routers that cannot run here */
    struct vrrp_group *next;
};

/* Returns NULL without memory. Without routers. */
struct vrrp_group *vrrp_group_new(struct vrrp_shared *shared, struct monotime now);
void vrrp_group_free(struct vrrp_group *group);

/* Add a new router; if the group is Active, it holds the addresses as soon as it can. */
void vrrp_group_join(struct vrrp_group *group, struct vrrp_router *router, struct monotime now);

/* Silence a router that is about to be removed, while others of its group may go on. */
void vrrp_group_retire(struct vrrp_router *router, enum vrrp_reason reason, struct monotime now);

/*
 * Move a router to another group; it keeps its state if both are in the same one or `to` is empty.
 */
void vrrp_group_move_router(struct vrrp_router *router, struct vrrp_group *to, struct monotime now);

/*
 * Something changed in `shared`, in a goal or on a link: start, stop, or go on accordingly. Returns
 * false if a socket is missing: try again.
 */
bool vrrp_group_reconcile(struct vrrp_group *group, struct monotime now);

/* Give the election an event that is no advert, and carry out what follows. */
void vrrp_group_handle(struct vrrp_group *group, const struct vrrp_event *event,
                       struct monotime now);

/* An advert for `router` that passed every check. */
void vrrp_group_handle_advert(struct vrrp_router *router, const struct vrrp_advert *advert,
                              struct monotime now);

/* A peer frame says that the Active which the group follows has resigned. */
void vrrp_group_peer_resigned(struct vrrp_group *group, struct monotime now);

/* Once a second: resign if none of the addresses is there for long. */
void vrrp_group_check_addresses(struct vrrp_group *group, struct monotime now);

/* Resign if Active, and do nothing more. */
void vrrp_group_stop(struct vrrp_group *group, enum vrrp_reason reason, struct monotime now);

#endif
